// Adds a target for events, and sends it a test event. `covey event target add` has the rarer options.
import { t } from "../core/language.js";
import { api } from "../core/requests.js";
import { may, session } from "../core/session.js";
import { action } from "../core/tasks.js";
import { h } from "../core/view.js";
import { button, choice, command, english, failure, field, icon, input, plainHttpNote, quiet, select, submit, warning } from "./parts.js";

// An example of each kind's address.
const KINDS = { webhook: "https://host/path", queue: "", kafka: "one:9092,two:9092", mqtt: "mqtt://host:1883", nats: "nats://host:4222", amqp: "amqp://host/vhost", redis: "redis://host/0" };
const isBroker = (kind) => kind !== "webhook" && kind !== "queue";

function add({ name, kind, address, topic, exchange, user, password, everybody }) {
  const me = [session.me.user_id], target = { name, kind, all_owners: everybody, owners: everybody ? [] : me };
  if (kind === "queue") return api("add-target", { ...target, readers: me });
  const broker = isBroker(kind) && { topic, exchange: kind === "amqp" ? exchange : "" };
  return api("add-target", { ...target, ...broker, user }, { secrets: { address: address.trim(), password } });
}

const fields = (form) => [
  field(t("Name"), input(form, "name", { required: true, autofocus: true, pattern: "[\\w\\-]{1,64}" }), t("Letters, digits and hyphens.")),
  field(t("Type"), select(form, "kind", Object.keys(KINDS).map((kind) => [kind]))),
  form.kind !== "queue" && [
    field(t("Address"), input(form, "address", { required: true, class: "mono", placeholder: KINDS[form.kind] })),
    isBroker(form.kind) && field(t("Topic"), input(form, "topic")), form.kind === "amqp" && field(t("Exchange"), input(form, "exchange")),
    field(t("User (optional)"), input(form, "user")), field(t("Password or token (optional)"), input(form, "password", { type: "password" }))],
  choice(t("Allow all users' buckets to use this target"), t("Otherwise, only your buckets can use it."), form.everybody, (on) => (form.everybody = on)),
];

export function newTarget(changed) {
  const act = action(changed);
  let form = null, added = null, tested = null;
  const save = () => act.run(async () => {
    [added, tested] = [await add(form), null];
    form = null;
    if (added.kind !== "queue") tested = await api("test-target", { name: added.name }, { silenceMs: 30_000 });
  });

  const result = () => h("div.sheet.stack", { role: "status" }, h("h3", t("The target {name} was added. To send events to it, add a rule in a bucket's settings.", { name: added.name })),
    added.signing_key && [h("p", t("Copy the secret now. It will not be shown again.")), command(added.signing_key, t("Signing key")), plainHttpNote()],
    added.warnings.map((text) => warning(english(text))),
    tested && (tested.outcome === "taken" ? h("p.well", t("The target accepted a test event.")) : warning(t("The target did not accept a test event:"), " ", english(tested.said))));

  return () => may("ManageEvents") && [added && result(), !form && failure(act.error),
    form ? h("form.sheet.stack", { onsubmit: save }, fields(form), failure(act.error), h("p.line", submit(t("Add the target"), act, "first"), quiet(t("Cancel"), () => (form = null))))
      : h("p", button([icon("add"), t("New target")], () => (form = { kind: "webhook", address: "", topic: "", exchange: "", user: "", password: "", everybody: false })))];
}
