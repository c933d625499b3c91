// The fields of a quota, for buckets and for users. `quota`: {bytes, objects}; null is no limit.
import { number, size, t } from "../core/language.js";
import { h } from "../core/view.js";
import { gauge } from "./cluster.js";

const GIB = 1024 ** 3;

export function quotaFields(quota, held) {
  const limit = (name, unit, label, step) => h("label.line", h("input.amount", {
    type: "number", min: 0, step, placeholder: t("no limit"), value: quota[name] == null ? "" : Number((quota[name] / unit).toPrecision(10)),
    oninput: ({ target }) => (quota[name] = target.value === "" ? null : Math.round(target.value * unit)),
  }), label);
  return [
    held.bytes !== undefined && h("p.soft", t("Current usage: {size} in {n} file.|Current usage: {size} in {n} files.", { size: size(held.bytes), n: held.objects }),
      held.quota_used_percent !== undefined && ` ${number(held.quota_used_percent)} %`),
    held.quota_used_percent !== undefined && gauge(held.quota_used_percent / 100),
    h("div.line", limit("bytes", GIB, t("GiB maximum"), "any"), limit("objects", 1, t("files maximum"), 1)),
  ];
}
