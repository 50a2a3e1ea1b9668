// A viewer of the dashboard that subscribes to every sample, and whose messages the model checks.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { startRowWatcher } from '../run/row-watcher.ts';
import type { Stage } from '../run/stage.ts';
import { Cells, compare, type Comparison, type Expected } from './cells.ts';
import { isNumber, keyOf, type Sample, type Series } from './model.ts';
import { PREFIX, timeText } from './question.ts';

/** The things that the product may do to subscribers in a scenario. */
export interface Allowances {
  /** Entries leave the log early. */
  readonly gaps: boolean;
  /** Samples leave memory early. The brokers then do not recognize them if they are sent again. */
  readonly repeats: boolean;
}

/** A broker passes a sample on again only after a failure. If it is acknowledged within this time, and by the same leader, there was none. */
const QUICK_MS = 50;

function timesMax(
  { values, sends, sentAt, ackedAt }: Sample,
  mayRepeat: boolean,
  elections: readonly Millis[],
): number {
  if (!mayRepeat) return values.length === 1 ? 1 : sends;
  const isSmooth = ackedAt - sentAt < QUICK_MS && !elections.some((at) => at >= sentAt && at <= ackedAt);
  return sends === 1 && isSmooth ? 1 : Number.POSITIVE_INFINITY;
}

export interface Subscriber {
  /** Compares what has come so far with everything that was acknowledged. */
  check(series: readonly Series[], allowances: Allowances): Comparison;
  /** The gaps and errors that the dashboard reported. */
  readonly gaps: readonly string[];
  stop(): void;
}

export function startSubscriber(stage: Stage): Subscriber {
  const received = new Map<string, Map<Millis, number[]>>();
  /** A gap excuses the samples that were sent before it was reported. Its own times are of no use, because clocks may be wrong. */
  let gapAt = Number.NEGATIVE_INFINITY;
  const elections: Millis[] = [];
  const following = stage.changes.subscribe(({ at, term }) => {
    if (term !== undefined) elections.push(at);
  });
  const watcher = startRowWatcher(stage, 'every', `${PREFIX}*`, ({ op, frames = [] }) => {
    if (op === 'gap') gapAt = stage.clock.monotonic();
    for (const { hostId, timestamps, columns } of frames)
      for (const { metric, labels, values } of columns) {
        const own = cached(received, keyOf(hostId, metric, labels), () => new Map());
        values.forEach((value, row) => value === null || cached(own, timestamps[row] ?? 0, () => []).push(value));
      }
  });

  return {
    gaps: watcher.gaps,
    stop() {
      following.unsubscribe();
      watcher.stop();
    },
    check(series, { repeats }) {
      const [expected, got] = [new Cells<Expected>(), new Cells<number>()];
      for (const [key, own] of received) for (const [time, values] of own) got.set(key, time, values.at(-1) ?? 0);
      for (const { key, samples } of series)
        for (const sample of samples) {
          const { time, value, values, sentAt, ackedAt, isRace } = sample;
          if ((received.get(key)?.get(time)?.length ?? 0) > timesMax(sample, repeats, elections))
            got.twice ??= `${key} at ${timeText(time)}`;
          const mayLack = sentAt <= gapAt || ackedAt === Number.POSITIVE_INFINITY || !values.every(isNumber);
          if (!mayLack && !isRace && isNumber(value)) expected.set(key, time, value);
          else if (values.length === 1 && isNumber(value) && received.get(key)?.has(time))
            expected.set(key, time, value);
          else if (values.some(isNumber))
            expected.set(key, time, (came) => (came === undefined ? mayLack : values.includes(came)));
        }
      return compare(expected, got, 0);
    },
  };
}
