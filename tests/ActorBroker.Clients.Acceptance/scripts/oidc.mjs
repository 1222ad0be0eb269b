// Runs npm's oidc-provider on loopback for OidcProvider.cs, whose options are in OIDC_OPTIONS.
// Prints "ready", then "token CLIENT" for each client credentials grant.
import { createHash, createPrivateKey } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

const { module, issuer, key, secret, consoleClient, options } = JSON.parse(process.env.OIDC_OPTIONS);
const { default: Provider } = await import(module);
const lifetime = options.lifetimeSeconds;

const clients = Object.keys(options.clients).map(id =>
  ({ client_id: id, client_secret: secret, grant_types: ['client_credentials'], response_types: [] }));
if (options.redirectUris.length > 0) {
  clients.push({ client_id: consoleClient, client_secret: secret, redirect_uris: options.redirectUris });
}

const provider = new Provider(issuer, {
  clients,
  jwks: { keys: [{ ...createPrivateKey(key).export({ format: 'jwk' }), kid: createHash('sha256').update(key).digest('hex') }] },
  cookies: { keys: [secret], long: { sameSite: 'lax' } },
  pkce: { required: () => true },
  claims: { openid: ['sub'], groups: ['groups'], profile: ['preferred_username'], email: ['email'] },
  conformIdTokenClaims: false,
  ttl: { AccessToken: lifetime, ClientCredentials: lifetime, IdToken: lifetime, Grant: 3600, Interaction: 3600, Session: 3600 },
  features: {
    devInteractions: { enabled: false },    // its pages load fonts from another host, as do the default logout and error pages
    rpInitiatedLogout: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: (_, client) => client.clientId === consoleClient ? undefined : 'urn:broker',
      getResourceServerInfo: () => ({ scope: 'kafka', audience: options.audience, accessTokenFormat: 'jwt' }),
    },
  },
  renderError: (context, error) => { context.body = error; },
  extraTokenClaims: (_, token) => ({ groups: options.clients[token.clientId] }),
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, preferred_username: id, email: `${id}@example.com`, groups: options.users[id] }),
  }),

  // Granting whatever is requested skips the consent page.
  async loadExistingGrant({ oidc }) {
    const grant = new provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope(oidc.params.scope);
    await grant.save();
    return grant;
  },
});

provider.use(async (context, next) => {
  if (!context.path.startsWith('/interaction/')) return next();
  if (context.method === 'GET') {
    context.body = `<!doctype html><html lang="en"><title>Provider</title><link rel="icon" href="data:,">
      <form method="post"><label>Account <input name="login"></label><button>Continue</button></form></html>`;
    return;
  }

  const accountId = new URLSearchParams(await text(context.req)).get('login');
  const result = accountId in options.users ? { login: { accountId } } : { error: 'access_denied', error_description: 'unknown account' };
  context.status = 303;
  context.redirect(await provider.interactionResult(context.req, context.res, result));
});
provider.on('client_credentials.issued', token => console.log(`token ${token.clientId}`));
for (const event of ['server_error', 'grant.error', 'authorization.error']) provider.on(event, (_, error) => console.error(error));

const server = options.certificate ? https.createServer({ cert: options.certificate, key: options.certificateKey }) : http.createServer();
server.on('request', provider.callback()).listen(new URL(issuer).port, '127.0.0.1', () => console.log('ready'));

// Standard input closes when the test process dies.
process.stdin.on('end', () => process.exit()).resume();
