// The steps that the operator takes: the switch, the way back, and the end. Each is a wish that the
// import answers later, so the page shows the same after it is loaded again.
import { span, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { action } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, command, failure, outcome, quiet, section, warning } from "../../ui/parts.js";
import { SLOW } from "./start.js";

export const isPending = (state) => state.answered < state.attempt;
export const hasAllFiles = (state) => state.counted && state.far_versions === 0;
const refusal = (state, ...wishes) => wishes.includes(state.wish) && !isPending(state) && state.refusal && failure(new Error(state.refusal));

export function importSteps(reload) {
  const switching = action(reload), returning = action(reload), ending = action(reload);
  const wish = (act, name, fields) => () => act.run(() => api(name + "-import", fields));
  let uploads = 0;

  const prepare = () => switching.run(async () => {
    uploads = (await api("import-uploads", {}, SLOW).catch(() => null))?.open_uploads ?? 0;
    await api("prepare-import");
  });

  function switchSection(state) {
    const callOff = quiet(t("Call the switch off"), wish(switching, "copy")), waits = isPending(state);
    let content = [
      h("p", state.following ? t("Applications pause for some seconds, and then use Covey. The remaining files can come afterwards.")
        : t("Applications pause for about {time}, and then use Covey. The remaining files can come afterwards.", { time: span(state.pass_ms + 3000) })),
      state.wish === "switch" && warning(t("Applications that point here get no answers. Point them back, or switch again.")),
      button([t("Prepare the switch"), switching.busy && " …"], prepare, { class: "first", "aria-disabled": switching.busy })];
    if (state.phase === "opening" || (state.wish === "switch" && waits)) {
      content = h("p.moving", { role: "status" }, t("Taking the last changes. Then the buckets open."));
    } else if (state.wish === "prepare" && waits) {
      content = [h("p.moving", { role: "status" }, t("Catching up with the old store …")), callOff];
    } else if (state.wish === "prepare" && !state.refusal) {
      content = [
        uploads > 0 && warning(t("Uploads that are still open in the old store do not come. Now: {n}.", { n: uploads })),
        state.failed > 0 && warning(t("Files that failed will be missing here: {n}.", { n: state.failed })),
        h("p", { role: "status" }, t("Now point the applications to Covey, or stop them. Their requests wait here for up to 20 seconds, so open the buckets at once.")),
        h("p.line", button(state.failed > 0 ? t("Open the buckets without these files") : t("Open the buckets"),
          wish(switching, "switch", { force: state.failed > 0 }), { class: state.failed > 0 ? "broken" : "first" }), callOff)];
    }
    return section(t("Switch"), outcome(switching), refusal(state, "prepare", "switch"), content);
  }

  function wayBackSection(state) {
    const { waiting, failed } = state.way_back, open = state.phase === "open";
    if (state.no_way_back) return section(t("The way back"), h("p", t("There is none: nothing is written to the old store.")));
    const back = () => returning.ask(t("The buckets close here for good. Applications get no answers until they point to the old store."), t("Close the buckets"), () => api("back-import"));
    return section(t("The way back"),
      h("p", open ? t("What is written here also goes to the old store. Until you finish, applications can return to it.")
        : !state.opened_ms && t("After the switch, what is written here also goes to the old store."), " ",
      state.opened_ms > 0 && (waiting > 0 ? t("It is {n} change behind.|It is {n} changes behind.", { n: waiting }) : failed === 0 && t("It is up to date.")), " ",
      failed > 0 && h("a.warning", { href: "#links" }, t("{n} file failed.|{n} files failed.", { n: failed }))),
      state.way_back.error && failure(new Error(state.way_back.error)), outcome(returning), refusal(state, "back"),
      open && may("ManageImport") && button(t("Go back to the old store"), back));
  }

  function endSection(state, checked) {
    const told = [outcome(ending), refusal(state, "finish", "cancel")];
    if (state.phase === "open") {
      const finish = () => ending.ask(t("After this the old store is neither read nor written, and there is no way back.") + " " + t("Before that, only names, sizes and ETags are compared once more."),
        t("End the way back and finish"), () => api("finish-import"));
      return section(t("Finish"), told,
        h("p.line", button(t("Finish the import"), finish, { class: checked && hasAllFiles(state) && "first", disabled: !hasAllFiles(state) }),
          !hasAllFiles(state) && h("span.soft", t("Possible when all files have come."))),
        state.failed_bodies > 0 && [h("p.soft", t("This command finishes without the files that do not come:")), command("covey import finish --force")]);
    }
    const cancel = () => ending.ask(t("What was imported is removed here. Nothing is removed in the old store."), t("Remove what was imported"), () => api("cancel-import"));
    return ["names", "following", "closed"].includes(state.phase) && section(t("Give up"), told, button(t("Cancel the import"), cancel));
  }

  return { switchSection, wayBackSection, endSection };
}
