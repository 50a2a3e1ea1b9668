// Counts the active series of shards by their labels in PromQL: those of other programs, and those in the newest rows of agents.
// Each part of a native histogram counts, as it does for the limits on series.
import { cached } from '../../../../core/base/cached.ts';
import { PART_LABEL } from '../../../../core/data/histograms/parts.ts';
import type { Schema } from '../../../../core/data/model/frame.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { labelsOf } from '../../../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../../../core/data/prometheus/series.ts';
import type { Labels } from '../../../../core/data/promql/samples.ts';
import { each, type Work } from '../../../../core/base/work.ts';
import type { Shard } from '../shard.ts';
import { INSTANCE_MARK } from '../../../../core/data/prometheus/host-label.ts';

/** The units of work for adding the labels of one series. */
const LABELS_UNITS = 200;

export class SeriesCounts {
  series = 0;
  oldestMs: Millis = Number.POSITIVE_INFINITY;
  newestMs: Millis = Number.NEGATIVE_INFINITY;
  /** For each label and each of its values, the number of series that have it. */
  readonly pairs = new Map<string, Map<string, number>>();

  addPair(label: string, value: string, series: number): void {
    const values = cached(this.pairs, label, () => new Map());
    values.set(value, (values.get(value) ?? 0) + series);
  }

  addTimes(oldestMs: Millis, newestMs: Millis): void {
    this.oldestMs = Math.min(this.oldestMs, oldestMs);
    this.newestMs = Math.max(this.newestMs, newestMs);
  }

  *addShard(shard: Pick<Shard, 'series' | 'window' | 'stampMs'>): Work<void> {
    const { series: store, window, stampMs } = shard;
    yield* each(store.hosts.values(), LABELS_UNITS, ({ id, activeSeries }) => this.#addHost(id, activeSeries));
    yield* each(
      store.index.all,
      ({ series }) => LABELS_UNITS + 3 * series.length,
      ({ name, labels, series }) => {
        const active = series.filter(({ isActive }) => isActive);
        for (const { oldest, newest, host } of active) this.addTimes(Math.max(oldest, host.floor ?? oldest), newest);
        if (active.length > 0) this.addPair('__name__', name, active.length);
        this.#addLabels(labels, active.length);
      },
    );
    const hostsBySchema = new Map<Schema, number>();
    yield* each(window.hostIds(), LABELS_UNITS, (host) => {
      const newest = window.newest(host);
      if (newest === undefined || newest < stampMs - limits.series.idleMs) return;
      this.addTimes(newest, newest);
      for (const schema of window.schemas(host, newest, newest)) {
        hostsBySchema.set(schema, (hostsBySchema.get(schema) ?? 0) + 1);
        this.#addHost(host, schema.series.length);
      }
    });
    for (const [{ series }, hosts] of hostsBySchema)
      yield* each(series, LABELS_UNITS, (definition) => this.#addLabels(labelsOf(definition), hosts));
  }

  #addHost(host: string, series: number): void {
    this.series += series;
    this.#addLabels(instanceOf(host), series);
  }

  #addLabels(labels: Labels, series: number): void {
    if (series === 0) return;
    for (const [label, value] of Object.entries(labels))
      if (label !== PART_LABEL && label !== INSTANCE_MARK) this.addPair(label, value, series);
  }
}
