// Turns host entries into samples of series for a query. Unlike series-runs.ts, it can pause, and does not sort the series.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { HostId } from '../../base/ids.ts';
import { identityOf } from '../prometheus/selector.ts';
import { unpack } from '../model/series-codec.ts';
import { timeAt } from '../series/sample-record.ts';
import type { TimesAndValues } from '../series/sorted-samples.ts';
import { mapped, type Work } from '../../base/work.ts';
import { labelsText } from './definitions.ts';
import { type HostEntry, isRecord, valueCountOf } from './host-entries.ts';
import { ascending, type RunDefinition } from './series-runs.ts';

export interface RecentRun extends TimesAndValues {
  readonly host: HostId;
  readonly definition: RunDefinition;
}

interface Draft {
  readonly host: HostId;
  readonly definition: RunDefinition;
  readonly times: number[];
  readonly values: number[];
}

const definitions = new WeakMap<SeriesDefinition, RunDefinition>();

const definitionOf = (series: SeriesDefinition): RunDefinition =>
  cached(definitions, series, () => ({ series, labels: labelsText(series) }));

/**
 * The runs have the NaN and `STALE` of records, but not the gaps of rows. Of two samples with the same time, the later one wins.
 * @param entries in the order of the log.
 */
export function* recentRuns(entries: readonly HostEntry[]): Work<RecentRun[]> {
  const drafts: Draft[] = [];
  const byHost = new Map<HostId, Map<string, Draft>>();
  for (const entry of entries) {
    const { host, schema } = entry;
    const ofHost = cached(byHost, host, () => new Map());
    const byColumn: Draft[] = [];
    const add = (column: number, time: number, value: number) => {
      const series = schema.series[column] as SeriesDefinition;
      const draft = (byColumn[column] ??= cached(ofHost, identityOf(series), () => {
        const added = { host, definition: definitionOf(series), times: [], values: [] };
        drafts.push(added);
        return added;
      }));
      draft.times.push(time);
      draft.values.push(value);
    };
    if (isRecord(entry))
      for (let at = 0; at < entry.values.length; at++)
        add(entry.columns[at] ?? 0, timeAt(entry, at), entry.values[at] ?? 0);
    else {
      const rows = entry.timestamps.length;
      unpack(entry.packed).forEach((value, at) => {
        if (!Number.isNaN(value)) add(Math.floor(at / rows), entry.timestamps[at % rows] ?? 0, value);
      });
    }
    yield 50 + 5 * valueCountOf(entry);
  }
  return yield* mapped(
    drafts,
    ({ times }) => 100 + times.length,
    ({ host, definition, times, values }) =>
      ascending({ host, definition, times: new Float64Array(times), values: new Float64Array(values) }),
  );
}
