// Users, groups, shared policies and roles: the lists, and the one that is chosen.
import { size, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may, session } from "../../core/session.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, empty, failure, field, go, icon, input, lacking, outcome, quiet, submit, to, unreadable } from "../../ui/parts.js";
import { groupPanel, policyPanel, rolePanel } from "./holders.js";
import { NAME_PATTERN, iam, iamList } from "./iam.js";
import { EXAMPLE } from "./policies.js";
import { userPanel } from "./user.js";

const ROWS_SHOWN = 200, SEARCH_FROM = 12;
const fromIam = (verb, name, params) => async () => (await iamList(verb, params)).map((one) => ({ ...one, name: one[name] }));

// `covey user` calls a user after a key, which may have the name of another user. Changes go
// through IAM, so its name counts.
async function readUsers() {
  const [users, inIam] = await Promise.all([api("users"), iamList("ListUsers").catch((error) => (error.denied ? [] : Promise.reject(error)))]);
  const names = new Map(inIam.map((one) => [one.UserId, one.UserName]));
  return users.map((user) => ({ ...user, name: names.get(user.user_id) ?? user.name }));
}

// A panel is {name, remove(), top(), sections}.
const KINDS = {
  user: { title: () => t("Users"), label: () => t("New user"), read: readUsers, panel: userPanel, create: (UserName) => iam("CreateUser", { UserName }) },
  group: { title: () => t("Groups"), label: () => t("New group"), read: fromIam("ListGroups", "GroupName"), panel: groupPanel, create: (GroupName) => iam("CreateGroup", { GroupName }) },
  policy: {
    title: () => t("Shared policies"), label: () => t("New policy"), read: fromIam("ListPolicies", "PolicyName", { Scope: "Local" }), panel: policyPanel,
    create: (PolicyName) => iam("CreatePolicy", { PolicyName, PolicyDocument: EXAMPLE }),
  },
  role: { title: () => t("Roles"), read: fromIam("ListRoles", "RoleName"), panel: rolePanel },
};

export default function usersPage(params) {
  const title = () => t("Users");
  if (!may("ListUsers")) return { title, view: () => [h("h1", title()), empty("lock", t("You do not have permission to manage users"), lacking("covey:ListUsers", session.me))] };

  const kinds = Object.keys(KINDS), lists = Object.fromEntries(kinds.map((kind) => [kind, load(KINDS[kind].read)]));
  const asked = kinds.find((kind) => params[kind]), state = { find: "", making: null, name: "" }, making = action(), removing = action();
  // Two users may have one name, so the list links to their ids.
  const isAsked = (entry) => [entry.user_id, entry.name].includes(params[asked]);
  let panel = null;

  const newForm = (kind) => h("form.stack", { onsubmit: () => making.run(() => KINDS[kind].create(state.name).then(() => go("users", { [kind]: state.name }))) },
    field(t("Name"), input(state, "name", { required: true, autofocus: true, pattern: NAME_PATTERN }), t("Letters, digits and hyphens.")), failure(making.error),
    h("p.line", submit(t("Create"), making), quiet(t("Cancel"), () => (state.making = null))));

  function list(kind) {
    const { title: heading, label } = KINDS[kind], all = lists[kind].value;
    if (!all || (!label && all.length === 0)) return null;
    const found = all.filter((entry) => entry.name.toLowerCase().includes(state.find.toLowerCase()));
    const row = (entry) => h("li", h("a", { href: to("users", { [kind]: entry.user_id ?? entry.name }), "aria-current": kind === asked && isAsked(entry) ? "true" : null },
      entry.name, entry.bytes > 0 && h("span.soft.small", size(entry.bytes))));
    return h("div.stack", h("div.title", h(kind === "user" ? "h1" : "h2", heading()), label && quiet([icon("add"), t("New")], () => (state.making = kind), { "aria-label": label() })),
      state.making === kind && newForm(kind),
      kind === "user" && all.length >= SEARCH_FROM && input(state, "find", { type: "search", placeholder: t("Find"), "aria-label": t("Find") }),
      h("ul", found.slice(0, ROWS_SHOWN).map(row)), found.length > ROWS_SHOWN && h("p.soft", t("{n} more. Search by name.", { n: found.length - ROWS_SHOWN })));
  }

  function chosen() {
    if (!asked) return empty("users", t("Choose a user"), h("p", t("You will see the user's permissions, keys, groups and policies.")));
    if (!lists[asked].value) return failure(lists[asked].error);
    const entries = lists[asked].value.filter(isAsked);
    if (entries.length !== 1) return h("p.soft", entries.length > 1 ? t("Several users have this name. Choose one from the list.") : t("No matching names."));
    panel ??= KINDS[asked].panel(entries[0], params, lists);
    const askRemove = () => removing.ask(`${t("Remove {name}?", panel)} ${t("This cannot be undone.")}`, t("Delete permanently"), panel.remove);
    return [h("div.head", h("h2.big", panel.name), panel.remove && button(t("Remove"), askRemove, { class: "quiet broken" })), outcome(removing), panel.top?.(),
      h("div.ledger", panel.sections.map((view) => view()))];
  }

  const view = () => lists.user.error ? unreadable(t("Users could not be loaded"), lists.user) : h("div.pair.people", { class: asked && "one" },
    h("div.list", kinds.map(list)), h("div.chosen", h("h1.back", h("a.button.quiet", { href: "#users" }, icon("back"), title())), chosen()));

  return { title, view };
}
