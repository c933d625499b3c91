// node provider.mjs PORT REDIRECT_URI, in build/oidc. Any password fits, and a user's group is the part of the name before the dot.
import { generateKeyPairSync } from "node:crypto";
import { createRequire } from "node:module";

const { default: Provider } = await import(createRequire(`${process.cwd()}/`).resolve("oidc-provider"));
const [port, redirect] = process.argv.slice(2);
const client = { redirect_uris: [redirect] };
const keys = ["rsa", "ed25519"].map((kind) => generateKeyPairSync(kind, { modulusLength: 2048 }).privateKey.export({ format: "jwk" }));
const signingWith = (alg) => ({ ...client, client_id: alg, token_endpoint_auth_method: "none", id_token_signed_response_alg: alg });
// As Keycloak and Zitadel send roles.
const nested = (role) => ({ realm_access: { roles: [role] }, "urn:zitadel:iam:org:project:roles": { [role]: { 1234: "example.net" } } });
const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [{ ...client, client_id: "covey", client_secret: "a secret: 100% & more" }, { ...client, client_id: "public", token_endpoint_auth_method: "none" },
    signingWith("PS256"), signingWith("EdDSA")],
  jwks: { keys },
  claims: { profile: ["preferred_username"], email: ["email", "email_verified"], groups: ["groups", ...Object.keys(nested())] },
  pkce: { required: () => true },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, email: "ada@example.net", email_verified: id.endsWith(".ada"), groups: ["everybody", id.split(".")[0]], ...nested(id.split(".")[0]) }) }),
});
provider.use(async (context, next) => {
  await next();
  if (context.body?.jwks_uri) context.body.jwks_uri += "?p=sign-in";
  if (context.path === "/jwks" && context.query.p !== "sign-in") context.status = 404;
  if (["token", "userinfo"].includes(context.oidc?.route) && context.oidc.account?.accountId.endsWith(".slow"))
    await new Promise((resolve) => setTimeout(resolve, 6000));
});
provider.listen(Number(port), "127.0.0.1");
