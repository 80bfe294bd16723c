// SPDX-License-Identifier: Apache-2.0
// oidc-provider with its development login pages. Arguments: the gateway's URL and the client secret.
import { once } from "node:events";
import { createServer } from "node:http";
import { createRequire } from "node:module";

// Unlike import, require.resolve searches NODE_PATH.
const { default: Provider } = await import(createRequire(import.meta.url).resolve("oidc-provider"));
const [gateway, secret] = process.argv.slice(2);
const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const issuer = `http://127.0.0.1:${server.address().port}`;

const handle = new Provider(issuer, {
  clients: [{
    client_id: "gateway",
    client_secret: secret,
    grant_types: ["authorization_code", "client_credentials"],
    redirect_uris: [`${gateway}/oauth2/callback`],
    post_logout_redirect_uris: [`${gateway}/goodbye`],
  }, {
    client_id: "refreshing",
    client_secret: secret,
    token_endpoint_auth_method: "client_secret_post",
    grant_types: ["authorization_code", "refresh_token"],
    redirect_uris: [`${gateway}/app/callback`],
  }],
  // A refresh token that comes twice ends the grant.
  issueRefreshToken: (_, client) => client.clientId === "refreshing",
  rotateRefreshToken: true,
  ttl: { AccessToken: (_context, _token, client) => (client.clientId === "refreshing" ? 4 : 3600) },
  pkce: { required: () => true },
  claims: { email: ["email"], profile: ["groups"] },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@shop.example`, groups: ["staff"] }) }),
  features: {
    clientCredentials: { enabled: true },
    introspection: { enabled: true },
    revocation: { enabled: true },
    resourceIndicators: {
      getResourceServerInfo: (_, urn) => ({ audience: "shop", scope: "read write", accessTokenFormat: urn.split(":")[1] }),
    },
  },
}).callback();

server.on("request", (request, response) => {
  // Keeps the browser from loading the pages' web font from the internet.
  response.setHeader("content-security-policy", "default-src 'unsafe-inline'");
  handle(request, response);
});
console.log(`issuer ${issuer}`);
