// Derives the figures of hosts from imported samples, as the leader of a shard does from live ones (actors/shard/hosts/figure-plan.ts).
//
// Each slice of time begins anew, so a second import gives the same figures. The first scrape of a slice has no share of the CPU.
import { FigurePlan } from '../../actors/shard/hosts/figure-plan.ts';
import { schemaOf } from '../../actors/shard/schemas.ts';
import { SeriesMemory } from '../../actors/shard/series/series-memory.ts';
import { SeriesStore } from '../../actors/shard/series/series-store.ts';
import { cached } from '../../core/cached.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import { sourceOf } from '../../core/host-figures/sources.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { fromPromqlLabels } from '../../core/prometheus/series.ts';
import { type HostSeries, WriteRequestDraft } from '../../core/protocols/encode-write-request.ts';
import { hostIdFrom } from '../../core/protocols/reported-series.ts';
import { timeAt } from '../../core/series/sample-record.ts';
import { LOOKBACK_MS } from './own-scrapes.ts';
import type { Labels } from './systems.ts';

export class ImportFigures {
  readonly #store = new SeriesStore(new SeriesMemory(() => Number.POSITIVE_INFINITY));

  /** Returns a function that takes the samples of a series; null if no figure needs them. */
  inputOf(labels: Labels): ((time: Millis, value: number) => void) | null {
    if (!labels['instance'] || sourceOf(labels['__name__'] ?? '') === null) return null;
    const { host, series } = fromPromqlLabels(labels);
    const stored = this.#store.seriesOf(this.#store.hostOf(hostIdFrom(host)), series);
    // The built-in rules would take newer figures for current ones.
    const untilMs = Date.now() - LOOKBACK_MS;
    return (time, value) => void (time < untilMs && this.#store.addSample(stored, time, value));
  }

  /** Yields the figures as uncompressed bodies of remote write. */
  *bodies(): Iterable<Uint8Array> {
    const ports = { store: this.#store, intern: schemaOf, room: Number.POSITIVE_INFINITY, afterMs: 0 };
    for (const host of this.#store.hosts.values()) {
      const plan = new FigurePlan(host, ports);
      const draft = new WriteRequestDraft();
      const known = new Map<SeriesDefinition, HostSeries>();
      // All samples are there, so the plan need not wait for any: its clock runs as fast as it takes to give up.
      for (let now = 0; now === 0 || plan.isBehind; now += limits.figures.waitMs)
        for (const record of plan.advance(now).records)
          record.values.forEach((value, at) => {
            const definition = record.schema.series[record.columns[at] ?? 0] as SeriesDefinition;
            draft.add(
              cached(known, definition, () => ({ host: host.id, definition })),
              timeAt(record, at),
              value,
            );
          });
      for (const { body } of draft.requests()) yield body;
    }
  }
}
