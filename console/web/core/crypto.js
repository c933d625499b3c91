// AWS Signature Version 4, and sealed secrets. Browsers give no WebCrypto to pages on plain HTTP.
import CryptoJS from "../lib/cryptojs.js";

const ALGORITHM = "AWS4-HMAC-SHA256";
const hmac = (key, text) => CryptoJS.HmacSHA256(text, key);
export const sha256 = (text, encoding = "Hex") => CryptoJS.SHA256(text).toString(CryptoJS.enc[encoding]);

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
    return hmac(key, [ALGORITHM, stamp, scope, sha256(request)].join("\n")).toString();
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
    const iv = CryptoJS.lib.WordArray.create([...crypto.getRandomValues(new Int32Array(4))]);
    const key = hmac(this.#begin("s3").key, `covey seal request ${iv}`);
    return `${iv}${CryptoJS.AES.encrypt(text, key, { iv }).ciphertext}`;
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
  const keyFor = (use) => hmac(signingKey, `covey seal ${use} ${signature}`), { Hex, Utf8 } = CryptoJS.enc;
  if (hmac(keyFor("mac"), sealed).toString() !== mac) return null;
  const [iv, ciphertext] = [sealed.slice(0, 32), sealed.slice(32)].map((part) => Hex.parse(part));
  return JSON.parse(CryptoJS.AES.decrypt({ ciphertext }, keyFor("cipher"), { iv }).toString(Utf8));
}
