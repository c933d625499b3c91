// The panel of one file: its content, its facts, and what can be done with it.
import { date, size, t } from "../../core/language.js";
import { now } from "../../core/requests.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { link, s3 } from "../../s3/client.js";
import { DAY_S, HOUR_S, download, head, nameOf, readTags } from "../../s3/objects.js";
import { button, command, facts, failure, go, icon, outcome, say, select, to } from "../../ui/parts.js";
import { lockForm, tagForm } from "./labels.js";
import { preview } from "./preview.js";
import { deletionMeans, versionList } from "./versions.js";

function shareForm(file) {
  const state = {};
  const make = (seconds) => Object.assign(state, { seconds, url: location.origin + link(file, seconds), ends: now() + seconds * 1000 });
  make(DAY_S);
  return () => h("div.stack.share",
    h("label.line", t("Link expires after"),
      select(state, "seconds", [[HOUR_S, t("an hour")], [DAY_S, t("a day")], [7 * DAY_S, t("a week")]], { oninput: ({ target }) => make(target.value) })),
    command(state.url), h("p.soft.small", t("Anyone who has the link and can reach this node can read the file until {date}. The link stops working sooner if your key is deleted or expires.", { date: date(state.ends) })));
}

// S3 sends metadata that is not ASCII as the encoded words of RFC 2047.
function decodeWords(text) {
  const binary = (kind, data) => (/b/i.test(kind) ? atob(data) : data.replaceAll("_", " ").replace(/=(\w\w)/g, (_, hex) => String.fromCharCode(parseInt(hex, 16))));
  try {
    return text.replace(/=\?utf-8\?([bq])\?([^?]*)\?= ?/gi, (_, kind, data) => new TextDecoder().decode(Uint8Array.from(binary(kind, data), (c) => c.charCodeAt(0))));
  } catch {
    return text;
  }
}

function factsOf({ headers, tags }) {
  const until = headers["x-amz-object-lock-retain-until-date"], META = "x-amz-meta-";
  return facts([t("Size"), size(Number(headers["content-length"]))], [t("Modified"), date(Date.parse(headers["last-modified"]))], [t("Type"), headers["content-type"]],
    [t("Locked until"), until && date(Date.parse(until))], [t("Legal hold"), headers["x-amz-object-lock-legal-hold"] === "ON" && t("until released")],
    [t("Tags"), tags.map((tag) => `${tag.Key}=${tag.Value}`).join(", ")],
    ...Object.keys(headers).filter((name) => name.startsWith(META)).map((name) => [name.slice(META.length), decodeWords(headers[name])]));
}

export function filePanel(file, place, versioning, changed) {
  const name = nameOf(file.key), act = action(), versions = versionList(file, place, versioning, changed);
  let opened = null;  // {make, view} of the form under the buttons

  const stored = load(async () => {
    const headers = await head(file), tags = headers["x-amz-tagging-count"] ? await readTags(file).catch(() => []) : [];
    const same = stored.value?.headers.etag === headers.etag;  // a film goes on playing
    return { headers, tags, preview: same ? stored.value.preview : preview({ ...file, size: Number(headers["content-length"]) }, headers) };
  });

  const opener = (label, make) => button(label, () => {
    opened = opened?.make === make ? null : { make, view: make(file, stored.reload, () => stored.value.headers) };
  }, { "aria-expanded": opened?.make === make });

  const askDelete = () => act.ask(`${t("Delete {name}?|Delete these {n} items?", { n: 1, name })} ${deletionMeans(versioning)}`, t("Delete it|Delete them", { n: 1 }), async () => {
    await s3("DELETE", file);
    say(t("{n} file deleted.|{n} files deleted.", { n: 1 }));
    go("files", place);
    await changed();
  });

  function content() {
    const { value, error } = stored;
    if (error?.denied) return h("p.soft", t("You have permission to list this file, but not to read it."));
    if (error?.status === 404) return h("p.soft", t("This file does not currently exist."));
    if (error?.status === 400) return h("p.soft", t("This file may be encrypted with a customer-provided key (SSE-C)."));
    if (error || !value) return failure(error);
    return h("div.stack", h("div.stack", value.preview()), factsOf(value),
      h("p.line", button([icon("download"), t("Download")], () => act.run(() => download(file))), opener([icon("link"), t("Share")], shareForm),
        opener(t("Tags"), tagForm), opener(t("Lock"), lockForm), !file.version && button(t("Delete"), askDelete, { class: "broken" })),
      outcome(act), opened && h("div", { key: opened }, opened.view()));
  }

  const view = () => h("section.chosen.preview.stack.wide", { key: file, "aria-label": t("Selected file") },
    h("div.title", h("h2.lead", { tabindex: -1, autofocus: true }, name), h("a.button.quiet", { href: to("files", place) }, t("Close"))), content(), versions.view());

  return { key: file.key, view, reload: () => Promise.all([stored.reload(), versions.reload()]) };
}
