// The routes of a dashboard that everybody may open. Each answer is drawn and compressed once, and then sent to all visitors.
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { cached } from '../../../core/base/cached.ts';
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { checkKind } from '../../../core/features/checks/stored-check.ts';
import { statusPageKind } from '../../../core/features/status-pages/status-page.ts';
import { reply, type Route } from '../../base/api/http-route.ts';
import { relayRoute } from '../../base/api/route.ts';
import type { RouteKey } from '../../base/api/table/routes.ts';
import { drawBadge, drawMessage, drawPage } from './draw-page.ts';
import { type PublicStatus, publicStatus } from './public-status.ts';
import { SCRIPT } from './script.ts';
import { type Copy, createStatusCache, type StatusPorts } from './status-cache.ts';

export interface PublicPages {
  readonly routes: readonly Route[];
  /** Wraps a route of the dashboard, so that a change of a page through it shows at once. */
  watch(route: Route): Route;
  stop(): void;
}

const HTML = 'text/html; charset=utf-8';
const SCRIPT_HASH = createHash('sha256').update(SCRIPT).digest('base64');
const HEADERS = {
  'Content-Security-Policy': `default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'sha256-${SCRIPT_HASH}'; connect-src 'self'`,
  'X-Content-Type-Options': 'nosniff',
  'Access-Control-Allow-Origin': '*',
  Vary: 'Accept-Encoding',
};

export function createPublicPages(ports: StatusPorts): PublicPages {
  const cache = createStatusCache(ports);

  function serve(
    key: RouteKey,
    contentType: string,
    draw: (status: PublicStatus, name: string, now: Millis) => string,
  ): Route {
    const drawn = new WeakMap<Copy, Map<string, { atMs: Millis; plain: Buffer; zipped: Buffer }>>();
    return relayRoute(key, async ({ params: { name = '' }, headers }) => {
      const copy = await cache.visit(name);
      const { statesMs } = limits.statusPages.busy;
      // The cause would name brokers.
      if (copy === null) throw unavailable('the status is not available now', statesMs);
      const page = copy.pages.get(name);
      if (page === undefined) throw new VedetteError('NOT_FOUND', 'there is no such status page');
      const [now, answers] = [ports.clock.now(), cached(drawn, copy, () => new Map())];
      if (Math.abs(now - (answers.get(name)?.atMs ?? now)) > statesMs) answers.delete(name);
      const { plain, zipped } = cached(answers, name, () => {
        const text = draw(publicStatus(page, copy.histories, copy.updatedMs, now), name, now);
        return { atMs: now, plain: Buffer.from(text), zipped: gzipSync(text) };
      });
      return /\bgzip\b/.test(String(headers['accept-encoding']))
        ? reply({ status: 200, contentType, body: zipped, headers: { ...HEADERS, 'Content-Encoding': 'gzip' } })
        : reply({ status: 200, contentType, body: plain, headers: HEADERS });
    });
  }

  return {
    routes: [
      {
        ...serve('GET /status/{name}', HTML, drawPage),
        describeError: (message) => ({ body: drawMessage(message), contentType: HTML }),
      },
      serve('GET /status/{name}/status.json', 'application/json; charset=utf-8', (status) => JSON.stringify(status)),
      serve('GET /status/{name}/badge.svg', 'image/svg+xml', drawBadge),
    ],
    watch: (route) =>
      route.method === 'GET' ||
      !(
        route.path.startsWith(statusPageKind.path) ||
        (route.method === 'DELETE' && route.path.startsWith(checkKind.path))
      )
        ? route
        : { ...route, handle: (request) => Promise.resolve(route.handle(request)).finally(cache.expire) },
    stop: cache.stop,
  };
}
