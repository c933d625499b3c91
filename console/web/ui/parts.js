// The parts that pages are made of. console.css has their looks.
import { t } from "../core/language.js";
import { h, redraw } from "../core/view.js";

// The address of a page. Empty parameters are left out.
export function to(page, params = {}) {
  const query = String(new URLSearchParams(Object.entries(params).filter(([, value]) => value)));
  return "#" + page + (query && "?" + query);
}
export const go = (page, params) => (location.hash = to(page, params));

export const icon = (name, look, label) =>
  h("svg.icon", { class: look, role: label && "img", "aria-label": label, "aria-hidden": !label }, h("use", { href: "/-/console/icons.svg#" + name }));

export const button = (label, onclick, attributes) => h("button", { type: "button", onclick, ...attributes }, label);
export const quiet = (label, onclick, attributes) => button(label, onclick, { class: "quiet", ...attributes });
export const remover = (list, i) => quiet(icon("delete"), () => list.splice(i, 1), { "aria-label": t("Remove this rule"), title: t("Remove this rule") });
export const submit = (label, act, look) => h("button", { class: look, "aria-disabled": act.busy }, label, act.busy && " …");
export const section = (title, ...content) => h("section", h("h2", title), h("div.stack", content));
export const details = (summary, ...content) => h("details", h("summary", summary), h("div.stack", content));
export const empty = (name, title, ...content) => h("section.empty", icon(name, name === "broken" && name), h("h2.lead", title), content);
export const warning = (...content) => h("p.band.warning", icon("warning"), h("span", content));
export const hidden = (text) => h("span.for-readers", text);
export const heads = (...cells) => h("thead", h("tr", cells.map((cell) => cell && h("th", { scope: "col", class: cell[1] }, cell[0]))));
export const facts = (...rows) => h("dl.facts", rows.filter((row) => row?.[1]).map(([name, value]) => [h("dt", name), h("dd", value)]));
export const clock = (minute) => [Math.floor(minute / 60), minute % 60].map((part) => String(part).padStart(2, "0")).join(":");

// The boxes speak English in every language, so that their sentences can be searched for.
export const english = (text) => h("span", { lang: "en" }, text);
export const sentence = (text) => english(text.replace(/^./, (c) => c.toUpperCase()).replace(/\.?$/, "."));

// The reason of an error in the logs, which speak of grants in the words of the command line.
export function loggedReason(reason) {
  if (!reason) return null;
  if (reason.startsWith("the user's `covey bucket allow` grant")) return t("The user has access to this bucket, but not for this action.");
  return /\bno (policy, )?(ACL or )?`covey bucket allow`/.test(reason) ? t("The user has not been granted access to this bucket.") : sentence(reason);
}

// ---- forms: each control shows and changes `state[name]`

export const input = (state, name, attributes) =>
  h("input", { value: state[name] ?? "", oninput: (event) => (state[name] = event.target.value), autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes });

export const select = (state, name, options, attributes) =>
  h("select", { value: state[name], oninput: (event) => (state[name] = event.target.value), ...attributes },
    options.map(([value, label]) => h("option", { key: value, value }, label ?? value)));

export const jsonInput = (state, name, label, attributes) =>
  h("textarea.json", {
    value: state[name], rows: Math.min(state[name].split("\n").length, 24), spellcheck: "false", "aria-label": label,
    oninput: (event) => (state[name] = event.target.value), ...attributes,
  });

export const field = (label, control, hint) => h("label.field", label, control, hint && h("small", hint));

export const choice = (label, hint, checked, set, attributes) =>
  h("label.choice", h("input", { type: "checkbox", checked: Boolean(checked), oninput: (event) => set(event.target.checked), ...attributes }),
    h("span", label), hint && h("small", hint));

// ---- what the console says

export const said = { text: "", timer: 0 };

export function say(text) {
  clearTimeout(said.timer);
  Object.assign(said, { text, timer: text && setTimeout(() => say(""), 5000) });
  redraw();
}

function copy(event) {
  getSelection().selectAllChildren(event.currentTarget.previousSibling);  // plain HTTP has no clipboard API
  if (document.execCommand("copy")) say(t("Copied."));
}

export const command = (text, where) => h("p.command", where && h("span.where", where), h("code", text), quiet(t("Copy"), copy));
export const shellWord = (text) => (/^\w[\w.@-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

// What a 503 says if the box knows no closer reason.
const NO_REASON = /^(Service is unable to handle request|Please reduce your request rate)/;

export function errorText(error) {
  if (error.status === undefined) return error.message;
  if (error.status === 0) return t("This node is not responding. Check your network, or open the console on another node.");
  if (error.denied && /^(Access Denied\.?|Forbidden)$/.test(error.message)) return t("Your key does not have permission to do this. Contact your administrator.");
  if (error.message.startsWith("The XML you provided")) return t("A name or value in this JSON is invalid or missing. Both are case-sensitive.");
  if (error.status === 503 && error.id && (!error.code || NO_REASON.test(error.message))) return t("Too few nodes are responding, or they are overloaded. Your stored files are not affected. Try again shortly.");
  return sentence(error.message || `HTTP ${error.status}`);
}

export const failure = (error) => error && h("p.band.broken", { role: "alert" }, icon("broken"), h("span", errorText(error)));

// The question or the error of an action().
export function outcome(act) {
  const { question } = act;
  if (!question) return failure(act.error);
  return h("div.band.warning", { role: "alert", key: question, onkeydown: ({ key }) => key === "Escape" && (act.question = null) }, h("span", question.text),
    h("span.line.end", button(question.label, () => act.run(question.work), { class: "broken" }),
      quiet(t("Cancel"), () => (act.question = null), { autofocus: true })));
}

// A page whose load() failed.
export const unreadable = (title, data) =>
  empty("broken", title, h("p", { role: "alert" }, errorText(data.error)),
    h("p.line", button(t("Try again"), data.reload), h("a.button", { href: "#home" }, t("View cluster status"))),
    data.error.id && details(t("Technical details"), command(`${data.error.status} ${data.error.code}, request ${data.error.id}`)));

export const lacking = (action, me) => me.sso ? h("p", t("Your groups' policies do not include the action {action}. Contact your administrator.", { action })) : [
  h("p", t("Your policies do not include the action {action}. An administrator can allow it from any node:", { action })),
  command(`covey user policy put ${shellWord(me.user)} covey-admin`),
  h("p.soft.small", t("This command grants all permissions. A policy that allows only {action} is sufficient.", { action })),
];

export const plainHttpNote = () => location.protocol === "http:" &&
  details(t("This connection is not encrypted"),
    h("p.small", t("Your secret key is never sent, and new secrets are encrypted in transit. However, others on this network can read the files you transfer, and anyone who can modify this page in transit can steal your key.")),
    h("p.small", t("To enable TLS, set tls_certificate and tls_key in covey.toml and restart the node.")));
