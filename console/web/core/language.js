// Texts, numbers and dates in the user's language. texts.js has the table.
import { local } from "./storage.js";

export const LANGUAGES = { en: "English", de: "Deutsch" };
export const language =
  [local.get("language"), ...navigator.languages.map((one) => one.slice(0, 2))].find((one) => one in LANGUAGES) ?? "en";

const current = {};
export const currentLanguage = () => current.language;

export async function useLanguage(wanted) {
  const texts = wanted === "de" ? (await import("../texts.js")).default : {};
  const locale = navigator.languages.find((one) => one.startsWith(wanted) && /^[a-z]+-[A-Z]{2}$/.test(one)) ?? wanted;
  Object.assign(current, { language: wanted, texts, locale, formats: {} });
  document.documentElement.lang = wanted;
}

// A text with "|" has a form for n = 1 and one for the rest.
export function t(english, values = {}) {
  const forms = (current.texts[english] ?? english).split("|");
  const fill = (_, name) => (typeof values[name] === "number" ? number(values[name]) : values[name]);
  return forms.at(values.n === 1 ? 0 : -1).replace(/\{(\w+)\}/g, fill);
}

// Making a format takes a hundred times as long as using it.
const format = (Kind, options) => (current.formats[JSON.stringify(options)] ??= new Kind(current.locale, options));

// Without Intl, whose first use takes a slow processor a tenth of a second: the first page has no date.
export function number(value) {
  const [thousands, point] = current.language === "de" ? ".," : ",.";
  return String(Math.round(value * 10) / 10).replace(".", point).replace(/\B(?=(\d{3})+\b)/g, thousands);
}

export const date = (ms, timeStyle = "short") => format(Intl.DateTimeFormat, { dateStyle: "medium", timeStyle }).format(ms);
export const time = (ms, timeStyle = "short") => format(Intl.DateTimeFormat, { timeStyle }).format(ms);
export const names = (all) => format(Intl.ListFormat, { type: "conjunction" }).format(all);

export function size(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const step = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${number(bytes / 1024 ** step)}\u00a0${units[step]}`;
}

export function span(ms) {
  const seconds = Math.max(0, ms / 1000);
  if (seconds >= 2 * 86400) return t("{n} days", { n: Math.round(seconds / 86400) });
  const [unit, length] = [["h", 3600], ["min", 60]].find(([, one]) => seconds >= 2 * one) ?? ["s", 1];
  return `${Math.round(seconds / length)}\u00a0${unit}`;
}

// The value of an <input type="datetime-local">.
export const localInput = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
