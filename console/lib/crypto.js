// Only the primitives: the packages' main modules would add Node's streams to each page load.
export { AES } from "browserify-aes/aes.js";
export { Buffer } from "buffer";
export { default as Hmac } from "hash.js/lib/hash/hmac.js";
export { default as Sha256 } from "hash.js/lib/hash/sha/256.js";
