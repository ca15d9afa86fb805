// @ts-check
// An OpenID Connect provider on loopback. Usage: provider.js PACKAGES ALGORITHM AUTH_METHOD
// Prints its URL, reads refloat's, and prints "ready". It logs in whoever person.json describes, and ends with its input.

import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { join } from "node:path";

/** @typedef {{ claims?: object, header?: object, keepSignature?: boolean }} Fault A change to the ID token. */
/** @type {() => { claims: object, deny?: boolean, fault?: Fault }} */
const person = () => JSON.parse(readFileSync("person.json", "utf8"));

const [packages, algorithm, method] = process.argv.slice(2);
/** @type {typeof import("oidc-provider")} */
const { default: Provider } = await import(createRequire(join(packages, "package.json")).resolve("oidc-provider"));

const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const pairs = [generateKeyPairSync("ec", { namedCurve: "P-256" }), generateKeyPairSync("ed25519"), rsa];

/** @type {(token: string, fault: Fault) => string} */
const spoil = (token, fault) => {
  /** @type {(part: string, change?: object) => string} */
  const edit = (part, change) =>
    Buffer.from(JSON.stringify({ ...JSON.parse(Buffer.from(part, "base64url").toString()), ...change })).toString("base64url");
  const [header, claims, signature] = token.split(".");
  const text = `${edit(header, fault.header)}.${edit(claims, fault.claims)}`;
  return `${text}.${fault.keepSignature ? signature : sign("sha256", Buffer.from(text), rsa.privateKey).toString("base64url")}`;
};

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
// to a browser, another site than refloat's 127.0.0.1
const issuer = `http://localhost:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}`;
console.log(issuer);
process.stdin.on("end", () => process.exit());
const refloat = String(await once(process.stdin, "data")).trim();

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: "refloat",
      client_secret: readFileSync("oidc.secret", "utf8").trim(),
      redirect_uris: [`${refloat}/login/oidc/callback`],
      id_token_signed_response_alg: algorithm,
      token_endpoint_auth_method: method,
    },
  ],
  clientAuthMethods: [method],
  jwks: { keys: pairs.map(({ privateKey }) => privateKey.export({ format: "jwk" })) },
  cookies: { keys: ["for tests"] },
  pkce: { required: () => true },
  claims: { email: ["email", "email_verified"], profile: ["preferred_username", "groups", "teams"] },
  // with RS256 the claims are only at the userinfo endpoint, otherwise only in the ID token
  features: { devInteractions: { enabled: false }, userinfo: { enabled: algorithm === "RS256" } },
  ttl: { AccessToken: 600, AuthorizationCode: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...person().claims }) }),
});

provider.use(async (context, next) => {
  if (!context.path.startsWith("/interaction/")) {
    await next();
    const { fault } = person();
    if (fault && context.body?.id_token) context.body.id_token = spoil(context.body.id_token, fault);
  } else if (context.method === "GET" && context.get("sec-fetch-mode")) {
    // a real browser stops here, so that it returns to refloat from another site
    context.body = '<!doctype html><link rel="icon" href="data:,"><form method="post"><button>Continue</button></form>';
  } else {
    const grant = new provider.Grant({ accountId: "4711", clientId: "refloat" });
    grant.addOIDCScope("openid profile email");
    const allowed = { login: { accountId: "4711" }, consent: { grantId: await grant.save() } };
    const result = person().deny ? { error: "access_denied" } : allowed;
    context.redirect(await provider.interactionResult(context.req, context.res, result));
  }
});
server.on("request", provider.callback());
console.log("ready");
