// What can be done with stored files.
import { encode } from "../core/crypto.js";
import { t } from "../core/language.js";
import { api, textIn, textOf } from "../core/requests.js";
import { link, pathOf, readDocument, s3, sendDocument, toXml } from "./client.js";

const COPY_BYTES_MAX = 5 * 1024 ** 3, DELETE_KEYS_MAX = 200;
const ZIP_FILES_MAX = 10_000, ZIP_LIST_BYTES_MAX = 8 * 1024 ** 2;  // as console/zip_downloads.h
export const HOUR_S = 3600, DAY_S = 24 * HOUR_S;

export const nameOf = (key) => key.replace(/\/$/, "").split("/").pop() || "/";

// The headers of a file as it is stored. The console's port moves two of them aside.
export async function head(file) {
  const lines = (await s3("HEAD", file)).getAllResponseHeaders().matchAll(/^([^:\n]+): (.*)$/gm);
  const headers = Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
  return { ...headers, "content-type": headers["x-covey-content-type"], "cache-control": headers["x-covey-cache-control"] };
}

export const readRange = async (file, range) =>
  new Uint8Array((await s3("GET", file, { headers: { range: "bytes=" + range }, type: "arraybuffer" })).response);

export const readTags = async (file) => (await readDocument(file, "tagging", { "TagSet/Tag": "Tag" })).TagSet.Tag ?? [];

const save = (href, name) => Object.assign(document.createElement("a"), { href, download: name }).click();

export async function download(file) {
  await s3("HEAD", file);  // the browser's list of downloads would not say why it failed
  const name = nameOf(file.key);
  save(link(file, HOUR_S, { "response-content-disposition": `attachment; filename*=UTF-8''${encode(name)}` }), name);
}

// Names in the archive begin after `folder`.
export async function downloadZip(files, folder, name) {
  let lines = "", count = 0;
  for await (const file of files) {
    if (file.key.endsWith("/") && file.size === 0) continue;
    lines += `${encode(file.key.slice(folder.length))} ${link(file, DAY_S)}\n`;
    if (++count > ZIP_FILES_MAX || lines.length > ZIP_LIST_BYTES_MAX)
      throw new Error(t("A zip file can hold at most {n} of these files. Select fewer, or use a client such as rclone.", { n: count - 1 }));
  }
  if (count === 0) throw new Error(t("Your selection contains no files."));
  save("/-/zip/" + (await api("zip", lines)).ticket, name + ".zip");
}

// Returns the <Error> of each file that stays.
async function removeKeys(bucket, keys) {
  const body = toXml("Delete", { Quiet: true, Object: keys });
  return (await sendDocument("POST", { bucket }, "delete", body)).responseXML.querySelectorAll("Error");
}

// Old versions stay, unless `forGood`. Stops after the first request that leaves a file, and says how many are gone.
export async function remove(bucket, files, forGood) {
  const keys = [];
  let n = 0;
  async function flush() {
    const sent = keys.splice(0), errors = await removeKeys(bucket, sent);
    n += sent.length - errors.length;
    if (errors.length === 0) return;
    const refusal = t("{name} cannot be deleted: {why}", { name: textOf(errors[0], "Key"), why: textOf(errors[0], "Message").replace(/\.?$/, ".") });
    throw new Error(`${refusal} ${t("{n} other file or version was deleted.|{n} other files or versions were deleted.", { n })}`);
  }
  for await (const { key, version } of files) {
    const VersionId = forGood ? version : null;
    if (/[\0-\x1f\ufffe\uffff]/.test(key)) await s3("DELETE", { bucket, key, version: VersionId }).then(() => ++n);  // XML cannot hold these characters
    else if (keys.push({ Key: key, VersionId }) === DELETE_KEYS_MAX) await flush();
  }
  if (keys.length > 0) await flush();
}

export const beginParts = async (file, headers) =>
  textIn((await s3("POST", file, { query: { uploads: "" }, headers })).responseText, "UploadId");
export const endParts = (file, uploadId, parts, headers) =>
  s3("POST", file, { query: { uploadId }, headers, body: toXml("CompleteMultipartUpload", { Part: parts }) });
// If this fails, the cluster drops the parts after `upload_expiry`.
export const dropParts = (file, uploadId) => s3("DELETE", file, { query: { uploadId } }).catch(() => {});

// Copies an old version onto its key, so no version is lost.
export async function bringBack(old) {
  const file = { bucket: old.bucket, key: old.key }, stored = await head(old);
  const pick = (pattern) => Object.fromEntries(Object.entries(stored).filter(([name, value]) => value && pattern.test(name)));
  const source = { "x-amz-copy-source": `${pathOf(old)}?versionId=${encode(old.version)}` };
  const kept = pick(/^x-amz-(storage-class|website-redirect-location|server-side-encryption(-aws-kms-key-id)?)$/);
  if (old.size <= COPY_BYTES_MAX) return s3("PUT", file, { headers: { ...source, ...kept }, silenceMs: HOUR_S * 1000 });

  Object.assign(kept, pick(/^(x-amz-meta-|content-(type|encoding|language|disposition)|cache-control|expires)/));
  if (stored["x-amz-tagging-count"]) kept["x-amz-tagging"] = (await readTags(old)).map((tag) => `${encode(tag.Key)}=${encode(tag.Value)}`).join("&");
  const uploadId = await beginParts(file, kept), parts = [];
  try {
    for (let at = 0; at < old.size; at += COPY_BYTES_MAX) {
      const headers = { ...source, "x-amz-copy-source-range": `bytes=${at}-${Math.min(at + COPY_BYTES_MAX, old.size) - 1}` };
      const answer = await s3("PUT", file, { query: { uploadId, partNumber: parts.length + 1 }, headers, silenceMs: HOUR_S * 1000 });
      parts.push({ PartNumber: parts.length + 1, ETag: textOf(answer.responseXML.documentElement, "ETag") });
    }
    return await endParts(file, uploadId, parts);
  } catch (error) {
    dropParts(file, uploadId);
    throw error;
  }
}
