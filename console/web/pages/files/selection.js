// The ticked rows of a folder, and what is done with all of them. A folder stands for all files below it.
import { t } from "../../core/language.js";
import { action } from "../../core/tasks.js";
import { h, redraw } from "../../core/view.js";
import { listFiles } from "../../s3/listing.js";
import { bringBack, download, downloadZip, nameOf, remove } from "../../s3/objects.js";
import { button, icon, outcome, quiet, say } from "../../ui/parts.js";
import { deletionMeans, restoreSafely } from "./versions.js";

export function selection(place, versioning, changed, signal) {
  const { bucket, folder, at, deleted } = place, chosen = new Set(), act = action(changed);
  let count = 0, stop = null;
  signal.addEventListener("abort", () => {
    if (stop) say(t("Stopped after {n} file, because you left the folder.|Stopped after {n} files, because you left the folder.", { n: count }));
    stop?.abort();
  });

  async function* filesOf(entries, view) {
    [count, stop] = [0, new AbortController()];
    try {
      for (const entry of entries)
        for await (const file of entry.folder ? listFiles({ bucket, prefix: entry.key, deep: true, signal: stop.signal, ...view }) : [entry]) {
          stop.signal.throwIfAborted();
          yield file;
          count += 1;
          redraw();
        }
    } finally {
      stop = null;
    }
  }

  const restore = (entries) => restoreSafely(act, bucket, async () => {
    let n = 0;
    for await (const file of filesOf(entries, { at, deleted })) if (file.since) await bringBack(file).then(() => ++n);
    chosen.clear();
    say(t("{n} file restored.|{n} files restored.", { n }));
  });

  function save(entries) {
    const single = entries.length === 1 && entries[0];
    return single && !single.folder ? download(single) : downloadZip(filesOf(entries, { at, deleted }), folder, nameOf(single.key || folder || bucket));
  }

  function askDelete(entries) {
    const values = { n: entries.length, name: nameOf(entries[0].key) };
    const text = [t("Delete {name}?|Delete these {n} items?", values), entries.some((entry) => entry.folder) && t("Folders are deleted with all their contents."), deletionMeans(versioning)];
    act.ask(text.filter(Boolean).join(" "), t("Delete it|Delete them", values), async () => {
      await remove(bucket, filesOf(entries.filter((entry) => entry.since !== "deleted")));
      chosen.clear();
      say(t("{n} file deleted.|{n} files deleted.", { n: count }));
    });
  }

  function band(entries) {
    if (act.busy) return h("div.band", h("span", t("Working: {n} file so far …|Working: {n} files so far …", { n: count })), quiet(t("Stop"), () => stop?.abort()));
    return entries.length > 0 && !act.question && h("div.band", h("strong", t("{n} selected", { n: entries.length })), h("span.line.end",
      button([icon("download"), t("Download")], () => act.run(() => save(entries))),
      (at || deleted) && button([icon("past"), t("Restore")], () => act.run(() => restore(entries))),
      !at && button([icon("delete"), t("Delete")], () => askDelete(entries), { class: "broken" })));
  }

  return {
    has: (entry) => chosen.has(entry.key),
    checkbox: (entries, label) => h("label.tick", h("span.for-readers", label), h("input", {
      type: "checkbox", checked: entries.every((entry) => chosen.has(entry.key)),
      oninput({ target }) {
        act.question = null;  // it was about other files
        for (const entry of entries) target.checked ? chosen.add(entry.key) : chosen.delete(entry.key);
      },
    })),
    bringBack: (entries) => act.run(() => restore(entries)),
    bringFolderBack: () => act.ask(t("Files changed or deleted since then will be restored, including those in subfolders. Newer files and all versions are kept."),
      t("Restore them"), () => restore([{ key: folder, folder: true }])),
    view: (rows = []) => h("div.stack.in-sight", band(rows.filter((entry) => chosen.has(entry.key))), outcome(act)),
  };
}
