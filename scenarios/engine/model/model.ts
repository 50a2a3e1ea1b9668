// A plain record of every sample that was sent to the cluster, and of its acknowledgement. The files beside this one compute answers from
// it in the most obvious way. They use nothing of the product's reader or evaluator.
//
// A sample that is on its way may or may not be in an answer. So whatever depends on it is unknown, and is not compared.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { Question } from './question.ts';

export type Labels = Readonly<Record<string, string>>;

/** A stale marker is `'stale'`. */
export type Value = number | 'stale';

export interface SeriesName {
  /** The id of the host, the metric and the labels, as rows have them. */
  readonly host: string;
  readonly metric: string;
  readonly labels: Labels;
  /** All its labels in PromQL. */
  readonly promql: Labels;
  /** False for the rows of agents, whose series end without a marker. */
  readonly isMarked: boolean;
}

export interface SentSample {
  readonly series: SeriesName;
  readonly time: Millis;
  readonly value: Value;
}

/** Its moments are by the stage's monotonic clock, and infinite until they have come. */
export interface Sample {
  readonly time: Millis;
  /** The value that was sent last, and all different ones that were sent. */
  value: Value;
  readonly values: Value[];
  readonly sentAt: Millis;
  /** The first acknowledgement of any value, and of the last one. */
  storedAt: Millis;
  ackedAt: Millis;
  sends: number;
  unanswered: number;
  /** True if two values were on their way together, so that either may have come last. */
  isRace: boolean;
}

export interface Series extends SeriesName {
  readonly key: string;
  /** Ordered by time. */
  readonly samples: Sample[];
}

export interface Model {
  readonly series: ReadonlyMap<string, Series>;
  /** The series for an answer that covers this moment. If a host was deleted since, all its samples are unknown. */
  seriesAt(moment: Millis): Series[];
  /** Questions about what is not recorded here, for the end of a run. Null if the answer is not known. */
  readonly lastQuestions: (() => Question | null)[];
  /** Notes series that a row has, perhaps without a value. Lists of series may have them. */
  declare(names: readonly SeriesName[]): void;
  /** Notes one attempt to send samples. @returns the function to call if they are acknowledged. */
  send(samples: readonly SentSample[]): () => void;
  /** Notes an attempt to delete a host, while nothing is sent for it. @returns the function to call if it is acknowledged. */
  delete(host: string): () => void;
}

export const labelsText = (labels: Labels): string =>
  `{${Object.keys(labels)
    .sort()
    .map((name) => `${name}=${JSON.stringify(labels[name])}`)
    .join(', ')}}`;

export const keyOf = (host: string, metric: string, labels: Labels): string => `${host} ${metric}${labelsText(labels)}`;

/** Rows, aggregates and subscriptions have neither NaN nor markers. */
export const isNumber = (value: Value): value is number => value !== 'stale' && !Number.isNaN(value);

/** True if an answer that covers everything acknowledged by this moment has the last value of the sample. */
export const isLastKnown = ({ ackedAt, isRace }: Sample, moment: Millis): boolean => ackedAt <= moment && !isRace;

interface Deletion {
  readonly host: string;
  ackedAt: Millis;
  /** The samples that it has removed, by the keys of their series. */
  readonly removed: Map<string, readonly Sample[]>;
}

const UNKNOWN = { storedAt: Number.POSITIVE_INFINITY, ackedAt: Number.POSITIVE_INFINITY, isRace: true };

/** Each sample of the result may be there or not, with any of the values that were sent for its time. */
function withRemoved(series: Series, deletions: readonly Deletion[]): Series {
  const own = deletions.filter(({ host }) => host === series.host);
  if (own.length === 0) return series;
  const byTime = new Map<Millis, Sample>();
  for (const sample of [...own.flatMap(({ removed }) => removed.get(series.key) ?? []), ...series.samples]) {
    const { values = [], sends = 0 } = byTime.get(sample.time) ?? {};
    const all = { values: [...values, ...sample.values], sends: sends + sample.sends };
    byTime.set(sample.time, { ...sample, ...UNKNOWN, ...all });
  }
  return { ...series, samples: [...byTime.values()].sort((a, b) => a.time - b.time) };
}

export function createModel(clock: Clock): Model {
  const series = new Map<string, Series>();
  const byName = new WeakMap<SeriesName, Series>();
  const deletions: Deletion[] = [];

  function seriesOf(name: SeriesName): Series {
    const key = keyOf(name.host, name.metric, name.labels);
    return cached(series, key, () => ({ ...name, key, samples: [] }));
  }

  function sampleOf({ series: name, time, value }: SentSample): Sample {
    const { samples } = cached(byName, name, seriesOf);
    const at = samples.findLastIndex((sample) => sample.time <= time);
    const found = samples[at];
    if (found?.time === time) return found;
    const never = Number.POSITIVE_INFINITY;
    const moments = { sentAt: clock.monotonic(), storedAt: never, ackedAt: never };
    const sample = { time, value, values: [value], ...moments, sends: 0, unanswered: 0, isRace: false };
    samples.splice(at + 1, 0, sample);
    return sample;
  }

  function note(sent: SentSample): Sample {
    const sample = sampleOf(sent);
    if (!Object.is(sample.value, sent.value)) {
      sample.value = sent.value;
      sample.ackedAt = Number.POSITIVE_INFINITY;
      sample.isRace ||= sample.unanswered > 0;
      if (!sample.values.includes(sent.value)) sample.values.push(sent.value);
    }
    sample.sends++;
    sample.unanswered++;
    return sample;
  }

  function remove(deletion: Deletion): void {
    deletion.ackedAt = clock.monotonic();
    for (const { host, key, samples } of series.values()) {
      if (host !== deletion.host) continue;
      const removed = samples.splice(0);
      deletion.removed.set(key, removed);
      // A request without an answer may still arrive.
      for (const sample of removed) if (sample.unanswered > 0) samples.push({ ...sample, ...UNKNOWN });
    }
  }

  return {
    series,
    lastQuestions: [],
    seriesAt(moment) {
      const later = deletions.filter(({ ackedAt }) => ackedAt > moment);
      return Array.from(series.values(), (one) => withRemoved(one, later));
    },
    delete(host) {
      const deletion = { host, ackedAt: Number.POSITIVE_INFINITY, removed: new Map() };
      deletions.push(deletion);
      return () => remove(deletion);
    },
    declare: (names) => names.forEach((name) => cached(byName, name, seriesOf)),
    send(sent) {
      const samples = sent.map(note);
      return () => {
        for (const sample of samples) {
          sample.unanswered--;
          sample.storedAt = Math.min(sample.storedAt, clock.monotonic());
          sample.ackedAt = Math.min(sample.ackedAt, clock.monotonic());
        }
      };
    },
  };
}
