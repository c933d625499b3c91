// What is in a file. Text becomes a text node; everything else is shown in a frame without scripts.
import { queryText } from "../../core/crypto.js";
import { size, t } from "../../core/language.js";
import { load } from "../../core/tasks.js";
import { h, visible } from "../../core/view.js";
import { link } from "../../s3/client.js";
import { HOUR_S, nameOf, readRange } from "../../s3/objects.js";
import { readSchema } from "../../s3/parquet.js";
import { button, failure, heads } from "../../ui/parts.js";

const UNASKED_BYTES_MAX = 20 * 1024 ** 2, TEXT_BYTES_MAX = 64 * 1024, COLUMNS_SHOWN = 500;

// Many programs store every file as binary/octet-stream, so the name counts first.
const TYPES = new Map(Object.entries({
  png: "image/png", jpg: "image/jpeg", jpeg: "image/jpeg", gif: "image/gif", webp: "image/webp", avif: "image/avif", bmp: "image/bmp", svg: "image/svg+xml",
  mp4: "video/mp4", m4v: "video/mp4", mov: "video/quicktime", webm: "video/webm", ogv: "video/ogg",
  mp3: "audio/mpeg", m4a: "audio/mp4", ogg: "audio/ogg", opus: "audio/ogg", wav: "audio/wav", flac: "audio/flac", pdf: "application/pdf",
}));
const typeOf = (key, stored) => TYPES.get(key.split(".").pop().toLowerCase()) ?? [...TYPES.values()].find((type) => type === stored);
export const iconOf = (key) => ({ image: "picture", video: "film", audio: "film" })[typeOf(key)?.split("/")[0]] ?? "file";

function framed(file, type) {
  const kind = { image: "img", video: "video", audio: "audio" }[type.split("/")[0]], name = visible(nameOf(file.key));
  const src = link(file, 6 * HOUR_S, { "response-content-type": type, "response-content-disposition": "inline" });
  // Browsers start no PDF viewer under the sandbox attribute. There the box's headers hold alone:
  // the fixed type, nosniff and "Content-Security-Policy: sandbox".
  const frame = kind ? { sandbox: "", allow: "fullscreen *", src: "/-/preview?" + queryText({ kind, src, name }) } : { src: src + "#toolbar=0&view=FitH" };
  let wanted = file.size <= UNASKED_BYTES_MAX;
  // WebKit starts none under that header either, and leaves the frame blank.
  if (!kind && (navigator.pdfViewerEnabled === false || navigator.vendor.startsWith("Apple")))
    return () => h("p.soft.small", t("This browser cannot show a PDF here. Download it to read it."));
  return () => wanted ? h("iframe", { key: file, class: kind ?? "pdf", title: t("Preview of {name}", { name }), ...frame })
    : button(t("Show preview ({size})", { size: size(file.size) }), () => (wanted = true));
}

// null: these bytes are no text.
function decode(bytes) {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2)] ?? "utf-8";
  let text;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: true });
  } catch {
    text = new TextDecoder("windows-1252").decode(bytes);
  }
  return /[\0-\x06\x0e-\x19]/.test(text) ? null : text;
}

async function readContent(file) {
  const bytes = await readRange(file, `0-${TEXT_BYTES_MAX - 1}`);
  if (String.fromCharCode(...bytes.subarray(0, 4)) !== "PAR1") return { text: decode(bytes) };
  return { schema: await readSchema(file).catch((error) => (error instanceof RangeError ? null : Promise.reject(error))) };
}

// `file`: with its size. Returns the view.
export function preview(file, headers) {
  const type = typeOf(file.key, headers["content-type"]), none = () => h("p.soft.small", t("No preview is available for this file."));
  if (file.size === 0) return none;
  if (type) return framed(file, type);
  if (headers["content-encoding"]) return none;  // a part of it cannot be unpacked
  const content = load(() => readContent(file));
  return () => {
    if (!content.value) return failure(content.error);
    const { text, schema } = content.value, box = { tabindex: 0, role: "group", "aria-label": t("Preview of {name}", { name: nameOf(file.key) }) };
    if (text) return [h("pre.json.scrolls", box, text), file.size > TEXT_BYTES_MAX && h("p.soft.small", t("Showing the first {size}.", { size: size(TEXT_BYTES_MAX) }))];
    if (!schema) return none();
    return [h("p", t("{n} row|{n} rows", { n: schema.rows }), ", ", t("{n} column|{n} columns", { n: schema.columns.length })),
      h("div.scrolls", box, h("table.dense", heads([t("Column")], [t("Type")]),
        h("tbody", schema.columns.slice(0, COLUMNS_SHOWN).map(([name, kind]) => h("tr", h("td.mono", name), h("td.soft", kind))))))];
  };
}
