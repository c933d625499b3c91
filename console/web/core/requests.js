// Signed requests to the box that served the page. Only this file holds the signer.
import { Signer, queryText } from "./crypto.js";
import { t } from "./language.js";

let signer = null, clockOffsetMs = 0;

// The cluster's time. The clock of this computer may be too wrong to sign with.
export const now = () => Date.now() + clockOffsetMs;

export class RequestError extends Error {
  // `status` 0: no answer came.
  constructor(status, code, message, id) {
    super(message);
    Object.assign(this, { status, code, id, denied: code === "AccessDenied" });
    this.temporary = [0, 408, 500, 502, 503, 504].includes(status) || ["RequestTimeout", "RequestTimeTooSkewed"].includes(code);
  }
}

export const textOf = (element, name) => [...(element?.children ?? [])].find((one) => one.localName === name)?.textContent;

const ENTITIES = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

// As textOf(), in the source of a document. For answers that repeat a key, since browsers parse no XML
// with control characters.
export const textIn = (source, name) => source.match(`<${name}>([^<]*)<`)?.[1]
  .replace(/&(?:#x(\w+)|(\w+));/g, (whole, hex, entity) => (hex ? String.fromCodePoint(parseInt(hex, 16)) : ENTITIES[entity] ?? whole));

function errorOf(request) {
  const { status, responseType, response } = request, id = request.getResponseHeader("x-amz-request-id");
  const json = responseType === "json" ? response : null;
  const xml = !response || json ? "" : responseType === "arraybuffer" ? new TextDecoder().decode(response) : response;
  const code = json?.error ?? textIn(xml, "Code") ?? (status === 403 ? "AccessDenied" : "");
  return new RequestError(status, code, json?.message ?? textIn(xml, "Message") ?? request.statusText, id);
}

// XMLHttpRequest, because fetch() cannot tell a slow upload from one that hangs.
function send({ method, url, headers = {}, body, type = "", signal, silenceMs = 60_000 }) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const request = new XMLHttpRequest(), abort = () => request.abort();
    let timer;
    const alive = () => {
      clearTimeout(timer);
      timer = setTimeout(abort, silenceMs);
    };
    request.open(method, url);
    request.responseType = type;
    for (const name in headers) request.setRequestHeader(name, headers[name]);
    request.onprogress = request.upload.onprogress = alive;
    request.onloadend = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      const dated = Date.parse(request.getResponseHeader("date"));
      if (Math.abs(dated - now()) > 60_000) clockOffsetMs = dated - Date.now();
      if (signal?.aborted) reject(signal.reason);
      else if (request.status >= 200 && request.status < 300) resolve(request);
      else reject(errorOf(request));
    };
    signal?.addEventListener("abort", abort);
    alive();
    request.send(body || null);
  });
}

// What a box tells everybody.
export const readHello = async () => (await send({ method: "GET", url: "/-/api/hello", type: "json", silenceMs: 10_000 })).response;
export const unsignedApi = async (name, fields = {}) =>
  (await send({ method: "POST", url: "/-/api/" + name, body: JSON.stringify(fields), type: "json" })).response;

export async function useKey(credentials) {
  const hello = await readHello();
  clockOffsetMs = hello.now_ms - Date.now();
  signer = new Signer(credentials, hello.region, now);
}

export const accessKey = () => signer.key;
export const region = () => signer.region;
export const presign = (path, query, seconds) => signer.presign(path, query, seconds);

export async function signed(method, path, { query = {}, headers = {}, body = "", service = "s3", ...rest } = {}) {
  const signature = signer.sign({ method, path, query, headers, body, service }), search = queryText(query);
  const answer = await send({ method, url: search ? `${path}?${search}` : path, headers: signature.headers, body, ...rest });
  return Object.assign(answer, { unseal: signature.unseal });
}

// Administration: console/console_api.cpp.
export async function api(name, fields = {}, { secrets, ...options } = {}) {
  const body = typeof fields === "string" ? fields : JSON.stringify({ ...fields, secrets: secrets && signer.seal(JSON.stringify(secrets)) });
  const answer = await signed("POST", "/-/api/" + name, { body, type: "json", silenceMs: 15_000, ...options });
  const opened = answer.response?.sealed ? answer.unseal(answer.response) : answer.response;
  if (!opened) throw new Error(t("The response was corrupted in transit. Try again."));
  return opened;
}
