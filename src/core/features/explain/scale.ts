// Says what the values of a series mean, and how much they must change to matter. Without such a least spread, a series that was nearly
// constant would get a huge score for a tiny change. Exporters seldom send units, so their names and values are used to guess.
import { SERVICE_METRICS } from '../../../../gen/services/metrics.ts';
import { cached } from '../../base/cached.ts';
import { COUNT_PART, partOf } from '../../data/histograms/parts.ts';
import type { SeriesDefinition } from '../../data/model/frame.ts';

export interface Scale {
  /** True if the rate of the series is compared. */
  readonly isCounter: boolean;
  readonly unit: string;
  /** The least spread, in `unit`; 0 if nothing is known. */
  readonly least: number;
}

const MB = 1e6;

/** A pattern for the words of a name, each with a space before and after it, and the least spread. The first match counts. */
type Spreads = readonly (readonly [pattern: RegExp, least: number])[];

// The totals of a host have greater spreads than its programs, so that a program comes before the totals that it moves.
const GAUGES: Readonly<Record<string, Spreads>> = {
  By: [
    [/ (?:filesystem|disk|cached?|buffers|dirty|writeback|file) /, 64 * MB],
    [/^ (?:system|node|windows) /, 32 * MB],
    [/ (?:mem|memory|rss|heap|memstats) /, 16 * MB],
    [/ /, MB],
  ],
  'By/s': [[/ /, MB]],
  '{cpu}': [[/ /, 0.02]],
  '1': [
    // The scheduler moves steady work from core to core, so one core alone is never notable.
    [/ cpu core /, 0.25],
    [/ load average /, 0.5],
    [/ cpu /, 0.03],
    [/ (?:utilization|ratio) /, 0.01],
  ],
  '%': [[/ /, 2]],
  s: [[/ /, 0.01]],
  ms: [[/ /, 10]],
  Cel: [[/ /, 2]],
  Hz: [[/ /, 1e9]],
  '': [
    [/ load(?:1|5|15) /, 0.5],
    [/ cpu /, 0.02],
    [/ (?:inodes|files|objects|filefd|handle|conntrack|entropy) /, 200],
    [
      / (?:connections?|clients|numbackends|sockstat|estab|fds|goroutines|threads|procs|processes) |^ system process count |^ pg (?:stat activity|locks) /,
      4,
    ],
  ],
};

const RATES: Readonly<Record<string, Spreads>> = {
  By: [
    [/ (?:alloc|allocated|allocs) /, 16 * MB],
    [/^ (?:system|node|windows) /, MB],
    [/ /, MB / 2],
  ],
  s: [
    // These add up the waits of all requests in a queue.
    [/ disk (?:.* )?(?:weighted|operation|read|write|flush|discard) | schedstat /, 1],
    [/^ (?:system|node|windows) /, 0.05],
    [/ /, 0.02],
  ],
  '': [
    [/ (?:oom|kills|restarts) /, 0.001],
    [/ (?:errors?|errs|drop|dropped|failed|failures|timeouts) /, 1],
    [/ (?:retransmits|retrans) /, 5],
    [/ (?:faults|pg\w+|switches|intr|interrupts|softirqs|timeslices|mallocs|frees) /, 5_000],
    [/ (?:packets?|segments|netstat|softnet) /, 500],
    [/ (?:operations|ops|disk|forks|created|paging|pswp\w+) /, 50],
    [/ /, 0.5],
  ],
};

/** Remote write 1.0 does not say that these are counters. */
const COUNTER_NAMES = / (?:total|sum|count) $|^ node (?:netstat (?!.* curr estab | forwarding )|vmstat (?!nr ))/;
/** Counters of services whose names do not show it, or that their exporters call gauges. */
const SERVICE_COUNTERS = new RegExp(`^(?:${SERVICE_METRICS.counters})$`);
/** These may grow for a long time, too. */
const SERVICE_GAUGES = new RegExp(`^(?:${SERVICE_METRICS.gauges})$`);
const SERVICE_CLOCKS = new RegExp(`^(?:${SERVICE_METRICS.clocks})$`);
const UNIT_WORDS: readonly (readonly [RegExp, string])[] = [
  [/ bytes per second /, 'By/s'],
  [/ (?:bytes|octets) /, 'By'],
  [/ (?:seconds|secs) | max tx duration /, 's'],
  [/ (?:percent|percentage|pct) /, '%'],
];

const words = new WeakMap<Pick<SeriesDefinition, 'metric'>, string>();

/** `node_memory_MemFree_bytes` → ` node memory mem free bytes `. */
export const wordsOf = (series: Pick<SeriesDefinition, 'metric'>): string =>
  cached(words, series, ({ metric }) =>
    ` ${metric.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')} `.toLowerCase().replaceAll(/[^a-z0-9]+/g, ' '),
  );

/** False for the buckets and the shape of a histogram, which would fill the answer, and for clocks, which always change. */
export function isCompared(series: SeriesDefinition, values: Float64Array): boolean {
  const name = wordsOf(series);
  if (name.endsWith(' bucket ') && Object.hasOwn(series.labels, 'le')) return false;
  if (![undefined, COUNT_PART, 'sum'].includes(partOf(series))) return false;
  if (SERVICE_CLOCKS.test(series.metric)) return false;
  // An uptime that falls shows a restart.
  return !name.includes(' uptime ') || (series.kind === 'gauge' && !onlyGrows(values));
}

const TIME_WORDS = / (?:time|seconds|date|last|since|start|created|updated|expiry|expires|at) /;
const DAY_SECONDS = 86_400;

/** True for a point in time, such as that of the last backup. Its change from 0 to 1,800,000,000 is no news. */
export function isTimestamp(
  series: SeriesDefinition,
  { isCounter, unit }: Scale,
  value: number,
  atMs: number,
): boolean {
  const name = wordsOf(series);
  if (isCounter || unit.startsWith('By')) return false;
  if (/ (?:timestamp|unixtime) /.test(name)) return true;
  // Without a word for time in its name, only a value close to the clock is taken for one.
  const slack = TIME_WORDS.test(name) ? atMs / 2_000 : DAY_SECONDS;
  return [1, 1e3, 1e6, 1e9].some((perSecond) => Math.abs(value / perSecond - atMs / 1_000) < slack);
}

/** @param values its finite samples, in order of time. */
export function scaleOf(series: SeriesDefinition, values: Float64Array): Scale {
  const name = wordsOf(series);
  // Names with dots come with their kind.
  const isNamedSo = partOf(series) !== undefined || (!series.metric.includes('.') && COUNTER_NAMES.test(name));
  const seemsCounter = SERVICE_COUNTERS.test(series.metric.replaceAll('.', '_')) || (isNamedSo && looksCounted(values));
  const isCounter = series.kind === 'counter' || (seemsCounter && !SERVICE_GAUGES.test(series.metric));
  // The count of a native histogram is stored with the unit of its observations.
  const unit = partOf(series) === COUNT_PART ? '' : series.unit || guessedUnit(name, values);
  const table = isCounter ? RATES : GAUGES;
  const leastFor = (key: string) =>
    Object.hasOwn(table, key) ? table[key]?.find(([pattern]) => pattern.test(name))?.[1] : undefined;
  const isPlain = unit === '' || unit === '1' || unit.startsWith('{');
  const least = leastFor(unit) ?? (isPlain ? (leastFor('') ?? leastOfNumbers(values)) : 0);
  return { isCounter, unit: isCounter ? `${unit}/s` : unit, least };
}

function guessedUnit(name: string, values: Float64Array): string {
  const named = UNIT_WORDS.find(([pattern]) => pattern.test(name))?.[1];
  return named ?? (/ (?:mem|memory|rss) /.test(name) && values.some((value) => value >= MB) ? 'By' : '');
}

/** Whole numbers move by 1 for little reason. A flag, which is 0 or 1, does not. */
function leastOfNumbers(values: Float64Array): number {
  let isFlag = true;
  for (const value of values) {
    if (!Number.isInteger(value)) return 0;
    isFlag &&= value === 0 || value === 1;
  }
  return isFlag ? 0.1 : 0.5;
}

const onlyGrows = (values: Float64Array): boolean => values.every((value, at) => value >= (values[at - 1] ?? value));

/** True if the values rise again and again, and fall at most once, as after a restart. */
function looksCounted(values: Float64Array): boolean {
  let [rises, falls] = [0, 0];
  for (let at = 1; at < values.length; at++) {
    const step = (values[at] ?? 0) - (values[at - 1] ?? 0);
    if (step > 0) rises++;
    else if (step < 0) falls++;
  }
  return falls === 0 ? rises >= 2 : falls === 1 && rises >= 10;
}
