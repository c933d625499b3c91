// The import from another store: how far it is, and what to do next.
import { date, number, size, span, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may, session } from "../../core/session.js";
import { action, watch } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { progressText } from "../../ui/cluster.js";
import { button, details, empty, english, failure, heads, lacking, outcome, say, section, sentence, submit, unreadable, warning } from "../../ui/parts.js";
import { importCheck } from "./check.js";
import { paceFields, paceForm, paceText, paceWish } from "./pace.js";
import { importStart } from "./start.js";
import { hasAllFiles, importSteps } from "./steps.js";

const ASKED_EVERY_MS = 1000;  // applications wait during a switch

const allBytes = (state) => Math.max(state.bytes, state.far_bytes, 1);
const comeBytes = (state) => (state.counted ? allBytes(state) - state.far_bytes : 0);

function headline(state) {
  const percent = Math.min(99, Math.floor((100 * comeBytes(state)) / allBytes(state)));
  return {
    names: t("Copying metadata: {n} so far.", { n: state.versions }),
    following: t("Applications can switch to Covey now."),
    opening: t("The buckets will accept requests shortly."),
    open: hasAllFiles(state) ? t("Applications are using Covey, and all files have been copied.") : t("Applications are using Covey. {percent} % of the files have been copied.", { percent }),
    closing: t("The buckets no longer accept requests. The final changes are being sent to the source store."),
    closed: t("The buckets no longer accept requests. Point the applications to the source store."),
    ending: t("Ending the import."),
  }[state.phase];
}

function filesText(state) {
  if (!state.counted) return t("not counted yet");
  return hasAllFiles(state) ? size(state.bytes) : progressText(comeBytes(state), allBytes(state), 1000 * state.seconds_left);
}

function way(state, check) {
  const named = state.phase !== "names", open = state.phase === "open", complete = named && hasAllFiles(state);
  const checked = check.found?.done && check.found.differing === 0;
  const step = (title, text, done, now) => h("li", { class: done ? "done" : now && "now" }, h("h2", title), h("p.small", text));
  return h("ol.way",
    step(state.users ? t("Metadata and users") : t("Metadata"), t("Files: {files}. Buckets: {buckets}.", { files: state.versions, buckets: state.buckets }), named, true),
    step(t("Switch"), open ? date(state.opened_ms) : t("applications move to Covey"), open, named),
    step(t("Files"), filesText(state), complete, named),
    step(t("Check and finish"), check.found ? check.text() : t("then retire the source store"), open && complete && checked, open && complete));
}

function failuresSection(state) {
  const some = [...state.some_failed, ...state.some_failed_bodies], more = state.failed + state.failed_bodies - some.length;
  const row = (one) => h("tr", h("td.wraps", `${one.bucket}/${one.key}`), h("td.wraps", english(one.error)));
  return (some.length > 0 || state.unproven > 0) && section(t("Failures"),
    some.length > 0 && [h("table", heads([t("Failed file")], [t("Reason")]), h("tbody", some.map(row))),
      h("p.soft", more > 0 && t("{n} more failed.", { n: more }) + " ", t("They are retried automatically."))],
    state.unproven > 0 && details(t("Files that were identical in two downloads but do not match their ETag: {n}", { n: number(state.unproven) }),
      h("ul", state.some_unproven.map((one) => h("li", h("code", `${one.bucket}/${one.key}`))))));
}

export default function importPage(params, signal) {
  const title = () => t("Import");
  if (!may("GetImport")) return { title, view: () => [h("h1", title()), empty("lock", t("You do not have permission to view the import"), lacking("covey:GetImport", session.me))] };

  let last = null, pace = null, check = importCheck(signal);
  const data = watch(async () => {
    const state = await api("import");
    if (last?.id && !state.id) say(last.opened_ms && last.phase !== "closed" && last.wish !== "cancel" ? t("The import is finished.") : t("The import was cancelled."));
    if (last && last.id !== state.id) [pace, check] = [null, importCheck(signal)];
    return (last = state);
  }, signal, ASKED_EVERY_MS);
  const act = action(data.reload), pacing = action(data.reload), start = importStart(data.reload), steps = importSteps(data.reload);

  function paceSection(state) {
    const save = () => pacing.run(() => api("set-import", paceWish(pace)).then(() => (pace = null)));
    return section(t("Speed"), h("p", paceText(state)), may("ManageImport") && (pace
      ? h("form.stack", { onsubmit: save }, paceFields(pace), outcome(pacing), submit(t("Save"), pacing))
      : button(t("Change the speed"), () => (pace = paceForm(state)))));
  }

  function running(state) {
    const { phase, paused } = state, manages = may("ManageImport");
    const copies = phase === "names" || phase === "following" || (phase === "open" && !hasAllFiles(state));
    const checked = check.found?.done && check.found.differing === 0;
    return [
      h("div.head", h("h1", headline(state)),
        manages && (copies || paused) && button(paused ? t("Resume") : t("Pause"), () => act.run(() => api(paused ? "resume-import" : "pause-import"))),
        h("p.wraps", t("From {address}, since {date}.", { address: state.address, date: date(state.created_ms) }), " ",
          paused ? t("Paused.") : copies && state.outside_hours && t("Waiting for the scheduled hours."), " ",
          phase === "open" ? copies && t("Files not yet copied are read from the source store on demand.") : copies && t("Applications are still using the source store."))),
      failure(data.error), outcome(act),
      state.error && warning(h("strong", t("The import has made no progress for {time}.", { time: span(state.failing_ms) })), " ", sentence(state.error), " ", t("It will resume automatically once the problem is fixed.")),
      !state.fits && warning(t("There is not enough space for the files: {size} is available. Add a node.", { size: size(state.room_bytes) })),
      (copies || phase === "open" || phase === "opening") && way(state, check),
      h("div.ledger",
        manages && (phase === "following" || phase === "opening") && steps.switchSection(state),
        failuresSection(state),
        copies && state.counted && !hasAllFiles(state) && section(t("Files"), h("ul", h("li.job", h("span", t("{n} file remains to be copied.|{n} files remain to be copied.", { n: state.far_versions })),
          h("progress", { class: (paused || state.outside_hours || state.error) && "still", max: allBytes(state), value: comeBytes(state), "aria-label": t("Files") }),
          h("div.figures", filesText(state))))),
        copies && paceSection(state),
        (phase === "following" || phase === "open") && check.view(phase === "open" && hasAllFiles(state) && !checked),
        phase !== "ending" && phase !== "closed" && steps.wayBackSection(state),
        manages && steps.endSection(state, checked))];
  }

  function view() {
    const state = data.value;
    if (!state) return [h("h1", title()), data.error ? unreadable(t("The import status could not be loaded"), data) : h("p.soft", t("Loading …"))];
    if (state.phase !== "none") return h("div", { key: state.id }, running(state));
    return may("ManageImport") ? start() : [h("h1", title()), empty("import", t("No import is in progress"), lacking("covey:ManageImport", session.me))];
  }

  return { title, view };
}
