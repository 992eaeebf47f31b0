// A real OpenID Connect provider, whose login page asks only for a name. The argument is the folder
// with node_modules. Tests change `state` by posting to /control.

import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";

const require = createRequire(`${process.argv[2]}/`);
const { default: Provider } = await import(require.resolve("oidc-provider"));
const { decodeJwt, SignJWT, UnsecuredJWT } = require("jose");

const LOGIN = '<link rel="icon" href="data:,"><form><input name="user" aria-label="User"></form>';
const pairs = {
  first: generateKeyPairSync("rsa", { modulusLength: 2048 }),
  second: generateKeyPairSync("rsa", { modulusLength: 2048 }),
};
const state = { replies: {}, decodesBasic: true };

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const provider = new Provider(`http://127.0.0.1:${server.address().port}`, {
  jwks: { keys: [{ ...pairs.first.privateKey.export({ format: "jwk" }), kid: "first" }] },
  cookies: { keys: ["test"], long: { sameSite: "lax" } },
  claims: { email: ["email"], profile: ["name", "preferred_username", "groups"] },
  scopes: [
    "openid",
    "offline_access",
    "https://outlook.office.com/IMAP.AccessAsUser.All",
    "https://graph.microsoft.com/Mail.Send",
    "https://graph.microsoft.com/Mail.Send.Shared",
    "https://graph.microsoft.com/Mail.ReadWrite",
  ],
  features: {
    backchannelLogout: { enabled: true },
    devInteractions: { enabled: false },
    // The default ids can begin with "_" or "-", unlike those of a mail provider.
    registration: {
      enabled: true,
      idFactory: () => crypto.randomUUID(),
      secretFactory: () => state.secret ?? crypto.randomUUID(),
    },
  },
  // The default dispatcher refuses loopback, where the tests' nodes receive their logouts.
  fetch: (url, { dispatcher, ...options }) =>
    fetch(url, { ...options, signal: AbortSignal.timeout(120_000) }),
  ttl: { AuthorizationCode: 600 },
  issueRefreshToken: (_context, _client, code) =>
    state.refresh && code.scopes.has("offline_access"),
  rotateRefreshToken: true,
  findAccount: (_, sub) =>
    state.users[sub] && { accountId: sub, claims: () => ({ sub, ...state.users[sub] }) },
});

provider.use(async (context, next) => {
  if (context.path === "/control") context.body = Object.assign(state, await json(context.req));
  else if (state.down) context.status = 503;
  else if (state.replies[context.path]) await reply(context, state.replies[context.path]);
  else if (context.path.startsWith("/interaction/")) await logIn(context);
  else if (context.path === "/jwks" && state.keys) context.body = { keys: state.keys.map(publish) };
  else await next();
  if (context.oidc?.params?.grant_type === "refresh_token" && state.refreshedIdToken !== "always") {
    const isRequested = context.oidc.params.scope?.includes("openid");
    if (state.refreshedIdToken === "never" || !isRequested) delete context.body.id_token;
  }
  if (state.token && context.body?.id_token) {
    context.body.id_token = await alter(decodeJwt(context.body.id_token), state.token);
  }
});
// Serve Microsoft's paths too. Unlike Microsoft, this provider has no account picker, and grants
// offline access only with prompt=consent.
server.on("request", (request) => {
  request.url = request.url
    .replace(/^\/\w+\/oauth2\/v2\.0\/(auth|token)\w*/, "/$1")
    .replace("prompt=select_account", "prompt=consent");
});
// Escaping Basic credentials again imitates a provider that compares them undecoded.
server.on("request", ({ headers }) => {
  const [scheme, credentials] = headers.authorization?.split(" ") ?? [];
  if (state.decodesBasic || scheme !== "Basic") return;
  headers.authorization = `Basic ${btoa(atob(credentials).replaceAll("%", "%25"))}`;
});
server.on("request", provider.callback());
console.log(`ready: ${provider.issuer}`);

async function logIn(context) {
  const { req, res, query } = context;
  const { params, session } = await provider.interactionDetails(req, res);
  const accountId = query.user ?? session?.accountId;
  if (!accountId) return void (context.body = LOGIN);
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  context.redirect(await provider.interactionResult(req, res, result));
}

function reply(context, { hang, status, body }) {
  if (hang) return once(context.res, "close");
  context.body = body;
  context.status = status;
}

function publish(key) {
  return { ...pairs[key.kid].publicKey.export({ format: "jwk" }), ...key };
}

function alter(original, { alg = "RS256", kid = "first", signer = kid, skew = 0, ...changes }) {
  const claims = { ...original, iat: original.iat + skew, exp: original.exp + skew, ...changes };
  if (alg === "none") return new UnsecuredJWT(claims).encode();
  const { privateKey, publicKey } = pairs[signer];
  const pem = Buffer.from(publicKey.export({ format: "pem", type: "spki" }));
  const key = alg === "HS256" ? pem : privateKey;
  return new SignJWT(claims).setProtectedHeader({ alg, kid }).sign(key);
}
