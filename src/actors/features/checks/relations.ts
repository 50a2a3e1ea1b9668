// Says to which host a check belongs, and warns of a `host` or a `dependsOn` that has no effect.
import type { Check } from '../../../core/features/checks/check.ts';
import { type FindHost, hostFinder, ownerOf } from '../../../core/features/checks/owner.ts';
import type { StoredCheck } from '../../../core/features/checks/stored-check.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withTimeout } from '../../../streams/time/with-timeout.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { createFetchHosts } from '../../query/queries/fetch-hosts.ts';

export interface Relations {
  /** Reads the hosts, unless that was done a moment ago, and has found the host of a check that is saved. It never rejects. */
  refresh(saved?: Pick<Check, 'host'>): Promise<void>;
  ownerOf(check: Check): string;
  warningsAbout(name: string, check: Check): string[];
}

const FRESH_MS: Millis = 10_000;
/** The states of checks must not wait for a shard that has no leader. */
const WAIT_MS: Millis = 500;

function dependsOnItself(name: string, check: Check, checks: ReadonlyMap<string, StoredCheck>): boolean {
  const parents = new Set(check.dependsOn);
  for (const parent of parents) for (const next of checks.get(parent)?.check.dependsOn ?? []) parents.add(next);
  return parents.has(name);
}

export function createRelations(
  pool: QueryPool,
  clock: Clock,
  checks: () => ReadonlyMap<string, StoredCheck>,
): Relations {
  const fetchHosts = createFetchHosts(pool);
  let findHost: FindHost = () => '';
  /** Null while some hosts may be missing. */
  let ids: readonly string[] | null = null;
  let readAt = Number.NEGATIVE_INFINITY;

  async function read(): Promise<void> {
    readAt = clock.monotonic();
    const answer = await fetchHosts([]).catch(() => null);
    if (answer !== null) findHost = hostFinder(answer.hosts);
    ids = answer?.complete ? answer.hosts.map(({ hostId }) => hostId) : null;
  }

  return {
    async refresh(saved) {
      const host = saved?.host;
      const isFresh = clock.monotonic() - readAt < FRESH_MS && (!host || findHost(host) !== '');
      if (!isFresh && (saved !== undefined || checks().size > 0))
        await withTimeout(clock, WAIT_MS, 'the hosts', read()).catch(() => {});
    },
    ownerOf: (check) => ownerOf(check, findHost),
    warningsAbout(name, check) {
      const { host = '', dependsOn = [] } = check;
      const unknown = dependsOn.filter((parent) => parent !== name && !checks().has(parent));
      return [
        ...(host !== '' && ids !== null && findHost(host) === ''
          ? [`host: there is no host ${JSON.stringify(host)}${didYouMean(host, ids, '')}`]
          : []),
        ...unknown.map(
          (parent) => `dependsOn: there is no check ${parent}${didYouMean(parent, [...checks().keys()], '')}`,
        ),
        ...(dependsOnItself(name, check, checks())
          ? [`dependsOn leads back to ${name}; if all checks of such a cycle are down, none of them is held back`]
          : []),
      ];
    },
  };
}
