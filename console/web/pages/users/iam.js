// AWS's IAM, which the console's port serves like the S3 port. A holder of policies is {kind, name},
// with the kind "User", "Group" or "Role".
import { queryText } from "../../core/crypto.js";
import { signed } from "../../core/requests.js";

const VERSIONS_MAX = 5;
export const NAME_PATTERN = "[\\w+=,.@\\-]{1,64}";

export async function iam(Action, params) {
  const body = queryText({ Action, Version: "2010-05-08", ...params });
  return (await signed("POST", "/", { service: "iam", body, headers: { "content-type": "application/x-www-form-urlencoded; charset=UTF-8" } })).responseXML;
}

// The members of all pages: texts, or objects of texts.
export async function iamList(action, params) {
  const all = [], fields = (member) => Object.fromEntries([...member.children].map((one) => [one.localName, one.textContent]));
  let Marker;
  do {
    const page = await iam(action, { ...params, Marker, MaxItems: 1000 });
    for (const member of page.querySelectorAll(":root > * > * > member")) all.push(member.children.length > 0 ? fields(member) : member.textContent);
    Marker = page.querySelector("Marker")?.textContent;
  } while (Marker);
  return all;
}

export const named = ({ kind, name }) => ({ [kind + "Name"]: name });
const documentIn = (answer) => decodeURIComponent(answer.querySelector("PolicyDocument, Document").textContent);

// [{name, arn}]. A holder's own policy has no `arn`.
export async function policiesOf(holder) {
  const [own, shared] = await Promise.all([`List${holder.kind}Policies`, `ListAttached${holder.kind}Policies`].map((action) => iamList(action, named(holder))));
  return [...own.map((name) => ({ name })), ...shared.map((one) => ({ name: one.PolicyName, arn: one.PolicyArn }))];
}

export async function readPolicy(holder, { name, arn }) {
  if (!arn) return documentIn(await iam(`Get${holder.kind}Policy`, { ...named(holder), PolicyName: name }));
  const VersionId = (await iam("GetPolicy", { PolicyArn: arn })).querySelector("DefaultVersionId").textContent;
  return documentIn(await iam("GetPolicyVersion", { PolicyArn: arn, VersionId }));
}

// A box of an earlier release does not know the ready-made covey-admin, and would deny everything to
// its holder. So the holder gets a copy.
export async function givePolicy(holder, arn) {
  if (arn === "arn:aws:iam::aws:policy/covey-admin") return writePolicy(holder, { name: "covey-admin" }, await readPolicy(holder, { arn }));
  return iam(`Attach${holder.kind}Policy`, { ...named(holder), PolicyArn: arn });
}

export const takePolicy = (holder, { name, arn }) =>
  arn ? iam(`Detach${holder.kind}Policy`, { ...named(holder), PolicyArn: arn }) : iam(`Delete${holder.kind}Policy`, { ...named(holder), PolicyName: name });

// Keeps the version in force, and the newest `kept` of the others.
export async function dropOldVersions(PolicyArn, kept) {
  const old = (await iamList("ListPolicyVersions", { PolicyArn })).filter((one) => one.IsDefaultVersion !== "true");
  for (const { VersionId } of old.sort((a, b) => b.VersionId.slice(1) - a.VersionId.slice(1)).slice(kept)) await iam("DeletePolicyVersion", { PolicyArn, VersionId });
}

export async function writePolicy(holder, { name, arn }, PolicyDocument) {
  if (!arn) return iam(`Put${holder.kind}Policy`, { ...named(holder), PolicyName: name, PolicyDocument });
  await dropOldVersions(arn, VERSIONS_MAX - 2);
  return iam("CreatePolicyVersion", { PolicyArn: arn, PolicyDocument, SetAsDefault: true });
}
