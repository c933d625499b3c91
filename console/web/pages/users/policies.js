// The policies of a user, group or role, and the editor of one policy.
import { t } from "../../core/language.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { parseObject, pretty } from "../../ui/json.js";
import { button, failure, field, input, jsonInput, outcome, quiet, say, section, select, submit } from "../../ui/parts.js";
import { NAME_PATTERN, givePolicy, iamList, policiesOf, readPolicy, takePolicy, writePolicy } from "./iam.js";

export const EXAMPLE = pretty({
  Version: "2012-10-17",
  Statement: [{ Effect: "Allow", Action: ["s3:ListBucket", "s3:GetObject"], Resource: ["arn:aws:s3:::BUCKET", "arn:aws:s3:::BUCKET/*"] }],
});

const isReadyMade = (arn) => arn?.startsWith("arn:aws:iam::aws:");
const meaningOf = (name) => ({
  readonly: t("read access to all buckets"), readwrite: t("read and write access to all buckets"), writeonly: t("write access to all buckets"),
  admin: t("full access to S3 and IAM"), "covey-admin": t("full access, including cluster management"),
})[name];

// `policy` without a name: a new one, which may not have a name in `taken`.
export function policyEditor(holder, policy, saved, taken = []) {
  const act = action(), form = load(async () => {
    const text = policy.name ? pretty(JSON.parse(await readPolicy(holder, policy))) : EXAMPLE;
    return { name: policy.name, text, stored: text };
  });
  const save = () => act.run(async () => {
    const { name, text } = form.value;
    if (!policy.name && taken.includes(name)) throw new Error(t("This name is taken. Choose another one."));
    parseObject(text);
    await writePolicy(holder, { ...policy, name }, text);
    form.value.stored = text;
    await saved();
    say(t("Saved."));
  });
  return () => !form.value ? failure(form.error) : h("form.stack", { key: form, "data-unsaved": form.value.text !== form.value.stored, onsubmit: save },
    !policy.name && field(t("Policy name"), input(form.value, "name", { required: true, autofocus: true, pattern: NAME_PATTERN })),
    jsonInput(form.value, "text", t("{name} as JSON", { name: policy.name ?? t("Policy") }), { readonly: isReadyMade(policy.arn) }), outcome(act),
    !isReadyMade(policy.arn) && h("p.line", submit(t("Save"), act), policy.arn && h("span.soft.small", t("Changes affect everyone this policy is attached to."))));
}

export function policySection(holder, changed) {
  const policies = load(() => policiesOf(holder)), offered = load(() => iamList("ListPolicies", { Scope: "All" }));
  const reload = () => Promise.all([policies.reload(), changed?.()]), act = action(reload), form = { arn: "" };
  let opened = null;  // {id, view}

  const idOf = (policy) => policy.arn ?? policy.name ?? "";
  const opener = (label, policy, look) => button(label, () => {
    const saved = () => reload().then(() => (opened = null));
    opened = opened?.id === idOf(policy) ? null : { id: idOf(policy), view: policyEditor(holder, policy, saved, policies.value.map(idOf)) };
  }, { class: look, "aria-expanded": opened?.id === idOf(policy) });

  const row = (policy) => h("li.stack", { key: idOf(policy) },
    h("div.title", h("span.line", opener(policy.name, policy, "plain"), h("span.soft", isReadyMade(policy.arn) ? meaningOf(policy.name) : policy.arn && t("shared"))),
      quiet(t("Revoke"), () => act.ask(t("Remove the policy {policy} from {name}?", { policy: policy.name, name: holder.name }), t("Remove the policy"), () => takePolicy(holder, policy)))),
    opened?.id === idOf(policy) && opened.view());

  const give = () => act.run(() => givePolicy(holder, form.arn).then(() => (form.arn = "")));
  const options = () => (offered.value ?? []).filter((one) => !isReadyMade(one.Arn) || meaningOf(one.PolicyName))
    .map(({ Arn, PolicyName }) => [Arn, isReadyMade(Arn) ? `${PolicyName}: ${meaningOf(PolicyName)}` : PolicyName]);

  const view = () => section(t("Policies"), !policies.value ? failure(policies.error) : [
    h("ul.stack", policies.value.map(row)), outcome(act),
    h("form.line", { onsubmit: give }, select(form, "arn", [["", t("Choose a policy")], ...options()], { required: true, "aria-label": t("Choose a policy") }),
      submit(t("Attach"), act), opener(t("Write a policy"), {}, "quiet")),
    opened?.id === "" && opened.view(),
    holder.kind !== "Role" && h("p.soft.small", t("Users whose policies grant any permission are limited to the permissions explicitly granted, even in their own buckets."))]);

  return { view, reload };
}
