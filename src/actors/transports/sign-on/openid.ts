// Talks to a provider of OpenID Connect (sign-on/openid.ts). Load this file on demand: openid-client needs the classes of `fetch`, which take
// megabytes. Logins are rare, and a cache could be old, so the provider's keys are never kept, and its addresses only for a moment.
import { createHash } from 'node:crypto';
import * as client from 'openid-client';
import { cached } from '../../../core/base/cached.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  CLIENT_AUTHS,
  type ClientAuth,
  DISCOVERY_PATH,
  isProtected,
  type Provider,
} from '../../../core/features/sign-on/provider.ts';
import { claimAt, problemOf, refusal } from '../../../core/features/sign-on/roles.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import type { OpenId } from '../../dashboard/sign-on/openid.ts';
import { proxyFor } from '../notifications/proxy.ts';
import { httpRequest } from '../outgoing/http-client.ts';
import { basicAuthorization } from '../outgoing/url-parts.ts';

const { requestMs, stepMs, stepsMax, answerBytesMax, discoveryKeptMs } = limits.signOn;
const REASON_MAX = 300;
const USUAL_SCOPES = ['profile', 'email'];

const derive = (what: 'state' | 'nonce', verifier: string): string =>
  createHash('sha256').update(`${what} ${verifier}`).digest('base64url');

function fetchFor(provider: Provider, signal: AbortSignal): client.CustomFetch {
  return async (url, { method, headers, body }) => {
    try {
      if (!isProtected(toUrl(url))) throw new Error('it does not begin with https://');
      const response = await httpRequest(
        { method, url, signal, body: body instanceof URLSearchParams ? body.toString() : undefined },
        { headers, ca: provider.ca, proxy: proxyFor({ ...provider, url }, process.env), timeoutMs: requestMs },
      );
      const pieces: Buffer[] = [];
      let bytes = 0;
      for await (const piece of response.body) {
        if ((bytes += piece.length) > answerBytesMax) throw new Error(`it sends more than ${sizeText(answerBytesMax)}`);
        pieces.push(piece);
      }
      const { status, headers: received } = response;
      if (status >= 500 || (status !== 200 && url.endsWith(DISCOVERY_PATH))) throw new Error(`status ${status}`);
      const type = { 'content-type': received['content-type'] ?? '' };
      return new Response(bytes === 0 ? null : Buffer.concat(pieces), { status, headers: type });
    } catch (error) {
      const reason = describeError(error);
      const hint = /self.signed|unable to .* certificate/.test(reason)
        ? '. To trust it, put its certificate into ca'
        : '';
      throw refusal('down', `the provider does not answer at ${url}: ${reason}${hint}`);
    }
  };
}

/** The standard wants id and secret escaped in Basic, but some providers do not unescape them. */
type Method = ClientAuth | 'unescaped basic';

const authenticate =
  ({ clientId, clientSecret }: Provider, method: Method): client.ClientAuth =>
  (_server, _client, body, headers) => {
    const encode = method === 'basic' ? encodeURIComponent : String;
    if (clientSecret !== '' && method !== 'post')
      return headers.set('authorization', basicAuthorization(encode(clientId), encode(clientSecret)));
    body.set('client_id', clientId);
    if (clientSecret !== '') body.set('client_secret', clientSecret);
  };

type Configure = (method: Method) => client.Configuration;

const discovered = new WeakMap<Provider, Promise<client.Configuration>>();

async function discover(provider: Provider): Promise<[client.ServerMetadata, Configure]> {
  const bare = (issuer: string) => issuer.replace(/\/$/, '');
  const send = fetchFor(provider, AbortSignal.timeout(stepMs));
  // `send` allows http only on the loopback.
  const options = { [client.customFetch]: send, execute: [client.allowInsecureRequests] };
  const url = toUrl(bare(provider.issuer) + DISCOVERY_PATH);
  const forget = () => void setTimeout(() => discovered.delete(provider), discoveryKeptMs).unref();
  const read = () => client.discovery(url, provider.clientId, undefined, undefined, options).finally(forget);
  const server = (await cached(discovered, provider, read)).serverMetadata();
  // The library's comparison would accept every tenant of Microsoft, and refuse a missing slash.
  if (bare(server.issuer) !== bare(provider.issuer))
    throw new Error(`issuer is ${provider.issuer}, but the provider calls itself ${server.issuer}`);
  const configure: Configure = (method) => {
    const config = new client.Configuration(server, provider.clientId, undefined, authenticate(provider, method));
    config[client.customFetch] = send;
    client.allowInsecureRequests(config);
    // A provider that signs only with the client's secret has no public keys. TLS then vouches for its ID token, as the standard allows.
    if (server.id_token_signing_alg_values_supported?.every((name) => name.startsWith('HS')) !== true)
      client.enableNonRepudiationChecks(config);
    return config;
  };
  return [server, configure];
}

const causesOf = (error: unknown): unknown[] => (error instanceof Error ? [error, ...causesOf(error.cause)] : [error]);

function refusesClient(error: unknown): boolean {
  if (!(error instanceof client.ResponseBodyError))
    return causesOf(error).some((cause) => cause instanceof Response && [400, 401, 403].includes(cause.status));
  return error.status === 401 || ['invalid_client', 'unauthorized_client', 'invalid_request'].includes(error.error);
}

/** The library's outer errors say little. A provider may quote the request in its own. */
function reasonOf(error: unknown, { clientSecret }: Provider): string {
  const isSent = error instanceof client.ResponseBodyError || error instanceof client.AuthorizationResponseError;
  const inner = causesOf(error).findLast((cause) => cause instanceof Error);
  const response = causesOf(error).find((cause) => cause instanceof Response);
  const parts = isSent ? [error.error, error.error_description] : [describeError(inner), response?.status];
  const secrets = clientSecret === '' ? [] : [clientSecret, encodeURIComponent(clientSecret)];
  const reason = secrets.reduce((text, secret) => text.replaceAll(secret, '…'), parts.filter(Boolean).join(': '));
  return reason.replace(/\s+/g, ' ').slice(0, REASON_MAX);
}

function refusalOf(error: unknown, provider: Provider): VedetteError {
  const own = causesOf(error).find((cause) => problemOf(cause) !== null);
  if (own instanceof VedetteError) return own;
  const reason = reasonOf(error, provider);
  if (!(error instanceof client.AuthorizationResponseError))
    return refusal('answer', `the provider's answer cannot be accepted (${reason})`);
  const advice = error.error === 'invalid_scope' ? '. Name the scopes that this client may have with --scopes' : '';
  return refusal('denied', `the provider has refused the login (${reason})${advice}`);
}

let steps = 0;

async function step<Result>(
  provider: Provider,
  run: (server: client.ServerMetadata, configure: Configure) => Promise<Result>,
): Promise<Result> {
  if (steps >= stepsMax) throw refusal('down', `${stepsMax} logins are waiting for the provider`);
  steps++;
  try {
    return await run(...(await discover(provider)));
  } catch (error) {
    throw refusalOf(error, provider);
  } finally {
    steps--;
  }
}

/** Discovery does not say how this client must send its secret. A refused client does not use up the code, so the other way can follow. */
async function withEachMethod<Result>(
  provider: Provider,
  { token_endpoint_auth_methods_supported: listed }: client.ServerMetadata,
  redeem: (method: Method) => Promise<Result>,
): Promise<Result> {
  const both = listed?.includes('client_secret_post') === true ? CLIENT_AUTHS : CLIENT_AUTHS.toReversed();
  const methods: Method[] = provider.clientAuth === undefined ? [...both] : [provider.clientAuth];
  const login = provider.clientId + provider.clientSecret;
  if (methods.includes('basic') && encodeURIComponent(login) !== login) methods.push('unescaped basic');
  const reasons: string[] = [];
  for (const method of methods) {
    try {
      return await redeem(method);
    } catch (error) {
      if (!refusesClient(error)) throw error;
      reasons.push(`by ${method}: ${reasonOf(error, provider)}`);
    }
  }
  throw refusal('client', `the provider refuses clientId or clientSecret (${reasons.join('; ')})`);
}

export const openId: OpenId = {
  start: (provider, redirectUri) =>
    step(provider, async ({ scopes_supported: listed = USUAL_SCOPES }, configure) => {
      // Some providers send groups only for this scope, and others refuse a scope that they do not know.
      const scopes = provider.scopes ?? [...USUAL_SCOPES, 'groups'].filter((scope) => listed.includes(scope));
      const verifier = client.randomPKCECodeVerifier();
      const state = derive('state', verifier);
      const url = client.buildAuthorizationUrl(configure('post'), {
        // The library sends the same form when it redeems the code: without the port 443, and with the host in lower case.
        redirect_uri: toUrl(redirectUri).href,
        scope: [...new Set(['openid', ...scopes])].join(' '),
        state,
        nonce: derive('nonce', verifier),
        code_challenge: await client.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
      });
      if (!isProtected(url)) throw new Error(`its login page is at ${url.origin}, without https`);
      return { url: url.href, state, verifier };
    }),

  finish: (provider, { redirectUri, verifier, query }) =>
    step(provider, async (server, configure) => {
      const tokens = await withEachMethod(provider, server, (method) =>
        client.authorizationCodeGrant(configure(method), toUrl(`?${query}`, redirectUri), {
          pkceCodeVerifier: verifier,
          expectedState: derive('state', verifier),
          expectedNonce: derive('nonce', verifier),
        }),
      );
      const idToken = tokens.claims();
      if (!idToken?.sub) throw new Error('it has no ID token with a subject');
      const subject = idToken.sub;
      if (server.userinfo_endpoint === undefined) return { subject, claims: [idToken] };
      const userInfo = await client
        .fetchUserInfo(configure('post'), tokens.access_token, subject)
        .catch((error: unknown) => {
          // Some providers close UserInfo to some clients. An ID token with groups is enough then.
          const isOtherPerson =
            error instanceof client.ClientError && error.code === 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED';
          if (isOtherPerson || claimAt(idToken, provider.groupsClaim) === undefined) throw error;
          return {};
        });
      return { subject, claims: [idToken, userInfo] };
    }),
};
