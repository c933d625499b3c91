// The settings of a bucket. Each is one JSON document; its form and its text change the same draft,
// so a form keeps the parts that it cannot show.
import { t } from "../../core/language.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { parseObject, pretty } from "../../ui/json.js";
import { choice, failure, jsonInput, outcome, quiet, say, section, submit, to } from "../../ui/parts.js";
import { deleteSection } from "./delete.js";
import { SETTINGS } from "./forms.js";

function editor(setting, bucket, saved) {
  // `typed`: the text while the user edits it; null: the text follows the draft.
  let draft = null, base = null, typed = null;
  const text = () => typed ?? pretty(draft), dirty = () => draft !== null && text() !== base, act = action();
  const use = ({ document }) => ([draft, base, typed, act.error] = [structuredClone(document), pretty(document), null, null]);
  const stored = load(async () => {
    const found = await setting.read(bucket);
    if (!dirty()) use(found);
    return found;
  });

  async function save() {
    const sent = text(), wanted = parseObject(sent), current = await setting.read(bucket);
    stored.value = current;
    if (pretty(current.document) !== base) throw new Error(t("Someone else has changed this setting. Discard your change to see theirs."));
    await setting.write(bucket, wanted, current);
    base = text() === sent ? sent : pretty((await setting.read(bucket)).document);  // the user may have typed on
    await saved();
    say(t("Saved."));
  }

  function type({ target }) {
    typed = target.value;
    try {
      draft = parseObject(typed);
    } catch {
      // The user is still typing. Saving says what is wrong.
    }
  }

  function form() {
    try {
      return setting.form(draft, stored.value, bucket);
    } catch {
      return h("p.soft", t("This JSON cannot be displayed as a form."));
    }
  }

  function view() {
    const title = setting.title(), { error } = stored, useForm = ({ target }) => target.closest("input, select, button") && (typed = null);
    if (error?.denied || error?.status === 405) return section(title, h("p.soft", t("Your key does not have the {action} permission here.", { action: setting.action })));
    if (error?.status === 501) return section(title, h("p.soft", t("This setting is not supported for buckets that accept writes on disconnected nodes.")));
    if (!stored.value) return section(title, failure(error));
    return h("form", { "aria-label": title, "data-unsaved": dirty(), onsubmit: () => dirty() && act.run(save) }, h("h2", title),
      h("div.stack", h("div.stack", { oninput: useForm, onclick: useForm }, form()), outcome(act),
        dirty() && h("p.band", h("span", t("Not saved yet.")), h("span.line.end", quiet(t("Discard"), () => use(stored.value)), submit(t("Save"), act, "first")))),
      jsonInput({ text: text() }, "text", t("{name} as JSON", { name: title }), { oninput: type }));
  }

  return { view, reload: stored.reload };
}

export default function settingsPage({ bucket = "" }, signal) {
  // One setting may change another: a lock switches versions on.
  const editors = SETTINGS.map((setting) => editor(setting, bucket, () => Promise.all(editors.map((one) => one.reload()))));
  const deletion = deleteSection(bucket, signal), slash = () => h("span", { "aria-hidden": true }, "/");
  let withJson = false;

  const view = () => [
    h("div.head", h("div.crumbs", h("a", { href: "#buckets" }, t("Buckets")), slash(), h("a", { href: to("files", { bucket }) }, bucket), slash(), h("h1", t("Settings"))),
      h("p", t("Each form shows the JSON that S3 clients use. You can edit either.")),
      h("div.only-phone", choice(t("Show the JSON"), null, withJson, (on) => (withJson = on)))),
    h("div.ledger.settings", { class: withJson && "with-json" }, editors.map((one) => one.view()),
      deletion())];

  return { title: () => `${t("Settings")}: ${bucket}`, view };
}
