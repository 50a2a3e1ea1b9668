// Compares the brokers' rows of all hosts with Redis, some at a time. If `isRepairing`, it also rewrites rows that differ.
//
//   all hosts ──▶ compare ──▶ same: done
//                   ▲    └──▶ different, or not read ──▶ repair ──▶ wait ──┐
//                   └──────────────────────────────────────────────────────┘
//
// Hosts that differ are compared again before they are repaired or reported: a late row may have arrived just then. Hosts that could not be
// read are tried again as well, so one slow answer does not end the comparison. There are at most `ROUNDS` rounds.
import { describeError } from '../../../core/base/errors.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { forEachConcurrently } from '../../../streams/concurrency.ts';
import { type Comparison, type createComparison, type Difference, differs, type Range } from './compare.ts';

export interface Findings {
  /** The number of seconds that were compared, summed over all hosts. */
  readonly seconds: number;
  /** The number of hosts that were rewritten, and no longer differ. */
  readonly repaired: number;
  readonly differences: readonly Difference[];
  /** Hosts that could not be compared, with the reasons. */
  readonly unread: readonly { readonly host: HostId; readonly reason: string }[];
}

export interface CompareHostsPorts extends ReturnType<typeof createComparison> {
  readonly hosts: readonly HostId[];
  readonly isRepairing: boolean;
  /** The range to compare now. */
  readonly range: () => Range;
  /** Resolves when it is time for the next round. */
  readonly pause: () => Promise<void>;
  readonly progress: (text: string) => void;
  /** Rejects if the comparison or repair of one host takes too long. */
  readonly withTimeout: <T>(result: Promise<T>) => Promise<T>;
}

const HOSTS_AT_ONCE = 4;
/** The leader of a shard may need some seconds to write a host again, and a broker may not respond at first. */
const ROUNDS = 8;
/** Without repair, enough rounds to see that a difference does not disappear by itself. */
const ROUNDS_TO_VERIFY = 3;

export async function compareHosts(ports: CompareHostsPorts): Promise<Findings> {
  const { hosts, isRepairing, compare, repair, range, pause, progress, withTimeout } = ports;
  const seconds = new Map<HostId, number>();
  const rewritten = new Set<HostId>();
  let remaining = hosts;
  for (let round = 1; ; round++) {
    const currentRange = range();
    const different: Comparison[] = [];
    const unread: Findings['unread'][number][] = [];
    await forEachConcurrently(remaining, HOSTS_AT_ONCE, async (host, at) => {
      progress(`${round === 1 ? 'comparing' : 'checking again'} host ${at + 1} of ${remaining.length}: ${host}`);
      try {
        const comparison = await withTimeout(compare(host, currentRange));
        if (!seconds.has(host)) seconds.set(host, comparison.seconds);
        if (!differs(comparison)) return;
        if (isRepairing && round > 1) {
          await withTimeout(repair(comparison));
          rewritten.add(host);
        }
        different.push(comparison);
      } catch (error) {
        unread.push({ host, reason: describeError(error) });
      }
    });
    remaining = [...different, ...unread].map(({ host }) => host);
    if (remaining.length === 0 || round >= (isRepairing || unread.length > 0 ? ROUNDS : ROUNDS_TO_VERIFY)) {
      return {
        seconds: [...seconds.values()].reduce((sum, some) => sum + some, 0),
        repaired: [...rewritten].filter((host) => !remaining.includes(host)).length,
        differences: different
          .map(({ host, missing, different: changed, extra }) => ({ host, missing, different: changed, extra }))
          .sort(byHost),
        unread: unread.sort(byHost),
      };
    }
    await pause();
  }
}

const byHost = (a: { readonly host: HostId }, b: { readonly host: HostId }): number => (a.host < b.host ? -1 : 1);
