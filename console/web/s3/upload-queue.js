// The uploads of this tab. They go on while the user looks at other pages.
//
// States: waiting, sending, retrying, paused, exists (the user decides), failed; stored and dropped
// ones leave the queue.
import { t } from "../core/language.js";
import { sleep } from "../core/tasks.js";
import { redraw } from "../core/view.js";
import { versioningOf } from "./client.js";
import { Upload } from "./upload.js";

// With two parts each this leaves two of the browser's six connections to the pages.
const FILES_AT_ONCE = 2;
const RETRY_FOR_MS = 3_600_000, RETRY_PAUSE_MS_MAX = 10_000, SPEED_WINDOW_MS = 20_000;
export const FILES_MAX = 100_000;

export const queue = { uploads: new Set(), storedFiles: 0, storedBytes: 0, events: new EventTarget() };
const running = new Map();  // upload -> its AbortController
let samples = [];  // [time, bytes] of recent acknowledgements

// 0: not known.
export function bytesPerSecond() {
  samples = samples.filter(([at]) => at > Date.now() - SPEED_WINDOW_MS);
  const ms = Date.now() - samples[0]?.[0];
  return ms > 2000 && [...running.keys()].some((upload) => upload.state === "sending") ? (samples.slice(1).reduce((all, [, bytes]) => all + bytes, 0) / ms) * 1000 : 0;
}

async function sendPatiently(upload, signal) {
  let failures = 0, lastStored = Date.now();
  const acknowledged = (bytes) => {
    if (!signal.aborted) upload.state = "sending";
    [failures, lastStored] = [0, Date.now()];
    samples = [...samples.slice(-999), [lastStored, bytes]];
    redraw();
  };
  for (;;) {
    try {
      upload.batch.versioning ??= await versioningOf(upload.bucket);
      await upload.send(upload.mayReplace || upload.batch.versioning === "Enabled", signal, acknowledged);
      return "stored";
    } catch (error) {
      if (error.status === 412 && !signal.aborted) return "exists";
      if (signal.aborted || !error.temporary || Date.now() - lastStored > RETRY_FOR_MS) throw error;
      Object.assign(upload, { state: "retrying", error });
      redraw();
      await sleep(Math.min(500 * 2 ** failures++, RETRY_PAUSE_MS_MAX));
    }
  }
}

async function run(upload) {
  const stop = new AbortController();
  running.set(upload, stop);
  upload.state = "sending";
  try {
    upload.state = await sendPatiently(upload, stop.signal);
  } catch (error) {
    if (!stop.signal.aborted) Object.assign(upload, { state: "failed", error });
  }
  running.delete(upload);
  if (upload.state === "dropped") upload.drop();
  if (upload.state === "stored") {
    queue.uploads.delete(upload);
    queue.storedFiles += 1;
    queue.storedBytes += upload.file.size;
    queue.events.dispatchEvent(new Event("stored"));
  }
  startNext();
}

function startNext() {
  for (const upload of queue.uploads) {
    if (running.size === FILES_AT_ONCE) break;
    // Of two uploads to one key the later one has to win.
    const blocked = () => [...running.keys()].some((other) => other.bucket === upload.bucket && other.key === upload.key);
    if (upload.state === "waiting" && !blocked()) run(upload);
  }
  redraw();
}

// `files`: [path below `folder`, File].
export function enqueue(bucket, folder, files) {
  if (queue.uploads.size + files.length > FILES_MAX)
    throw new Error(t("The console can upload {n} files at a time. For more, use a client such as rclone.", { n: FILES_MAX }));
  if (queue.uploads.size === 0) Object.assign(queue, { storedFiles: 0, storedBytes: 0 });
  const batch = {}, queued = new Map([...queue.uploads].map((upload) => [upload.identity, upload]));
  for (const [path, file] of files) {
    const upload = Object.assign(new Upload(bucket, folder + path, file), { state: "waiting", batch }), earlier = queued.get(upload.identity);
    // A file that is chosen again takes over the parts of its earlier upload.
    if (earlier) earlier.state = "paused";
    running.get(earlier)?.abort();
    queue.uploads.delete(earlier);
    queue.uploads.add(upload);
  }
  startNext();
}

// `state`: waiting, paused or dropped.
export function setState(uploads, state) {
  for (const upload of uploads) {
    if (upload.state === "exists" && state === "waiting") upload.mayReplace = true;
    upload.state = state;
    running.get(upload)?.abort();
    if (state !== "dropped") continue;
    queue.uploads.delete(upload);
    if (!running.has(upload)) upload.drop();
  }
  startNext();
}

addEventListener("beforeunload", (event) => queue.uploads.size > 0 && event.preventDefault());
