// How boxes, their disks and their jobs are shown, on the first page and on the page of the boxes.
import { date, size, span, t } from "../core/language.js";
import { otherBoxes } from "../core/session.js";
import { h } from "../core/view.js";
import { details, english } from "./parts.js";

export function petalOf(box) {
  if (!box.answers) return box.role === "gateway" ? "unknown" : "away";
  return ["member", "gateway"].includes(box.role) && box.partitions_behind === 0 ? "" : "joins";
}

// The mark: one petal for each box. Petals get thinner as they get more.
export function mark(petals) {
  const half = petals.length < 3 ? 17 : Math.min(17, 31 * Math.sin(Math.PI / petals.length) * 0.86), top = half - 47;
  const d = `M0-5C${half * 0.65}-14 ${half}-21 ${half} ${top}A${half} ${half} 0 0 0 ${-half} ${top}C${-half}-21 ${-half * 0.65}-14 0-5Z`;
  const place = (i) => (petals.length === 1 ? "translate(0 52) scale(2)" : `rotate(${(360 / petals.length) * i})`);
  return h("svg.roost", { viewBox: "-50 -50 100 100", "aria-hidden": true }, petals.map((look, i) => h("path", { d, class: look, transform: place(i) })));
}

export function clusterMark({ status, me, watch }) {
  const petals = status?.nodes.filter((box) => !["out", "gateway"].includes(box.role)).map(petalOf) ?? Array(3).fill(me.healthy ? "" : "unknown");
  return mark(watch.error ? petals.fill("unknown") : petals);
}

// Nothing for a data node that is well.
export function stateOf(box) {
  if (box.role === "gateway") return h("span.soft", box.answers ? t("gateway") : t("gateway, offline"));
  if (!box.answers) return h("span.broken", t("not responding"));
  const out = box.partitions_to_hand_over > 0 ? t("transferring its data") : t("has left");
  const text = { joins: t("joining"), leaves: t("leaving"), waits: t("waiting to join"), out }[box.role] ?? (box.partitions_behind > 0 && t("catching up"));
  return text ? h("span.moving", text) : box.arbiter && h("span.soft", t("arbiter"));
}

export const gauge = (share) =>
  h("svg.gauge", { class: share >= 0.98 ? "broken" : share >= 0.9 && "warning", "aria-hidden": true },
    h("rect", { width: `${Math.min(100, 100 * share || 0).toFixed(1)}%`, height: 6 }));

export const usage = (used, all) => h("div.disk", gauge(used / all), h("span", t("{part} of {all}", { part: size(used), all: size(all) })));

// Nothing for the many small jobs: they are shown by their names, and only when they fail.
export const jobTitle = (name) => ({
  scrub: t("Verifying disks"), reclaim: t("Reclaiming disk space"), repairs: t("Repairing copies"), resync: t("Fetching missing copies"),
  hints: t("Replicating queued writes"), snapshots: t("Backing up the metadata"), "metadata-check": t("Verifying the metadata"), lifecycle: t("Automatic deletion"),
  "metadata-compaction": t("Shrinking the metadata file"), "control-tables": t("Synchronizing users and keys"), "size-book": t("Calculating bucket usage"),
})[name];

const progressRow = (title, done, all, text, still) =>
  h("li.job", h("span", title), all > 0 ? h("progress", { class: still && "still", max: all, value: done, "aria-label": title }) : h("span"), h("div.figures", text));

export function progressText(done, all, leftMs) {
  const parts = t("{part} of {all}", { part: size(done), all: size(all) });
  return leftMs > 0 && Number.isFinite(leftMs) ? t("{parts}, about {time} left", { parts, time: span(leftMs) }) : parts;
}

export function jobRow(job, box) {
  const { done_bytes: done, total_bytes: all } = job, measured = job.running && all > 0;
  let text = job.running ? t("running") : job.ended_ms > 0 ? t("last ran on {date}", { date: date(job.ended_ms) }) : t("idle");
  if (measured) text = progressText(done, all, ((all - done) / job.bytes_per_second) * 1000);
  if (job.paused) text = t("paused");
  if (job.error) text = details(h("span.warning", t("failed, will retry")), english(job.error));
  return progressRow((jobTitle(job.name) ?? job.name) + (box ? ` (${box.name})` : ""), done, measured ? all : 0, text, job.paused);
}

export function changeRow(change) {
  const done = change.partition_copies_moved + change.partitions_settled, all = change.partition_copies_to_move + change.partitions_to_settle;
  const text = change.waits ? english(change.waits) : all > 0 && progressText(change.bytes_moved, change.bytes_to_move, change.left_ms);
  return progressRow(t("Moving data between nodes"), done, all, text, change.waits);
}

export const otherConsoles = () => otherBoxes().map(([name, host]) => h("a", { href: `${location.protocol}//${host}/` }, name));
