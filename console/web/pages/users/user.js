// One user: rights, keys, buckets, groups, quota and sessions.
import { date, t } from "../../core/language.js";
import { accessKey, api } from "../../core/requests.js";
import { may, session } from "../../core/session.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, command, failure, go, icon, outcome, plainHttpNote, quiet, say, section, select, submit, to } from "../../ui/parts.js";
import { quotaFields } from "../../ui/quota.js";
import { explainer } from "./explain.js";
import { memberships, sessionSection } from "./holders.js";
import { iam, iamList, policiesOf, takePolicy } from "./iam.js";
import { policySection } from "./policies.js";

function keySection(user) {
  const keys = load(async () => (await api("keys")).filter((key) => key.user_id === user.user_id)), act = action(keys.reload);
  let made = null;
  const make = () => act.run(async () => (made = await api("create-key", { name: user.name, user: user.user_id })));
  const askDelete = (key) => act.ask(key === accessKey() ? t("You are signed in with this key. Deleting it signs you out.") : t("Programs, sessions and shared links that use {key} stop working.", { key }),
    t("Delete the key"), () => iam("DeleteAccessKey", { UserName: user.name, AccessKeyId: key }).then(() => made?.access_key === key && (made = null)));
  const row = ({ access_key: key, created_ms: created }) => h("li.title", { key },
    h("span.line", h("code", key), h("span.soft.small", t("made on {date}", { date: date(created) }))), quiet(t("Delete"), () => askDelete(key)));
  return () => section(t("Keys"),
    made && h("div.sheet.stack", { role: "status" }, h("h3", t("Copy the secret now. It is not shown again.")),
      command(made.access_key, t("Access key")), command(made.secret_key, t("Secret")), plainHttpNote()),
    failure(keys.error), h("ul", keys.value?.map(row)), keys.value?.length === 0 && h("p.soft", t("The user needs a key to sign in.")), outcome(act),
    may("ManageUsers") && button([icon("key"), t("New key")], make, { "aria-disabled": act.busy }));
}

// `covey bucket allow`.
function bucketSection(user, buckets, changed) {
  const act = action(() => Promise.all([buckets.reload(), changed()])), form = { bucket: "", right: "read" };
  const grant = (bucket, read, write) => act.run(() => api("grant", { bucket, user: user.user_id, read, write }));
  function row({ name: bucket, owner, grants }) {
    const given = grants.find((one) => one.user_id === user.user_id), owns = owner === user.user_id;
    if (!given && !owns) return [];
    const right = owns || given.owner ? t("owner") : given.read && given.write ? t("read and write") : given.read ? t("read") : t("write");
    return h("li.title", { key: bucket }, h("span.line", h("a", { href: to("files", { bucket }) }, bucket), h("span.soft", right)),
      given && may("ManageUsers") && quiet(t("Take away"), () => grant(bucket, false, false)));
  }
  return () => buckets.value?.length > 0 && section(t("Buckets"), h("ul", buckets.value.map(row)), outcome(act),
    may("ManageUsers") && h("form.line", { onsubmit: () => grant(form.bucket, true, form.right === "write") },
      select(form, "bucket", [["", t("Choose a bucket")], ...buckets.value.map((one) => [one.name])], { required: true, "aria-label": t("Choose a bucket") }),
      select(form, "right", [["read", t("read")], ["write", t("read and write")]], { "aria-label": t("Right") }), submit(t("Let in"), act)));
}

function quotaSection(user) {
  const quota = { ...user.quota }, act = action();
  const save = () => act.run(async () => {
    user = await api("user-quota", { user: user.user_id, quota });
    say(t("Saved."));
  });
  return () => section(t("Quota"), h("form.stack", { onsubmit: save }, quotaFields(quota, user), outcome(act), may("SetQuota") && submit(t("Change the quota"), act)));
}

// The keys go first: if a later step fails, no key is left that has lost a denying policy.
async function removeUser(holder, id) {
  const UserName = holder.name;
  if ((await iam("GetUser", { UserName })).querySelector("UserId").textContent !== id) throw new Error(t("No name fits."));
  if ((await api("users")).find((user) => user.user_id === id)?.buckets !== 0)
    throw new Error(t("The user still owns buckets. Delete them, or give them to another user with covey bucket give."));
  for (const { AccessKeyId } of await iamList("ListAccessKeys", { UserName })) await iam("DeleteAccessKey", { UserName, AccessKeyId });
  for (const { GroupName } of await iamList("ListGroupsForUser", { UserName })) await iam("RemoveUserFromGroup", { UserName, GroupName });
  for (const policy of await policiesOf(holder)) await takePolicy(holder, policy);
  await iam("DeleteUser", { UserName });
  go("users");
}

export function userPanel(user, params, lists) {
  const holder = { kind: "User", name: user.name }, buckets = load(async () => (may("ListBuckets") ? api("buckets") : []));
  const explain = explainer(user, params, buckets), policies = policySection(holder, explain.reload);
  return {
    name: user.name,
    remove: user.user_id !== session.me.user_id && (() => removeUser(holder, user.user_id)),
    top: () => may("ExplainAccess") && explain.view(),
    sections: [keySection(user), bucketSection(user, buckets, explain.reload), policies.view, memberships(holder, lists.group, explain.reload),
      quotaSection(user), sessionSection(user.user_id, policies.reload)],
  };
}
