// JSON as people write it: what fits into a line stays in one.
import { t } from "../core/language.js";

const COLUMNS_MAX = 44;

export function pretty(value, indent = "", before = 0) {
  const flat = JSON.stringify(value, null, 1).replace(/\n */g, " ");
  if (!value || typeof value !== "object" || indent.length + before + flat.length <= COLUMNS_MAX) return flat;
  const deeper = indent + "  ", list = Array.isArray(value);
  const lines = Object.entries(value).filter(([, one]) => one !== undefined).map(([key, one]) => {
    const name = list ? "" : JSON.stringify(key) + ": ";
    return deeper + name + pretty(one, deeper, name.length);
  });
  return `${list ? "[" : "{"}\n${lines.join(",\n")}\n${indent}${list ? "]" : "}"}`;
}

export function parseObject(text) {
  let why = "{ … }";
  try {
    const value = JSON.parse(text);
    if (value?.constructor === Object) return value;
  } catch (error) {
    why = error.message;
  }
  throw new Error(t("This is not a JSON object: {why}", { why }));
}
