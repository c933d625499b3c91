// One box: may I unplug it? Its disks and jobs, and how it leaves or is replaced.
import { size, t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may, readActivity, session } from "../../core/session.js";
import { action, isOld, watch } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { jobRow, jobTitle, usage } from "../../ui/cluster.js";
import { button, details, english, failure, outcome, sentence } from "../../ui/parts.js";

function loss(check) {
  if (check.without_quorum > 0) return t("Without this node, files could not be read or written.");
  if (check.without_blocks > 0) return t("Without this node, some files might be unreadable. This page will show when it is safe to shut down.");
  return check.without_uploads > 0 ? t("Without this node, uploads would be rejected.") : t("The nodes are still synchronizing data. This page will show when it is safe to shut this node down.");
}

function verdict(box, asked) {
  const { value: check, error } = asked;
  const say = (look, text) => h("p.verdict", { class: look }, text), no = say("broken", t("Do not shut down {name} now.", box));
  if (!box.answers && box.role === "gateway") return [say("soft", t("{name} is offline.", box)), h("p", t("It is a gateway, so only its own clients are affected."))];
  if (!box.answers) return [say("broken", t("{name} is not responding.", box)), h("p", t("Check its power and network connection. It will catch up automatically when it is back online."))];
  if (error) return failure(error);  // an old "yes" must not stay
  // A box that has just left still hands over, which only the next status tells.
  if (!check || isOld(asked) || (check.partitions === undefined && box.member)) return say("soft", t("Loading …"));
  if (box.role === "out" && box.partitions_to_hand_over > 0)
    return [no, h("p", t("It is still transferring its data. This page will show when it is safe to shut down.")), h("p.soft.small", t("{n} partition remains.|{n} partitions remain.", { n: box.partitions_to_hand_over }))];
  if (!check.safe) return [no, h("p", loss(check)), check.reasons.map((reason) => h("p.soft.small", sentence(reason)))];
  return [say("well", t("{name} can be shut down safely.", box)),
    h("p", !check.partitions ? t("It holds no data that the cluster needs.") : t("The other nodes will serve all requests, and it will catch up automatically."), " ",
      check.with_one_copy > 0 && [t("Existing files will have only one copy while it is offline."), " "],
      check.no_further_failure > 0 && t("Until it is back, the cluster cannot tolerate another failure.")),
    box.self && h("p.soft", t("That node serves this page. Use the console on another node while it is offline."))];
}

function roleOf(box) {
  const arbiter = session.status.arbiters?.find(({ name }) => name === box.name), { cache } = box;
  return [
    arbiter && h("p", t("It is an arbiter. While a data node is down, it can store {size} of new files.", { size: size(arbiter.room_bytes) }), " ",
      arbiter.lasts_s !== undefined && t("At the past day's write rate, that is enough for about {n} hour.|At the past day's write rate, that is enough for about {n} hours.", { n: Math.round(arbiter.lasts_s / 360) / 10 })),
    cache && h("div.stack", h("h3", t("Cache")), usage(cache.used_bytes, cache.size_bytes))];
}

export function boxPanel(id, replace, signal) {
  const check = watch(() => api("check-node", { node: id }), signal, 3000), activity = watch(() => readActivity(id), signal);
  const act = action(() => Promise.all([session.watch.reload(), check.reload()]));

  // The user sees the plan first. Dangers count as accepted only if they were shown.
  const change = (edit, label) => () => act.run(() => planOrApply(edit, label, null));

  async function planOrApply(edit, label, agreed) {
    const plan = await api("plan-layout", edit), terms = JSON.stringify([plan.what, plan.dangers]);
    if (plan.problems.length > 0) throw new Error(plan.problems.join("; "));
    if (terms === agreed) return api("apply-layout", { ...edit, accepted: plan.dangers.length > 0 });
    const text = [plan.what.map((line) => [english(line), ". "]),
      plan.bytes_to_move > 0 ? t("About {size} will be moved between nodes.", { size: size(plan.bytes_to_move) }) : t("Almost no data needs to be moved between nodes."),
      plan.dangers.map((danger) => h("strong", " ", sentence(danger)))];
    act.ask(text, label, () => planOrApply(edit, label, terms));
  }

  const ways = (box) => h("p.line",
    may("ChangeLayout") && box.role === "member" && button(box.answers ? t("Drain {name}", box) : t("Continue without {name}", box), change({ remove: [id] }, t("Remove from cluster"))),
    may("ChangeLayout") && box.role === "gateway" && button(t("Remove from cluster"), change({ remove: [id] }, t("Remove from cluster"))),
    may("ChangeLayout") && ["waits", "out"].includes(box.role) && box.answers && button(t("Add to cluster"), change({ add: [id] }, t("Move data to this node"))),
    may("InviteNode") && box.member && button(t("Replace with a new node"), () => replace(box)));

  return (box) => {
    const known = activity.value?.[id];
    return h("div.sheet.stack.wide", { key: id, tabindex: -1, autofocus: true },
      h("div.stack", { "aria-live": "polite" }, verdict(box, check)), roleOf(box), ways(box), outcome(act),
      known && h("div.stack", h("h3", t("Disks")), h("p.soft.small", t("These figures include all files on the disk, even those of other programs.")),
        known.disks.map((disk) => h("div", h("code", disk.folder), usage(disk.size_bytes - disk.free_bytes, disk.size_bytes)))),
      known && details(t("Jobs"), h("ul.dense", known.jobs.filter((job) => jobTitle(job.name) || job.error || job.total_bytes > 0).map((job) => jobRow(job)))));
  };
}
