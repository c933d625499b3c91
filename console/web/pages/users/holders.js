// The panels of a group, a role and a shared policy, and the sections that users have, too.
import { names, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { pretty } from "../../ui/json.js";
import { button, failure, go, outcome, quiet, say, section, select, submit, to } from "../../ui/parts.js";
import { dropOldVersions, iam, iamList, named, policiesOf, takePolicy } from "./iam.js";
import { policyEditor, policySection } from "./policies.js";

// The groups of a user, or the users of a group. `candidates`: all of that other kind.
export function memberships(holder, candidates, changed) {
  const ofUser = holder.kind === "User", other = ofUser ? "GroupName" : "UserName", form = { name: "" };
  const linked = load(async () => (await iamList(ofUser ? "ListGroupsForUser" : "GetGroup", named(holder))).map((one) => one[other]));
  const act = action(() => Promise.all([linked.reload(), changed?.()]));
  const change = (verb, name) => act.run(() => iam(verb, { ...named(holder), [other]: name }).then(() => (form.name = "")));
  const row = (name) => h("li.title", { key: name }, h("a", { href: to("users", ofUser ? { group: name } : { user: name }) }, name), quiet(t("Remove from group"), () => change("RemoveUserFromGroup", name)));
  return () => {
    const free = (candidates.value ?? []).filter((one) => !linked.value?.includes(one.name)), label = ofUser ? t("Choose a group") : t("Choose a user");
    return section(ofUser ? t("Groups") : t("Members"), failure(linked.error), linked.value?.length === 0 ? h("p.soft", t("None.")) : h("ul", linked.value?.map(row)), outcome(act),
      free.length > 0 && h("form.line", { onsubmit: () => change("AddUserToGroup", form.name) },
        select(form, "name", [["", label], ...free.map((one) => [one.name])], { required: true, "aria-label": label }), submit(t("Add"), act)));
  };
}

export function sessionSection(user, changed) {
  const act = action(changed);
  const ask = () => act.ask(t("Applications that use a temporary key will have to request a new one."), t("End the sessions"),
    () => api("end-sessions", { user, end_sessions: true }).then(() => say(t("All sessions have ended."))));
  return () => section(t("Sessions"), h("p.soft", t("Temporary keys are not stored, so they cannot be listed. You can end all sessions issued so far.")),
    outcome(act), may("ManageUsers") && button(t("End all sessions"), ask));
}

export function groupPanel({ name }, _, lists) {
  const holder = { kind: "Group", name };
  async function remove() {
    for (const { UserName } of await iamList("GetGroup", named(holder))) await iam("RemoveUserFromGroup", { ...named(holder), UserName });
    for (const policy of await policiesOf(holder)) await takePolicy(holder, policy);
    await iam("DeleteGroup", named(holder));
    go("users");
  }
  return { name, remove, sections: [memberships(holder, lists.user), policySection(holder).view] };
}

export function rolePanel({ name, AssumeRolePolicyDocument: trust }) {
  const policies = policySection({ kind: "Role", name });
  const trusted = () => section(t("Who can assume this role"), h("pre.json", pretty(JSON.parse(decodeURIComponent(trust)))));
  return { name, sections: [trusted, policies.view, sessionSection("role/" + name, policies.reload)] };
}

export function policyPanel({ name, Arn: arn }) {
  const readHolders = async () => (await iamList("ListEntitiesForPolicy", { PolicyArn: arn })).map((one) => one.UserName ?? one.GroupName ?? one.RoleName);
  const holders = load(readHolders), editor = policyEditor(null, { name, arn }, holders.reload);
  async function remove() {
    const left = await readHolders();
    if (left.length > 0) throw new Error(t("Detach it from {names} first.", { names: names(left) }));
    await dropOldVersions(arn, 0);
    await iam("DeletePolicy", { PolicyArn: arn });
    go("users");
  }
  return { name, remove, sections: [() => section(t("Policy"), editor()), () => holders.value && section(t("Attached to"), h("p", names(holders.value) || t("Nobody.")))] };
}
