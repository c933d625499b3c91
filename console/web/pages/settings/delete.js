// Deletes a bucket. One that is not empty goes only after the user has typed its name.
import { t } from "../../core/language.js";
import { action } from "../../core/tasks.js";
import { h, redraw } from "../../core/view.js";
import { readDocument, s3 } from "../../s3/client.js";
import { list } from "../../s3/listing.js";
import { remove } from "../../s3/objects.js";
import { button, field, go, input, outcome, section, submit, warning } from "../../ui/parts.js";

export function deleteSection(bucket, signal) {
  const act = action(), form = { name: "" };
  let count = 0, filled = false, locks = false;

  async function erase() {
    try {
      await s3("DELETE", { bucket });
      go("buckets");
    } catch (error) {
      if (error.code !== "BucketNotEmpty") throw error;
      locks = await readDocument({ bucket }, "object-lock").then(() => true, () => false);
      filled = true;
    }
  }

  const ask = () => act.ask(t("Delete the bucket {bucket} and its settings?", { bucket }), t("Delete permanently"), erase);

  function seen(more) {
    count += more;
    redraw();
  }

  const eraseAll = () => act.run(async () => {
    if (form.name !== bucket) throw new Error(t("The bucket name does not match."));
    await remove(bucket, list({ bucket, deep: true, versions: true, signal, seen }), true);
    await erase();
  });

  return () => section(t("Delete the bucket"), outcome(act), !filled ? button(t("Delete {name}", { name: bucket }), ask, { class: "broken" })
    : h("form.stack", { onsubmit: eraseAll }, warning(t("The bucket still holds files or old versions.")),
      locks && warning(t("Some files in this bucket may be locked. If so, those files and the bucket will remain, but other files will still be deleted.")),
      field(t("Type the bucket name to delete all of them"), input(form, "name", { required: true, autofocus: true }), t("This cannot be undone.")),
      submit(t("Delete everything permanently"), act, "broken"), act.busy && h("p.soft", t("Working: {n} file so far …|Working: {n} files so far …", { n: count }))));
}
