import { t } from "../core/language.js";
import { isWrongKey, signIn } from "../core/session.js";
import { tab } from "../core/storage.js";
import { action } from "../core/tasks.js";
import { h } from "../core/view.js";
import { mark, otherConsoles } from "../ui/cluster.js";
import { choice, command, details, failure, field, input, plainHttpNote, submit } from "../ui/parts.js";

export default function signInPage(done) {
  const kept = tab.get("credentials"), form = { key: "", secret: "", token: "", ...kept, stay: Boolean(kept) }, act = action();
  let automatic = Boolean(kept);

  const wrongKey = () => new Error(t("This key and secret do not fit together. Copy both again."));
  const enter = () => act.run(async () => {
    const [key, secret, token] = [form.key, form.secret, form.token].map((text) => text.trim());
    if (/[^!-~]/.test(key + token)) throw wrongKey();
    await signIn({ key, secret, token }, form.stay).catch((error) => {
      automatic = false;
      throw isWrongKey(error) || error.status === 400 ? wrongKey() : error;
    });
    await done();
  });
  if (kept) enter();

  const view = () => automatic ? h("p.soft", t("Asking the boxes …")) : h("section.sign",
    mark(["", "", ""]), h("h1", t("Sign in to Covey")), h("p.soft", t("Every box shows the whole cluster.")),
    h("form.stack", { onsubmit: enter },
      failure(act.error), act.error?.status === 0 && h("p.line", otherConsoles()),
      field(t("Access key"), input(form, "key", { class: "mono", autocomplete: "username", required: true, autofocus: true })),
      field(t("Secret"), input(form, "secret", { type: "password", autocomplete: "current-password", required: true })),
      choice(t("Stay signed in until this tab is closed"), t("Otherwise until the page is loaded again."), form.stay, (on) => (form.stay = on)),
      submit(t("Sign in"), act, "first")),
    details(t("I have no key"), h("p", t("Type this on any box. The first command shows the secret once. The second lets the key manage the cluster.")),
      command("covey key create --name me"), command("covey user policy put me covey-admin")),
    details(t("My key is temporary"), field(t("Session token"), input(form, "token", { class: "mono" }))),
    plainHttpNote());

  return { title: () => t("Sign in"), view };
}
