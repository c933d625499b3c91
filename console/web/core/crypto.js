// AWS Signature Version 4, and sealed secrets. Browsers give no WebCrypto to pages on plain HTTP.
import { AES, Buffer, Hmac, Sha256 } from "../lib/crypto.js";

const ALGORITHM = "AWS4-HMAC-SHA256";
const BLOCK = 16;
const digest = (hash, text) => Buffer.from(hash.update(Buffer.from(text)).digest());
const hmac = (key, text) => digest(new Hmac(Sha256, Buffer.from(key)), text);
export const sha256 = (text, encoding = "hex") => digest(new Sha256(), text).toString(encoding);
const xor = (a, b) => Buffer.from(a.map((byte, i) => byte ^ b[i]));
const blocksOf = (bytes) => Array.from({ length: bytes.length / BLOCK }, (_, i) => bytes.slice(i * BLOCK, (i + 1) * BLOCK));

export const encode = (text) =>
  encodeURIComponent(text).replace(/[!'()*]/g, (c) => "%" + c.charCodeAt(0).toString(16).toUpperCase());

export const queryText = (query) =>
  Object.keys(query).filter((name) => query[name] != null).sort().map((name) => `${name}=${encode(query[name])}`).join("&");

export class Signer {
  #secret;
  #keys = {};  // by scope

  constructor({ key, secret, token }, region, now) {
    Object.assign(this, { key, token, region, now });
    this.#secret = secret;
  }

  #begin(service) {
    const stamp = new Date(this.now()).toISOString().replace(/[-:]|\.\d+/g, "");
    const scope = `${stamp.slice(0, 8)}/${this.region}/${service}/aws4_request`;
    return { stamp, scope, key: (this.#keys[scope] ??= scope.split("/").reduce(hmac, "AWS4" + this.#secret)) };
  }

  #signature({ stamp, scope, key }, method, path, query, headers, payload) {
    const names = Object.keys(headers).sort();
    const lines = names.map((name) => `${name}:${headers[name].trim().replace(/[ \t]+/g, " ")}\n`).join("");
    const request = [method, path.replaceAll("%2F", "/"), queryText(query), lines, names.join(";"), payload].join("\n");
    return hmac(key, [ALGORITHM, stamp, scope, sha256(request)].join("\n")).toString("hex");
  }

  // Returns the headers to send, and the function that opens a sealed answer to this request.
  // A body that is no text is covered by its checksum header: SHA-256 in a script is too slow.
  sign({ method, path, query, headers, body, service }) {
    const begun = this.#begin(service), payload = typeof body === "string" ? sha256(body) : "UNSIGNED-PAYLOAD";
    const sent = { ...headers, "x-amz-date": begun.stamp, "x-amz-content-sha256": payload };
    if (this.token) sent["x-amz-security-token"] = this.token;
    const signed = { ...sent, host: location.host };
    const signature = this.#signature(begun, method, path, query, signed, payload);
    sent.authorization = `${ALGORITHM} Credential=${this.key}/${begun.scope}, ` +
      `SignedHeaders=${Object.keys(signed).sort().join(";")}, Signature=${signature}`;
    return { headers: sent, unseal: (answer) => unseal(answer, begun.key, signature) };
  }

  // For the field "secrets" of a request. console/seal.h has the format.
  seal(text) {
    const iv = crypto.getRandomValues(Buffer.alloc(BLOCK)), sealed = [iv];
    const aes = new AES(hmac(this.#begin("s3").key, `covey seal request ${iv.toString("hex")}`));
    const padding = BLOCK - (Buffer.byteLength(text) % BLOCK);
    for (const block of blocksOf(Buffer.concat([Buffer.from(text), Buffer.alloc(padding, padding)])))
      sealed.push(aes.encryptBlock(xor(block, sealed.at(-1))));
    return Buffer.concat(sealed).toString("hex");
  }

  presign(path, query, seconds) {
    const begun = this.#begin("s3");
    const all = {
      ...query, "X-Amz-Algorithm": ALGORITHM, "X-Amz-Credential": `${this.key}/${begun.scope}`, "X-Amz-Date": begun.stamp,
      "X-Amz-Expires": seconds, "X-Amz-SignedHeaders": "host", "X-Amz-Security-Token": this.token || null,
    };
    const signature = this.#signature(begun, "GET", path, all, { host: location.host }, "UNSIGNED-PAYLOAD");
    return `${path}?${queryText(all)}&X-Amz-Signature=${signature}`;
  }
}

// console/seal.h has the format. Returns null if the answer was changed on its way.
function unseal({ sealed, mac }, signingKey, signature) {
  const keyFor = (use) => hmac(signingKey, `covey seal ${use} ${signature}`);
  if (hmac(keyFor("mac"), sealed).toString("hex") !== mac) return null;
  const aes = new AES(keyFor("cipher")), blocks = blocksOf(Buffer.from(sealed, "hex"));
  const padded = Buffer.concat(blocks.slice(1).map((block, i) => xor(aes.decryptBlock(block), blocks[i])));
  return JSON.parse(padded.slice(0, -padded.at(-1)).toString());
}
