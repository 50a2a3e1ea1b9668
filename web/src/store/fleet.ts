// The list of hosts, and the states of a few.
import type { Accessor } from 'solid-js';
import { type Answer, lastValue } from '../answers/answer.ts';
import { createAnswer, createRouteAnswer, type Reading } from '../answers/read.ts';
import type { Json } from '../parts/api.ts';
import type { Host } from './host.ts';
import { fetchHosts } from './long-lists.ts';

export type HostList = Json<'HostList'>;

export interface Fleet {
  readonly list: Reading<HostList>;
  /** The last known hosts. Each keeps its object, so that its row stays. */
  readonly hosts: readonly Host[];
}

const EVERY_MS = 5_000;
const NO_HOSTS: readonly Host[] = [];

export function createFleet({ everyMs = EVERY_MS, isWanted = (): boolean => true } = {}): Fleet {
  const list = createAnswer({
    name: 'fleet',
    input: () => (isWanted() ? 'all' : null),
    ask: fetchHosts,
    everyMs,
    rowKey: 'hostId',
  });
  return {
    list,
    get hosts() {
      return lastValue(list())?.hosts ?? NO_HOSTS;
    },
  };
}

/** Asks only about these hosts, however large the fleet is. */
export const createHostStates = (hostIds: Accessor<readonly string[]>): Reading<HostList> =>
  createRouteAnswer('GET /api/v1/hosts', {
    call: () => (hostIds().length === 0 ? null : { query: { hosts: [...new Set(hostIds())].sort().join() } }),
    everyMs: EVERY_MS,
    keepsPrevious: true,
  });

/** True if newer answers fail to arrive. In a list that the brokers doubt, each host says for itself whether it is `current`. */
export const isOutdated = (answer: Answer<unknown>): boolean =>
  answer.state === 'old' && answer.sinceMs !== null && answer.reason !== '';
