// The list of buckets, and a new one.
import { names, number, size, t } from "../core/language.js";
import { api, region, signed } from "../core/requests.js";
import { may } from "../core/session.js";
import { action, load } from "../core/tasks.js";
import { h } from "../core/view.js";
import { s3, sendDocument, toXml } from "../s3/client.js";
import { button, choice, empty, failure, field, go, heads, icon, input, quiet, submit, to, unreadable } from "../ui/parts.js";
import { targetsSection } from "../ui/targets.js";

const ROWS_SHOWN = 200;

async function readBuckets() {
  if (may("ListBuckets")) return api("buckets");
  return [...(await signed("GET", "/")).responseXML.querySelectorAll("Bucket > Name")].map((name) => ({ name: name.textContent }));
}

async function create({ name: bucket, available, versions }, known) {
  // In us-east-1 S3 answers 200 for a bucket that the user has already.
  if (known.some((one) => one.name === bucket)) throw new Error(t("This name is taken. Choose another one."));
  const body = region() === "us-east-1" ? "" : toXml("CreateBucketConfiguration", { LocationConstraint: region() });
  await s3("PUT", { bucket }, { body, headers: available ? { "x-covey-consistency": "available" } : {} });
  if (versions && !available)
    await sendDocument("PUT", { bucket }, "versioning", toXml("VersioningConfiguration", { Status: "Enabled" })).catch((error) => {
      throw new Error(t("The bucket was created, but versioning could not be enabled: {why}", { why: error.message }));
    });
  go("files", { bucket });
}

function row(bucket) {
  const tag = (name, text, look) => h("span.tag", { class: look }, icon(name), text);
  const about = (text) => (bucket.exact ? text : t("about {figure}", { figure: text }));
  const name = h("td.wraps", h("a", { href: to("files", { bucket: bucket.name }) }, bucket.name), " ", bucket.public && tag("everybody", t("public"), "warning"),
    bucket.consistency === "available" && h("div.small.soft", t("Keep accepting writes on every node")));
  if (!bucket.grants) return h("tr", name);
  return h("tr", name, h("td.not-phone.soft", names([bucket.owner_name, ...bucket.grants.map((grant) => grant.name)].filter(Boolean))),
    h("td.not-phone", bucket.locks_new_objects ? tag("lock", t("object lock")) : bucket.keeps_versions ? tag("past", t("versioning")) : "–"),
    h("td.right.not-phone", about(number(bucket.objects))), h("td.right", about(size(bucket.bytes))));
}

export default function bucketsPage(params, signal) {
  const targets = targetsSection(signal);
  const buckets = load(readBuckets), act = action(buckets.reload), state = { find: "", form: null };
  const begin = () => (state.form = { name: "", versions: true });

  const newBucket = (form) => h("form.sheet.stack", { onsubmit: () => act.run(() => create(form, buckets.value ?? [])) },
    field(t("Name"), input(form, "name", { required: true, autofocus: true, pattern: "[a-z0-9][a-z0-9.\\-]{1,61}[a-z0-9]", placeholder: "holidays-2027" }),
      t("Use 3 to 63 lowercase letters, digits and hyphens. The name cannot be changed later.")),
    choice(t("Keep previous versions"), t("Lets you restore overwritten or deleted files. Old versions use space until a rule deletes them."),
      form.versions && !form.available, (on) => (form.versions = on), { disabled: form.available }),
    h("fieldset", h("legend.soft.small", t("When nodes cannot reach each other")),
      choice(t("Always return the latest data"), t("A disconnected node rejects requests until it reconnects. Recommended for most uses."),
        !form.available, () => (form.available = false), { type: "radio", name: "kind" }),
      choice(t("Keep accepting writes on every node"), t("Only conflicting writes are kept as versions. Suitable for logs and sensor data from multiple sites."),
        form.available, () => (form.available = true), { type: "radio", name: "kind" })),
    failure(act.error), h("p.line", submit(t("Create"), act, "first"), quiet(t("Cancel"), () => (state.form = null))));

  // S3 does not list a bucket in which the user may read only some folders.
  const openByName = () => h("form.line", {
    onsubmit() {
      const [bucket, ...folders] = state.path.trim().split("/").filter(Boolean);
      go("files", { bucket, folder: folders.map((one) => one + "/").join("") });
    },
  }, input(state, "path", { required: true, placeholder: "photos/2026", "aria-label": t("Bucket and folder") }), h("button", t("Open by name")));

  function list() {
    if (buckets.error?.denied) return empty("lock", t("You do not have permission to list buckets"), h("p", t("If you have access to a bucket, you can open it by name.")));
    if (buckets.error) return unreadable(t("Buckets could not be loaded"), buckets);
    if (!buckets.value) return null;
    if (buckets.value.length === 0)
      return !state.form && empty("bucket", t("You have no buckets yet"), h("p", t("A bucket holds files and has its own settings, such as who can read it and how long deleted files are kept.")));
    const found = buckets.value.filter((bucket) => bucket.name.includes(state.find.trim().toLowerCase()));
    const more = buckets.value[0].grants ? [[t("Owner and grantees"), "not-phone"], [t("Protected by"), "not-phone"], [t("Files"), "right not-phone"], [t("Size"), "right"]] : [];
    if (found.length === 0) return h("p.soft", t("No matching names."));
    return h("div.stack", h("table", heads([t("Name")], ...more), h("tbody", found.slice(0, ROWS_SHOWN).map(row))),
      found.length > ROWS_SHOWN && h("p.soft", t("{n} more. Search by name.", { n: found.length - ROWS_SHOWN })));
  }

  const view = () => [
    h("div.head", h("h1", t("Buckets")),
      buckets.value?.length > 0 && input(state, "find", { type: "search", placeholder: t("Find a bucket"), "aria-label": t("Find a bucket") }),
      may("GetStatus") && h("a.button.quiet", { href: "#classes" }, t("Storage classes")),
      !state.form && button([icon("add"), t("New bucket")], begin, { class: "first" })),
    state.form && newBucket(state.form), h("div.stack.wide", list(), !may("ListBuckets") && openByName(), targets())];

  return { title: () => t("Buckets"), view };
}
