// The periods in which a host's shard had no leader, so that rows had to wait at the host. The periods are derived from the recent
// transitions of the shard's members: `BROKER/raft/shard-N` of `GET /api/v1/machines/{id}`.
import { type Accessor, createEffect, createSignal, onCleanup } from 'solid-js';
import { request } from '../../parts/api.ts';
import { isLeading, type Transition } from '../../parts/elections.ts';
import type { Gap } from '../../store/gaps.ts';

const ASK_EVERY_MS = 10_000;
/** Failed elections with no more time than this between them count as one time without a leader. */
const BETWEEN_ELECTIONS_MS = 3_000;

const isCandidate = (state: string) => /candidate/i.test(state);

/** The times in which a member was in a state. If it is in that state now, the last one ends at `now`. */
function timesIn(transitions: readonly Transition[], isIn: (state: string) => boolean, now: number): Gap[] {
  const times: Gap[] = [];
  let since = transitions[0] !== undefined && isIn(transitions[0].from) ? Number.NEGATIVE_INFINITY : null;
  for (const { at, to } of transitions) {
    if (isIn(to)) since ??= at;
    else if (since !== null) {
      times.push([since, at]);
      since = null;
    }
  }
  return since === null ? times : [...times, [since, now]];
}

/** The times in which a member stood for election and none led. In milliseconds, in order. */
export function leaderless(members: readonly (readonly Transition[])[], now: number): Gap[] {
  const led = members
    .flatMap((transitions) => timesIn(transitions, isLeading, Number.POSITIVE_INFINITY))
    .sort(([a], [b]) => a - b)
    // A frozen leader learns late that it was replaced, so its time ends when the next leader's begins.
    .map(([start, end], at, all): Gap => [start, Math.min(end, all[at + 1]?.[0] ?? end)]);
  const elections = members.flatMap((transitions) => timesIn(transitions, isCandidate, now)).sort(([a], [b]) => a - b);
  const merged: [number, number][] = [];
  for (const [from, to] of elections) {
    // Ignore a member that was cut off and stood for election while another one kept leading.
    if (!Number.isFinite(from) || led.some(([start, end]) => start < from && to + BETWEEN_ELECTIONS_MS < end)) continue;
    const last = merged.at(-1);
    const isOne = last !== undefined && from - last[1] < BETWEEN_ELECTIONS_MS;
    if (isOne && !led.some(([start]) => start >= last[1] && start < from)) last[1] = Math.max(last[1], to);
    else merged.push([from, to]);
  }
  return merged;
}

/** Polled while the page is open. Members keep only their latest transitions, so earlier times are missing. */
export function useLeaderless(shard: Accessor<number | null>, everyMs = ASK_EVERY_MS): Accessor<readonly Gap[]> {
  const [times, setTimes] = createSignal<readonly Gap[]>([]);

  async function ask(group: string): Promise<void> {
    const { machines } = await request('GET /api/v1/machines', { query: { kind: 'raft', q: group } });
    const members = machines.filter(({ id }) => id.endsWith(`/raft/${group}`));
    const details = await Promise.all(
      members.map(({ id }) => request('GET /api/v1/machines/{id}', { params: { id } })),
    );
    setTimes(
      leaderless(
        details.map(({ transitions }) => transitions),
        Date.now(),
      ),
    );
  }

  createEffect(() => {
    const number = shard();
    if (number === null) return;
    // If a broker does not answer, the next poll asks it again.
    const askNow = () => void ask(`shard-${number}`).catch(() => {});
    const timer = setInterval(askNow, everyMs);
    askNow();
    onCleanup(() => clearInterval(timer));
  });
  return times;
}
