// The tags and the lock of one version.
import { date, localInput, t } from "../../core/language.js";
import { now } from "../../core/requests.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { readDocument, sendDocument, toXml } from "../../s3/client.js";
import { readTags } from "../../s3/objects.js";
import { button, choice, failure, field, icon, input, outcome, quiet, say, submit, to } from "../../ui/parts.js";

const TAGS_MAX = 10;

export function tagForm(file, changed) {
  const tags = load(() => readTags(file)), act = action();
  const save = () => act.run(async () => {
    await sendDocument("PUT", file, "tagging", toXml("Tagging", { TagSet: { Tag: tags.value } }));
    await changed();
    say(t("Saved."));
  });
  const row = (tag, i) => h("li.pairs", { key: tag },
    input(tag, "Key", { required: true, maxlength: 128, autofocus: !tag.Key, placeholder: t("Name"), "aria-label": t("Tag name") }),
    input(tag, "Value", { maxlength: 256, placeholder: t("Value"), "aria-label": t("Tag value") }),
    quiet(icon("delete"), () => tags.value.splice(i, 1), { "aria-label": t("Remove") }));
  return () => !tags.value ? failure(tags.error) : h("form.stack", { onsubmit: save }, h("ul.stack", tags.value.map(row)), outcome(act),
    h("p.line", tags.value.length < TAGS_MAX && button([icon("add"), t("Add a tag")], () => tags.value.push({ Key: "", Value: "" })), submit(t("Save"), act)));
}

// `headers()`: those of the version, as last read.
export function lockForm(file, changed, headers) {
  const act = action(changed), bucketLock = load(() => readDocument({ bucket: file.bucket }, "object-lock"));
  const form = {
    until: localInput(Math.max(Date.parse(headers()["x-amz-object-lock-retain-until-date"]) || 0, now()) + 86_400_000),
    strict: headers()["x-amz-object-lock-mode"] === "COMPLIANCE",
  };

  // A lock must not land on a version that was written after this one was shown.
  const shown = () => ({ ...file, version: headers()["x-amz-version-id"] });

  function lock() {
    const until = new Date(form.until), body = toXml("Retention", { Mode: form.strict ? "COMPLIANCE" : "GOVERNANCE", RetainUntilDate: until.toISOString() });
    const version = shown(), work = () => sendDocument("PUT", version, "retention", body);
    if (form.strict) act.ask(t("No one will be able to delete this version before {date}. The lock cannot be removed.", { date: date(until) }), t("Lock irreversibly"), work);
    else act.run(work);
  }

  return () => {
    if (bucketLock.error?.status === 404)
      return h("p.soft.small", t("Object lock is not enabled for this bucket."), " ", h("a", { href: to("settings", { bucket: file.bucket }) }, t("Change settings")));
    const held = headers()["x-amz-object-lock-legal-hold"] === "ON";
    const hold = () => act.run(() => sendDocument("PUT", shown(), "legal-hold", toXml("LegalHold", { Status: held ? "OFF" : "ON" })));
    return h("form.stack", { onsubmit: lock }, field(t("Retain until"), input(form, "until", { type: "datetime-local", required: true })),
      choice(t("Not even administrators can delete it"), null, form.strict, (on) => (form.strict = on)), outcome(act),
      h("p.line", submit(t("Lock this version"), act), button(held ? t("Release legal hold") : t("Place legal hold"), hold)));
  };
}
