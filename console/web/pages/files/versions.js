// The versions of one file.
import { date, size, t } from "../../core/language.js";
import { action, load } from "../../core/tasks.js";
import { h } from "../../core/view.js";
import { s3, versioningOf } from "../../s3/client.js";
import { list, take } from "../../s3/listing.js";
import { bringBack } from "../../s3/objects.js";
import { button, failure, icon, outcome, quiet, say, to } from "../../ui/parts.js";

const FIRST_SHOWN = 20, MORE_SHOWN = 200;

export const deletionMeans = (versioning) => ({
  Enabled: t("The bucket keeps versions, so you can undo this."), Never: t("This cannot be undone."),
})[versioning.value] ?? t("You may not be able to undo this.");

// Bringing a version back replaces the newest one, which only a bucket with versions keeps.
export async function restoreSafely(act, bucket, work) {
  const versioning = await versioningOf(bucket);
  if (versioning === "Enabled") return work();
  if (versioning === "Suspended")
    throw new Error(t("Versioning is not enabled, so this could destroy a version. Enable versioning in the bucket settings first."));
  act.ask(t("This bucket might not keep the replaced version."), t("Replace"), work);
}

export function versionList({ bucket, key, version: opened }, place, versioning, changed) {
  let shown = FIRST_SHOWN;
  const versions = load(() => take(list({ bucket, prefix: key, versions: true, pageSize: Math.min(shown + 1, 1000) }), shown + 1, (entry) => entry.key !== key));
  const act = action(changed);

  const restore = (version) => restoreSafely(act, bucket, () => bringBack(version).then(() => say(t("This is now the latest version."))));

  function row(version, i) {
    const when = date(version.modified, "medium"), href = to("files", { ...place, file: key, version: i > 0 && version.version });
    const erase = () => act.ask(t("Permanently delete the version from {date}?", { date: when }), t("Delete permanently"), () => s3("DELETE", version));
    return h("li", { key: version.version, class: i === 0 && "now" },
      h("p", version.deleted ? when : h("a", { href, "aria-current": opened ? version.version === opened : i === 0 }, when)),
      h("p.small.soft", [version.deleted ? t("deleted") : i === 0 && t("latest"), !version.deleted && size(version.size), version.owner].filter(Boolean).join(", ")),
      i > 0 && !version.deleted && h("p.line", button(t("Restore this version"), () => act.run(() => restore(version)), { "aria-disabled": act.busy }),
        quiet(icon("delete"), erase, { title: t("Delete this version"), "aria-label": t("Delete this version") })));
  }

  function showMore() {
    shown += MORE_SHOWN;
    versions.reload();
  }

  function content() {
    if (versions.error?.denied) return h("p.soft.small", t("Your key does not have the {action} permission here.", { action: "s3:ListBucketVersions" }));
    if (!versions.value) return failure(versions.error);
    if (versioning.value === "Never" && versions.value.length < 2)
      return h("p.soft.small", t("This bucket does not keep old versions."), " ", h("a", { href: to("settings", { bucket }) }, t("Change settings")));
    return [h("ol.versions", versions.value.slice(0, shown).map(row)), versions.value.length > shown && button(t("Show older versions"), showMore)];
  }

  return { reload: versions.reload, view: () => h("section.stack", h("h3", t("Versions")), outcome(act), content()) };
}
