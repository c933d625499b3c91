// The form of a bucket's rules for events. A rule keeps what the form cannot show.
import { t } from "../../core/language.js";
import { api } from "../../core/requests.js";
import { may } from "../../core/session.js";
import { h } from "../../core/view.js";
import { readDocument, sendDocument, toXml } from "../../s3/client.js";
import { button, choice, command, field, icon, input, remover, select } from "../../ui/parts.js";

const LISTS = {
  "NotificationConfiguration/QueueConfiguration": "QueueConfigurations", "QueueConfiguration/Event": "Events",
  "NotificationConfiguration/TopicConfiguration": "TopicConfigurations", "TopicConfiguration/Event": "Events",
  "NotificationConfiguration/CloudFunctionConfiguration": "LambdaFunctionConfigurations", "CloudFunctionConfiguration/Event": "Events",
  "S3Key/FilterRule": "FilterRules",
};
const ARN_OF = { QueueConfigurations: "QueueArn", TopicConfigurations: "TopicArn", LambdaFunctionConfigurations: "LambdaFunctionArn" };
// Where the XML has other names than the JSON of AWS's command line.
const IN_JSON = { Queue: "QueueArn", Topic: "TopicArn", CloudFunction: "LambdaFunctionArn", S3Key: "Key" };
const IN_XML = Object.fromEntries(Object.entries(IN_JSON).map((pair) => pair.reverse()));

function renamed(value, names) {
  if (Array.isArray(value)) return value.map((one) => renamed(one, names));
  if (!value || typeof value !== "object") return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [names[name] ?? name, renamed(one, names)]));
}

const kinds = () => [["s3:ObjectCreated:*", t("A file is stored")], ["s3:ObjectRemoved:*", t("A file is deleted")],
  ["s3:LifecycleExpiration:*", t("A rule deletes a file")], ["s3:ObjectTagging:*", t("Tags change")]];

function namePart(rule, Name, label) {
  const all = rule.Filter?.Key?.FilterRules ?? [], fits = (one) => one.Name.toLowerCase() === Name;
  function oninput({ target: { value } }) {
    const FilterRules = [...all.filter((one) => !fits(one)), ...(value ? [{ Name, Value: value }] : [])];
    rule.Filter = FilterRules.length > 0 ? { Key: { FilterRules } } : undefined;
  }
  return h("label.line", label, input(all.find(fits) ?? {}, "Value", { size: 12, placeholder: t("any name"), oninput }));
}

function form(draft, { targets }) {
  const row = (arn) => (rule, i, rules) => {
    const options = targets.map((one) => [one.arn, `${one.name} (${one.kind})`]), wanted = rule.Events ?? [];
    if (!targets.some((one) => one.arn === rule[arn])) options.push([rule[arn]]);
    const others = wanted.filter((name) => !kinds().some(([known]) => known === name)).map((name) => [name, name]);
    return h("li.stack.rule", { key: rule },
      h("div.title", field(t("Send to"), select(rule, arn, options)), remover(rules, i)),
      h("div.line", [...kinds(), ...others].map(([name, label]) => choice(label, null, wanted.includes(name),
        (on) => (rule.Events = on ? [...wanted, name] : wanted.filter((other) => other !== name)), { key: name }))),
      namePart(rule, "prefix", t("Name begins with")), namePart(rule, "suffix", t("Name ends with")));
  };
  const rows = Object.entries(ARN_OF).flatMap(([list, arn]) => (draft[list] ?? []).map(row(arn)));
  const add = () => (draft.QueueConfigurations ??= []).push({ QueueArn: targets[0].arn, Events: ["s3:ObjectCreated:*"] });
  return [rows.length > 0 ? h("ul.stack", rows) : h("p.soft", t("No event notifications are configured.")),
    targets.length > 0 ? button([icon("add"), t("Add event rule")], add)
      : may("ManageEvents") ? h("p", h("a", { href: "#buckets" }, t("No event target is available to your buckets. Add one below the bucket list.")))
      : [h("p.soft", t("No event target is available to your buckets. An administrator can add one from any node:")),
        command("covey event target add NAME --webhook URL --owner USER")]];
}

export const events = {
  title: () => t("Events"), action: "s3:GetBucketNotification", form,
  async read(bucket) {
    // `targets`: those that the user's own buckets may use.
    const [document, targets] = await Promise.all([readDocument({ bucket }, "notification", LISTS), api("targets")]);
    return { document: renamed(document, IN_JSON), targets };
  },
  write: (bucket, document) => sendDocument("PUT", { bucket }, "notification", toXml("NotificationConfiguration", renamed(document, IN_XML), LISTS)),
};
