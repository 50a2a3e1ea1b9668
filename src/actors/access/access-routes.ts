// Tokens and the audit log over HTTP, on every broker.
import { firstValueFrom, race, Subject } from 'rxjs';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import { changed, type Route } from '../api/http-route.ts';
import { documentRoutes } from '../control/document-routes.ts';
import { completenessOf } from '../control/document-store.ts';
import type { ClusterAccess } from './cluster-access.ts';
import { hashOf, tokenKind, type Tokens } from './tokens.ts';
import { route } from '../api/route.ts';

export function accessRoutes({ tokens, audit }: Pick<ClusterAccess, 'tokens' | 'audit'>, clock: Clock): Route[] {
  return [
    ...documentRoutes(tokenKind, {
      completeness: () => tokens.completeness(),
      list: () => tokens.all.map(({ hash: _, ...token }) => token),
      remove: (id) => tokens.remove(id),
    }),
    route('POST /api/v1/tokens', async ({ body }) => {
      const token = await tokens.create(body);
      return changed(token, `created the token ${token.id}: ${JSON.stringify(body)}`);
    }),
    route('GET /api/v1/tokens/known', async ({ query }) => {
      const callerVersion = query.get('version');
      const waitMs = query.get('long') === 'true' ? limits.access.longestPollMs : limits.access.longPollMs;
      if (callerVersion === versionOf(tokens)) await untilChanged(tokens, clock, waitMs);
      const { complete: isCurrent } = await completenessOf({ caughtUp: tokens.caughtUp, clock });
      const version = versionOf(tokens);
      return { version, tokens: version === callerVersion ? [] : tokens.all, isCurrent, index: tokens.index() };
    }),
    route('GET /api/v1/audit', () => ({ changes: audit() })),
  ];
}

/** The ids are enough for a version, because tokens are only added or revoked, never changed. */
const versionOf = ({ areLoaded, all }: Tokens): string => (areLoaded ? hashOf(all.map(({ id }) => id).join()) : '');

/** Resolves when the tokens change, or after `waitMs`. */
async function untilChanged(tokens: Tokens, clock: Clock, waitMs: number): Promise<void> {
  const timeout = new Subject<void>();
  const timer = clock.after(waitMs, () => timeout.next());
  await firstValueFrom(race(tokens.changes, timeout), { defaultValue: undefined });
  timer.cancel();
}
