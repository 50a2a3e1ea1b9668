// The last minutes of the hosts that a page draws. One subscription brings their new rows, and a request those from before it. So when a host
// joins the others, only its own past is read.
import {
  type Accessor,
  batch,
  createEffect,
  createMemo,
  createSignal,
  on,
  onCleanup,
  type Signal,
  untrack,
} from 'solid-js';
import { cached } from '../../../src/core/base/cached.ts';
import { isSameJson } from '../../../src/core/base/collections.ts';
import { type Answer, lastValue } from '../answers/answer.ts';
import { createAnswer } from '../answers/read.ts';
import { type Json, request } from '../parts/api.ts';
import { linkState, noteNewestRow, subscribe, type SubscriptionHandlers } from '../stream/connection.ts';
import { createHostRows, type HostRows, rowsOf } from './host-rows.ts';

export interface LiveRows {
  /** It is reactive, and returns the same object each time. */
  rowsOf(hostId: string): HostRows;
  /** True while the rows of a host are complete, and are kept up to date. */
  isFollowed(hostId: string): boolean;
  /** Says why rows are missing. */
  readonly answer: Accessor<Answer<unknown>>;
}

interface Wanted {
  readonly hostIds: Accessor<readonly string[]>;
  readonly metrics: readonly string[];
  readonly seconds: number;
  /** Called when one of the hosts has changed its state. */
  readonly onEvent: () => void;
}

/** The subscription begins this long ago, so that it overlaps with the request, and with the subscription that it replaces. */
const OVERLAP_MS = 4_000;
/** The limit of one subscription. */
const NAMES_MAX = 200;
const FEW_HOSTS = 12;
const DRAW_EVERY_MS = 400;
/** Asking again would not help. Such a host is drawn from the rows that arrive. */
const WITHOUT_PAST = ['NOT_FOUND', 'RESOURCE_EXHAUSTED'];

type Results = Json<'BatchResults'>['results'];

const doubtAbout = (results: Results): string | undefined =>
  results
    .map((result) => {
      if ('response' in result) return result.response.incompleteReason;
      return WITHOUT_PAST.includes(result.error.code) ? undefined : result.error.message;
    })
    .find(Boolean);

export function createLiveRows({ hostIds, metrics, seconds, onEvent }: Wanted): LiveRows {
  const wanted = createMemo(() => hostIds().toSorted(), [], { equals: isSameJson });
  const hosts = new Map<string, Signal<HostRows>>();
  const signalOf = (hostId: string) =>
    cached(hosts, hostId, () => createSignal(createHostRows(seconds), { equals: false }));
  const [filled, setFilled] = createSignal<ReadonlySet<string>>(new Set());
  const [refusal, setRefusal] = createSignal('');
  const undrawn = new Set<string>();

  function draw(): void {
    const changed = [...undrawn];
    undrawn.clear();
    batch(() => changed.forEach((hostId) => signalOf(hostId)[1]((rows) => rows)));
  }
  function add(part: Parameters<HostRows['add']>[0]): void {
    untrack(signalOf(part.hostId)[0]).add(part);
    undrawn.add(part.hostId);
  }

  const handlers: SubscriptionHandlers = {
    data({ rows, events }) {
      // Rows of many hosts arrive all the time, so the page is updated once for all of them, and not while it is hidden.
      if (undrawn.size === 0 && rows.length > 0)
        if (wanted().length <= FEW_HOSTS) requestAnimationFrame(draw);
        else setTimeout(() => requestAnimationFrame(draw), DRAW_EVERY_MS);
      rows.forEach(add);
      if (events.some(({ kind }) => kind === 'host')) onEvent();
    },
    gap: () => setFilled(new Set<string>()),
    error: (_code, message) => setRefusal(message),
  };
  createEffect(
    on(wanted, (ids) => {
      setRefusal('');
      setFilled((before) => new Set(ids.filter((hostId) => before.has(hostId))));
      const options = { metrics, delivery: 'latest', backfillMs: OVERLAP_MS, events: true } as const;
      for (let from = 0; from < ids.length; from += NAMES_MAX)
        onCleanup(subscribe({ hosts: ids.slice(from, from + NAMES_MAX), ...options }, handlers));
    }),
  );
  // A subscription that has waited for its connection begins later than it was meant to.
  createEffect(on(linkState, (state, before) => (before === 'lost' && setFilled(new Set<string>()), state)));

  const past = createAnswer({
    name: 'recent rows',
    input() {
      const missing = wanted().filter((hostId) => !filled().has(hostId));
      return missing.length === 0 || linkState() === 'connecting' ? null : { missing, metrics, seconds };
    },
    async ask({ missing }, signal) {
      const requests = missing.map((hostId) => ({ hostId, metrics: metrics.join(), start: `-${seconds}s` }));
      const { results } = await request('POST /api/v1/query/batch', { body: { requests }, signal });
      return { missing, results };
    },
    doubt: ({ results }) => doubtAbout(results),
  });
  createEffect(
    on(past, (answer) => {
      const { missing = [], results = [] } = lastValue(answer) ?? {};
      const rows = results.flatMap((result) => ('response' in result ? [rowsOf(result.response)] : []));
      rows.forEach(add);
      noteNewestRow(rows);
      draw();
      if (answer.state === 'fresh') setFilled((before) => new Set([...before, ...missing]));
    }),
  );

  return {
    rowsOf: (hostId) => signalOf(hostId)[0](),
    isFollowed: (hostId) => filled().has(hostId) && refusal() === '',
    answer: () => (refusal() === '' ? past() : { state: 'failed', reason: refusal() }),
  };
}
