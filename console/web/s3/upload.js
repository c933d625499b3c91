// One file on its way to the cluster. `stored` counts only what the boxes have acknowledged.
import { sha256 } from "../core/crypto.js";
import { t } from "../core/language.js";
import { RequestError, accessKey, textIn } from "../core/requests.js";
import { local } from "../core/storage.js";
import { s3 } from "./client.js";
import { beginParts, dropParts, endParts } from "./objects.js";

const MIB = 1024 ** 2, PART_BYTES_MIN = 8 * MIB, PARTS_MAX = 10_000, PARTS_AT_ONCE = 2, REMEMBERED_MAX = 100;

const CRC_TABLE = Int32Array.from({ length: 256 }, (_, crc) => {
  for (let bit = 0; bit < 8; ++bit) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

function addToCrc(crc, bytes) {
  for (let i = 0; i < bytes.length; ++i) crc = CRC_TABLE[(crc ^ bytes[i]) & 255] ^ (crc >>> 8);
  return crc;
}

async function crc32(blob) {
  let crc = -1;
  for (let at = 0; at < blob.size; at += PART_BYTES_MIN) {
    const piece = await blob.slice(at, at + PART_BYTES_MIN).arrayBuffer().catch(() => {
      throw new Error(t("The file was changed or cannot be read. Choose it again."));
    });
    crc = addToCrc(crc, new Uint8Array(piece));
  }
  return btoa(String.fromCharCode(...[24, 16, 8, 0].map((shift) => (~crc >>> shift) & 255)));
}

export class Upload {
  stored = 0;
  #parts = [];  // acknowledged, by number - 1
  #uploadId = null;
  #earlier = new Map();  // parts from before the page was loaded, by number

  constructor(bucket, key, file) {
    Object.assign(this, { bucket, key, file, identity: JSON.stringify([bucket, key, file.size, file.lastModified]) });
  }

  // The browser remembers unfinished uploads under a hash, which tells nobody the file's name.
  get #fingerprint() {
    return sha256(accessKey() + this.identity);
  }

  #remember(uploadId) {
    const mine = this.#fingerprint, others = (local.get("uploads") ?? []).filter(([fingerprint]) => fingerprint !== mine);
    local.set("uploads", uploadId ? [...others, [mine, uploadId]].slice(-REMEMBERED_MAX) : others);
    this.#uploadId = uploadId;
  }

  // Throws the status 412 rather than replace a file. The HEAD spares sending it in vain, and is all
  // that an available bucket can do: those refuse conditions.
  async #writeIfNew(write, signal) {
    await this.#checkNew(signal);
    return write({ "if-none-match": "*" }).catch((error) => (error.status === 501 ? write({}) : Promise.reject(error)));
  }

  async #checkNew(signal) {
    const { status } = await s3("HEAD", this, { signal }).catch((error) => ([400, 403, 404].includes(error.status) ? error : Promise.reject(error)));
    if (status === 200 || status === 400) throw new RequestError(412);  // 400: stored under a client's key
  }

  // Goes on where the last call ended. `acknowledged(bytes)` is told what was sent and stored.
  async send(mayReplace, signal, acknowledged) {
    const { file } = this, headers = { "content-type": file.type || "application/octet-stream" };
    const commit = (write) => (mayReplace ? write({}) : this.#writeIfNew(write, signal));
    if (file.size <= PART_BYTES_MIN) {
      headers["x-amz-checksum-crc32"] = await crc32(file);
      await commit((condition) => s3("PUT", this, { body: file, signal, headers: { ...headers, ...condition } }));
      return acknowledged((this.stored = file.size));
    }
    if (!mayReplace) await this.#checkNew(signal);
    if (!this.#uploadId) this.#remember((await this.#findEarlier(signal)) ?? (await beginParts(this, { ...headers, "x-amz-checksum-algorithm": "CRC32" })));
    try {
      await this.#sendParts(signal, acknowledged);
      signal.throwIfAborted();
      await commit((condition) => endParts(this, this.#uploadId, this.#parts, condition));
      this.#remember(null);
    } catch (error) {
      if (["NoSuchUpload", "InvalidPart"].includes(error.code)) this.drop();  // the next try begins anew
      throw error;
    }
  }

  async #findEarlier(signal) {
    const uploadId = new Map(local.get("uploads")).get(this.#fingerprint);
    for (let marker = "0"; uploadId && marker;) {
      const answer = await s3("GET", this, { query: { uploadId, "part-number-marker": marker }, signal })
        .catch((error) => ([403, 404].includes(error.status) ? null : Promise.reject(error)));
      if (!answer) return null;
      const page = answer.responseText;
      for (const part of page.split("<Part>").slice(1))
        this.#earlier.set(Number(textIn(part, "PartNumber")), { etag: textIn(part, "ETag"), checksum: textIn(part, "ChecksumCRC32") });
      marker = textIn(page, "IsTruncated") === "true" && textIn(page, "NextPartNumberMarker");
    }
    return uploadId;
  }

  async #sendParts(signal, acknowledged) {
    const partBytes = Math.max(PART_BYTES_MIN, Math.ceil(this.file.size / PARTS_MAX / MIB) * MIB);
    let next = 0, failure = null;
    const work = async () => {
      while (next * partBytes < this.file.size && !failure) {
        signal.throwIfAborted();
        const index = next++;
        if (this.#parts[index]) continue;
        const body = this.file.slice(index * partBytes, (index + 1) * partBytes), checksum = await crc32(body);
        const earlier = this.#earlier.get(index + 1), known = earlier?.checksum === checksum;
        const options = { query: { uploadId: this.#uploadId, partNumber: index + 1 }, headers: { "x-amz-checksum-crc32": checksum }, body, signal };
        const ETag = known ? earlier.etag : (await s3("PUT", this, options)).getResponseHeader("etag");
        this.#parts[index] = { PartNumber: index + 1, ETag, ChecksumCRC32: checksum };
        this.stored += body.size;
        acknowledged(known ? 0 : body.size);
      }
    };
    // All workers end first: none may overlap the next call.
    await Promise.all(Array.from({ length: PARTS_AT_ONCE }, () => work().catch((error) => (failure ??= error))));
    if (failure) throw failure;
  }

  // REQUIRES: send() is not running.
  drop() {
    if (!this.#uploadId) return;
    dropParts(this, this.#uploadId);
    this.#remember(null);
    this.#parts = [];
    this.#earlier.clear();
    this.stored = 0;
  }
}
