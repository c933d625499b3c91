// Adds a box, or replaces one: `covey invite`.
import { t, time } from "../../core/language.js";
import { api, now } from "../../core/requests.js";
import { session } from "../../core/session.js";
import { action } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import qrcode from "../../lib/qrcode.js";
import { stateOf } from "../../ui/cluster.js";
import { button, command, details, icon, outcome, plainHttpNote, quiet, section, shellWord } from "../../ui/parts.js";

const VALID_S = 3600, QUIET_ZONE = 4;

function qrOf(text) {
  const code = qrcode(0, "L");
  code.addData(text);
  code.make();
  const count = code.getModuleCount();
  let d = "";
  for (let y = 0; y < count; ++y) for (let x = 0; x < count; ++x) if (code.isDark(y, x)) d += `M${x + QUIET_ZONE} ${y + QUIET_ZONE}h1v1h-1z`;
  return { d, side: count + 2 * QUIET_ZONE };
}

export function invitation() {
  const act = action();
  let made = null;

  // A dead box is replaced by one that joins under its name. A live one stays until the new one has joined.
  const invite = (old, role = old?.arbiter && "--arbiter") => act.run(async () => {
    const { token } = await api("invite", { expires_s: VALID_S });
    const text = ["covey join", token, old && !old.answers && `--name ${shellWord(old.name)}`, old && `--zone ${shellWord(old.zone)}`, role, "--serve"].filter(Boolean).join(" ");
    made = { text, old, qr: qrOf(text), ends: now() + VALID_S * 1000, before: session.status.nodes.map((box) => box.id) };
  });

  function steps({ text, old, qr, ends, before }) {
    const arrived = session.status.nodes.filter((box) => !before.includes(box.id)), done = arrived.length > 0 && "done";
    return h("ol.steps", { key: text, tabindex: -1, autofocus: true },
      h("li", { class: done }, h("h3", t("Install Covey on the new machine")), h("p.soft", t("Use any machine with Debian and its own disk, such as a Raspberry Pi or an old laptop."))),
      h("li", { class: done || "now" }, h("h3", t("Run this command on the new machine")), command(text),
        h("p.soft", t("The invitation is valid until {time}. Keep it secret: anyone who has it can join and read all data.", { time: time(ends) })),
        old && !old.answers && h("p", t("If the new node has the same address as {name}, it takes over immediately. Otherwise, {name} must be offline for 15 minutes first.", old)),
        h("svg.qr", { viewBox: `0 0 ${qr.side} ${qr.side}`, role: "img", "aria-label": t("The command as a QR code"), "shape-rendering": "crispEdges" }, h("path", { d: qr.d })),
        plainHttpNote()),
      h("li", { class: done && "now" }, h("h3", t("Wait for the node to join")),
        h("div", { role: "status" }, done ? arrived.map((box) => h("p", box.name, " ", stateOf(box) || h("span.well", t("has joined")))) : h("p.soft", t("No node has asked to join yet.")))),
      old?.answers && h("li", h("h3", t("Drain {name}", old)), h("p.soft", t("Use the button above when the new node has joined."))));
  }

  function view() {
    if (made?.ends < now()) made = null;
    return section(made?.old ? t("Replace {name}", made.old) : t("Add a node"), outcome(act),
      made ? steps(made) : h("p.soft", t("A new node receives its share of the data without downtime.")),
      made ? quiet(t("Close"), () => (made = null)) : button([icon("add"), t("Invite a node")], () => invite(null), { class: "first" }),
      !made && details(t("Arbiters and gateways"),
        h("p", t("An arbiter is a small third node alongside two data nodes. Every file is then stored twice, and any one node can fail.")),
        h("p", button(t("Invite an arbiter"), () => invite(null, "--arbiter"))),
        h("p", t("A gateway serves S3 close to its clients, for example on a GPU machine. It can be shut down at any time.")),
        h("p", button(t("Invite a gateway"), () => invite(null, "--gateway")))));
  }

  return { view, replace: invite };
}
