// Derives the figures of hosts from imported samples, as the leader of a shard does from live ones (actors/cluster/shard/hosts/figure-plan.ts).
//
// A slice of time keeps nothing for the next one. Its counters continue those that vedette has, so a resumed import is like any other.
import { FigurePlan } from '../../actors/cluster/shard/hosts/figure-plan.ts';
import { schemaOf } from '../../actors/cluster/shard/schemas.ts';
import { SeriesMemory } from '../../actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../actors/cluster/shard/series/series-store.ts';
import { cached } from '../../core/base/cached.ts';
import type { Decimals } from '../../core/base/text/decimals.ts';
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { mayHaveSource, sourceOf } from '../../core/data/host-figures/sources.ts';
import { type HostMetric, hostMetrics } from '../../core/data/model/host-metrics.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { labelsOf } from '../../core/data/prometheus/selector.ts';
import { fromPromqlLabels, instanceOf } from '../../core/data/prometheus/series.ts';
import { labelKey } from '../../core/data/promql/samples.ts';
import { type HostSeries, WriteRequestDraft } from '../../core/data/protocols/encode-write-request.ts';
import { hostIdFrom } from '../../core/data/protocols/reported-series.ts';
import { timeAt } from '../../core/data/series/sample-record.ts';
import { continued, type Sample, type Stored } from './stored-counters.ts';
import type { Labels } from './systems.ts';
import { byHostLabel } from '../../core/data/prometheus/host-label.ts';
import { instanceName } from '../../core/base/instances.ts';

interface Computed extends HostSeries {
  /** As in `Stored`. */
  readonly key: string;
  readonly samples: Sample[];
}

export const decimalsOfFigure = ({ metric }: SeriesDefinition): Decimals => hostMetrics[metric as HostMetric].decimals;

export class ImportFigures {
  readonly instances = new Set<string>();
  readonly #untilMs: Millis;
  readonly #store = new SeriesStore(new SeriesMemory(() => Number.POSITIVE_INFINITY));

  /** @param untilMs later samples get no figures. */
  constructor(untilMs: Millis) {
    this.#untilMs = untilMs;
  }

  /** Returns a function that takes the samples of a series; null if no figure needs them. */
  inputOf(labels: Labels): ((time: Millis, value: number) => void) | null {
    const name = labels['__name__'] ?? '';
    if (!mayHaveSource(name)) return null;
    const { host, series } = fromPromqlLabels(labels);
    const placed = host === '' ? byHostLabel(series) : { host: hostIdFrom(host), series };
    if (placed === null || sourceOf(name, placed.series.labels) === null) return null;
    const stored = this.#store.seriesOf(this.#store.hostOf(placed.host), placed.series);
    this.instances.add(instanceName(placed.host));
    return (time, value) => void (time < this.#untilMs && this.#store.addSample(stored, time, value));
  }

  /** Yields the figures from `startMs` on, as uncompressed bodies of remote write. */
  *bodies(startMs: Millis, stored: Stored): Iterable<Uint8Array> {
    for (const all of this.byHost()) {
      const draft = new WriteRequestDraft();
      for (const series of all) {
        const { key, definition, samples } = series;
        const wanted =
          definition.kind === 'counter'
            ? continued(samples, stored.series.get(key)?.samples ?? [], startMs, decimalsOfFigure(definition))
            : samples.filter(([time]) => time >= startMs);
        for (const [time, value] of wanted) draft.add(series, time, value);
      }
      for (const { body } of draft.requests()) yield body;
    }
  }

  /** Yields the figures of one host after the other. Counters begin at zero. */
  *byHost(): Iterable<Computed[]> {
    const ports = { store: this.#store, intern: schemaOf, room: Number.POSITIVE_INFINITY, afterMs: 0 };
    for (const host of this.#store.hosts.values()) {
      const plan = new FigurePlan(host, ports);
      const known = new Map<SeriesDefinition, Computed>();
      const begin = (definition: SeriesDefinition): Computed => ({
        host: host.id,
        definition,
        key: labelKey({ ...labelsOf(definition), ...instanceOf(host.id) }),
        samples: [],
      });
      // All samples are there, so the plan need not wait for any: its clock runs as fast as it takes to give up.
      for (let now = 0; now === 0 || plan.isBehind; now += limits.figures.waitMs)
        for (const record of plan.advance(now).records)
          record.values.forEach((value, at) => {
            const definition = record.schema.series[record.columns[at] ?? 0] as SeriesDefinition;
            cached(known, definition, begin).samples.push([timeAt(record, at), value]);
          });
      yield [...known.values()];
    }
  }
}
