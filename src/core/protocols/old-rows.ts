// Turns records into rows that release 0.1.0 can read, for the time of a rolling upgrade. Series share rows only if they have the same
// times, so no row is padded. Rows cannot hold NaN or stale markers; these are left out. Hosts and series get the names that they
// have in that release, because its brokers still take samples and answer queries.
import { cached } from '../cached.ts';
import type { HostRows, SampleRecord, SeriesDefinition } from '../frame.ts';
import type { InternSchema } from '../frame-check.ts';
import type { Millis } from '../ids.ts';
import { formerHostId } from '../instances.ts';
import { isVerbatim, VERBATIM } from '../names.ts';
import { pack } from '../series-codec.ts';
import { isMeasured, timeAt } from '../series/sample-record.ts';
import type { Work } from '../work.ts';

interface Column {
  readonly definition: SeriesDefinition;
  readonly times: Millis[];
  readonly values: number[];
}

// The limits of release 0.1.0. They must not follow ours.
const METRIC_NAME = /^[A-Za-z_:][A-Za-z0-9_.:/-]{0,199}$/;
const LABEL_NAME = /^[A-Za-z_][A-Za-z0-9_.:/-]{0,199}$/;
const LABELS_MAX = 32;
const TEXT_MAX = 1_000;
/** A request ends in the middle of a block. With short runs of columns, most runs are whole, so their schemas repeat. */
const RUN_COLUMNS = 64;

/** @param reject is called for the samples of each series that release 0.1.0 would refuse. */
export function* oldRowsOf(
  records: readonly SampleRecord[],
  intern: InternSchema,
  reject: (samples: number, reason: string) => void,
): Work<HostRows[]> {
  const rows: HostRows[] = [];
  for (const record of records) {
    const host = formerHostId(record.host);
    const groups = new Map<string, Column[]>();
    for (const [number, column] of columnsOf(record)) {
      const problem = problemOf(column.definition);
      if (problem === '')
        cached(groups, `${Math.floor(number / RUN_COLUMNS)} ${column.times.join()}`, () => []).push(column);
      else reject(column.times.length, `${problem}; that needs all brokers to be newer than release 0.1.0`);
    }
    yield 200 * record.values.length;
    for (const group of groups.values()) {
      const schema = intern(group.map(({ definition }) => definition));
      const packed = pack(Float64Array.from(group.flatMap(({ values }) => values)));
      rows.push({ host, schema, timestamps: group[0]?.times ?? [], packed });
      yield 1_000 + 500 * group.length;
    }
  }
  return rows;
}

function columnsOf(record: SampleRecord): [number, Column][] {
  const columns = new Map<number, Column>();
  record.values.forEach((value, at) => {
    const number = record.columns[at] ?? 0;
    const definition = record.schema.series[number];
    if (!isMeasured(value) || definition === undefined) return;
    const column = cached(columns, number, () => ({ definition: unmarked(definition), times: [], values: [] }));
    column.times.push(timeAt(record, at));
    column.values.push(value);
  });
  return [...columns].sort(([a], [b]) => a - b);
}

/** The series as release 0.1.0 names it. */
export function unmarked(definition: SeriesDefinition): SeriesDefinition {
  if (!isVerbatim(definition.labels)) return definition;
  const { [VERBATIM]: _, ...labels } = definition.labels;
  return { ...definition, labels };
}

/** Returns the reason why release 0.1.0 would refuse the series, or ''. */
export function problemOf({ metric, labels, unit }: SeriesDefinition): string {
  const entries = Object.entries(labels);
  if (!METRIC_NAME.test(metric)) return `a metric is called ${JSON.stringify(metric)}`;
  if (entries.length > LABELS_MAX) return `${metric} has more than ${LABELS_MAX} labels`;
  if (unit.length > TEXT_MAX) return `the unit of ${metric} is longer than ${TEXT_MAX} characters`;
  for (const [name, value] of entries) {
    if (!LABEL_NAME.test(name)) return `a label of ${metric} is called ${JSON.stringify(name)}`;
    if (value.length > TEXT_MAX) return `label ${name} of ${metric} is longer than ${TEXT_MAX} characters`;
  }
  return '';
}
