// One entry for each setting of a bucket:
//   read(bucket) -> {document, ...}    write(bucket, document, stored)    form(draft, stored, bucket)
// `action` is what reading it needs.
import { t } from "../../core/language.js";
import { RequestError, api } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { h } from "../../core/view.js";
import { fromXml, readDocument, s3, sendDocument, toXml } from "../../s3/client.js";
import { beginParts, dropParts } from "../../s3/objects.js";
import { button, choice, command, field, icon, input, quiet, remover, warning } from "../../ui/parts.js";
import { quotaFields } from "../../ui/quota.js";
import { events } from "./events.js";

const MINIMUM_SIZE = "x-amz-transition-default-minimum-object-size";  // a part of the lifecycle setting
const isEmpty = (document) => Object.values(document).every((value) => value?.length === 0);
const erase = (bucket, resource) => s3("DELETE", { bucket }, { query: { [resource]: "" } });

// null: it is not set.
const get = (bucket, resource) => s3("GET", { bucket }, { query: { [resource]: "" } })
  .catch((error) => (error.status === 404 && error.code !== "NoSuchBucket" ? null : Promise.reject(error)));

const xmlSetting = (resource, root, lists, erasable = true) => ({
  async read(bucket) {
    const answer = await get(bucket, resource), minimum = answer?.getResponseHeader(MINIMUM_SIZE);
    return { document: answer ? fromXml(answer.responseXML.documentElement, lists) : {}, headers: minimum && { [MINIMUM_SIZE]: minimum } };
  },
  write: (bucket, document, stored) =>
    erasable && isEmpty(document) ? erase(bucket, resource) : sendDocument("PUT", { bucket }, resource, toXml(root, document, lists), stored?.headers),
});

const count = (owner, name, label) =>
  h("label.line", input(owner, name, { class: "days", type: "number", min: 1, required: true, oninput: ({ target }) => (owner[name] = Number(target.value)) }), label);

// An available bucket shows these settings as not set, and refuses only a change.
const ofStrongBuckets = ({ read, write }) => ({
  write,
  async read(bucket) {
    const found = await read(bucket), head = await s3("HEAD", { bucket }).catch(() => null);
    if (head?.getResponseHeader("x-covey-consistency") === "available") throw new RequestError(501);
    return found;
  },
});

const versions = {
  ...ofStrongBuckets(xmlSetting("versioning", "VersioningConfiguration", {}, false)),
  title: () => t("Versions"), action: "s3:GetBucketVersioning",
  form: (draft, { document }) => choice(t("Keep previous versions"), t("Lets you restore overwritten or deleted files. Old versions use space until a rule deletes them."),
    draft.Status === "Enabled", (on) => (draft.Status = on ? "Enabled" : document.Status && "Suspended")),
};

const lockXml = ofStrongBuckets(xmlSetting("object-lock", "ObjectLockConfiguration", {}, false));
const lock = {
  title: () => t("Lock"), action: "s3:GetBucketObjectLockConfiguration", read: lockXml.read,
  async write(bucket, document, stored) {
    if (document.ObjectLockEnabled && !stored.document.ObjectLockEnabled) await versions.write(bucket, { Status: "Enabled" });
    await lockXml.write(bucket, document);
  },
  form(draft, { document }) {
    const rule = draft.Rule?.DefaultRetention;
    return [
      choice(t("Enable object lock"), t("This also enables versioning. Neither can be disabled later."), draft.ObjectLockEnabled,
        (on) => Object.assign(draft, { ObjectLockEnabled: on ? "Enabled" : undefined, Rule: undefined }), { disabled: Boolean(document.ObjectLockEnabled) }),
      draft.ObjectLockEnabled && choice(t("Lock every new file"), t("Protects against mistakes and ransomware."), rule,
        (on) => (draft.Rule = on ? { DefaultRetention: { Mode: "GOVERNANCE", Days: 30 } } : undefined)),
      rule && ("Years" in rule ? count(rule, "Years", t("years of retention")) : count(rule, "Days", t("days of retention"))),
      rule && choice(t("Not even administrators can delete it"), null, rule.Mode === "COMPLIANCE", (on) => (rule.Mode = on ? "COMPLIANCE" : "GOVERNANCE")),
      rule?.Mode === "COMPLIANCE" && warning(t("The space used by these files cannot be freed until their retention period ends.")),
    ];
  },
};

function lifecycleRule(rule, i, rules) {
  const filter = rule.Filter?.And ?? rule.Filter ?? rule, onlyPrefix = filter === rule || Object.keys(filter).every((name) => name === "Prefix");
  const after = (owner, name, text) => owner?.[name] !== undefined && h("div.line", text, count(owner, name, t("days")));
  const more = !onlyPrefix || rule.Transitions || rule.NoncurrentVersionTransitions || rule.Expiration?.Date || rule.NoncurrentVersionExpiration?.NewerNoncurrentVersions;
  return h("li.stack.rule", { key: rule },
    h("div.title", choice(rule.ID ?? t("Rule"), null, rule.Status === "Enabled", (on) => (rule.Status = on ? "Enabled" : "Disabled")), remover(rules, i)),
    after(rule.Expiration, "Days", t("Delete files after")), after(rule.NoncurrentVersionExpiration, "NoncurrentDays", t("Delete old versions after")),
    after(rule.AbortIncompleteMultipartUpload, "DaysAfterInitiation", t("Abort incomplete uploads after")),
    (onlyPrefix || rule.Filter.And) && h("label.line", t("Name begins with"), input(filter, "Prefix", { size: 12, placeholder: t("any name") })),
    more && h("p.soft.small", t("This rule has additional settings in the JSON.")),
    rule.Status === "Enabled" && rule.Expiration?.Days > 0 && onlyPrefix && !filter.Prefix && warning(t("This rule deletes every file in the bucket when it reaches that age.")));
}

const lifecycle = {
  ...xmlSetting("lifecycle", "LifecycleConfiguration", {
    "LifecycleConfiguration/Rule": "Rules", "Rule/Transition": "Transitions", "Rule/NoncurrentVersionTransition": "NoncurrentVersionTransitions", "And/Tag": "Tags",
  }),
  title: () => t("Automatic deletion"), action: "s3:GetLifecycleConfiguration",
  form(draft) {
    const adder = (label, name, rule) => button([icon("add"), label], () => {
      const rules = (draft.Rules ??= []);
      let ID = name;
      for (let n = 2; rules.some((other) => other.ID === ID); ++n) ID = `${name}-${n}`;
      rules.push({ ID, Status: "Enabled", ...rule });
    });
    return [draft.Rules?.length > 0 ? h("ul.stack", draft.Rules.map(lifecycleRule)) : h("p.soft", t("Nothing is deleted automatically.")),
      h("p.line", adder(t("Add rule for old versions"), "old-versions", { Filter: {}, NoncurrentVersionExpiration: { NoncurrentDays: 30 }, Expiration: { ExpiredObjectDeleteMarker: true } }),
        adder(t("Add rule for files"), "files", { Filter: { Prefix: "tmp/" }, Expiration: { Days: 7 } }))];
  },
};

const block = {
  ...xmlSetting("publicAccessBlock", "PublicAccessBlockConfiguration"),
  title: () => t("Public access"), action: "s3:GetBucketPublicAccessBlock",
  form(draft) {
    const parts = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"], set = parts.filter((name) => draft[name]);
    return choice(t("Block all public access"), set.length % parts.length ? t("Public access is partly blocked. See the JSON for details.") : t("Policies and ACLs cannot make files public."),
      set.length === parts.length, (on) => parts.forEach((name) => (on ? (draft[name] = true) : delete draft[name])));
  },
};

const statementsOf = (document) => [document.Statement ?? []].flat();
const allowsEverybody = (one) => one.Effect === "Allow" && (Boolean(one.NotPrincipal) || [one.Principal?.AWS ?? one.Principal].flat().includes("*"));
const listed = (values, excepted) => (values ? [values].flat().join(", ") : t("all except {these}", { these: [excepted].flat().join(", ") }));

const publicRow = (one) => h("li.small.wraps", h("code", listed(one.Resource, one.NotResource).replaceAll("arn:aws:s3:::", "")), ": ",
  listed(one.Action, one.NotAction), one.Condition && ` (${t("with a condition")})`);

// Makes the files of one folder public. The other kinds of public statements are only listed.
function publicFolders(draft, open, use) {
  const before = open.Resource.slice(0, -1), all = statementsOf(draft);
  const isFolder = (one) => one.Sid?.startsWith("PublicPrefix") && allowsEverybody(one) && one.Resource.startsWith?.(before) && one.Resource.endsWith("*");
  // In a policy these characters are patterns and variables.
  const escaped = (text) => text.replace(/[*?$]/g, "$${$&}"), plain = (text) => text.replace(/\$\{([*?$])\}/g, "$1");
  const row = (one) => h("li.title", { key: one }, h("label.line", t("Public if the name begins with"),
    input({ prefix: plain(one.Resource.slice(before.length, -1)) }, "prefix", { required: true, pattern: "[^\\/].*", oninput: ({ target }) => (one.Resource = `${before}${escaped(target.value)}*`) })),
    quiet(icon("delete"), use(all.filter((other) => other !== one)), { "aria-label": t("Remove this rule"), title: t("Remove this rule") }));
  let number = 1;
  while (all.some((one) => one.Sid === "PublicPrefix" + number)) ++number;
  return { rows: h("ul.stack", all.filter(isFolder).map(row)), add: use([...all, { ...open, Sid: "PublicPrefix" + number, Resource: before + "public/*" }]) };
}

const policy = {
  title: () => t("Read access"), action: "s3:GetBucketPolicy",
  async read(bucket) {
    const [answer, status, blocks] = await Promise.all([get(bucket, "policy"), readDocument({ bucket }, "policyStatus").catch(() => ({})), block.read(bucket).catch(() => ({}))]);
    return { document: answer ? JSON.parse(answer.responseText) : {}, isPublic: status.IsPublic, ...blocks.document };
  },
  write: (bucket, document) => (isEmpty(document) ? erase(bucket, "policy") : sendDocument("PUT", { bucket }, "policy", JSON.stringify(document))),
  form(draft, stored, bucket) {
    const open = { Sid: "PublicRead", Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource: `arn:aws:s3:::${bucket}/*` };
    const opens = (one) => !one.Sid?.startsWith("PublicPrefix") && allowsEverybody(one) && String(one.Action) === open.Action && String(one.Resource) === open.Resource && !one.Condition;
    const others = statementsOf(draft).filter((one) => !opens(one)), isOpen = statementsOf(draft).some(opens);
    const use = (Statement) => () => {
      Object.assign(draft, { Version: draft.Version ?? "2012-10-17", Statement });
      if (Statement.length === 0) for (const name in draft) delete draft[name];
    };
    const byAcl = stored.isPublic && !statementsOf(stored.document).some(allowsEverybody), parts = others.filter(allowsEverybody);
    const isPartly = !isOpen && (byAcl || parts.length > 0), radio = { type: "radio", name: "read" };
    const folders = publicFolders(draft, open, use), blocked = stored.RestrictPublicBuckets && t("Public access is blocked below.");
    return [
      choice(t("Only authorized users"), t("Grant access on each user's page."), !isOpen && !isPartly,
        use(others.filter((one) => !allowsEverybody(one))), { ...radio, disabled: byAcl && isPartly }),
      (byAcl || parts.length > 0) && choice(t("Partly public"), blocked, isPartly, use(others), radio),
      choice(t("Anyone, without a key"), stored.BlockPublicPolicy || blocked ? t("Public access is blocked below.") : t("For websites and downloads."), isOpen, use([...others, open]),
        { ...radio, disabled: stored.BlockPublicPolicy }),
      isOpen && !blocked && warning(t("With this setting, all current and future files in this bucket are public. Anyone who can reach a node can read them.")),
      !isOpen && [folders.rows, !stored.BlockPublicPolicy && h("p", button([icon("add"), t("Make a folder public")], folders.add))],
      parts.length > 0 && [warning(t("The policy allows anonymous users to do the following:")), h("ul", parts.map(publicRow))],
      byAcl && warning(t("The bucket ACL grants public access. To prevent this, block all public access below.")),
    ];
  },
};

const cors = {
  ...xmlSetting("cors", "CORSConfiguration", {
    "CORSConfiguration/CORSRule": "CORSRules", "CORSRule/AllowedOrigin": "AllowedOrigins", "CORSRule/AllowedMethod": "AllowedMethods",
    "CORSRule/AllowedHeader": "AllowedHeaders", "CORSRule/ExposeHeader": "ExposeHeaders",
  }),
  title: () => t("Other websites (CORS)"), action: "s3:GetBucketCORS",
  form(draft) {
    const row = (rule, i, rules) => h("li.stack.rule", { key: rule },
      h("div.title", h("div.stack", rule.AllowedOrigins.map((_, k) => input(rule.AllowedOrigins, k, { required: true, pattern: "\\S*(\\*|://)[^\\s\\/]*|null", placeholder: "https://app.example.org", "aria-label": t("Website") }))), remover(rules, i)),
      h("div.line", ["GET", "HEAD", "PUT", "POST", "DELETE"].map((method) => choice(method, null, rule.AllowedMethods.includes(method),
        (on) => (rule.AllowedMethods = on ? [...rule.AllowedMethods, method] : rule.AllowedMethods.filter((other) => other !== method))))));
    const add = () => (draft.CORSRules ??= []).push({ AllowedOrigins: [""], AllowedMethods: ["GET", "HEAD"], AllowedHeaders: ["*"], ExposeHeaders: ["ETag"] });
    return [draft.CORSRules?.length > 0 ? h("ul.stack", draft.CORSRules.map(row)) : h("p.soft", t("Scripts on other websites cannot use this bucket.")),
      button([icon("add"), t("Allow a website")], add)];
  },
};

const quota = {
  title: () => t("Quota"), action: "covey:ListBuckets",
  read: (bucket) => api("bucket", { bucket }).then((held) => ({ document: held.quota, held })),
  write: (bucket, document) => api("bucket-quota", { bytes: null, objects: null, ...document, bucket }),
  form: (draft, { held }) => quotaFields(draft, held),
};

const encryptionXml = xmlSetting("encryption", "ServerSideEncryptionConfiguration", { "ServerSideEncryptionConfiguration/Rule": "Rules", "BlockedEncryptionTypes/EncryptionType": "EncryptionType" });
const encryption = {
  read: encryptionXml.read,
  // S3 takes any name of a key, and then refuses every upload. An upload that is only begun tries the name first.
  async write(bucket, document) {
    const name = document.Rules?.[0]?.ApplyServerSideEncryptionByDefault?.KMSMasterKeyID, probe = { bucket, key: "covey-key-check" };
    if (name)
      await beginParts(probe, { "x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": encodeURI(name) })
        .then((uploadId) => dropParts(probe, uploadId), (error) => error.code?.startsWith("KMS.") && Promise.reject(error));
    await encryptionXml.write(bucket, document);
  },
  title: () => t("Encryption"), action: "s3:GetEncryptionConfiguration",
  form(draft) {
    const rule = draft.Rules?.[0]?.ApplyServerSideEncryptionByDefault;
    const option = (SSEAlgorithm, label, hint) => choice(label, hint, rule?.SSEAlgorithm === SSEAlgorithm,
      () => (draft.Rules = [{ ...draft.Rules?.[0], ApplyServerSideEncryptionByDefault: { SSEAlgorithm } }]), { type: "radio", name: "encryption" });
    return [h("p.soft", rule ? t("Changes apply only to new files.") : t("New files are not encrypted.")), option("AES256", t("With cluster-managed keys")),
      option("aws:kms", t("With a named key"), t("Create one with covey kms create NAME.")),
      rule?.SSEAlgorithm === "aws:kms" && field(t("Key name"), input(rule, "KMSMasterKeyID", { required: true }))];
  },
};

const replication = {
  ...xmlSetting("replication", "ReplicationConfiguration", { "ReplicationConfiguration/Rule": "Rules", "And/Tag": "Tags" }),
  title: () => t("Replication"), action: "s3:GetReplicationConfiguration",
  form(draft) {
    const row = (rule) => h("li", { key: rule }, choice(t("Replicate to {bucket}", { bucket: rule.Destination.Bucket }), rule.ID, rule.Status === "Enabled",
      (on) => (rule.Status = on ? "Enabled" : "Disabled")));
    if (!(draft.Rules?.length > 0))
      return [h("p.soft", t("This bucket is not replicated. To learn how to add a replication link, run:")), command("covey link add --help")];
    return [h("ul.stack", draft.Rules.map(row)), may("GetLinks") && h("p", h("a", { href: "#links" }, t("View replication status")))];
  },
};

export const SETTINGS = [versions, lock, lifecycle, policy, block, quota, cors, encryption, { ...events, ...ofStrongBuckets(events) }, replication];
