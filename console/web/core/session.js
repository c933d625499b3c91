// Who is signed in, and how the cluster is. Every page reads it.
import { api, useKey } from "./requests.js";
import { local, tab } from "./storage.js";
import { sleep, watch } from "./tasks.js";

const STATUS_WITHIN_MS = 200;
const KEY_IS_GONE = ["InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken"];

// `me`: /-/api/session. `status`: that of `covey status --json`, if the user may see it.
// `watch.error`: the box did not answer last time.
export const session = { me: null, status: null, askedAt: 0, watch: null };
export const may = (action) => session.me.actions.includes("covey:" + action);
export const health = () => session.status ?? session.me;
export const isWrongKey = (error) => KEY_IS_GONE.includes(error?.code);

async function refresh() {
  if (session.watch) session.me = await api("session");
  session.status = may("GetStatus") ? await api("status") : null;
  session.askedAt = Date.now();
}

export async function signIn(credentials, stay) {
  await useKey(credentials);
  session.me = await api("session");
  session.askedAt = Date.now();
  tab.set("credentials", stay ? credentials : null);
  session.watch = watch(refresh);
  // Drawing the first page twice takes longer than this answer, unless a box hangs.
  await Promise.race([session.watch.ready, sleep(STATUS_WITHIN_MS)]);
}

// Loading the page again drops the secret and everything that was read with it.
export function signOut() {
  tab.set("credentials", null);
  history.replaceState(null, "", "/");
  location.reload();
}

// Disks, jobs and requests of each box, by its id. `node` also lists its resting jobs.
export async function readActivity(node) {
  const activity = await api("activity", { node });
  await session.watch.ready;
  const others = (session.status?.nodes ?? []).filter((box) => !box.self && activity[box.id]?.console_port);
  const hostOf = (box) => box.address.replace(/\d+$/, activity[box.id].console_port);
  if (others.length > 0) local.set("boxes", others.slice(0, 4).map((box) => [box.name, hostOf(box)]));
  return activity;
}

// [name, host and port] of other consoles, for when this box is silent.
export const otherBoxes = () => local.get("boxes") ?? [];
