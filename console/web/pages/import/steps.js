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
    const callOff = quiet(t("Cancel the switch"), wish(switching, "copy")), waits = isPending(state);
    let content = [
      h("p", state.following ? t("Applications pause for a few seconds and then use Covey. The remaining files can be copied afterwards.")
        : t("Applications pause for about {time} and then use Covey. The remaining files can be copied afterwards.", { time: span(state.pass_ms + 3000) })),
      state.wish === "switch" && warning(t("Applications that point to Covey are not being served. Point them back to the source store, or retry the switch.")),
      button([t("Prepare the switch"), switching.busy && " …"], prepare, { class: "first", "aria-disabled": switching.busy })];
    if (state.phase === "opening" || (state.wish === "switch" && waits)) {
      content = h("p.moving", { role: "status" }, t("Copying the final changes before the buckets accept requests."));
    } else if (state.wish === "prepare" && waits) {
      content = [h("p.moving", { role: "status" }, t("Catching up with the source store …")), callOff];
    } else if (state.wish === "prepare" && !state.refusal) {
      content = [
        uploads > 0 && warning(t("Incomplete multipart uploads in the source store are not migrated. Currently open: {n}.", { n: uploads })),
        state.failed > 0 && warning(t("Failed files will be missing from Covey: {n}.", { n: state.failed })),
        h("p", { role: "status" }, t("Now point the applications to Covey, or stop them. Covey holds their requests for up to 20 seconds, so complete the switch immediately.")),
        h("p.line", button(state.failed > 0 ? t("Complete the switch without these files") : t("Complete the switch"),
          wish(switching, "switch", { force: state.failed > 0 }), { class: state.failed > 0 ? "broken" : "first" }), callOff)];
    }
    return section(t("Switch"), outcome(switching), refusal(state, "prepare", "switch"), content);
  }

  function wayBackSection(state) {
    const { waiting, failed } = state.way_back, open = state.phase === "open";
    if (state.no_way_back) return section(t("Rollback"), h("p", t("Rollback is disabled: nothing is written to the source store.")));
    const back = () => returning.ask(t("The buckets in Covey will permanently stop accepting requests. Applications will not be served until they point to the source store."), t("Confirm the rollback"), () => api("back-import"));
    return section(t("Rollback"),
      h("p", open ? t("Writes to Covey are also sent to the source store. You can roll back until you finish the import.")
        : !state.opened_ms && t("After the switch, writes to Covey are also sent to the source store."), " ",
      state.opened_ms > 0 && (waiting > 0 ? t("{n} change has not been sent to the source store yet.|{n} changes have not been sent to the source store yet.", { n: waiting }) : failed === 0 && t("The source store is up to date.")), " ",
      failed > 0 && h("a.warning", { href: "#links" }, t("{n} file failed.|{n} files failed.", { n: failed }))),
      state.way_back.error && failure(new Error(state.way_back.error)), outcome(returning), refusal(state, "back"),
      open && may("ManageImport") && button(t("Roll back to the source store"), back));
  }

  function endSection(state, checked) {
    const told = [outcome(ending), refusal(state, "finish", "cancel")];
    if (state.phase === "open") {
      const finish = () => ending.ask(t("Covey will stop reading from and writing to the source store, and rollback will no longer be possible.") + " " + t("A final comparison runs first, covering only names, sizes and ETags."),
        t("Finish and disable rollback"), () => api("finish-import"));
      return section(t("Finish"), told,
        h("p.line", button(t("Finish the import"), finish, { class: checked && hasAllFiles(state) && "first", disabled: !hasAllFiles(state) }),
          !hasAllFiles(state) && h("span.soft", t("Available once all files have been copied."))),
        state.failed_bodies > 0 && [h("p.soft", t("To finish without the files that cannot be copied, run:")), command("covey import finish --force")]);
    }
    const cancel = () => ending.ask(t("The imported data will be removed from Covey. Nothing is removed from the source store."), t("Remove imported data"), () => api("cancel-import"));
    return ["names", "following", "closed"].includes(state.phase) && section(t("Cancel"), told, button(t("Cancel the import"), cancel));
  }

  return { switchSection, wayBackSection, endSection };
}
