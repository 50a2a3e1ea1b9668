// The statecharts of the running cluster. The processes are asked only while the page is open.
import { type Accessor, createMemo } from 'solid-js';
import { isSilent, type Past, withSilence } from '../../../../src/core/data/cluster/machine-past.ts';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer, createRouteAnswer } from '../../answers/read.ts';
import { request } from '../../parts/api.ts';
import { browserNow } from '../../parts/now.ts';
import { endedPast, faultsOf, KEPT_MS, silenceText, stagedFaults, takeAnswers, trackOf } from './live-tracks.ts';
import { victoriesIn } from './replaced.ts';
import { type Fault, isVote, type Message, type Source } from './source.ts';
import type { Track } from './track.ts';

const MACHINES_EVERY_MS = 500;
const MESSAGES_EVERY_MS = 1_000;
const FAULTS_EVERY_MS = 1_000;
/** Only a cluster of `vedette up` has faults. */
const NO_FAULTS_EVERY_MS = 60_000;
/** A request covers the time since the previous one, and at least this much more. */
const OVERLAP_MS = 2_000;
/** The dashboard keeps only votes for longer. Other messages to a broker that has died since would look lost. */
const PAIRED_MS = 8_000;

/** The result is rounded, so that the requests of several pages can share the answer of an agent. */
const timeSince = (askedAt: number): number =>
  Math.min(KEPT_MS, OVERLAP_MS * (1 + Math.ceil(Math.abs(Date.now() - askedAt) / OVERLAP_MS)));

/** Each answer continues the one before, so these questions have no name to share them by, and do not pause in a hidden tab. */
const CONTINUED = { inBackground: true, doubt: () => undefined };

function createMessages(): Accessor<readonly Message[]> {
  let askedAt = 0;
  const answer = createAnswer({
    ...CONTINUED,
    everyMs: MESSAGES_EVERY_MS,
    async ask(_, signal) {
      const began = Date.now();
      const withinMs = timeSince(askedAt);
      const { from, messages } = await request('GET /api/v1/messages', { query: { within: `${withinMs}ms` }, signal });
      askedAt = began;
      return { from, added: messages.filter((one) => isVote(one) || one.sentAt > from + withinMs - PAIRED_MS) };
    },
  });
  return createMemo((before: readonly Message[]) => {
    const { from = Infinity, added = [] } = lastValue(answer()) ?? {};
    return [...before.filter(({ sentAt }) => sentAt < from && sentAt > from - KEPT_MS), ...added];
  }, []);
}

/** The faults that the map has caused, and can cause. */
export const readFaults = () =>
  createRouteAnswer('GET /api/v1/faults', {
    everyMs: (last) => (last?.brokers.length === 0 ? NO_FAULTS_EVERY_MS : FAULTS_EVERY_MS),
  });

/** @param chosen a statechart to look for also among those that have ended. */
export function createLiveSource(chosen: Accessor<string | null> = () => null): Source {
  const pasts = new Map<string, Past>();
  let askedAt = 0;
  let lookedFor: string | null = null;

  async function findEnded(id: string | null, signal: AbortSignal, atMs: number): Promise<void> {
    if (id === null || id === lookedFor || pasts.has(id)) return;
    lookedFor = id;
    const detail = await request('GET /api/v1/machines/{id}', { params: { id }, signal }).catch(() => null);
    if (detail?.endedAt !== undefined) pasts.set(id, endedPast(detail, detail.endedAt, atMs));
  }

  async function askMachines(_: undefined, signal: AbortSignal) {
    if (pasts.size === 0)
      for (const lane of (await request('GET /api/v1/lanes', { signal })).lanes) pasts.set(lane.last.id, lane);
    const began = Date.now();
    const [list, { transitions }] = await Promise.all([
      request('GET /api/v1/machines', { signal }),
      request('GET /api/v1/transitions', { query: { within: `${timeSince(askedAt)}ms` }, signal }),
    ]);
    /** The time by which the dashboard's clock is ahead of the browser's. */
    const aheadMs = (list.at ?? began) - began;
    // A process that is back is asked next for all that it did meanwhile.
    askedAt = list.machines.flatMap(({ id }) => pasts.get(id) ?? []).some(isSilent) ? 0 : began;
    takeAnswers(pasts, list, transitions, { from: began + aheadMs, to: Date.now() + aheadMs });
    await findEnded(chosen(), signal, began + aheadMs);
    return { began, aheadMs, complete: list.complete };
  }

  const answer = createAnswer({ ...CONTINUED, everyMs: MACHINES_EVERY_MS, ask: askMachines });
  const staged = readFaults();
  const known = createMemo(() => {
    const now = answer();
    if ('reason' in now && now.reason !== '') {
      for (const [id, past] of pasts) pasts.set(id, withSilence(past));
      const problem = `All states are unknown, because the dashboard has not listed them: ${now.reason}`;
      return { pasts: [...pasts.values()], problem };
    }
    const all = [...pasts.values()];
    return { pasts: all, problem: lastValue(now)?.complete === false ? silenceText(all) : null };
  });
  const faults = createMemo((): Fault[] => [
    ...known().pasts.flatMap(faultsOf),
    ...stagedFaults(lastValue(staged())?.injected ?? []),
  ]);
  const tracks = createMemo((before: ReadonlyMap<string, Track>) => {
    const won = victoriesIn(known().pasts.map(({ last, transitions }) => ({ id: last.id, transitions })));
    const entryOf = (past: Past, { id } = past.last) => [id, trackOf(past, faults(), won(id), before.get(id))] as const;
    return new Map(known().pasts.map((past) => entryOf(past)));
  }, new Map());
  const now = () => browserNow() + (lastValue(answer())?.aheadMs ?? 0);

  return {
    isLive: true,
    title: 'Inspector',
    began: null,
    windowMs: 90_000,
    span: () => [now() - KEPT_MS, now()],
    faults,
    messages: createMessages(),
    tracks,
    answer,
    problem: () => known().problem,
    chart: (name) => request('GET /api/v1/charts/{name}', { params: { name } }),
    context: async (id) =>
      (await request('GET /api/v1/machines/{id}', { params: { id } })).context as Record<string, unknown>,
  };
}
