// Pages of other origins, which `--allow-origin` names (CORS).
//
// 1. Such a page has only the rights of the token that it sends. What a browser or a proxy adds by itself counts for nothing: a cookie, a
//    certificate, the headers of a login proxy, or the user of this host. Where no login is needed, it may read without a token.
// 2. It cannot log the browser in or out.
// 3. Other pages can read nothing but the answer of ORIGIN_PATH. A browser hides why it has blocked a request, so the client asks there.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorJson, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { createOriginCheck, isOriginOf, markAsOtherOrigin } from '../access.ts';
import { send } from './http-response.ts';

const ORIGIN_PATH = '/api/v1/origin';
const LOGIN_PATH = /^\/log(?:in|out)/;
const PREFLIGHT_KEPT_S = 600;

/** Returns the origins as browsers write them. @throws VedetteError INVALID_ARGUMENT */
export function parseOrigins(given: readonly string[]): string[] {
  const texts = given.flatMap((list) => list.split(',')).map((text) => text.trim());
  return texts.filter((text) => text !== '').map(parseOrigin);
}

function parseOrigin(text: string): string {
  const refuse = (why: string) => invalidArgument('allow-origin', `--allow-origin ${JSON.stringify(text)} ${why}`);
  if (text.includes('*')) throw refuse('has a wildcard; name each origin, such as https://shop.example.com');
  const url = /^https?:\/\//i.test(text) ? parseUrl(text) : null;
  if (url === null) throw refuse('is not an origin; write its scheme, host and port, such as http://localhost:5173');
  if (url.href !== `${url.origin}/`) throw refuse(`allows all pages of its origin, so write only ${url.origin}`);
  return url.origin;
}

export interface Origins {
  /** Checks the headers Host and Origin. @throws VedetteError PERMISSION_DENIED; `field` names the header. */
  check(request: IncomingMessage, path: string | undefined): void;
  /** Sets the headers that let an allowed page read the answer. Returns true if it has also answered the request. */
  answer(request: IncomingMessage, response: ServerResponse, path: string | undefined): boolean;
}

/** @param names as for `createOriginCheck`. @param allowed undefined for a server that has no `--allow-origin`. */
export function createOrigins(names: readonly string[] | null, allowed: readonly string[] | undefined): Origins {
  const checkOwn = createOriginCheck(names);

  const isAllowed = ({ headers: { origin = '' } }: IncomingMessage, path = ''): boolean =>
    allowed?.includes(origin) === true && !LOGIN_PATH.test(path);

  function check(request: IncomingMessage, path: string | undefined): void {
    const { origin = '', host = '' } = request.headers;
    if (isAllowed(request, path) && !isOriginOf(origin, host)) markAsOtherOrigin(request);
    checkOwn(request);
  }

  function explain(request: IncomingMessage, response: ServerResponse): void {
    const { origin, host = '' } = request.headers;
    response.setHeader('Access-Control-Allow-Origin', '*');
    try {
      check(request, ORIGIN_PATH);
      if (origin !== undefined && !isAllowed(request) && !isOriginOf(origin, host)) throw notAllowed(origin);
      response.writeHead(204, { 'Cache-Control': 'no-store' }).end();
    } catch (error) {
      void send(request, response, 403, { error: errorJson(callerError(error)) });
    }
  }

  return {
    check,
    answer(request, response, path) {
      const { method, headers } = request;
      if (allowed !== undefined && method === 'GET' && path === ORIGIN_PATH) {
        explain(request, response);
        return true;
      }
      if (!isAllowed(request, path)) return false;
      response.setHeader('Access-Control-Allow-Origin', headers.origin ?? '');
      response.setHeader('Vary', 'Origin');
      if (method !== 'OPTIONS') return false;
      response.writeHead(204, {
        'Access-Control-Allow-Methods': 'GET, POST, PUT, PATCH, DELETE',
        'Access-Control-Allow-Headers': headers['access-control-request-headers'] ?? 'Authorization, Content-Type',
        'Access-Control-Max-Age': PREFLIGHT_KEPT_S,
      });
      response.end();
      return true;
    },
  };
}

function notAllowed(origin: string): VedetteError {
  const advice = /^https?:/.test(origin)
    ? `start it with --allow-origin ${origin}`
    : 'a file or a sandboxed frame cannot be allowed, so serve the page over HTTP';
  const message = `the dashboard does not allow pages of the origin ${origin}; ${advice}`;
  return new VedetteError('PERMISSION_DENIED', message, { field: 'Origin' });
}
