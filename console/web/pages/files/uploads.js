// Choosing and dropping files, and the progress of the uploads.
import { size, t } from "../../core/language.js";
import { h, redraw } from "../../core/view.js";
import { nameOf } from "../../s3/objects.js";
import { FILES_MAX, bytesPerSecond, enqueue, queue, setState } from "../../s3/upload-queue.js";
import { progressText } from "../../ui/cluster.js";
import { button, errorText, failure, icon, quiet } from "../../ui/parts.js";

const ROWS_SHOWN = 5;

async function collect(entry, files) {
  if (files.length > FILES_MAX) return;
  if (entry.isFile) return files.push([entry.fullPath.slice(1), await new Promise((...done) => entry.file(...done))]);
  const reader = entry.createReader();
  for (let some; (some = await new Promise((...done) => reader.readEntries(...done))).length > 0;)
    for (const child of some) await collect(child, files);
}

async function droppedFiles({ items }) {
  // The items are gone after the first await.
  const dropped = [...items].filter((item) => item.kind === "file").map((item) => [item.webkitGetAsEntry(), item.getAsFile()]), files = [];
  for (const [entry, file] of dropped) entry?.isDirectory ? await collect(entry, files) : files.push([file.name, file]);
  return files;
}

export function uploader({ bucket, folder, at }, signal) {
  let error = null, dragging = false, reading = 0;

  async function add(files) {
    [error, dragging] = [null, false];
    reading += 1;
    redraw();
    try {
      enqueue(bucket, folder, await files);
    } catch (thrown) {
      error = thrown;
    }
    reading -= 1;
    redraw();
  }

  signal.addEventListener("abort", () => queue.uploads.size === 0 && (queue.storedFiles = 0));  // the count is no news in another folder

  const on = (type, handle) => addEventListener(type, (event) => {
    if (!at && event.dataTransfer.types.includes("Files")) handle(event);
    redraw();
  }, { signal });
  on("dragover", () => (dragging = true));
  on("dragleave", (event) => (dragging = Boolean(event.relatedTarget)));
  on("drop", (event) => add(droppedFiles(event.dataTransfer)));

  function picked({ target }) {
    add([...target.files].map((file) => [file.webkitRelativePath || file.name, file]));
    target.value = "";  // so that the same file can be chosen again
  }

  return {
    chooseFiles: () => document.getElementById("pick-files").click(),
    chooseFolder: () => document.getElementById("pick-folder").click(),
    view: () => [
      h("input", { id: "pick-files", type: "file", multiple: true, hidden: true, onchange: picked }),
      h("input", { id: "pick-folder", type: "file", webkitdirectory: true, hidden: true, onchange: picked }),
      dragging && h("p.dropping", icon("upload"), t("Drop to upload to {folder}", { folder: `${bucket}/${folder}` })),
      reading > 0 && h("p.soft", t("Reading the folder …")), failure(error)],
  };
}

function row(upload) {
  const { state, stored, file } = upload, stopped = state === "paused" || state === "failed";
  const figures = t("{part} of {all} uploaded", { part: size(stored), all: size(file.size) });
  let text = h("span.small.soft", figures, state === "paused" && ", " + t("paused"));
  if (state === "retrying") {
    text = h("span.small.warning", upload.error.id ? [errorText(upload.error), " ", t("{figures}; the upload will resume automatically.", { figures })]
      : t("The connection was lost. {figures}; the upload will resume automatically.", { figures }));
  }
  if (state === "failed") text = h("span.small.broken", errorText(upload.error));
  return h("li.upload", { key: upload }, h("span", nameOf(upload.key)),
    h("progress", { class: state !== "sending" && "still", max: file.size || 1, value: stored, "aria-label": nameOf(upload.key) }), text,
    h("span.line", quiet(state === "failed" ? t("Try again") : stopped ? t("Resume") : t("Pause"), () => setState([upload], stopped ? "waiting" : "paused")),
      // Rows move as files end, so a click may hit the wrong one: only a stopped upload can be dropped.
      stopped && quiet(t("Cancel"), () => setState([upload], "dropped"))));
}

export function uploadsView() {
  const all = [...queue.uploads], { storedFiles, storedBytes } = queue;
  if (all.length === 0)
    return storedFiles > 0 && h("p.line", { role: "status" }, icon("done", "well"), t("{n} file uploaded.|{n} files uploaded.", { n: storedFiles }), quiet(t("Close"), () => (queue.storedFiles = 0)));
  const inState = (...states) => all.filter((upload) => states.includes(upload.state));
  const existing = inState("exists"), moving = inState("sending", "retrying", "waiting"), stopped = inState("paused", "failed");
  const rows = [...inState("sending", "retrying", "paused"), ...inState("failed"), ...inState("waiting")], speed = bytesPerSecond();
  const done = all.reduce((sum, upload) => sum + upload.stored, storedBytes), total = all.reduce((sum, upload) => sum + upload.file.size, storedBytes);
  return h("section.sheet.stack", { "aria-label": t("Uploads") },
    h("div.line", h("h2", t("{done} of {n} file uploaded|{done} of {n} files uploaded", { done: storedFiles, n: storedFiles + all.length })),
      h("span.soft.small", progressText(done, total, ((total - done) / speed) * 1000), speed > 0 && `, ${size(speed)}/s`),
      rows.length > 1 && h("span.line.end", moving.length > 0 ? quiet(t("Pause all"), () => setState(moving, "paused")) : quiet(t("Resume all"), () => setState(stopped, "waiting")),
        moving.length === 0 && quiet(t("Cancel all"), () => setState(all, "dropped")))),
    existing.length > 0 && h("div.band.warning", { role: "alert" },
      h("span", t("{name} already exists. Without versioning, the existing file would be lost.|{n} files already exist, including {name}. Without versioning, the existing files would be lost.", { n: existing.length, name: `${existing[0].bucket}/${existing[0].key}` })),
      h("span.line.end", button(t("Replace"), () => setState(existing, "waiting"), { class: "broken" }), button(t("Skip"), () => setState(existing, "dropped")))),
    h("ul.stack", rows.slice(0, ROWS_SHOWN).map(row)),
    h("p.small.soft", rows.length > ROWS_SHOWN && t("{n} more", { n: rows.length - ROWS_SHOWN }) + ". ",
      t("You can visit other pages during the upload. If you close this tab, choose the file again to resume.")));
}
