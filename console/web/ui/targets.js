// The targets of events, for administrators: what waits for each, and why.
import { names, number, span, t } from "../core/language.js";
import { api } from "../core/requests.js";
import { may } from "../core/session.js";
import { watch } from "../core/tasks.js";
import { h } from "../core/view.js";
import { newTarget } from "./new-target.js";
import { english, failure, heads, warning } from "./parts.js";

function row(target) {
  const { name, error, waiting } = target, aside = target.refused + target.given_up;
  return h("tr", { key: name },
    h("td.wraps", name, h("div.small.soft", `${target.kind} ${target.address}`)),
    h("td.wraps", error ? h("div.broken", english(`${error} (${target.error_node})`)) : h("div", t("no error")),
      aside > 0 && h("div.warning", t("{n} event was rejected or abandoned.|{n} events were rejected or abandoned.", { n: aside })),
      target.dropped > 0 && h("div.broken", t("{n} event was lost.|{n} events were lost.", { n: target.dropped })),
      aside + target.dropped > 0 && h("code.small", `covey event list ${name}`)),
    h("td.right", number(waiting), target.oldest_ms > 0 && h("div.small.soft", t("for {time}", { time: span(target.now_ms - target.oldest_ms) }))));
}

// Shows nothing while there are no targets, unless the user may add one.
export function targetsSection(signal) {
  if (!may("GetEvents")) return () => null;
  const targets = watch(() => api("events"), signal), adder = newTarget(targets.reload);
  return () => (targets.error || targets.value?.length > 0 || may("ManageEvents")) && h("section.stack", h("h2", t("Event targets")), failure(targets.error),
    targets.value?.length > 0 && [h("table", heads([t("Target")], [t("State")], [t("Pending"), "right"]), h("tbody", targets.value.map(row))),
      targets.value[0].silent.length > 0 && warning(t("These nodes are not responding, so their events are not counted: {boxes}", { boxes: names(targets.value[0].silent) }))],
    adder());
}
