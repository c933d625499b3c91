// May alice do this here, and why? `covey access explain`.
import { t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { s3 } from "../../s3/client.js";
import { pretty } from "../../ui/json.js";
import { details, failure, input, select, sentence } from "../../ui/parts.js";
import { readPolicy } from "./iam.js";

const OF_BUCKET = "the bucket's policy";

// `policy` is OF_BUCKET, or a name or an ARN, maybe behind "group NAME: ".
async function readStatement({ policy, statement }, user, bucket) {
  const [, group, name] = policy.match(/^(?:group (.*?): )?(.*)$/);
  const text = policy === OF_BUCKET ? (await s3("GET", { bucket }, { query: { policy: "" } })).responseText
    : await readPolicy(group ? { kind: "Group", name: group } : { kind: "User", name: user }, name.startsWith("arn:") ? { arn: name } : { name });
  return [JSON.parse(text).Statement].flat()[statement - 1];
}

async function ask(user, { action, resource, key }) {
  const [bucket, ...rest] = resource.trim().replace(/^(s3:\/\/|arn:aws:s3:::|\/)/, "").split("/"), path = rest.join("/");
  const question = { ...(key ? { key } : { user: user.user_id }), action, resource: path ? `${bucket}/${path}` : bucket };
  if (action.startsWith("s3:ListBucket")) Object.assign(question, { resource: bucket, with: { "s3:prefix": path } });
  // People ask about a folder, but policies speak of the files in it.
  else if (/^s3:(Get|Put|Delete)Object/.test(action) && /(^|\/)$/.test(path)) question.resource = `${bucket}/${path}any-file`;
  const answer = await api("explain", question);
  return { ...answer, question, by: answer.statement && (await readStatement(answer, user.name, bucket).catch(() => null)) };
}

// The boxes give these reasons in the words of the command line.
function reasonOf({ reason }, name) {
  if (reason.startsWith("the user's `covey bucket allow` grant")) return t("{name} has access to this bucket, but not for this action. You can change this under Buckets below.", { name });
  if (reason.startsWith("covey bucket allow")) return t("{name} has been granted access to this bucket.", { name });
  if (/\bno (policy, )?(ACL or )?`covey bucket allow`/.test(reason)) return t("{name} has not been granted access to this bucket. You can grant it under Buckets below.", { name });
  return sentence(reason);
}

// The four questions of docs/guide/policies.md, until one decides.
function steps({ allowed, policy, reason }, name) {
  const questions = [t("Does a policy deny it?"), t("Does a policy attached to {name} allow it?", { name }), t("Does {name} have access as the bucket owner?", { name }), t("Does the bucket grant {name} permission?", { name })];
  const last = [policy && !allowed, policy && policy !== OF_BUCKET, reason.startsWith("the sender owns"), true].findIndex(Boolean);
  const answer = (i) => (i === last ? h("span", { class: allowed ? "well" : "broken" }, allowed || i === 0 ? t("yes") : t("no")) : h("span.soft", i < last ? t("no") : t("not evaluated")));
  return h("ol.why", questions.map((question, i) => h("li", { class: i > last && "unasked" }, h("span.soft", i + 1), h("span", question), answer(i))));
}

export function explainer(user, params, buckets, keys) {
  const form = { action: params.action ?? "s3:PutObject", resource: params.resource ?? "", key: "" }, { name } = user;
  let answer = null;
  const begin = () => {
    const asked = { ...form };
    answer = load(() => ask(user, asked));
  };
  if (params.action) begin();

  const verdict = (value) => [
    h("p.verdict", { class: value.allowed ? "well" : "broken" }, value.allowed ? t("Yes.") : t("No.")), h("p", reasonOf(value, name)),
    value.question.resource && !value.question.key && steps(value, name), value.by && details(t("Deciding statement"), h("pre.json", pretty(value.by))),
    h("p.soft.small", h("code", value.question.action, " ", value.question.resource), h("br"), t("This check does not cover locks, quotas or conditions on the source IP address."))];

  function view() {
    const actions = { [form.action]: form.action, "s3:PutObject": t("write to"), "s3:GetObject": t("read"), "s3:DeleteObject": t("delete"), "s3:ListBucket": t("list") };
    const limited = (keys.value ?? []).filter((key) => key.policy || key.state !== "active" || key.access_key === form.key);
    return h("section.sheet.stack",
      h("form.ask", { onsubmit: begin }, h("label.line", t("Can {name}", { name }), select(form, "action", Object.entries(actions).sort())),
        input(form, "resource", { class: "mono", required: true, list: "bucket-names", placeholder: t("bucket/folder/file"), "aria-label": t("Bucket and file") }),
        limited.length > 0 && select(form, "key", [["", t("with an unrestricted key")], ...limited.map((key) => [key.access_key, t("with {key}", { key: key.access_key })])], { "aria-label": t("Access key") }),
        h("datalist", { id: "bucket-names" }, (buckets.value ?? []).slice(0, 200).map((bucket) => h("option", bucket.name + "/"))), h("button.first", t("Check access"))),
      h("div.stack", { "aria-live": "polite" }, answer?.error ? failure(answer.error) : answer?.value && verdict(answer.value)));
  }

  return { view, reload: () => answer?.reload() };
}
