// Listings as streams of entries in S3's order. A page is fetched when its first entry is needed.
// An entry: {bucket, key, folder} or {bucket, key, size, modified, etag, version, deleted, owner}.
import { textOf } from "../core/requests.js";
import { s3 } from "./client.js";

const FOLDER_VERSIONS_MAX = 200;

// S3 sorts by UTF-8, which is the order of code points. "<" would compare UTF-16.
function byKey({ key: a }, { key: b }) {
  let i = 0;
  while (i < a.length && a[i] === b[i]) ++i;
  return (a.codePointAt(i) ?? -1) - (b.codePointAt(i) ?? -1);
}

function entryOf(bucket, element) {
  const text = (name) => textOf(element, name);
  if (element.localName === "CommonPrefixes") return { bucket, key: decodeURIComponent(text("Prefix")), folder: true };
  return {
    bucket, key: decodeURIComponent(text("Key")), size: Number(text("Size")), modified: Date.parse(text("LastModified")), etag: text("ETag"),
    version: text("VersionId"), deleted: element.localName === "DeleteMarker", owner: element.querySelector("DisplayName")?.textContent,
  };
}

// `deep`: the files of all subfolders instead of the subfolders. `seen(count)` is told of each page.
export async function* list({ bucket, prefix, after, deep, versions, signal, seen, pageSize = 1000 }) {
  const query = { prefix, delimiter: deep ? null : "/", "encoding-type": "url", "max-keys": pageSize };
  Object.assign(query, versions ? { versions: "", "key-marker": after } : { "list-type": 2, "start-after": after });
  for (;;) {
    const page = (await s3("GET", { bucket }, { query, signal })).responseXML.documentElement;
    const entries = [...page.querySelectorAll("Contents, Version, DeleteMarker, CommonPrefixes")].map((one) => entryOf(bucket, one));
    seen?.(entries.length);
    yield* entries.sort(byKey).filter((entry) => entry.key !== after);
    if (textOf(page, "IsTruncated") !== "true") return;
    if (versions) Object.assign(query, { "key-marker": decodeURIComponent(textOf(page, "NextKeyMarker")), "version-id-marker": textOf(page, "NextVersionIdMarker") });
    else query["continuation-token"] = textOf(page, "NextContinuationToken");
  }
}

// Of each key the newest version that `fits`. Its `since` is "deleted" or "changed" if the key now
// shows something else.
async function* pickVersions(versions, fits) {
  let latest = null, picked = false;
  for await (const entry of versions) {
    if (entry.key !== latest?.key) [latest, picked] = [entry, false];
    if (picked || !(entry.folder || fits(entry))) continue;
    picked = true;
    if (!entry.deleted) yield { ...entry, since: latest.deleted ? "deleted" : latest.etag !== entry.etag && "changed" };
  }
}

// A listing names each folder that ever held a file. One more request tells whether a folder held one
// that `fits`. A folder with too many versions for that is taken to have held one.
async function heldFiles({ bucket, key }, fits, { signal, seen }) {
  const listing = list({ bucket, prefix: key, deep: true, versions: true, signal, seen, pageSize: FOLDER_VERSIONS_MAX });
  const versions = await take(listing, FOLDER_VERSIONS_MAX).catch((error) => (error.denied ? null : Promise.reject(error)));
  return !versions || versions.length === FOLDER_VERSIONS_MAX || (await take(pickVersions(versions, fits), 1)).length > 0;
}

async function* listPast(at, options) {
  const fits = (version) => version.modified <= at;
  for await (const entry of pickVersions(list({ ...options, versions: true }), fits))
    if (!entry.folder || (await heldFiles(entry, fits, options))) yield entry;
}

// The files of now; as they were at the time `at`; or with the `deleted` ones.
export function listFiles({ at, deleted, ...options }) {
  if (at) return listPast(at, options);
  return deleted ? pickVersions(list({ ...options, versions: true }), (version) => !version.deleted) : list(options);
}

// The first `count` entries, or those before the first that `ends` the list.
export async function take(entries, count, ends) {
  const taken = [];
  for await (const entry of entries) if (ends?.(entry) || taken.push(entry) === count) break;
  return taken;
}
