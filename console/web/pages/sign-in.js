import { t } from "../core/language.js";
import { readHello } from "../core/requests.js";
import { isWrongKey, signIn } from "../core/session.js";
import { credentialsFromProvider, goToProvider, isBackFromProvider } from "../core/sso.js";
import { tab } from "../core/storage.js";
import { action, load } from "../core/tasks.js";
import { h } from "../core/view.js";
import { mark, otherConsoles } from "../ui/cluster.js";
import { button, choice, command, details, failure, field, input, plainHttpNote, submit } from "../ui/parts.js";

export default function signInPage(done) {
  const kept = tab.get("credentials"), typed = kept?.sso ? null : kept, form = { key: "", secret: "", token: "", ...typed, stay: Boolean(typed) }, act = action();
  let automatic = Boolean(kept) || isBackFromProvider(), hello = null;

  const wrongKey = () => new Error(t("The access key or secret key is incorrect. Enter both again."));
  const enter = () => act.run(async () => {
    const [key, secret, token] = [form.key, form.secret, form.token].map((text) => text.trim());
    if (/[^!-~]/.test(key + token)) throw wrongKey();
    await signIn({ key, secret, token }, form.stay).catch((error) => {
      automatic = false;
      throw isWrongKey(error) || error.status === 400 ? wrongKey() : error;
    });
    await done();
  });
  const enterByProvider = (credentials) => act.run(async () => {
    try {
      await signIn(await credentials, true);
    } catch (error) {
      automatic = false;
      throw isWrongKey(error) ? new Error(t("Your session has ended. Sign in again.")) : error;
    }
    await done();
  });
  if (isBackFromProvider()) enterByProvider(credentialsFromProvider());
  else if (kept?.sso) enterByProvider(kept);
  else if (kept) enter();

  // Its session's secret arrives unsealed, so the connection has to be encrypted.
  function provider() {
    hello ??= load(readHello);
    const sso = hello.value?.sso;
    if (!sso) return null;
    if (!isSecureContext) return h("p.soft", t("Single sign-on requires the console to use HTTPS."));
    return button(sso.label ? t("Sign in with {provider}", { provider: sso.label }) : t("Use single sign-on"), () => act.run(goToProvider), { "aria-disabled": act.busy });
  }

  const view = () => automatic ? h("p.soft", t("Loading …")) : h("section.sign",
    mark(["", "", ""]), h("h1", t("Sign in to Covey")), h("p.soft", t("Every node shows the whole cluster.")),
    h("form.stack", { onsubmit: enter },
      failure(act.error), act.error?.status === 0 && h("p.line", otherConsoles()),
      field(t("Access key"), input(form, "key", { class: "mono", autocomplete: "username", required: true, autofocus: true })),
      field(t("Secret key"), input(form, "secret", { type: "password", autocomplete: "current-password", required: true })),
      choice(t("Stay signed in until this tab is closed"), t("Otherwise, reloading the page signs you out."), form.stay, (on) => (form.stay = on)),
      submit(t("Sign in"), act, "first"), provider()),
    details(t("I do not have a key"), h("p", t("Run these commands on any node. The first shows the secret key only once. The second allows the key to manage the cluster.")),
      command("covey key create --name me"), command("covey user policy put me covey-admin")),
    details(t("My key is temporary"), field(t("Session token"), input(form, "token", { class: "mono" }))),
    plainHttpNote());

  return { title: () => t("Sign in"), view };
}
