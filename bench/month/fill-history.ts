// Writes a set through the broker's own store, hour by hour, so that its files are cut and merged as in a running broker.
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import type { HostRows, SampleRecord, Schema } from '../../src/core/data/model/frame.ts';
import { limits } from '../../src/core/base/limits.ts';
import { shardOf } from '../../src/core/data/cluster/placement.ts';
import { pack } from '../../src/core/data/model/series-codec.ts';
import { HOUR_MS } from '../../src/core/base/text/units.ts';
import type { Report } from '../support/figures.ts';
import { historyFiles } from '../support/history-files.ts';
import { usageOf } from '../support/process-usage.ts';
import { openStore } from './open-store.ts';
import { createSpans, type HostSpan, type SampleSet, startOf } from './sets.ts';

export interface Filled {
  readonly samples: number;
  /** The size of each kind of data on disk. */
  readonly bytes: Readonly<Record<string, number>>;
  readonly cpuSeconds: number;
}

export interface FilledHistory extends Filled {
  /** Each part counts as one entry of the log. This is the highest number of them in a shard. */
  readonly entries: number;
}

type Entry = HostRows | SampleRecord;

/** The samples `from` to `to` (exclusive) of each series, as an entry of the log has them. */
function entryOf(set: SampleSet, schema: Schema, span: HostSpan, from: number, to: number): Entry {
  const width = set.patterns.length;
  const values = new Float64Array(width * (to - from));
  const columns = new Uint16Array(values.length);
  const times = new Float64Array(to - from === 1 ? 1 : values.length);
  for (let row = from, at = 0; row < to; row++) {
    times.fill(span.times[row] ?? 0, at, at + width);
    for (let column = 0; column < width; column++, at++) {
      columns[at] = column;
      values[at] = span.values[column * span.times.length + row] ?? 0;
    }
  }
  if (set.name === 'agents') return { host: span.host, schema, timestamps: [...times], packed: pack(values) };
  return { host: span.host, schema, times, columns, values };
}

/** The parts of an hour of one shard. Each scrape or row is an entry. The month has one for each hour, because its writing is not measured. */
function partsOf(set: SampleSet, schema: Schema, spans: readonly HostSpan[]): Entry[][] {
  const { partValuesMin, partValuesMax } = limits.history;
  // The small sets are a quarter of a cluster.
  const valuesMax = Math.max(partValuesMin, partValuesMax / (set.name === 'month' ? set.shards : 4 * set.shards));
  const rows = spans[0]?.times.length ?? 0;
  const rowsEach = set.name === 'month' ? rows : 1;
  const parts: Entry[][] = [];
  let values = valuesMax;
  for (let row = 0; row < rows; row += rowsEach)
    for (const span of spans) {
      if (values >= valuesMax) {
        parts.push([]);
        values = 0;
      }
      parts.at(-1)?.push(entryOf(set, schema, span, row, row + rowsEach));
      values += rowsEach * set.patterns.length;
    }
  return parts;
}

export async function fillHistory(set: SampleSet, data: string, report: Report): Promise<FilledHistory> {
  // The search for damaged files has a fixed pace, whatever is written.
  Object.assign(limits.history, { scrubBytes: 0 });
  const store = openStore(data);
  const schema = schemaOf(set.patterns.map(({ series }) => series));
  const nextSpans = createSpans(set);
  let samples = 0;
  let cpuSeconds = 0;
  for (let hour = 1; hour <= set.hours; hour++) {
    report.progress(`${set.name}: writing hour ${hour} of ${set.hours}`);
    const spans = nextSpans(HOUR_MS);
    for (const { values } of spans) samples += values.length;
    const parts = Array.from({ length: set.shards }, (_, shard) => {
      const own = spans.filter(({ host }) => shardOf(host, set.shards) === shard);
      return partsOf(set, schema, own).map((part) => ({ shard, part }));
    }).flat();
    cpuSeconds -= usageOf([process]).cpuSeconds;
    for (const { shard, part } of parts) {
      const entry = store.storedThrough(shard) + 1;
      const reads = [part];
      await store.store(shard, { first: entry, last: entry }, async () => reads.pop() ?? null);
    }
    await store.tidy(startOf(set) + hour * HOUR_MS);
    cpuSeconds += usageOf([process]).cpuSeconds;
  }
  const entries = Math.max(...store.shards().map((shard) => store.storedThrough(shard)));
  store.stop();
  const bytes = { raw: 0, minute: 0 };
  for (const file of historyFiles(data)) bytes[file.level] += file.bytes;
  return { samples, bytes, cpuSeconds, entries };
}
