// node provider.mjs PORT REDIRECT_URI, in build/oidc. Any password fits, and a user's group is the part of the name before the dot.
import { createRequire } from "node:module";

const { default: Provider } = await import(createRequire(`${process.cwd()}/`).resolve("oidc-provider"));
const [port, redirect] = process.argv.slice(2);
const client = { redirect_uris: [redirect] };
const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ ...client, client_id: "covey", client_secret: "a secret: 100% & more" }, { ...client, client_id: "public", token_endpoint_auth_method: "none" }],
  claims: { profile: ["preferred_username"], email: ["email", "email_verified"], groups: ["groups"] },
  pkce: { required: () => true },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, email: "ada@example.net", email_verified: id.endsWith(".ada"), groups: ["everybody", id.split(".")[0]] }) }),
});
provider.listen(Number(port), "127.0.0.1");
