// The requests of all boxes as they come: `covey trace`.
import { names, number, t, time } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { session } from "../../core/session.js";
import { watch } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, choice, failure, heads, input, loggedReason, section } from "../../ui/parts.js";

const ROWS_KEPT = 100;

const row = (record) => h("tr",
  h("td.soft.not-phone", time(Date.parse(record.time), "medium")), h("td.not-phone", record.node), h("td", record.user ?? "–"),
  h("td.wraps", record.operation ?? record.method, " ", h("code", [record.bucket, record.key].filter(Boolean).join("/")), record.error && h("div.soft", loggedReason(record.reason))),
  h("td", { class: record.status >= 400 && "broken" }, record.status, " ", record.error), h("td.right.not-phone", record.total_ms >= 0 && number(record.total_ms) + " ms"));

export function trace(signal) {
  const filter = { errors: false, where: "" }, [watcher] = crypto.getRandomValues(new Uint32Array(1));
  let records = [], silent = [], stop = null, polls = null;
  signal.addEventListener("abort", () => stop?.abort());

  async function poll() {
    const [bucket, ...key] = filter.where.trim().split("/");
    const answers = await api("trace", { number: watcher, errors: filter.errors, bucket, key: key.join("/") });
    if (!stop) return;
    silent = session.status.nodes.filter((box) => !answers[box.id] || answers[box.id].dropped > 0).map((box) => box.name);
    const fresh = Object.values(answers).flatMap((answer) => answer?.records.slice(-ROWS_KEPT) ?? []);
    records = [...fresh, ...records].sort((a, b) => Date.parse(b.time) - Date.parse(a.time)).slice(0, ROWS_KEPT);
  }

  function toggle() {
    stop?.abort();
    stop = stop ? null : new AbortController();
    if (stop) [records, polls] = [[], watch(poll, stop.signal, 500)];
  }

  return () => section(t("Live requests"),
    h("div.line", button(stop ? t("Stop watching") : t("Watch"), toggle), input(filter, "where", { placeholder: t("All buckets"), "aria-label": t("Bucket and folder") }),
      choice(t("Only errors"), null, filter.errors, (on) => (filter.errors = on))),
    stop && failure(polls.error), stop && silent.length > 0 && h("p.warning", t("Requests to {boxes} are not shown.", { boxes: names(silent) })),
    records.length > 0 ? h("table.dense.trace", heads([t("Time"), "not-phone"], [t("Node"), "not-phone"], [t("User")], [t("Request")], [t("Response")], [t("Duration"), "right not-phone"]), h("tbody", records.map(row)))
      : stop && h("p.soft", t("No requests yet.")));
}
