// The periods in which a host's shard had no leader, so that rows had to wait at the host. The periods are derived from the recent
// transitions of the shard's members: `BROKER/raft/shard-N` of `GET /api/v1/machines/{id}`, and from the times in which their brokers did not
// answer the dashboard: `GET /api/v1/lanes`.
import type { Accessor } from 'solid-js';
import { isSilent } from '../../../../src/core/data/cluster/machine-past.ts';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { request } from '../../parts/api.ts';
import { type Leaderless, leaderless } from '../../parts/elections.ts';
import { processOf } from '../inspector/track.ts';

const ASK_EVERY_MS = 10_000;

const NONE: readonly Leaderless[] = [];

async function ask(shard: number, signal: AbortSignal): Promise<readonly Leaderless[]> {
  const group = `shard-${shard}`;
  const [{ machines, complete }, { lanes }] = await Promise.all([
    request('GET /api/v1/machines', { query: { kind: 'raft', q: group }, signal }),
    request('GET /api/v1/lanes', { signal }),
  ]);
  const members = machines.filter(({ id }) => id.endsWith(`/raft/${group}`));
  const details = await Promise.all(
    members.map(({ id }) => request('GET /api/v1/machines/{id}', { params: { id }, signal })),
  );
  const pasts = new Map(details.map(({ id, transitions }) => [processOf(id), transitions]));
  // A broker that does not answer may be a member, too.
  const silent = complete ? [] : lanes.filter(isSilent).map(({ last }) => processOf(last.id));
  const brokers = [...new Set([...pasts.keys(), ...silent])];
  const now = Date.now();
  const gapsOf = (broker: string) => lanes.find(({ last }) => processOf(last.id) === broker)?.gaps ?? [];
  return leaderless(
    brokers.map((broker) => pasts.get(broker) ?? []),
    now,
    brokers.map((broker) => gapsOf(broker).map(({ from, to }) => [from, to ?? now] as const)),
  );
}

/** The periods that are known. Members keep only their latest transitions, so earlier ones are missing. */
export function useLeaderless(shard: Accessor<number | null>, everyMs = ASK_EVERY_MS): Accessor<readonly Leaderless[]> {
  const times = createAnswer({ name: 'times without a leader', input: shard, ask, everyMs });
  return () => lastValue(times()) ?? NONE;
}
