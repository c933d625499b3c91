// Storage classes: how the files of each class are kept, and which class the new files of a bucket get.
import { t } from "../core/language.js";
import { api } from "../core/requests.js";
import { may, session } from "../core/session.js";
import { action, load } from "../core/tasks.js";
import { h } from "../core/view.js";
import { button, choice, empty, failure, heads, lacking, outcome, say, section, select, submit, to, unreadable, warning } from "../ui/parts.js";

const BOXES_FOR_CODING = 3;

export default function classesPage() {
  const title = () => t("Storage classes");
  if (!may("GetStatus")) return { title, view: () => [h("h1", title()), empty("lock", t("You do not have permission to view storage classes"), lacking("covey:GetStatus", session.me))] };

  const classes = load(() => api("classes")), buckets = load(async () => (may("ListBuckets") ? api("buckets") : []));
  const act = action(() => Promise.all([classes.reload(), buckets.reload()])), form = { bucket: "", storage_class: "STANDARD_IA" }, manages = may("ManageClasses");
  const change = (name, fields) => api(name, fields).then(() => say(t("Saved.")));

  // A change moves data, which may take days.
  const toggle = (one, part, label) => choice(label, null, one[part],
    (on) => act.ask(t("All files in {name} will be rewritten in the background.", { name: one.name }), t("Change the class"), () => change("set-class", { name: one.name, [part]: on })),
    { disabled: !manages || act.busy, "aria-label": `${one.name}: ${label}` });

  const row = (one) => h("tr", { key: one.name }, h("td.wraps", h("code", one.name)),
    h("td", toggle(one, "coded", t("Erasure coded")), toggle(one, "slow", t("On slow disks"))),
    h("td.wraps", one.name === "STANDARD" ? h("span.soft", t("all others")) : h("span.line", (buckets.value ?? []).filter((bucket) => bucket.storage_class === one.name)
      .map(({ name: bucket }) => h("a", { href: to("files", { bucket }) }, bucket)))));

  const bucketForm = (all) => section(t("Default class for a bucket"), h("p.soft", t("Applies to new files when the client does not specify a class.")),
    h("form.line", { onsubmit: () => act.run(() => change("bucket-class", form)) },
      select(form, "bucket", [["", t("Choose a bucket")], ...buckets.value.map((one) => [one.name])], { required: true, "aria-label": t("Choose a bucket") }),
      select(form, "storage_class", all.map((one) => [one.name]), { "aria-label": t("Class") }), submit(t("Set the class"), act)));

  function view() {
    if (classes.error) return unreadable(t("Storage classes could not be loaded"), classes);
    if (!classes.value) return null;
    const { paused, copies, code, has_arbiter: hasArbiter, classes: all } = classes.value, codes = copies >= BOXES_FOR_CODING && !hasArbiter;
    return [h("div.head", h("div.crumbs", h("a", { href: "#buckets" }, t("Buckets")), h("span", { "aria-hidden": true }, "/"), h("h1", title())),
      manages && button(paused ? t("Resume moving files") : t("Pause moving files"), () => act.run(() => change(paused ? "resume-classes" : "pause-classes")))),
    h("div.stack.wide",
      h("p", code === "3+2" ? t("A large erasure-coded file uses about 1.7 times its size, compared with 5 times for five copies. It survives the loss of two nodes.")
        : t("An erasure-coded file uses 1.5 times its size, compared with 3 times for three copies. It survives the loss of one node.")),
      !codes && warning(t("This cluster does not keep three copies, so nothing is erasure coded.")), paused && warning(t("Erasure coding and tiering are paused on all nodes.")),
      outcome(act), failure(buckets.error), h("table", heads([t("Class")], [t("Storage")], [t("Buckets")]), h("tbody", all.map(row))),
      manages && buckets.value?.length > 0 && bucketForm(all))];
  }

  return { title, view };
}
