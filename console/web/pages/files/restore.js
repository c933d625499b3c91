// Restores a folder to a moment: `covey bucket restore`. The boxes do the work, also after the page is closed.
import { date, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { action, sleep } from "../../core/tasks.js";
import { h, redraw } from "../../core/view.js";
import { button, english, outcome, quiet, sentence, to } from "../../ui/parts.js";

const POLL_MS = 1000, NAMES_SHOWN = 20;

export function restorer({ bucket, folder, at }, changed, signal) {
  if (!may("RestoreBuckets")) return { button: () => null, view: () => null };
  const act = action(), following = action();
  // The page shows a second with all that was written in it. A link for undoing has an exact time.
  const until = at % 1000 === 0 ? at + 999 : at;
  let plan = null, job = null;

  async function follow(first) {
    for (job = first; job.state === "running" && !signal.aborted; redraw()) {
      await sleep(POLL_MS);
      job = await api("restore", { bucket }, { signal });
    }
    await changed();
  }
  // It may have been begun elsewhere. None is an error, too.
  api("restore", { bucket }, { signal }).then((last) => last.state === "running" && following.run(() => follow(last)), () => {});

  async function start() {
    const begun = await api("start-restore", { bucket, to_ms: until, prefix: folder, planned: plan.keys });
    plan = null;
    following.run(() => follow(begun));
  }

  async function makePlan() {
    [plan, job] = [{ keys: 0, restored: 0, deleted: 0, lost: 0, failed: 0, left: [], warnings: [], next: "" }, null];
    do {
      const step = await api("plan-restore", { bucket, to_ms: until, prefix: folder, after: plan.next }, { signal, silenceMs: 60_000 });
      for (const count of ["keys", "restored", "deleted", "lost", "failed"]) plan[count] += step[count];
      Object.assign(plan, { left: [...plan.left, ...step.left].slice(0, NAMES_SHOWN), warnings: step.warnings, next: step.next });
      redraw();
    } while (plan.next);
  }

  const leftOut = ({ left, lost, failed, changed: written = 0 }) => left.length > 0 && [
    h("p.warning", t("{n} file is left unchanged:|{n} files are left unchanged:", { n: lost + failed + written })),
    h("ul.small", left.map(({ key, why }) => h("li.wraps", h("code", key), " ", english(why))))];

  function planView() {
    if (act.busy) return h("p", t("Working: {n} file so far …|Working: {n} files so far …", { n: plan.keys }));
    const hasWork = plan.restored + plan.deleted > 0;
    return [h("p", hasWork ? t("Files to restore: {restored}. Newer files to delete: {deleted}. No version is destroyed, so you can undo this.", plan) : t("There is nothing to restore.")),
      leftOut(plan), plan.warnings.map((text) => h("p.small", sentence(text))),
      h("p.line", hasWork && button(t("Restore now"), () => act.run(start), { class: "broken" }), quiet(t("Cancel"), () => (plan = null)))];
  }

  function jobView() {
    const moment = { date: date(job.to_ms), n: job.keys, all: Math.max(job.planned, job.keys) }, error = job.error && h("p.warning", sentence(job.error));
    if (job.state === "running")
      return [h("p", t("Restoring to {date}: {n} of {all} files. The restore continues if you close this page.", moment)), error, h("p", quiet(t("Stop"), () => act.run(() => api("cancel-restore", { bucket }))))];
    return [h("p", job.state === "done" ? t("The restore has finished.") : t("The restore stopped before it finished."), " ", t("Restored: {restored}. Deleted: {deleted}.", job)), error, leftOut(job),
      h("p.line", h("a.button", { href: to("files", { bucket, folder }) }, t("View the result")), h("a", { href: to("files", { bucket, folder: job.prefix, at: job.began_ms }) }, t("To undo it, restore to this time")))];
  }

  return {
    button: () => job?.state !== "running" && button(t("Restore to this time"), () => act.run(makePlan), { "aria-disabled": act.busy }),
    view: () => [outcome(act), outcome(following), (job || (plan && !act.error)) && h("div.sheet.stack", { role: "status" }, job ? jobView() : planView())],
  };
}
