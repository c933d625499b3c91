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
  return isNew ? t("Users will not be imported. The buckets will belong to {owner}, a new user with the same key and secret.", { owner }) : t("Users will not be imported. The buckets will belong to {owner}.", { owner });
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
    h("div.head", h("h1", t("Migrate from another store")), h("p", t("Applications keep using the source store while its files are copied. You will see a preview before the import starts."))),
    h("div.ledger",
      section(t("Source store"), h("form.stack.narrow", { onsubmit: () => act.run(async () => (survey = await ask("survey-import"))) },
        field(t("Type"), select(form, "kind", [["minio", "MinIO"], ["s3", t("Another S3 store")]])),
        field(t("Address"), input(form, "address", { class: "mono", placeholder: "http://old:9000", required: true })),
        field(form.kind === "minio" ? t("Root user") : t("Access key"), input(form, "key", { class: "mono", required: true })),
        field(t("Secret key"), input(form, "secret", { type: "password", autocomplete: "new-password", required: true })),
        details(t("More options"),
          field(t("Only these buckets"), input(form, "buckets"), t("Separate names with spaces. Leave empty for all buckets.")),
          field(t("Region"), input(form, "region", { placeholder: "us-east-1" })),
          field(t("Session token"), input(form, "token", { type: "password", autocomplete: "off" }), t("Only needed for a temporary key, which cannot import users.")),
          form.kind === "minio" && !isTemporary() && choice(t("Import users and their keys"), null, form.users, (on) => (form.users = on)),
          !bringsUsers() && field(t("Owner of the imported buckets"), input(form, "owner", { required: isTemporary() }),
            isTemporary() ? t("Enter an existing Covey user. A user cannot be created from a temporary key.") : t("Leave empty to create a user with the same key and secret.")),
          choice(t("Allow rollback"), t("After the switch, writes to Covey are also sent to the source store."), form.wayBack, (on) => (form.wayBack = on)),
          paceFields(form)),
        outcome(act), submit(t("Preview the import"), act, "first"), plainHttpNote())),
      section(t("Local directory"), h("p", t("To import files from a disk, run this command on the node that has the disk:")), command("covey import folder /mnt/disk --bucket files"))),
  ];

  function surveyView() {
    const { buckets, exact } = survey, notes = [...survey.notes, ...(survey.users?.clashes ?? [])];
    const all = { n: survey.versions, size: size(survey.bytes) };
    const times = { names: span(1000 * Math.max(1, survey.names_seconds)), files: span(1000 * Math.max(1, survey.bodies_seconds)) };
    return [
      h("div.head", { key: "survey" }, h("h1", { tabindex: -1, autofocus: true },
        exact ? t("{n} file ({size}) would be imported.|{n} files ({size}) would be imported.", all) : t("More than {n} files ({size}) would be imported.", all)),
      h("p", t("From {address}. Nothing has been changed yet.", survey))),
      !survey.fits && warning(t("There is not enough space: {size} is available. Add a node first, or choose fewer buckets.", { size: size(survey.room_bytes) })),
      h("div.ledger",
        section(t("Buckets"), h("table", heads([t("Bucket")], [t("Files"), "right"], [t("Size"), "right"]), h("tbody", buckets.slice(0, BUCKETS_SHOWN).map(bucketRow))),
          buckets.length > BUCKETS_SHOWN && h("p.soft", t("And {n} more.", { n: buckets.length - BUCKETS_SHOWN }))),
        section(t("Users"), h("p.wraps", usersText(survey))),
        notes.length > 0 && section(t("Differences after the import"), h("ul.stack", notes.map((note) => h("li.wraps", sentence(note))))),
        section(t("Start"),
          h("p", exact ? t("Copying the metadata takes about {names}, after which you can switch. Copying the files takes about {files}.", times) : t("Copying the metadata takes more than {names}, after which you can switch. Copying the files takes more than {files}.", times)),
          outcome(act), h("p.line", button([t("Start the import"), act.busy && " …"], start, { class: "first", "aria-disabled": act.busy }),
            quiet(t("Change the options"), () => ([survey, act.error] = [null, null]))))),
    ];
  }

  return () => (survey ? surveyView() : formView());
}
