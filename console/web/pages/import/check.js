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
  // `found`: {compared, details, bodies, unsampled, differing, some, done}; null before the first check.
  const check = { found: null, view, text };
  let stopped = false;

  const run = (all) => act.run(async () => {
    const found = (check.found = { compared: 0, details: 0, bodies: 0, unsampled: 0, differing: 0, some: [], done: false });
    stopped = false;
    for (let from = ""; !found.done && !stopped; redraw()) {
      const step = await api("check-import", all ? { from, all } : { from }, { ...SLOW, signal });
      for (const name of ["compared", "details", "bodies", "unsampled"]) found[name] += step[name];
      found.differing += step.differences.length;
      found.some = [...found.some, ...step.differences].slice(0, DIFFERENCES_SHOWN);
      found.done = !(from = step.next);
    }
  });

  function text() {
    const { found } = check;
    if (!found?.done) return t("{compared} compared so far, {differing} with differences.", found);
    if (found.differing > 0) return t("Differences: {differing} of {compared}.", found);
    return found.unsampled === 0 ? t("{compared} compared, no differences found.", found) : t("{compared} compared, partly by sampling; no differences found.", found);
  }

  function view(first) {
    const { found } = check;
    return section(t("Check"),
      h("p", { role: "status", class: !found ? "soft" : found.differing > 0 && "warning" }, found ? text() : t("Compares the names, sizes and ETags of all versions. Metadata, tags, locks and contents are compared for a sample.")),
      found?.done && h("p.soft", t("Names, sizes and ETags were compared for every version. Metadata, tags, retention and legal holds: {details} of {compared}. Up to 256 KiB of the content: {bodies} of {compared}.", found)),
      h("ul.stack", found?.some.map((one) => h("li", h("code", `${one.bucket}/${one.key}`), " ", h("span.soft", english(one.what))))),
      found?.differing > DIFFERENCES_SHOWN && [h("p.soft", t("To list more, run:")), command("covey import check --json")],
      outcome(act),
      h("p.line", button([t("Compare both stores"), act.busy && " …"], () => run(false), { class: first && "first", "aria-disabled": act.busy }),
        act.busy ? quiet(t("Stop"), () => (stopped = true)) : quiet(t("Compare every version, not a sample"), () => run(true))));
  }

  return check;
}
