// The fields for the pace of an import, at its start and later.
import { number, t } from "../../core/language.js";
import { h } from "../../core/view.js";
import { choice, clock, field, input } from "../../ui/parts.js";

const BYTES_OF_MBIT = 125_000;
const minuteOf = (text) => (text ? text.split(":").reduce((hour, minute) => 60 * hour + Number(minute)) : 0);
const hasHours = (state) => state.from_minute !== state.until_minute;

export const paceForm = (state = {}) => ({
  mbit: state.bytes_per_second > 0 ? state.bytes_per_second / BYTES_OF_MBIT : "", fast: state.fast ?? false,
  from: hasHours(state) ? clock(state.from_minute) : "", until: hasHours(state) ? clock(state.until_minute) : "",
});

export const paceWish = (form) =>
  ({ bytes_per_second: Math.round(form.mbit * BYTES_OF_MBIT), from_minute: minuteOf(form.from), until_minute: minuteOf(form.until), fast: form.fast });

export const paceFields = (form) => [
  h("div.line",
    field(t("Limit in Mbit/s"), input(form, "mbit", { type: "number", class: "amount", min: 0.1, max: 1e6, step: "any", placeholder: t("no limit") })),
    field(t("Only from"), input(form, "from", { type: "time", required: Boolean(form.until) })),
    field(t("until"), input(form, "until", { type: "time", required: Boolean(form.from) }))),
  choice(t("As fast as possible"), t("Otherwise, the import pauses between steps to keep applications responsive."), form.fast, (on) => (form.fast = on)),
];

export const paceText = (state) => [
  state.fast ? t("The import runs without pauses.") : t("The import pauses between steps."),
  state.bytes_per_second > 0 && t("At most {mbit} Mbit/s.", { mbit: number(state.bytes_per_second / BYTES_OF_MBIT) }),
  hasHours(state) && t("Only from {from} to {until}, in the nodes' local time.", { from: clock(state.from_minute), until: clock(state.until_minute) }),
].filter(Boolean).join(" ");
