// Keeps programs whose ids change with each run from using up the limits on series. OTLP cannot say that a run has ended, so its series would
// stay active for ten minutes. Near a limit, each new run ends the series of earlier runs with stale markers, which all replicas apply.
//
// A run counts as ended once it has been silent for longer than it has reported. If it does go on, its next sample makes its series active again.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SampleRecord } from '../../../../core/data/model/frame.ts';
import { RESOURCE_LABEL, SENDER_LABEL } from '../../../../core/data/protocols/otlp-sender.ts';
import { STALE, timeAt } from '../../../../core/data/series/sample-record.ts';
import type { SampleFilterPorts } from '../series/sample-filter.ts';
import { reachedLimit } from '../series/series-limits.ts';
import type { StoredSeries } from '../series/series-store.ts';
import { recordOf, type Sample } from './added-samples.ts';

const { crowdedShare, endedAtOnce, namesMax } = limits.senders;
const { idleMs } = limits.series;
/** With the host, these tell the runs of a program apart. */
const RUN_LABELS = [
  'process.pid',
  'container.id',
  'k8s.pod.uid',
  'k8s.pod.name',
  'service.instance.id',
  RESOURCE_LABEL,
  SENDER_LABEL,
];
/** The series of one record of stale markers. */
const RECORD_SERIES = 256;

type Ports = Pick<SampleFilterPorts, 'series' | 'seriesLimits' | 'intern'>;

/** The series of a job that have begun lately, and the time of their first report. The oldest come first. */
interface Young {
  readonly series: Map<StoredSeries, Millis>;
  lastMs: Millis;
}

export class ShortRuns {
  readonly #ports: Ports;
  /** By job. That with the oldest new series comes first. */
  readonly #jobs = new BoundedMap<string, Young>(namesMax);

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Call it for a record of OTLP that may have new series, after the sample filter. @returns stale markers that make room for the next run. */
  note(record: SampleRecord): SampleRecord[] {
    const { host, schema } = record;
    const find = this.#ports.series().lookUp(host, schema);
    const fresh = [...new Set(record.columns)].filter((column) => !Number.isFinite(find(column)?.newest));
    const labels = schema.series[fresh[0] ?? -1]?.labels;
    if (labels === undefined) return [];
    const timeMs = timeAt(record, record.values.length - 1);
    for (const [job, { lastMs }] of this.#jobs) {
      if (timeMs - lastMs <= idleMs) break;
      this.#jobs.delete(job);
    }
    const job = labels['job'] ?? '';
    const young = this.#jobs.get(job) ?? { series: new Map<StoredSeries, Millis>(), lastMs: timeMs };
    young.lastMs = timeMs;
    this.#jobs.set(job, young);
    const isOwn = (series: StoredSeries) =>
      series.host.id === host && RUN_LABELS.every((name) => series.indexed.definition.labels[name] === labels[name]);
    // Ending more than it adds lets the shard recover from a burst.
    const wanted = this.#isCrowded(host, fresh.length) ? Math.min(endedAtOnce, 4 * fresh.length) : 0;
    const ended = this.#takeEnded(young, timeMs, wanted, isOwn);
    for (const series of fresh.map(find)) if (series !== undefined) young.series.set(series, timeMs);
    return this.#markersOf(ended, timeMs);
  }

  /** Looks at the oldest `wanted` series, and forgets those that are no longer young. @param isOwn true for those of the new run. */
  #takeEnded(young: Young, timeMs: Millis, wanted: number, isOwn: (series: StoredSeries) => boolean): StoredSeries[] {
    const { hosts } = this.#ports.series();
    const ended: StoredSeries[] = [];
    let looked = 0;
    for (const [series, firstMs] of young.series) {
      const isYoung = series.isActive && hosts.get(series.host.id) === series.host && timeMs - firstMs <= idleMs;
      const lastMs = Math.max(series.newest, series.proposedMs);
      if (isYoung && ++looked > wanted) break;
      if (isYoung && (timeMs <= lastMs || isOwn(series))) continue;
      young.series.delete(series);
      if (isYoung && timeMs - lastMs > lastMs - firstMs) ended.push(series);
    }
    return ended;
  }

  #markersOf(ended: readonly StoredSeries[], timeMs: Millis): SampleRecord[] {
    const byHost = new Map<HostId, Sample[][]>();
    for (const { host, indexed } of ended) {
      const lists = cached(byHost, host.id, () => []);
      if ((lists.at(-1)?.length ?? RECORD_SERIES) === RECORD_SERIES) lists.push([]);
      lists.at(-1)?.push([indexed.definition, timeMs, STALE]);
    }
    return [...byHost].flatMap(([host, lists]) =>
      lists.flatMap((all) => recordOf(host, all, this.#ports.intern) ?? []),
    );
  }

  #isCrowded(host: HostId, more: number): boolean {
    const use = this.#ports.series().useOf(host);
    const scaled = {
      host,
      ofHost: (use.ofHost + more) / crowdedShare,
      ofBroker: (use.ofBroker + more) / crowdedShare,
      bytes: 0,
    };
    return reachedLimit(scaled, this.#ports.seriesLimits()) !== null;
  }
}
