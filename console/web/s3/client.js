// Requests to S3, and its XML as the JSON that AWS's command line uses.
import { encode, sha256 } from "../core/crypto.js";
import { t } from "../core/language.js";
import { presign, signed } from "../core/requests.js";

// A browser resolves "." and ".." in a path, and would ask for another object. With its slashes
// encoded the key is a single segment.
export function pathOf({ bucket, key }) {
  if (/^\.\.?$/.test(key) || /^[.-]*$/.test(bucket)) throw new Error(t("A browser cannot request the name “{name}”. Use a client such as aws or rclone.", { name: key ?? bucket }));
  if (!key) return "/" + encode(bucket);
  return `/${encode(bucket)}/${/(^|\/)\.\.?(\/|$)/.test(key) ? encode(key) : encode(key).replaceAll("%2F", "/")}`;
}

// `target`: {bucket, key, version}.
export async function s3(method, target, { query, ...rest } = {}) {
  const options = { query: { versionId: target.version, ...query }, ...rest };
  return signed(method, pathOf(target), options).catch(async (error) => {
    if (method !== "HEAD" || error.status !== 503 || !target.key) throw error;
    // The answer to a HEAD has no body, and so no reason.
    const told = await signed("GET", pathOf(target), { ...options, headers: { range: "bytes=0-0" } }).catch((other) => other);
    throw told.status === 503 ? told : error;
  });
}

export const link = (target, seconds, query) => presign(pathOf(target), { versionId: target.version, ...query }, seconds);

// `lists` names the elements that repeat: {"Parent/Rule": "Rules"}.
export function fromXml(element, lists = {}) {
  const name = element.localName, text = element.textContent;
  if (element.children.length === 0 && !/Filter|Configuration|TagSet/.test(name)) {
    if (/Days|Years|Seconds|Size|Versions/.test(name)) return Number(text);
    return /Marker$|KeyEnabled|Public/.test(name) ? text === "true" : text;
  }
  const json = {};
  for (const child of element.children) {
    const list = lists[`${name}/${child.localName}`];
    if (list) (json[list] ??= []).push(fromXml(child, lists));
    else json[child.localName] = fromXml(child, lists);
  }
  return json;
}

export function toXml(name, value, lists = {}) {
  if (value == null) return "";
  if (Array.isArray(value)) return value.map((one) => toXml(name, one, lists)).join("");
  const single = (plural) => Object.keys(lists).find((path) => lists[path] === plural)?.split("/")[1] ?? plural;
  const content = typeof value === "object"
    ? Object.entries(value).map(([child, one]) => toXml(single(child), one, lists)).join("")
    : String(value).replace(/[<>&\r\n\t]/g, (c) => `&#${c.charCodeAt(0)};`);
  return `<${name}>${content}</${name}>`;
}

export const sendDocument = (method, target, resource, body, headers) =>
  s3(method, target, { query: { [resource]: "" }, body, headers: { "x-amz-checksum-sha256": sha256(body, "base64"), ...headers } });

export const readDocument = async (target, resource, lists) =>
  fromXml((await s3("GET", target, { query: { [resource]: "" } })).responseXML.documentElement, lists);

// "Enabled", "Suspended" or "Never"; "Unknown" if the user may not ask.
export const versioningOf = (bucket) =>
  readDocument({ bucket }, "versioning").then(({ Status }) => Status ?? "Never", (error) => (error.temporary ? Promise.reject(error) : "Unknown"));
