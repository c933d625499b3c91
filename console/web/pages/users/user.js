// One user: rights, keys, buckets, groups, quota and sessions.
import { t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may, session } from "../../core/session.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, go, outcome, quiet, say, section, select, submit, to, warning } from "../../ui/parts.js";
import { quotaFields } from "../../ui/quota.js";
import { explainer } from "./explain.js";
import { memberships, sessionSection } from "./holders.js";
import { iam, iamList, policiesOf, takePolicy } from "./iam.js";
import { keySection } from "./keys.js";
import { policySection } from "./policies.js";

// `covey bucket allow`.
function bucketSection(user, buckets, changed) {
  const act = action(() => Promise.all([buckets.reload(), changed()])), form = { bucket: "", right: "read" };
  const grant = (bucket, read, write) => act.run(() => api("grant", { bucket, user: user.user_id, read, write }));
  function row({ name: bucket, owner, grants }) {
    const given = grants.find((one) => one.user_id === user.user_id), owns = owner === user.user_id;
    if (!given && !owns) return [];
    const right = owns || given.owner ? t("owner") : given.read && given.write ? t("read and write") : given.read ? t("read") : t("write");
    return h("li.title", { key: bucket }, h("span.line", h("a", { href: to("files", { bucket }) }, bucket), h("span.soft", right)),
      given && may("ManageUsers") && quiet(t("Revoke"), () => grant(bucket, false, false)));
  }
  return () => buckets.value?.length > 0 && section(t("Buckets"), h("ul", buckets.value.map(row)), outcome(act),
    may("ManageUsers") && h("form.line", { onsubmit: () => grant(form.bucket, true, form.right === "write") },
      select(form, "bucket", [["", t("Choose a bucket")], ...buckets.value.map((one) => [one.name])], { required: true, "aria-label": t("Choose a bucket") }),
      select(form, "right", [["read", t("read")], ["write", t("read and write")]], { "aria-label": t("Permission") }), submit(t("Grant access"), act)));
}

function quotaSection(user) {
  const quota = { ...user.quota }, act = action();
  const save = () => act.run(async () => {
    user = await api("user-quota", { user: user.user_id, quota });
    say(t("Saved."));
  });
  return () => section(t("Quota"), h("form.stack", { onsubmit: save }, quotaFields(quota, user), outcome(act), may("SetQuota") && submit(t("Change the quota"), act)));
}

function stateSection(user, changed) {
  const act = action(changed);
  const set = async (disabled) => (user.disabled = (await api("disable-user", { user: user.user_id, disabled })).disabled);
  const ask = () => act.ask(t("This user's keys and sessions will not work until you enable the user again."), t("Disable"), () => set(true));
  return () => may("ManageUsers") && user.user_id !== session.me.user_id && section(t("Access"), outcome(act),
    user.disabled ? button(t("Enable the user"), () => act.run(() => set(false))) : button(t("Disable the user"), ask));
}

// The keys go first: if a later step fails, no key is left that has lost a denying policy.
async function removeUser(holder, id) {
  const UserName = holder.name;
  if ((await iam("GetUser", { UserName })).querySelector("UserId").textContent !== id) throw new Error(t("No matching names."));
  if ((await api("users")).find((user) => user.user_id === id)?.buckets !== 0)
    throw new Error(t("The user still owns buckets. Delete them, or transfer them to another user with covey bucket give."));
  for (const { AccessKeyId } of await iamList("ListAccessKeys", { UserName })) await iam("DeleteAccessKey", { UserName, AccessKeyId });
  for (const { GroupName } of await iamList("ListGroupsForUser", { UserName })) await iam("RemoveUserFromGroup", { UserName, GroupName });
  for (const policy of await policiesOf(holder)) await takePolicy(holder, policy);
  await iam("DeleteUser", { UserName });
  go("users");
}

export function userPanel(user, params, lists) {
  const holder = { kind: "User", name: user.name }, buckets = load(async () => (may("ListBuckets") ? api("buckets") : []));
  const keys = keySection(user, buckets, () => explain.reload()), explain = explainer(user, params, buckets, keys.keys), policies = policySection(holder, explain.reload);
  return {
    name: user.name,
    remove: user.user_id !== session.me.user_id && (() => removeUser(holder, user.user_id)),
    top: () => [user.disabled && warning(t("This user is disabled.")), may("ExplainAccess") && explain.view()],
    sections: [keys.view, bucketSection(user, buckets, explain.reload), policies.view, memberships(holder, lists.group, explain.reload),
      quotaSection(user), sessionSection(user.user_id, policies.reload), stateSection(user, () => Promise.all([policies.reload(), explain.reload()]))],
  };
}
