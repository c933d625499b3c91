// Single sign-on: OpenID Connect's code flow with PKCE. The box exchanges the code, and checks the provider's token.
import { queryText, sha256 } from "./crypto.js";
import { t } from "./language.js";
import { unsignedApi } from "./requests.js";
import { tab } from "./storage.js";

const RETURN_PATH = "/-/sso";
const redirectUri = () => location.origin + RETURN_PATH;
const randomText = () => [...crypto.getRandomValues(new Uint8Array(32))].map((byte) => byte.toString(16).padStart(2, "0")).join("");

export const isBackFromProvider = () => location.pathname === RETURN_PATH;

export async function goToProvider() {
  const { url, client_id, scopes } = await unsignedApi("sso-begin"), attempt = { state: randomText(), verifier: randomText(), page: location.hash };
  tab.set("sso", attempt);
  if (!tab.get("sso")) throw new Error(t("Single sign-on requires browser storage, which this browser blocks."));
  const challenge = sha256(attempt.verifier, "base64").replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  location.assign(url + (url.includes("?") ? "&" : "?") + queryText({
    response_type: "code", client_id, redirect_uri: redirectUri(), scope: scopes, state: attempt.state,
    nonce: sha256("nonce " + attempt.verifier), code_challenge: challenge, code_challenge_method: "S256",
  }));
}

// Returns a temporary key. Only the tab that began a sign-in can end it, and only once.
export async function credentialsFromProvider() {
  const answer = new URLSearchParams(location.search), attempt = tab.get("sso");
  tab.set("sso", null);
  history.replaceState(null, "", "/" + (attempt?.page ?? ""));
  if (!attempt || answer.get("state") !== attempt.state) throw new Error(t("This sign-in was not started in this tab. Try again."));
  if (!answer.has("code")) throw new Error(t("The provider rejected the sign-in: {why}", { why: answer.get("error_description") ?? answer.get("error") ?? "?" }));
  const made = await unsignedApi("sso-finish", { code: answer.get("code"), verifier: attempt.verifier, redirect_uri: redirectUri() });
  return { key: made.access_key, secret: made.secret_key, token: made.session_token, sso: true };
}
