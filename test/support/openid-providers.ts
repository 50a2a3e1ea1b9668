// Two providers of OpenID Connect: oidc-provider, and one whose answers a test can make wrong.
import { createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export const CLIENT = { clientId: 'vedette', clientSecret: 'the-secret+of:vedette' };

export const newKeys = () => generateKeyPairSync('rsa', { modulusLength: 2048 });
const keys = newKeys();

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** It gives groups only in UserInfo, and only for the scope `groups`. Its page asks for a name, and `/chat?link=` shows a link. */
export async function startRealProvider(redirectUris: readonly string[], groups: Record<string, string[]>) {
  const { default: Provider } = await import('oidc-provider');
  const server = createServer();
  const issuer = `http://127.0.0.1:${await listen(server)}`;
  const provider = new Provider(issuer, {
    clients: [{ client_id: CLIENT.clientId, client_secret: CLIENT.clientSecret, redirect_uris: redirectUris }],
    clientAuthMethods: ['client_secret_basic'],
    jwks: { keys: [keys.privateKey.export({ format: 'jwk' })] },
    cookies: { keys: ['a key'] },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    pkce: { required: () => true },
    // Its own pages load fonts from the internet.
    features: { devInteractions: { enabled: false } },
    renderError: (context: { body: unknown }, error: object) => void (context.body = error),
    claims: { email: ['email'], groups: ['groups'] },
    findAccount: (_: unknown, sub: string) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.test`, groups: groups[sub] }),
    }),
  });
  const state = { issuer, hangs: false, stop: () => server.close().closeAllConnections() };

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? '', issuer);
    const show = (html: string) => response.setHeader('Content-Type', 'text/html').end(html);
    if (pathname === '/chat') return show(`<a href="${searchParams.get('link')}">An alert</a>`);
    if (!pathname.startsWith('/interaction/')) return provider.callback()(request, response);
    const accountId = searchParams.get('name');
    if (accountId === null) return show('<form><input name="name" aria-label="Name"></form>');
    if (accountId === '') return provider.interactionFinished(request, response, { error: 'access_denied' });
    const grant = new provider.Grant({ accountId, clientId: CLIENT.clientId });
    grant.addOIDCScope('openid email groups');
    return provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }
  server.on('request', (request, response) => state.hangs || void answer(request, response));
  return state;
}

export interface Script {
  readonly discovery?: object;
  readonly idToken?: object;
  /** A number is the status of an error. */
  readonly userInfo?: object | number;
  readonly signedBy?: typeof keys | 'secret' | 'nobody';
  /** The only way of sending the secret that it accepts. It lists both. */
  readonly clientAuth?: 'basic' | 'post' | 'unescaped';
}

/** It has no login page. Its code is the nonce of the attempt. */
export async function startScriptedProvider(server = createServer(), scheme = 'http') {
  const issuer = `${scheme}://127.0.0.1:${await listen(server)}/realm`;
  const state = { issuer, script: {} as Script };

  function idToken(nonce: string | null): string {
    const { signedBy = keys } = state.script;
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: issuer, aud: CLIENT.clientId, sub: 'u1', iat, exp: iat + 60, nonce, ...state.script.idToken };
    const alg = signedBy === 'secret' ? 'HS256' : signedBy === 'nobody' ? 'none' : 'RS256';
    const data = [{ alg }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    if (signedBy === 'nobody') return `${data}.`;
    if (signedBy === 'secret')
      return `${data}.${createHmac('sha256', CLIENT.clientSecret).update(data).digest('base64url')}`;
    return `${data}.${sign('sha256', Buffer.from(data), signedBy.privateKey).toString('base64url')}`;
  }

  function answer({ url = '', headers }: IncomingMessage, form: URLSearchParams): [number, object] {
    const { discovery, userInfo = {}, clientAuth = 'post' } = state.script;
    if (url === '/realm/keys') return [200, { keys: [keys.publicKey.export({ format: 'jwk' })] }];
    if (url === '/realm/userinfo')
      return typeof userInfo === 'number' ? [userInfo, {}] : [200, { sub: 'u1', ...userInfo }];
    if (url === '/realm/token') {
      const basic = atob(headers.authorization?.slice('Basic '.length) ?? '').replace(/^.*?:/, '');
      const secret = { post: form.get('client_secret'), basic: decodeURIComponent(basic), unescaped: basic }[
        clientAuth
      ];
      if (secret !== CLIENT.clientSecret)
        return [401, { error: 'invalid_client', error_description: `${secret} is wrong` }];
      return [200, { access_token: 'a', token_type: 'Bearer', id_token: idToken(form.get('code')) }];
    }
    if (url !== '/realm/.well-known/openid-configuration') return [404, {}];
    const endpoints = ['authorization', 'token', 'userinfo'].map((name) => [`${name}_endpoint`, `${issuer}/${name}`]);
    const methods = { token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'] };
    return [200, { issuer, jwks_uri: `${issuer}/keys`, ...Object.fromEntries(endpoints), ...methods, ...discovery }];
  }

  server.on('request', (request, response) => {
    void text(request).then((form) => {
      const [status, body] = answer(request, new URLSearchParams(form));
      response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
    });
  });
  return state;
}
