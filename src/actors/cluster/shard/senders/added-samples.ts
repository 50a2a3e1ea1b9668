// The data points in a record of OTLP, and the samples that the leader adds to them or gives further labels (senders.ts).
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { emptyHistogram } from '../../../../core/data/histograms/arithmetic.ts';
import { histogramsIn } from '../../../../core/data/histograms/in-records.ts';
import {
  COUNT_PART,
  definitionOfPart,
  PartJoiner,
  partOf,
  splitHistogram,
} from '../../../../core/data/histograms/parts.ts';
import type { InternSchema } from '../../../../core/data/model/frame-check.ts';
import type { SampleRecord, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { identityOf } from '../../../../core/data/prometheus/selector.ts';
import type { Sent } from '../../../../core/data/protocols/otlp-sender.ts';
import { COUNT_START, recordOfSamples, timeAt } from '../../../../core/data/series/sample-record.ts';
import type { StoredSeries } from '../series/series-store.ts';
import { withLabels } from './resource-names.ts';
import type { Point } from './series-holders.ts';

/** One sample, or one native histogram. A histogram has the definition and the value of its count. */
export interface DataPoint extends Point {
  readonly definition: SeriesDefinition;
  /** The positions of its samples in the record. */
  readonly positions: readonly number[];
}

const definitionAt = ({ schema, columns }: SampleRecord, at: number): SeriesDefinition =>
  schema.series[columns[at] ?? 0] as SeriesDefinition;

/**
 * Each list has one time, because a point's place depends on the earlier points of its series. New series come after the stored ones of
 * their time, which show a new leader that their sender has reported before (count-starts.ts).
 */
export function pointsInTurns(
  record: SampleRecord,
  { sender, starts }: Sent,
  find: (column: number) => StoredSeries | undefined,
): DataPoint[][] {
  const histograms = new Map(histogramsIn(record).flatMap((all) => all.map((at) => [at, all] as const)));
  const byTime = new Map<Millis, Record<'stored' | 'fresh', DataPoint[]>>();
  record.values.forEach((value, at) => {
    const definition = definitionAt(record, at);
    const parts = histograms.get(at);
    if (parts !== undefined && partOf(definition) !== COUNT_PART) return;
    const timeMs = timeAt(record, at);
    const point = {
      definition,
      positions: parts ?? [at],
      process: sender.process,
      start: starts[at] ?? 0,
      timeMs,
      value,
    };
    const { stored, fresh } = cached(byTime, timeMs, () => ({ stored: [], fresh: [] }));
    (find(record.columns[at] ?? 0) === undefined ? fresh : stored).push(point);
  });
  return [...byTime.values()].flatMap(({ stored, fresh }) => [stored, fresh].filter(({ length }) => length > 0));
}

export type Sample = readonly [definition: SeriesDefinition, timeMs: Millis, value: number];

export function recordOf(host: HostId, samples: readonly Sample[], intern: InternSchema): SampleRecord | null {
  if (samples.length === 0) return null;
  const definitions: SeriesDefinition[] = [];
  const columns = new Map<string, number>();
  const columnOf = (one: SeriesDefinition) => cached(columns, identityOf(one), () => definitions.push(one) - 1);
  const all = samples.map(([definition, timeMs, value]) => [columnOf(definition), timeMs, value] as const);
  return recordOfSamples(host, intern(definitions), all, (column) => column);
}

export class AddedSamples {
  readonly #source: SampleRecord;
  readonly #samples: Sample[] = [];

  /** @param source the record that has the points. */
  constructor(source: SampleRecord) {
    this.#source = source;
  }

  add(definition: SeriesDefinition, timeMs: Millis, value: number): void {
    this.#samples.push([definition, timeMs, value]);
  }

  addPoint({ positions, timeMs }: DataPoint, labels: Labels): void {
    for (const at of positions)
      this.add(withLabels(definitionAt(this.#source, at), labels), timeMs, this.#source.values[at] ?? 0);
  }

  addZero({ definition, positions }: DataPoint, labels: Labels | null, timeMs: Millis): void {
    const target = withLabels(definition, labels);
    if (partOf(definition) === undefined) return this.add(target, timeMs, COUNT_START);
    const joiner = new PartJoiner(positions.map((at) => partOf(definitionAt(this.#source, at)) ?? ''));
    const histogram = joiner.join((part) => this.#source.values[positions[part] ?? 0]);
    if (histogram === null) return;
    const { names, values } = splitHistogram({ ...emptyHistogram(histogram), count: COUNT_START });
    names.forEach((name, at) => this.add(definitionOfPart(target, name), timeMs, values[at] ?? 0));
  }

  record(intern: InternSchema): SampleRecord | null {
    return recordOf(this.#source.host, this.#samples, intern);
  }
}
