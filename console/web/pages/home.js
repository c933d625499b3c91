// Is my data safe?
import { names, number, size, span, t } from "../core/language.js";
import { signed } from "../core/requests.js";
import { health, may, readActivity, session } from "../core/session.js";
import { isOld, load, watch } from "../core/tasks.js";
import { h } from "../core/view.js";
import { changeRow, clusterMark, jobRow, mark, petalOf, stateOf, usage } from "../ui/cluster.js";
import { button, command, details, english, heads, icon, lacking, loggedReason, section, sentence, to } from "../ui/parts.js";

const PROBLEMS_SHOWN = 3, ROWS_SHOWN = 5, BUCKETS_SHOWN = 12, BY_ZONE_FROM = 10;
const sum = (values) => values.reduce((a, b) => a + b, 0);

// What the sentence of `covey status` means for the files.
function meaning() {
  const { status, me, watch: { error } } = session;
  if (error || isOld(session.watch)) return t("This is the last known status. The current status is unknown.");
  if (!status) return may("GetStatus") ? t("Loading …") : me.healthy ? t("The cluster is healthy.") : t("The cluster has a problem. Contact your administrator.");
  const members = status.nodes.filter((box) => box.member), away = members.filter((box) => !box.answers).map((box) => box.name);
  if (status.lost_objects > 0) return t("{n} file is damaged on every node.|{n} files are damaged on every node.", { n: status.lost_objects });
  const lacksPath = status.problems.some(({ kind }) => ["no-path", "relay-down"].includes(kind));
  if (lacksPath) return t("Some nodes cannot reach each other. No data has been deleted. See below for what to do.");
  if (status.summary.startsWith("UNAVAILABLE")) return t("Too few nodes are responding to serve all reads and writes. No data has been deleted. Start {boxes}.", { boxes: names(away) });
  if (status.problems.some(({ kind }) => kind === "import-unfinished")) return t("Do not shut down the source store: the import is not finished.");
  if (status.serves_all && status.problems.some(({ kind }) => kind === "one-copy")) return t("The other nodes are serving your files, but older files now have only one copy. Bring {boxes} back online.", { boxes: names(away) });
  if (status.serves_all && away.length > 0) return t("The other nodes are serving your files. Bring {boxes} back online before anything else fails.", { boxes: names(away) });
  if (status.serves_all && status.summary.startsWith("recovering")) return t("All your files are available. A node is catching up.");
  if (!status.healthy) return t("The cluster has a problem. See below for what to do.");
  if (status.layout.copies === 1) return t("There is only one copy of your files. With three nodes, any one of them can fail.");
  if (!status.fully_replicated) return t("All your files are available. Some copies are still being written.");
  if (status.problems.some(({ kind }) => kind === "shared-device")) return t("All your files are available, but some directories are on the same disk.");
  if (members.every((box) => box.disk) && status.layout.any_two_may_fail) return t("Your files are protected against the loss of two disks, but not of this machine.");
  if (members.every((box) => box.disk)) return t("Your files are protected against the loss of one disk, but not of this machine.");
  if (status.layout.copies > 3) return status.layout.any_two_may_fail ? t("Your data is safe: any two nodes can fail.") : t("Your data is safe: any one node can fail.");
  return t("Your data is safe: every file is stored on {n} nodes.", { n: status.layout.object_copies });
}

function hero() {
  const { summary, healthy } = health(), [, word, rest] = summary.match(/^([^:]*:?)(.*)$/s);
  return h("section.hero", clusterMark(session),
    h("div", h("h1", { lang: "en" }, h("b", { class: session.watch.error || isOld(session.watch) ? "soft" : healthy ? "well" : "broken" }, word), rest), h("p", meaning())));
}

// A step is "some words: a command". One that names a user is left to the link, because the name
// is not quoted for a shell.
function step(text, problem) {
  const found = text.match(/^(?:(.*?): )?((?:covey|systemctl|timedatectl|dmesg|journalctl) [^(]*)$/s);
  return found && !problem.user ? command(found[2], found[1] && english(found[1])) : h("p", sentence(text));
}

function problemLink({ kind, user, bucket, node, next }) {
  if (kind === "quota-nearly-used") return [user ? to("users", { user }) : to("settings", { bucket }), t("Raise the quota")];
  if (kind === "node-down" && next.length > 0 && !session.status.summary.startsWith("UNAVAILABLE")) return [to("boxes", { box: node }), t("Remove or replace this node")];
  if (kind === "import-unfinished") return ["#import", t("Go to the import")];
  if (kind === "no-member") return [to("boxes", { box: node }), t("Check before shutdown")];
  return ["few-nodes", "uploads-refused", "lone-box", "zone-needed"].includes(kind) && ["#boxes", t("Add a node")];
}

function problemRow(problem) {
  const { severity, means } = problem, link = problemLink(problem);
  const label = { note: t("Note"), warning: t("Warning"), broken: t("Failure") }[severity];
  return h("li.problem", icon(severity, severity === "note" ? "moving" : severity, label), h("h3", { lang: "en" }, problem.what),
    h("p.soft", means && sentence(means), " ", t("Started {time} ago.", { time: span(session.status.now_ms - problem.since_ms) })),
    problem.kind === "node-down" && problem.next.length > 0 && h("p", t("Check its power and network connection. It will catch up automatically when it is back online.")),
    problem.next.map((text) => step(text, problem)), link && h("p.line", h("a.button", { href: link[0] }, link[1])));
}

function boxTable(boxes, activity) {
  const age = (box) => (box.answers ? activity[box.id] && span(activity[box.id].uptime_ms) : box.last_seen_ms > 0 && t("last seen {time} ago", { time: span(box.last_seen_ms) }));
  return h("table.boxes", heads([t("Name")], [t("Zone"), "not-phone"], [t("Stored")], [t("Uptime"), "right not-phone"]),
    h("tbody", boxes.map((box) => h("tr",
      h("td", mark([petalOf(box)]), h("a", { href: to("boxes", { box: box.id }) }, box.name)), h("td.not-phone", box.zone),
      h("td", stateOf(box) || usage(box.used_bytes, box.capacity_bytes)), h("td.right.not-phone", age(box))))));
}

function zoneTable(boxes) {
  const row = (zone) => {
    const there = boxes.filter((box) => box.zone === zone), total = (name) => sum(there.map((box) => box[name]));
    return h("tr", h("td", zone),
      h("td", h("div.line", there.map((box) => h("span", mark([petalOf(box)]), h("a", { href: to("boxes", { box: box.id }) }, box.name), " ", stateOf(box))))),
      h("td.not-phone", usage(total("used_bytes"), total("capacity_bytes"))));
  };
  return h("table.boxes", heads([t("Zone")], [t("Nodes")], [t("Stored"), "not-phone"]), h("tbody", [...new Set(boxes.map((box) => box.zone))].map(row)));
}

function room({ bytes, free_bytes: free, full_first: first, one_more_box: more }) {
  return h("div.line",
    h("div", h("p", h("span.big", size(free)), " ", t("free of {all}.", { all: size(bytes) })),
      h("p.soft", first && t("{box} will fill up first.", { box: first }), " ",
        more?.bytes > bytes && t("Adding a node with {box} of storage would raise the total to {all}.", { box: size(more.capacity_bytes), all: size(more.bytes) }))),
    may("InviteNode") && h("a.button.end", { href: "#boxes" }, t("Add a node")));
}

function errorRows(answers) {
  const groups = new Map();
  for (const one of answers.flatMap((answer) => answer.errors)) {
    const cause = JSON.stringify([one.error, one.user, one.action, one.bucket]);
    groups.set(cause, { ...one, count: one.count + (groups.get(cause)?.count ?? 0) });
  }
  // Clients, and this console, ask for settings only to find out whether they may.
  const isProbe = ({ action }) => /^s3:Get(?!Object)/.test(action);
  return [...groups.values()].sort((a, b) => isProbe(a) - isProbe(b) || b.count - a.count).slice(0, ROWS_SHOWN).map(({ count, error, user, action, bucket, key, reason }) => {
    const resource = key ? `${bucket}/${key}` : bucket, ofRights = error === "AccessDenied" && !/object lock/i.test(reason);
    const explained = ofRights && user && action && may("ExplainAccess");
    // The count is that of the bucket. Only the last key is known.
    const what = count > 1 && key ? [h("code", action, " ", bucket), ", ", t("for example"), " ", h("code", key)] : h("code", action, " ", resource);
    return h("li.small", h("p", number(count), " × ", h("strong", error), ": ", user || t("unauthenticated client"), (action || resource) && [", ", what]),
      h("p", h("span.soft", loggedReason(reason)), " ", explained && h("a", { href: to("users", { user, action, resource }) }, t("Explain"))));
  });
}

function lastHour(answers) {
  const [requests, denied, failed] = ["requests", "denied", "failed"].map((name) =>
    Array.from({ length: 60 }, (_, minute) => sum(answers.map((answer) => answer.hour[name][minute]))));
  const most = Math.max(...requests);
  if (most === 0) return h("p.soft", t("No requests yet."));
  const bar = (count, minute, look) => {
    const height = Math.max(3, (72 * count) / most);
    return count > 0 && h("rect", { x: minute * 10, y: 72 - height, width: 7, height, class: look });
  };
  return [
    h("p", h("span.big", number(sum(requests))), " ", t("request.|requests, up to {most} per minute.", { n: sum(requests), most }), " ",
      t("{failed} failed, {denied} denied.", { failed: sum(failed), denied: sum(denied) })),
    h("div", h("svg.hour", { viewBox: "0 0 600 72", preserveAspectRatio: "none", role: "img", "aria-label": t("Requests per minute") },
      requests.map((count, minute) => [bar(count, minute), bar(denied[minute] + failed[minute], minute, "error")])),
    h("p.hour-ends", h("span", t("an hour ago")), h("span", t("now")))),
    h("ul.stack", errorRows(answers)),
  ];
}

function background(status, activity) {
  const jobs = status.nodes.flatMap((box) => (activity[box.id]?.jobs ?? []).map((job) => [job, box]));
  if (jobs.length === 0 && !status.change) return h("p.soft", t("No jobs are running."));
  jobs.sort(([a], [b]) => Boolean(b.error) - Boolean(a.error));
  return [h("ul", status.change && changeRow(status.change), jobs.slice(0, ROWS_SHOWN).map(([job, box]) => jobRow(job, box))),
    jobs.length > ROWS_SHOWN && h("p.soft", t("{n} more", { n: jobs.length - ROWS_SHOWN }))];
}

async function someBuckets() {
  const { responseXML } = await signed("GET", "/", { query: { "max-buckets": BUCKETS_SHOWN } });
  return [...responseXML.querySelectorAll("Bucket > Name")].map((name) => name.textContent);
}

export default function home(_, signal) {
  const activity = watch(async () => (may("GetStatus") ? readActivity() : null), signal), buckets = load(someBuckets);
  let problemsShown = PROBLEMS_SHOWN;

  const problems = (all) => all.length === 0 ? h("p.soft", t("No problems.")) : [
    h("ul.stack.wide", all.slice(0, problemsShown).map(problemRow)),
    all.length > problemsShown && button(t("{n} more", { n: all.length - problemsShown }), () => (problemsShown = Infinity))];

  function view() {
    const { status } = session, known = status && activity.value;
    const isNote = ({ severity }) => severity === "note", notes = status?.problems.filter(isNote) ?? [];
    return [hero(), h("div.ledger",
      status && section(t("Needs attention"), problems(status.problems.filter((problem) => !isNote(problem)))),
      notes.length > 0 && section(t("Notices"), problems(notes)),
      status && section(t("Nodes"), status.nodes.length < BY_ZONE_FROM ? boxTable(status.nodes, activity.value ?? {}) : zoneTable(status.nodes)),
      status?.room && section(t("Capacity"), room(status.room)),
      buckets.value && section(t("Your files"), h("p.line",
        buckets.value.map((bucket) => h("a.button.wraps", { href: to("files", { bucket }) }, icon("bucket"), bucket)),
        h("a", { href: "#buckets" }, buckets.value.length > 0 ? t("All buckets") : t("Create a bucket")))),
      known && section(t("Last hour"), lastHour(Object.values(known).filter(Boolean))),
      known && section(t("Background jobs"), background(status, known)),
      !may("GetStatus") && section(t("Nodes"), details(t("You do not have permission to view nodes"), lacking("covey:GetStatus", session.me))))];
  }

  return { title: () => t("Home"), view };
}
