// The paths between the boxes: a drawing, and the figures of each line.
import { number, size, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { watch } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { english, failure, heads, section } from "../../ui/parts.js";

const DRAWN_MAX = 12;  // more boxes would hide each other
const NAME_MAX = 18;
// Each question crosses the lines, which may be metered.
const PAUSE_MS = 10_000;

// Which end opens all connections, if only one does.
const dialler = ({ a, b, path }) => path === "direct" && ((a.way === "reverse" && b) || (b.way === "reverse" && a));

function pathText(pair) {
  if (pair.path === "none") return h("span.broken", t("no connection"));
  if (pair.path === "relayed") return h("span.moving", t("relayed by {name}", { name: pair.relay }));
  if (dialler(pair)) return t("direct, initiated by {name}", { name: dialler(pair).node });
  return pair.path === "direct" ? t("direct") : t("unknown");
}

function meaning({ pairs }) {
  const count = (path) => pairs.filter((pair) => pair.path === path).length;
  if (count("none") + count("unknown") > 0) return t("Some nodes cannot reach each other or are not reporting their connections.");
  return count("relayed") > 0 ? t("Some nodes reach each other through a relay node.") : t("All nodes reach each other directly.");
}

// The boxes stand in a circle, those of one zone side by side. A relayed path bends towards its relay.
function drawing({ nodes, pairs }) {
  const places = new Map(nodes.map(({ name }, i) => {
    const angle = 2 * Math.PI * i / nodes.length + (nodes.length === 2 ? Math.PI / 2 : 0);
    return [name, [Math.round(130 * Math.sin(angle)), Math.round(-70 * Math.cos(angle))]];
  }));
  const line = (pair) => {
    const [from, to] = [pair.a.node, pair.b.node].map((name) => places.get(name)), over = pair.path === "relayed" && places.get(pair.relay);
    return h("path", { class: pair.path, d: over ? `M${from}Q${over} ${to}` : `M${from}L${to}` });
  };
  const short = (text) => (text.length > NAME_MAX ? text.slice(0, NAME_MAX - 1) + "…" : text);
  const box = ({ name, zone, answers }) => {
    const [x, y] = places.get(name), top = y < 0 ? y - 26 : y + 21;
    return [h("circle", { cx: x, cy: y, r: 7, class: !answers && "away" }), h("text", { x, y: top }, short(name)), zone !== name && h("text.zone", { x, y: top + 13 }, short(zone))];
  };
  const bottom = Math.max(...[...places.values()].map(([, y]) => y)) + 42, top = Math.min(...[...places.values()].map(([, y]) => y)) - 42;
  return h("svg.network", { viewBox: `-200 ${top} 400 ${bottom - top}`, "aria-hidden": true }, pairs.map(line), nodes.map(box));
}

function row(pair) {
  const { a, b, round_trip_us: roundTrip, loss } = pair, mbit = (end) => (end.bytes_per_second ? number(end.bytes_per_second * 8e-6) : "–");
  const why = pair.path === "none" && (a.failure ?? b.failure);
  return h("tr",
    h("td", `${a.node} – ${b.node}`, h("div.small.soft", a.zone === b.zone ? a.zone : `${a.zone} – ${b.zone}`)),
    h("td", pathText(pair), why && h("div.small.soft", english(why))),
    h("td.right", roundTrip === undefined ? "–" : `${number(roundTrip < 10_000 ? roundTrip / 1000 : Math.round(roundTrip / 1000))}\u00a0ms`),
    h("td.right.not-phone", a.bytes_per_second || b.bytes_per_second ? `${mbit(a)} / ${mbit(b)}\u00a0Mbit/s` : "–"),
    h("td.right.not-phone", loss === undefined ? "–" : `${number(loss * 100)}\u00a0%`),
    h("td.right.not-phone", pair.month_bytes > 0 ? size(pair.month_bytes) : "–"));
}

export function network(signal) {
  const asked = watch(() => api("network"), signal, PAUSE_MS);
  return () => {
    const { value, error } = asked, figure = (title) => [title, "right not-phone"];
    if (error) return section(t("Network"), failure(error));  // an old picture must not stay
    return value?.pairs.length > 0 && section(t("Network"), h("p", meaning(value)), value.nodes.length <= DRAWN_MAX && drawing(value),
      h("table.boxes", heads([t("Between")], [t("Path")], [t("Round trip"), "right"], figure(t("Speed out / in")), figure(t("Loss")), figure(t("This month"))),
        h("tbody", value.pairs.map(row))));
  };
}
