// The rows and facts of one host. Live rows are added as they arrive, and older ones are loaded when they are viewed.
import { type Accessor, createEffect, createMemo, createSignal, on, onCleanup } from 'solid-js';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { unlessGone } from '../../answers/change.ts';
import { createAnswer } from '../../answers/read.ts';
import type { Range, TimeView } from '../../charts/time-view.ts';
import { type Json, request } from '../../parts/api.ts';
import { isOutdated } from '../../store/fleet.ts';
import type { Loaded } from '../../store/gaps.ts';
import type { Host } from '../../store/host.ts';
import { createHostRows, type HostRows, rowsOf, type Table } from '../../store/host-rows.ts';
import { type SubscribeOptions, serverNow, subscribe } from '../../stream/connection.ts';
import { askColumns, askExtremes, askPast, type Extremes } from './past.ts';
import { useStepped } from './stepped.ts';

/** The page has every row of this many seconds up to the host's last one. Older rows are requested in steps when they are viewed. */
const LIVE_SECONDS = 15 * 60;
/** The stream starts this far in the past. Earlier rows come from a single request, whose answer may be this old without leaving a gap. */
const STREAMED_SECONDS = 60;
const RELOAD_MS = 5_000;
const NO_ROWS = createHostRows(0);

/** The rows of a range that are known so far. */
export interface Seen {
  readonly table: Table;
  /** Undefined until the requested rows have arrived. */
  readonly loaded: Loaded | undefined;
  readonly extremes: Extremes;
  /** Only if it is fresh, the table has all rows that there are. */
  readonly answer: Answer<unknown>;
}

export interface HostSource {
  readonly rows: HostRows;
  /** Changes when rows have arrived. */
  readonly version: Accessor<number>;
  /** Null if the cluster does not know this host. */
  readonly answer: Accessor<Answer<Host | null>>;
  /** The last known facts. If they are old, the host is not `current`. */
  readonly host: Accessor<Host | null>;
  /** The reason why the subscription was refused. */
  readonly problem: Accessor<string | null>;
  /** True if the range begins before the live rows. */
  isPast(range: Range): boolean;
  /** The rows of the visible range that are known so far, as they change. */
  within(view: TimeView): Accessor<Seen>;
}

/** The rows up to the host's last one, however long ago that was. A stream sends the oldest rows first, so the newest ones would appear late. */
async function askLastRows(hostId: string, metrics: string): Promise<Json<'HostMetrics'> | null> {
  // A request without a range returns the newest row.
  const newest = await askColumns(hostId, { metrics }).catch(unlessGone);
  const last = newest?.timestamps.at(-1);
  if (last === undefined) return newest ?? null;
  // The range goes on after that row, so that the answer says if later ones were lost, as after a restore.
  return askColumns(hostId, { metrics, start: `${last - LIVE_SECONDS * 1000}`, end: `${last + LIVE_SECONDS * 1000}` });
}

/**
 * @param metrics the selectors of the series to load; if empty, all are loaded.
 * @param liveOnly those of further series, whose past is loaded in another way.
 */
export function createHostSource(
  hostId: string,
  metrics: readonly string[],
  liveOnly: readonly string[] = [],
): HostSource {
  const live = [...metrics, ...liveOnly];
  const rows = createHostRows(LIVE_SECONDS + 60);
  const [version, setVersion] = createSignal(0);
  const [problem, setProblem] = createSignal<string | null>(null);
  const [gaps, setGaps] = createSignal(0);
  const changed = () => setVersion((count) => count + 1);

  const answer = createAnswer({
    name: 'host',
    input: () => hostId,
    ask: async (id, signal) =>
      (await request('GET /api/v1/hosts/{id}', { params: { id }, signal }).catch(unlessGone)) ?? null,
    everyMs: RELOAD_MS,
    doubt: (found) => (found?.current === false ? 'its shard has no leader that answers' : undefined),
  });
  const host = createMemo(() => {
    const last = lastValue(answer()) ?? null;
    return last !== null && isOutdated(answer()) ? { ...last, current: false } : last;
  });
  const isUnknown = createMemo(() => lastValue(answer()) === null);
  const recent = createAnswer({
    name: 'last rows',
    input: () => (isUnknown() ? null : { hostId, live, gaps: gaps() }),
    ask: () => askLastRows(hostId, live.join()),
  });
  createEffect(
    on(recent, (found) => {
      const last = lastValue(found);
      if (last && last.timestamps.length > 0) rows.add(rowsOf(last));
      changed();
    }),
  );

  const options: SubscribeOptions = {
    hosts: [hostId],
    metrics: live,
    delivery: 'every',
    backfillMs: STREAMED_SECONDS * 1000,
    events: true,
  };
  const unsubscribe = subscribe(options, {
    data(message) {
      for (const part of message.rows) rows.add(part);
      if (message.rows.length > 0) changed();
      if (message.events.some(({ subject }) => subject === hostId)) void answer.refresh();
    },
    gap: () => setGaps((count) => count + 1),
    error: (_code, message) => setProblem(message),
  });
  onCleanup(unsubscribe);

  function isPast([from]: Range): boolean {
    version();
    const last = rows.times.at(-1) ?? (recent().state === 'loading' ? Number.NEGATIVE_INFINITY : serverNow() / 1000);
    return from < last - LIVE_SECONDS - 1;
  }

  function within(view: TimeView): Accessor<Seen> {
    const isWanted = createMemo(() => isPast(view.range()));
    const steps = { isWanted, leastStep: 1, before: 0 };
    const past = useStepped(view, async (asked) => ({ rows: await askPast(hostId, metrics.join(), asked), asked }), {
      ...steps,
      doubt: (found) => found.rows.doubt,
    });
    const extremes = useStepped(view, (asked) => askExtremes(hostId, asked), steps);
    return createMemo((): Seen => {
      version();
      const [from, to] = view.range();
      if (!isWanted()) {
        const loaded = recent().state === 'fresh' ? { start: from, step: 0 } : undefined;
        return { table: rows.between(from, to), loaded, extremes: [], answer: recent() };
      }
      // Until older rows have arrived, the first live row must not be shown as the newest one of a past day.
      const meanwhile = (rows.times[0] ?? 0) > to ? NO_ROWS : rows;
      return {
        table: (past.value()?.rows ?? meanwhile).between(from, to),
        loaded: past.value()?.asked,
        extremes: extremes.value() ?? [],
        answer: past.answer(),
      };
    });
  }

  return { rows, version, answer, host, problem, isPast, within };
}
