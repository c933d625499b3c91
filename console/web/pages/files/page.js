// Where is my file? One folder of a bucket: now, with its deleted files, or as it was.
import { date, localInput, size, t } from "../../core/language.js";
import { now } from "../../core/requests.js";
import { load } from "../../core/tasks.js";
import { h, redraw } from "../../core/view.js";
import { versioningOf } from "../../s3/client.js";
import { listFiles, take } from "../../s3/listing.js";
import { nameOf } from "../../s3/objects.js";
import { queue } from "../../s3/upload-queue.js";
import { button, empty, go, heads, icon, input, quiet, to, unreadable } from "../../ui/parts.js";
import { filePanel } from "./file.js";
import { iconOf } from "./preview.js";
import { restorer } from "./restore.js";
import { selection } from "./selection.js";
import { uploader, uploadsView } from "./uploads.js";

const ROWS_SHOWN = 200, DAY_MS = 86_400_000;

function crumbs({ bucket, folder, at, deleted }) {
  const parts = folder.split("/").slice(0, -1);
  const step = (href, name) => [h("a", { href }, name), h("span", { "aria-hidden": true }, "/")];
  const upTo = (count) => to("files", { bucket, folder: parts.slice(0, count).map((part) => part + "/").join(""), at, deleted });
  return h("div.crumbs", step("#buckets", t("Buckets")),
    [bucket, ...parts].map((name, i) => (i === parts.length ? h("h1", name || "/") : step(upTo(i), name || "/"))));
}

function placeOf({ bucket = "", folder = "", at, deleted, begins = "", after }) {
  return { bucket, folder, at: new Date(Number(at)).getTime() || null, deleted, begins, after };
}

export default function filesPage(params, signal) {
  const place = placeOf(params), { bucket, folder, at, deleted } = place;
  const state = { begins: place.begins, when: localInput(at ?? now() - DAY_MS), form: null, searched: 0 };
  const versioning = load(() => versioningOf(bucket)), page = load(readPage);
  const changed = () => Promise.all([page.reload(), panel?.reload()]);
  const chosen = selection(place, versioning, changed, signal), upload = uploader(place, signal), restore = at && restorer(place, changed, signal);
  let panel = null, refresh = 0;

  async function readPage() {
    state.searched = 0;
    const seen = (count) => {
      state.searched += count;
      redraw();
    };
    const entries = await take(listFiles({ ...place, prefix: folder + place.begins, signal, seen, pageSize: at || deleted ? 1000 : ROWS_SHOWN + 2 }), ROWS_SHOWN + 1);
    const rows = entries.slice(0, ROWS_SHOWN).filter((entry) => entry.key !== folder || entry.size > 0);
    return { rows: rows.sort((a, b) => Boolean(b.folder) - Boolean(a.folder)), next: entries.length > ROWS_SHOWN && entries[ROWS_SHOWN - 1].key };
  }

  function update(wanted) {
    if (to("", placeOf(wanted)) !== to("", place)) return false;
    panel = wanted.file ? filePanel({ bucket, key: wanted.file, version: wanted.version }, place, versioning, changed) : null;
    return true;
  }
  update(params);

  queue.events.addEventListener("stored", () => {
    refresh ||= setTimeout(() => {
      refresh = 0;
      changed();
    }, queue.uploads.size > 0 ? 2000 : 0);
  }, { signal });

  function head() {
    const toggle = (form) => () => (state.form = state.form === form ? null : form), past = versioning.value !== "Never";
    return h("div.head", crumbs(place),
      h("a.button.quiet", { href: to("settings", { bucket }) }, icon("settings"), t("Settings")),
      past && !at && button([icon("delete"), t("Show deleted")], () => go("files", { bucket, folder, deleted: !deleted }), { "aria-pressed": Boolean(deleted) }),
      past && button([icon("past"), t("View as of …")], toggle("past"), { "aria-expanded": state.form === "past" }),
      !at && button([icon("upload"), t("Upload")], upload.chooseFiles, { class: "first" }));
  }

  const pastForm = () => h("form.band", { onsubmit: () => go("files", { bucket, folder, at: new Date(state.when).getTime() }) },
    h("label.line", t("Show this folder as of"), input(state, "when", { type: "datetime-local", step: 1, required: true, autofocus: true })), h("button", t("Show")));

  const pastBand = () => h("div.band", icon("past", "moving"),
    h("span", h("strong", t("This is {folder} as it was on {date}.", { folder: nameOf(folder || bucket), date: date(at) })), " ", t("Permanently deleted versions are not shown.")),
    h("span.line.end", button(t("Restore all files"), chosen.bringFolderBack), restore.button(), h("a.button.quiet", { href: to("files", { bucket, folder }) }, t("View current files"))));

  // A folder exists as soon as a file is in it, so the page only goes there.
  const folderForm = () => h("form.band", { onsubmit: () => go("files", { bucket, folder: folder + state.name.trim().replace(/\/*$/, "/") }) },
    h("label.line", t("Folder name"), input(state, "name", { required: true, pattern: "(?!\\.\\.?(/|$)|/).*\\S.*", autofocus: true })), h("button", t("Open folder")),
    h("span.small", t("The folder is saved once it contains a file.")));

  const tools = () => h("div.line",
    h("form.line", { onsubmit: () => go("files", { ...place, begins: state.begins, after: null }) },
      input(state, "begins", { type: "search", placeholder: t("Name begins with"), "aria-label": t("Name begins with") }), h("button", t("Find"))),
    !at && h("span.line.end", quiet(t("New folder"), () => (state.form = "folder")), quiet(t("Upload a folder"), upload.chooseFolder)));

  function row(entry) {
    const name = nameOf(entry.key), figures = entry.folder ? [] : [size(entry.size), date(entry.modified)];
    const href = to("files", entry.folder ? { bucket, folder: entry.key, at, deleted } : { ...place, file: entry.key, version: (at || entry.since) && entry.version });
    const since = entry.since && (entry.since === "changed" ? t("changed since") : at ? t("deleted since") : t("deleted"));
    return h("tr", { key: entry.key, class: (chosen.has(entry) || panel?.key === entry.key) && "picked" },
      h("td", chosen.checkbox([entry], t("Select {name}", { name }))),
      h("td", h("span.name", icon(entry.folder ? "folder" : iconOf(entry.key)),
        h("span", h("a", { href }, name), h("span.small.soft.only-phone", figures.join(", ")), since && h("span.small.moving", since)),
        since && button(t("Restore"), () => chosen.bringBack([entry]), { class: "end" }))),
      h("td.right.not-phone", figures[0]), h("td.right.not-phone.soft", figures[1]));
  }

  function list() {
    if (page.error?.denied) return empty("lock", t("You do not have permission to list this folder"), h("p", t("Your key does not have the {action} permission here.", { action: at || deleted ? "s3:ListBucketVersions" : "s3:ListBucket" })));
    if (page.error?.code === "NoSuchBucket") return empty("bucket", t("This bucket does not exist"), h("p", h("a", { href: "#buckets" }, t("All buckets"))));
    if (page.error) return unreadable(t("This folder could not be loaded"), page);
    if (!page.value) return h("p.soft", state.searched > 0 ? t("{n} versions searched …", { n: state.searched }) : t("Loading …"));
    const { rows, next } = page.value;
    if (rows.length === 0 && (place.begins || place.after || at)) return h("p.soft", place.begins ? t("No matching names.") : t("No files to show."));
    if (rows.length === 0)
      return h("div.drop", empty("upload", t("{name} is empty", { name: nameOf(folder || bucket) }), h("p", t("Drag files or folders here, or choose them.")), h("p", button(t("Choose files"), upload.chooseFiles))));
    return h("div.stack",
      h("table.files", heads([chosen.checkbox(rows, t("Select all shown"))], [t("Name")], [t("Size"), "right not-phone"], [t("Modified"), "right not-phone"]), h("tbody", rows.map(row))),
      h("p.line.soft.small", next ? t("{n} shown, more available.", { n: rows.length }) : t("End of list."),
        next && h("a.button", { href: to("files", { ...place, after: next }) }, t("Show the next {n}", { n: ROWS_SHOWN })),
        place.after && h("a", { href: to("files", { ...place, after: null }) }, t("First page"))));
  }

  const view = () => [head(), state.form === "past" && pastForm(), at && [pastBand(), restore.view()],
    h("div", { class: panel && "pair one" },
      h("div.list", upload.view(), uploadsView(), tools(), state.form === "folder" && folderForm(), chosen.view(page.value?.rows), list()), panel?.view())];

  return { title: () => `${bucket}/${folder}`, view, update };
}
