// Tokens, logins and the audit log over HTTP, on every broker.
import { firstValueFrom, race, Subject } from 'rxjs';
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { changed, fieldsOf, type Route } from '../../base/api/http-route.ts';
import { documentRoutes } from '../control/document-routes.ts';
import { completenessOf } from '../control/document-store.ts';
import type { ClusterAccess } from './cluster-access.ts';
import { hashOf, tokenKind, type Tokens } from './tokens.ts';
import { route } from '../../base/api/route.ts';

export function accessRoutes({ tokens, logins, audit, audited }: ClusterAccess, clock: Clock): Route[] {
  return [
    ...documentRoutes(tokenKind, {
      completeness: () => tokens.completeness(),
      list: () => tokens.list(),
      remove: (id) => tokens.remove(id),
    }),
    route('POST /api/v1/tokens', async ({ body }) => {
      const token = await tokens.create(body);
      return changed(token, `created the token ${token.id}: ${JSON.stringify(body)}`);
    }),
    route('GET /api/v1/tokens/known', async ({ query }) => {
      // The role `rules` is only for brokers.
      const known = () => tokens.all.filter((one) => one.role !== 'rules');
      // The ids are enough for a version, because tokens are only added or removed, never changed.
      const versionOf = () =>
        tokens.areLoaded
          ? hashOf(
              known()
                .map(({ id }) => id)
                .join(),
            )
          : '';
      const callerVersion = query.get('version');
      const waitMs = query.get('long') === 'true' ? limits.access.longestPollMs : limits.access.longPollMs;
      if (callerVersion === versionOf()) await untilChanged(tokens, clock, waitMs);
      const { complete: isCurrent } = await completenessOf({ caughtUp: tokens.caughtUp, clock });
      const version = versionOf();
      return { version, tokens: version === callerVersion ? [] : known(), isCurrent, index: tokens.index() };
    }),
    route('POST /api/v1/tokens/used', ({ body }) => {
      // A check by the schema would load zod into every broker whose dashboard somebody opens.
      const { ids } = fieldsOf(body);
      if (!Array.isArray(ids)) throw invalidArgument('ids', 'ids must be a list of the ids of tokens');
      for (const id of ids) if (typeof id === 'string') tokens.noteUse(id);
      return {};
    }),
    route('POST /api/v1/logins/links', async ({ body }) => {
      const link = await logins.createLink(body);
      return changed(link, `created the link ${link.id}: ${JSON.stringify(body)}`);
    }),
    route('POST /api/v1/logins/redeem', ({ body: { code } }) => logins.redeem(code)),
    route('POST /api/v1/logins/end', async ({ caller }) => {
      if (caller?.person === undefined || caller.tokenId === null) return {};
      const { name: who, tokenId } = caller;
      const run = () => tokens.remove(tokenId);
      await audited({ who, request: 'a logout', isLogin: true, run, describe: () => 'logged out' });
      return {};
    }),
    route('GET /api/v1/audit', async () => {
      const { complete, incompleteReason = '' } = await tokens.completeness();
      return { changes: audit(), ...(!complete && { complete, incompleteReason }) };
    }),
  ];
}

/** Resolves when the tokens change, or after `waitMs`. */
async function untilChanged(tokens: Tokens, clock: Clock, waitMs: number): Promise<void> {
  const timeout = new Subject<void>();
  const timer = clock.after(waitMs, () => timeout.next());
  await firstValueFrom(race(tokens.changes, timeout), { defaultValue: undefined });
  timer.cancel();
}
