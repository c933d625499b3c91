// The frame around the pages, and which page an address means.
//
// A page is a function (params, signal) that returns {title(), view(), update(params)}. `signal` is
// aborted when the page is left. `update` is optional: true means that the page shows the new address.
import { LANGUAGES, currentLanguage, language, span, t, useLanguage } from "./core/language.js";
import { RequestError } from "./core/requests.js";
import { health, isWrongKey, may, session, signOut } from "./core/session.js";
import { local } from "./core/storage.js";
import { action } from "./core/tasks.js";
import { drawNow, h, mount, redraw, visible } from "./core/view.js";
import home from "./pages/home.js";
import signInPage from "./pages/sign-in.js";
import { clusterMark, otherConsoles } from "./ui/cluster.js";
import { button, english, icon, outcome, quiet, said, unreadable } from "./ui/parts.js";

// The other pages are fetched when they are opened.
const FILES = { buckets: "buckets.js", files: "files/page.js", settings: "settings/page.js", users: "users/page.js", boxes: "boxes/page.js", links: "links.js", import: "import/page.js", classes: "classes.js" };
const UNDER = { files: "buckets", settings: "buckets", classes: "buckets" };

let shown = null;  // {name, page, leave, discarded}
const leaving = action();

// A form has this attribute while it holds a change that is not saved.
function hasUnsaved() {
  drawNow();
  return Boolean(document.querySelector("[data-unsaved]"));
}

// A browser cannot be kept from changing the address, so the old address is put on top of the new one.
function follow({ oldURL }) {
  if (shown?.discarded || !hasUnsaved()) return show();
  history.pushState(null, "", oldURL);
  leaving.ask(t("This page has unsaved changes."), t("Leave without saving"), () => {
    shown.discarded = true;
    history.back();
  });
  drawNow();
}

async function pageOf(name) {
  if (!session.me) return () => signInPage(show);
  if (name === "home") return home;
  try {
    return (await import("./pages/" + FILES[name])).default;
  } catch (error) {
    console.error(error);
    // A browser never asks again for a module that failed, until the page is loaded anew.
    const title = () => t("This page cannot be loaded");
    return () => ({ title, view: () => unreadable(title(), { error: new RequestError(0), reload: () => location.reload() }) });
  }
}

async function show() {
  const address = location.hash, [asked, query] = address.slice(1).split("?");
  const name = Object.hasOwn(FILES, asked) ? asked : "home", params = Object.fromEntries(new URLSearchParams(query));
  if (shown?.name === name && shown.page.update?.(params)) return drawNow();
  const open = await pageOf(name), leave = new AbortController();
  if (address !== location.hash) return;
  shown?.leave.abort();
  leaving.question = null;
  shown = { name, leave, page: open(params, leave.signal) };
  scrollTo(0, 0);
  drawNow();
  if (session.me) focusPage();
}

const focusPage = () => document.querySelector("main").focus({ preventScroll: true });

function header() {
  const link = (name, symbol, label) =>
    h("a", { href: "#" + name, "aria-current": (UNDER[shown.name] ?? shown.name) === name ? "page" : null }, icon(symbol), label);
  return h("header.top",
    button(t("Skip to content"), focusPage, { class: "skip" }),
    h("a.brand", { href: "#home" }, clusterMark(session), "Covey"),
    h("nav", { "aria-label": t("Pages") },
      link("home", "home", t("Home")), link("buckets", "bucket", t("Buckets")), link("users", "users", t("Users")), link("boxes", "box", t("Nodes")),
      may("GetLinks") && link("links", "link", t("Links")), may("GetImport") && link("import", "import", t("Import"))),
    h("div.me", h("span.who", t("{user} on {box}", { user: session.me.user, box: session.me.node })),
      quiet(icon("sign-out"), signOut, { title: t("Sign out"), "aria-label": t("Sign out") })));
}

function strip() {
  const { error } = session.watch, line = (...content) => h("aside.strip.line", { "aria-label": t("Cluster status") }, content);
  if (isWrongKey(error)) return line(t("Your key was deleted or has expired."), button(t("Sign in again"), signOut));
  if (error) {
    const others = otherConsoles();
    return line(h("span", t("{box} has not responded for {time}, so this page may be out of date.", { box: session.me.node, time: span(Date.now() - session.askedAt) })),
      others.length > 0 && h("span", t("Other nodes:")), others);
  }
  return !health().healthy && shown.name !== "home" && line(h("a", { href: "#home" }, english(health().summary)));
}

function footer() {
  const choose = (code) => {
    local.set("language", code);
    useLanguage(code).then(redraw);
  };
  return h("footer.line", session.status && h("span", "Covey " + session.status.version),
    Object.entries(LANGUAGES).map(([code, label]) => quiet(label, () => choose(code), { lang: code, "aria-pressed": code === currentLanguage() })));
}

function view() {
  if (!shown) return null;
  const alarm = session.me && (!health().healthy || session.watch.error);
  document.title = `${alarm ? "⚠ " : ""}${visible(shown.page.title())} · Covey`;
  return [session.me && header(), session.me && strip(),
    h("main", { key: shown.page, tabindex: -1, onsubmit: () => (leaving.question = null) }, outcome(leaving), shown.page.view()),
    h("div.said", { role: "status" }, said.text && h("p", said.text)), footer()];
}

// A file that is dropped beside its target would replace the console.
for (const type of ["dragover", "drop"]) addEventListener(type, (event) => event.dataTransfer.types.includes("Files") && event.preventDefault());
mount(document.getElementById("console"), view);
useLanguage(language).then(() => {
  addEventListener("hashchange", follow);
  addEventListener("beforeunload", (event) => hasUnsaved() && event.preventDefault());
  show();
});
