// The keys of a user, with their limits.
import { date, localInput, t } from "../../core/language.js";
import { accessKey, api, now } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { parseObject, pretty } from "../../ui/json.js";
import { button, command, details, failure, field, icon, input, jsonInput, outcome, plainHttpNote, quiet, section, select, submit } from "../../ui/parts.js";
import { iam } from "./iam.js";
import { EXAMPLE } from "./policies.js";

function limitsOf({ policy, bucket, document, expires, description }) {
  const limits = { description, expires_ms: expires ? new Date(expires).getTime() : 0 };
  return policy === "document" ? { ...limits, policy: JSON.stringify(parseObject(document)) } : { ...limits, policy, buckets: bucket ? [bucket] : [] };
}

const limitFields = (form, buckets) => [
  field(t("Description"), input(form, "description", { maxlength: 200, autofocus: true })),
  field(t("Allow this key to"), select(form, "policy", [["readonly", t("read")], ["readwrite", t("read and write")], ["writeonly", t("write")], ["document", t("do what a policy allows")]]),
    t("A key never has more permissions than its user.")),
  form.policy === "document" ? jsonInput(form, "document", t("Policy"))
    : field(t("In"), select(form, "bucket", [["", t("all buckets")], ...(buckets.value ?? []).map((one) => [one.name])])),
  field(t("Expires at"), input(form, "expires", { type: "datetime-local", min: localInput(now()) }), t("Leave empty for no expiry.")),
];

export function keySection(user, buckets, changed) {
  const keys = load(async () => (await api("keys")).filter((key) => key.user_id === user.user_id)), act = action(() => Promise.all([keys.reload(), changed()]));
  let made = null, form = null;
  const make = () => act.run(async () => {
    made = await api("create-key", { name: user.name, user: user.user_id, ...(form && limitsOf(form)) });
    form = null;
  });
  const askDelete = (key) => act.ask(key === accessKey() ? t("You are signed in with this key. Deleting it signs you out.") : t("Applications, sessions and shared links that use {key} will stop working.", { key }),
    t("Delete the key"), () => iam("DeleteAccessKey", { UserName: user.name, AccessKeyId: key }).then(() => made?.access_key === key && (made = null)));
  const setDisabled = (key, disabled) => act.run(() => api("disable-key", { access_key: key, disabled }));

  function row({ access_key: key, created_ms: created, state, expires_ms: expires, policy, label, description }) {
    const disabled = state === "disabled";
    return h("li.stack", { key },
      h("div.title", h("span.line", h("code", key), disabled && h("span.warning", t("disabled")), h("span.soft.small", t("created on {date}", { date: date(created) })),
        expires > 0 && h("span.small", { class: expires < now() ? "warning" : "soft" }, expires < now() ? t("expired on {date}", { date: date(expires) }) : t("expires on {date}", { date: date(expires) }))),
        h("span.line", may("ManageUsers") && key !== accessKey() && quiet(disabled ? t("Enable") : t("Disable"), () => setDisabled(key, !disabled)), quiet(t("Delete"), () => askDelete(key)))),
      (label || description) && h("p.small.wraps", [label, description].filter(Boolean).join(": ")),
      policy && details(t("A policy limits this key"), h("pre.json", pretty(JSON.parse(policy)))));
  }

  const buttons = () => h("p.line", button([icon("key"), t("New key")], make, { "aria-disabled": act.busy }),
    button(t("New application key"), () => (form = { policy: "readonly", bucket: "", document: EXAMPLE, description: "" })));

  const view = () => section(t("Keys"),
    made && h("div.sheet.stack", { role: "status" }, h("h3", t("Copy the secret now. It will not be shown again.")),
      command(made.access_key, t("Access key")), command(made.secret_key, t("Secret key")), plainHttpNote()),
    failure(keys.error), h("ul", keys.value?.map(row)), keys.value?.length === 0 && h("p.soft", t("The user needs a key to sign in.")), outcome(act),
    may("ManageUsers") && (form ? h("form.sheet.stack", { onsubmit: make }, limitFields(form, buckets),
      h("p.line", submit(t("Create the key"), act, "first"), quiet(t("Cancel"), () => (form = null)))) : buttons()));

  return { view, keys };
}
