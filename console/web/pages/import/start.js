// Before an import: where the old store is, then the survey, then the start.
import { number, size, span, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { action } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { button, choice, command, details, field, heads, input, outcome, plainHttpNote, quiet, section, select, sentence, submit, warning } from "../../ui/parts.js";
import { paceFields, paceForm, paceWish } from "./pace.js";

const BUCKETS_SHOWN = 50;
export const SLOW = { silenceMs: 180_000 };  // the box has to ask the old store

const bucketRow = (one) => {
  const counted = (text) => (one.exact ? text : t("over {amount}", { amount: text }));
  return h("tr", { key: one.name }, h("td.wraps", one.name, h("div.small.soft", one.lock ? t("with versions and locks") : one.versioning && t("with versions"))),
    h("td.right", counted(number(one.versions))), h("td.right", counted(size(one.bytes))));
};

function usersText({ users, owner, new_owner: isNew }) {
  if (users) return t("Users: {users}. Service accounts: {service_accounts}. Groups: {groups}. Policies: {policies}. All keep their secrets, and {owner} owns the buckets.", { ...users, owner });
  return isNew ? t("No users come. The buckets will belong to {owner}, a new user with the same key and secret.", { owner }) : t("No users come. The buckets will belong to {owner}.", { owner });
}

export function importStart(started) {
  const form = { kind: "minio", address: "", key: "", secret: "", token: "", buckets: "", region: "", owner: "", users: true, wayBack: true, ...paceForm() };
  const act = action();
  let survey = null;

  // A temporary key may not read the users.
  const isTemporary = () => form.token.trim() !== "";
  const bringsUsers = () => form.kind === "minio" && form.users && !isTemporary();
  const ask = (name) => api(name, {
    minio: form.kind === "minio", users: bringsUsers(), key: form.key.trim(), buckets: form.buckets.split(/[\s,]+/).filter(Boolean),
    region: form.region.trim(), owner: bringsUsers() ? "" : form.owner.trim(), way_back: form.wayBack, ...paceWish(form),
  }, { ...SLOW, secrets: { address: form.address.trim(), secret_key: form.secret, session_token: form.token.trim() } });

  const start = () => act.run(async () => {
    await ask("start-import");
    await started();
    [survey, form.secret, form.token] = [null, "", ""];
  });

  const formView = () => [
    h("div.head", h("h1", t("Move in from another store")), h("p", t("Applications go on with the old store while its files come here. First you see what would come."))),
    h("div.ledger",
      section(t("The old store"), h("form.stack.narrow", { onsubmit: () => act.run(async () => (survey = await ask("survey-import"))) },
        field(t("Kind"), select(form, "kind", [["minio", "MinIO"], ["s3", t("Another S3 store")]])),
        field(t("Address"), input(form, "address", { class: "mono", placeholder: "http://old:9000", required: true })),
        field(form.kind === "minio" ? t("Root user") : t("Access key"), input(form, "key", { class: "mono", required: true })),
        field(t("Secret"), input(form, "secret", { type: "password", autocomplete: "new-password", required: true })),
        details(t("More choices"),
          field(t("Only these buckets"), input(form, "buckets"), t("With spaces between them. Empty: all.")),
          field(t("Region"), input(form, "region", { placeholder: "us-east-1" })),
          field(t("Session token"), input(form, "token", { type: "password", autocomplete: "off" }), t("Only for a temporary key. No users come then.")),
          form.kind === "minio" && !isTemporary() && choice(t("Bring the users with their keys"), null, form.users, (on) => (form.users = on)),
          !bringsUsers() && field(t("Owner of the buckets here"), input(form, "owner", { required: isTemporary() }),
            isTemporary() ? t("A user of Covey. A temporary key cannot become one.") : t("Empty: a new user with the same key and secret.")),
          choice(t("Keep a way back"), t("After the switch, what is written here also goes to the old store."), form.wayBack, (on) => (form.wayBack = on)),
          paceFields(form)),
        outcome(act), submit(t("See what would come"), act, "first"), plainHttpNote())),
      section(t("A folder"), h("p", t("For a disk full of files, type this on the box that has the disk:")), command("covey import folder /mnt/disk --bucket files"))),
  ];

  function surveyView() {
    const { buckets, exact } = survey, notes = [...survey.notes, ...(survey.users?.clashes ?? [])];
    const all = { n: survey.versions, size: size(survey.bytes) };
    const times = { names: span(1000 * Math.max(1, survey.names_seconds)), files: span(1000 * Math.max(1, survey.bodies_seconds)) };
    return [
      h("div.head", { key: "survey" }, h("h1", { tabindex: -1, autofocus: true },
        exact ? t("{n} file with {size} would come.|{n} files with {size} would come.", all) : t("More than {n} files with {size} would come.", all)),
      h("p", t("From {address}. Nothing was changed yet.", survey))),
      !survey.fits && warning(t("This does not fit: there is room for {size}. Add a box first, or choose fewer buckets.", { size: size(survey.room_bytes) })),
      h("div.ledger",
        section(t("Buckets"), h("table", heads([t("Bucket")], [t("Files"), "right"], [t("Size"), "right"]), h("tbody", buckets.slice(0, BUCKETS_SHOWN).map(bucketRow))),
          buckets.length > BUCKETS_SHOWN && h("p.soft", t("And {n} more.", { n: buckets.length - BUCKETS_SHOWN }))),
        section(t("Users"), h("p.wraps", usersText(survey))),
        notes.length > 0 && section(t("Different here"), h("ul.stack", notes.map((note) => h("li.wraps", sentence(note))))),
        section(t("Start"),
          h("p", exact ? t("The names take about {names}; then you can switch. The files take about {files}.", times) : t("The names take more than {names}; then you can switch. The files take more than {files}.", times)),
          outcome(act), h("p.line", button([t("Start the import"), act.busy && " …"], start, { class: "first", "aria-disabled": act.busy }),
            quiet(t("Change the choices"), () => ([survey, act.error] = [null, null]))))),
    ];
  }

  return () => (survey ? surveyView() : formView());
}
