// The periods in which a host's shard had no leader, so that rows had to wait at the host. The periods are derived from the recent
// transitions of the shard's members: `BROKER/raft/shard-N` of `GET /api/v1/machines/{id}`.
import type { Accessor } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { request } from '../../parts/api.ts';
import { type Leaderless, leaderless } from '../../parts/elections.ts';

const ASK_EVERY_MS = 10_000;

const NONE: readonly Leaderless[] = [];

async function ask(shard: number, signal: AbortSignal): Promise<readonly Leaderless[]> {
  const group = `shard-${shard}`;
  const { machines } = await request('GET /api/v1/machines', { query: { kind: 'raft', q: group }, signal });
  const members = machines.filter(({ id }) => id.endsWith(`/raft/${group}`));
  const details = await Promise.all(
    members.map(({ id }) => request('GET /api/v1/machines/{id}', { params: { id }, signal })),
  );
  return leaderless(
    details.map(({ transitions }) => transitions),
    Date.now(),
  );
}

/** The periods that are known. Members keep only their latest transitions, so earlier ones are missing. */
export function useLeaderless(shard: Accessor<number | null>, everyMs = ASK_EVERY_MS): Accessor<readonly Leaderless[]> {
  const times = createAnswer({ name: 'times without a leader', input: shard, ask, everyMs });
  return () => lastValue(times()) ?? NONE;
}
