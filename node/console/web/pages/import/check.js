// Compares both stores, one step of the box after the other: `covey import check`.
import { t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { action } from "../../core/tasks.js";
import { h, redraw } from "../../core/view.js";
import { button, command, english, outcome, quiet, section } from "../../ui/parts.js";
import { SLOW } from "./start.js";

const DIFFERENCES_SHOWN = 50;

export function importCheck(signal) {
  const act = action();
  // `found`: {compared, differing, some, done}; null before the first check.
  const check = { found: null, view, text };
  let stopped = false;

  const run = () => act.run(async () => {
    const found = (check.found = { compared: 0, differing: 0, some: [], done: false });
    stopped = false;
    for (let from = ""; !found.done && !stopped; redraw()) {
      const step = await api("check-import", { from }, { ...SLOW, signal });
      found.compared += step.compared;
      found.differing += step.differences.length;
      found.some = [...found.some, ...step.differences].slice(0, DIFFERENCES_SHOWN);
      found.done = !(from = step.next);
    }
  });

  function text() {
    const { found } = check;
    if (!found?.done) return t("{compared} compared so far, and {differing} differ.", found);
    return found.differing > 0 ? t("Differences: {differing} of {compared}.", found) : t("{compared} compared, and nothing differs.", found);
  }

  function view(first) {
    const { found } = check;
    return section(t("Check"),
      h("p", { role: "status", class: !found ? "soft" : found.differing > 0 && "warning" }, found ? text() : t("Compares names, versions, sizes and a sample of the contents on both sides.")),
      h("ul.stack", found?.some.map((one) => h("li", h("code", `${one.bucket}/${one.key}`), " ", h("span.soft", english(one.what))))),
      found?.differing > DIFFERENCES_SHOWN && [h("p.soft", t("This command lists more:")), command("covey import check --json")],
      outcome(act),
      h("p.line", button([t("Compare both stores"), act.busy && " …"], run, { class: first && "first", "aria-disabled": act.busy }), act.busy && quiet(t("Stop"), () => (stopped = true))));
  }

  return check;
}
