// Debian's hash.js requires Node's assert module, which is larger than all that the console uses.
module.exports = (condition) => {
  if (!condition) throw new Error("assertion failed in hash.js");
};
