// The links to other stores: how far each is with its buckets, and what failed.
import { names, number, size, span, t } from "../core/language.js";
import { api } from "../core/requests.js";
import { may, session } from "../core/session.js";
import { action, watch } from "../core/tasks.js";
import { h } from "../core/view.js";
import { button, clock, command, empty, english, facts, failure, heads, lacking, outcome, say, unreadable, warning } from "../ui/parts.js";

const total = (buckets, field) => buckets.reduce((sum, one) => sum + one[field], 0);
const earliest = (buckets, field) => Math.min(...buckets.map((one) => one[field] || Infinity), Infinity);
const hours = (link) => link.from_minute !== link.until_minute && `${clock(link.from_minute)}–${clock(link.until_minute)}`;

// Sentences on some buckets of a link, each with its look.
function state(link, buckets) {
  const age = (field) => span(link.now_ms - earliest(buckets, field));
  const waiting = total(buckets, "waiting"), failed = total(buckets, "failed");
  const news = [
    buckets.some((one) => one.error) && [t("Replication has been failing for {time}.", { time: age("failing_since_ms") }), "broken"],
    waiting > 0 && [t("Replication lag: {time} ({size} pending).", { time: age("oldest_ms"), size: size(total(buckets, "waiting_bytes")) })],
    total(buckets, "walking") > 0 && [t("Scanning existing files: {n} so far.", { n: total(buckets, "walked") })],
    failed > 0 && [t("{n} file failed.|{n} files failed.", { n: failed }), "warning"],
  ].filter(Boolean);
  if (news.length > 0) return news;
  if (!link.buckets_known) return [[t("Too few nodes are responding to report progress."), "warning"]];
  return [[buckets.some((one) => one.rules.some((rule) => rule.enabled)) ? t("Up to date.") : t("No active rules.")]];
}

const sentences = (all) => all.filter(Boolean).map(([text, look]) => [h("span", { class: look }, text), " "]);

const bucketRow = (link) => (one) => h("tr", { key: one.bucket },
  h("td.wraps", one.bucket, one.there !== one.bucket && h("div.small.soft", "→ " + one.there)),
  h("td.wraps", sentences(state(link, [one])), one.error && h("div.small", english(`${one.error} (${one.error_node})`))),
  h("td.right", number(one.waiting)));

function failures(link) {
  const some = link.buckets.flatMap((one) => one.some_failed.map((file) => ({ ...file, name: `${one.bucket}/${file.key}` })));
  const more = total(link.buckets, "failed") - some.length;
  return some.length > 0 && [
    h("table", heads([t("Failed file")], [t("Reason")], [t("Attempts"), "right"]),
      h("tbody", some.map((file) => h("tr", h("td.wraps", file.name), h("td.wraps", english(file.error)), h("td.right", number(file.tries)))))),
    h("p.soft", more > 0 && t("{n} more failed.", { n: more }) + " ", t("They are retried automatically. To skip them, run:")),
    command(`covey link forget ${link.name}`)];
}

export default function linksPage(params, signal) {
  const title = () => t("Links");
  if (!may("GetLinks")) return { title, view: () => [h("h1", title()), empty("lock", t("You do not have permission to view replication links"), lacking("covey:GetLinks", session.me))] };

  const links = watch(() => api("links"), signal), act = action(links.reload);

  function buttons({ name, paused, buckets }) {
    const retry = () => api("retry-link", { name }).then(() => say(t("Retrying now.")));
    return h("p.line",
      button(paused ? t("Resume") : t("Pause"), () => act.run(() => api(paused ? "resume-link" : "pause-link", { name }))),
      !paused && buckets.some((one) => one.error || one.failed > 0) && button(t("Try again"), () => act.run(retry)));
  }

  const linkSection = (link) => h("section", { key: link.name }, h("h2", link.name), h("div.stack",
    h("p.lead", sentences([link.paused ? [t("Paused.")] : link.outside_hours && [t("Outside scheduled hours.")], ...state(link, link.buckets)])),
    facts([t("Address"), link.address], [t("Hours"), hours(link)], [t("Bandwidth"), link.bytes_per_second > 0 && `${number(link.bytes_per_second / 125_000)} Mbit/s`],
      [t("Not accepted by the destination"), link.left_out?.length > 0 && english(link.left_out.join(", "))],
      [t("Sent since the nodes started"), size(total(link.buckets, "sent_bytes"))]),
    link.buckets.length > 0 && h("table", heads([t("Bucket")], [t("State")], [t("Pending"), "right"]), h("tbody", link.buckets.map(bucketRow(link)))),
    failures(link), may("ManageLinks") && buttons(link)));

  function view() {
    const all = links.value, head = h("div.head", h("h1", title()));
    if (!all) return [head, links.error ? unreadable(t("Replication links could not be loaded"), links) : h("p.soft", t("Loading …"))];
    if (all.length === 0) {
      return [head, empty("link", t("No buckets are replicated"),
        h("p", t("A link replicates buckets to another cluster or any S3 store. To learn how to add one, run:")), command("covey link add --help"))];
    }
    return [head, failure(links.error), outcome(act),
      all[0].silent.length > 0 && warning(t("These nodes are not responding, so their changes are not counted: {boxes}", { boxes: names(all[0].silent) })),
      h("div.ledger", all.map(linkSection))];
  }

  return { title, view };
}
