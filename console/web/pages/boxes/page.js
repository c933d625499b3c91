// The boxes of the cluster, a new one, the paths between them, and their requests.
import { t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may, session } from "../../core/session.js";
import { action } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { changeRow, mark, petalOf, stateOf } from "../../ui/cluster.js";
import { button, empty, heads, hidden, lacking, outcome, section, to } from "../../ui/parts.js";
import { boxPanel } from "./box.js";
import { invitation } from "./invite.js";
import { network } from "./network.js";
import { trace } from "./trace.js";

export default function boxesPage(params, signal) {
  const title = () => t("Nodes");
  if (!may("GetStatus")) return { title, view: () => [h("h1", title()), empty("lock", t("You do not have permission to view nodes"), lacking("covey:GetStatus", session.me))] };

  const invite = invitation(), paths = network(signal), requests = trace(signal), act = action(session.watch.reload);
  let opened = null;  // {id, view, close}
  signal.addEventListener("abort", () => opened?.close.abort());

  function panelOf(box) {
    if (opened?.id !== box?.id) {
      opened?.close.abort();
      const close = new AbortController();
      opened = box && { id: box.id, close, view: boxPanel(box.id, invite.replace, close.signal) };
    }
    return opened?.view(box);
  }

  const row = (box) => h("tr", { key: box.id },
    h("td", mark([petalOf(box)]), box.name, h("div.small", stateOf(box))), h("td", box.zone), h("td.not-phone.mono", box.address.replace(/:\d+$/, "")), h("td.not-phone", box.version),
    h("td.right", h("a.button", { href: to("boxes", { box: box.id }), "aria-current": box.id === opened?.id }, box.answers || box.role === "gateway" ? t("Check before shutdown") : t("What to do"))));

  const askRevert = () => act.ask(t("The data will stay on the nodes that held it before the change."), t("Revert the change"), () => api("revert-layout"));

  function view() {
    const { status } = session, panel = panelOf(status?.nodes.find((box) => [box.id, box.name].includes(params.box)));
    return [h("div.head", h("h1", title())), !status ? h("p.soft", t("Loading …")) : h("div.ledger",
      section(t("In this cluster"),
        h("table.boxes", heads([t("Name")], [t("Zone")], [t("Address"), "not-phone"], [t("Release"), "not-phone"], [hidden(t("What to do"))]), h("tbody", status.nodes.map(row))), panel),
      status.change && section(t("In progress"), h("ul", changeRow(status.change)),
        status.healthy && !status.change.waits && h("p.soft", t("The cluster remains available. You can close this page.")), outcome(act),
        may("ChangeLayout") && button(t("Stop"), askRevert)),
      may("InviteNode") && invite.view(), paths(), may("TraceRequests") && requests())];
  }

  return { title, view, update: (wanted) => Boolean((params = wanted)) };
}
