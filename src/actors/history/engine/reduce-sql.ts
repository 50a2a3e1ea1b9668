// SQL that reduces samples, or rollups of them, to the accumulators of core/compute/cells.ts.
//
//   files of minutes ──────────────────────────┐
//   files of samples ─▶ one row per interval ──┼─▶ spans ─▶ one row per cell: its number, then the accumulator
//   rows that are in no file yet ─▶ the same ──┘
//
// A span is the rollup (core/history/rollup.ts) of one series in one interval. Quantiles need the samples instead: see `countBuckets`.
// reduce.ts creates the tables `series` and `hosts`. The column `since` of a host is its `StoredHost.sinceMs`.
import type { ReduceFunction } from '../../../core/compute/functions.ts';
import type { Millis } from '../../../core/ids.ts';
import { timeCondition } from './selection.ts';
import { exactRows } from './short-values.ts';

/** Files, and the time range to read from them. */
export interface Source {
  readonly paths: readonly string[];
  readonly fromMs: Millis;
  readonly beforeMs: Millis;
}

const SERIES = 'metric, labels, host';
const MEASURES = 'count, sum, squares, min, max, first, last, first_time, last_time, increase';

type Kind = ReduceFunction['kind'];
const COUNTER_KINDS: ReadonlySet<Kind> = new Set(['rate', 'increase']);

/** `fsum` corrects rounding errors, but its result is NaN if a value is infinite. */
const exactSum = (value: string, filter = ''): string =>
  `if(isnan(fsum(${value}) ${filter}), sum(${value}) ${filter}, fsum(${value}) ${filter})`;

/** `var_pop` fails the whole query if it overflows, so values that are too large are kept from it. */
const SQUARES = `if(max(abs(value)) < 1e150, var_pop(value) filter (abs(value) < 1e150) * count(*), 'nan'::double)`;

const growthFrom = (before: string, value: string): string =>
  `if(${value} >= ${before}, ${value} - ${before}, ${value})`;

/** Rollups of whole minutes. */
export const minuteRollups = ({ paths, fromMs, beforeMs }: Source, where: string): string =>
  `select ${SERIES}, ${MEASURES} from ${exactRows('minute', paths)} where ${timeCondition(fromMs, beforeMs)} and ${where}`;

/** Rollups of samples: one for each interval of `every` ms, or one for the whole range if `every` is null. */
export function sampleRollups(
  { paths, fromMs, beforeMs }: Source,
  where: string,
  kind: Kind,
  every: Millis | null,
): string {
  const interval = every === null ? '0' : `epoch_ms(time) // ${every}`;
  // `lost` is the value that a counter had before it was reset. Other functions do not need the previous sample.
  const lost = COUNTER_KINDS.has(kind)
    ? `case when value < lag(value) over w then lag(value) over w else 0 end`
    : 'null::double';
  const order = COUNTER_KINDS.has(kind) ? `window w as (partition by ${SERIES}, interval_number order by time)` : '';
  return `select ${SERIES}, count(*) as count, ${exactSum('value')} as sum,
      ${SQUARES} as squares,
      min(value) as min, max(value) as max, arg_min(value, time) as first, arg_max(value, time) as last,
      min(time) as first_time, max(time) as last_time,
      arg_max(value, time) - arg_min(value, time) + sum(lost) as increase
    from (select *, ${lost} as lost from
      (select ${SERIES}, time, value, ${interval} as interval_number from ${exactRows('raw', paths)} where ${timeCondition(fromMs, beforeMs)} and ${where})
      ${order})
    group by ${SERIES}, interval_number`;
}

/**
 * The number of a cell is the sum of the offsets of its host (`h`), its series (`s`) and its step. Grouping by one number is faster than by
 * three.
 * @param spans a query that gives `MEASURES` for series of hosts.
 * @param step an expression over `first_time`, for the number of the step.
 */
export function reduceSpans(kind: Kind, spans: string, step: string): string {
  const joined = `select h + s + ${step} as cell, spans.* from (${spans}) spans
    join series using (metric, labels) join hosts using (host) where epoch_ms(first_time) >= since`;
  const group = 'group by cell';
  const key = 'cell::double, sum(count)::double';
  switch (kind) {
    case 'avg':
    case 'sum':
    case 'count':
      return `select ${key}, ${exactSum('sum')} from (${joined}) ${group}`;
    case 'min':
    case 'max':
      return `select ${key}, ${kind}(${kind}) from (${joined}) ${group}`;
    case 'stddev':
      return `select ${key}, fsum(sum), fsum(squares + count * power(sum / count - mean, 2)) from
        (select *, sum(sum) over g / sum(count) over g as mean from (${joined}) window g as (partition by cell))
        ${group}`;
    case 'first':
    case 'last': {
      const pick = kind === 'first' ? 'min' : 'max';
      // The first (or last) sample of each series; among these, the earliest (or latest) ones.
      return `select ${key}, ${exactSum('value', 'filter (time = chosen)')}, (count(*) filter (time = chosen))::double,
          epoch_ms(any_value(chosen))::double from
        (select *, ${pick}(time) over (partition by cell) as chosen from
          (select cell, sum(count) as count, ${pick}(${kind}_time) as time, arg_${pick}(${kind}, ${kind}_time) as value
           from (${joined}) ${group}, ${SERIES}))
        ${group}`;
    }
    case 'rate':
    case 'increase': {
      // A late sample makes a span begin within an earlier one. Its lower value is no reset.
      const growth = kind === 'rate' ? 'growth / seconds' : 'growth';
      return `select ${key}, fsum(${growth}) filter (seconds > 0), (count(*) filter (seconds > 0))::double from
        (select cell, sum(count) as count, (epoch_ms(max(last_time)) - epoch_ms(min(base))) / 1000 as seconds,
           fsum(case when earlier is null then increase when last_time < base then 0
             when first_time < base then increase - ${growthFrom('first', 'earlier')}
             else increase + ${growthFrom('earlier', 'first')} end) as growth
         from (select *, arg_max(last, last_time) over w as earlier, coalesce(max(last_time) over w, first_time) as base
               from (${joined})
               window w as (partition by ${SERIES} order by first_time rows between unbounded preceding and 1 preceding))
         ${group}, ${SERIES})
        ${group}`;
    }
    case 'quantile':
      throw new Error('quantiles need samples');
  }
}

/** Counts the samples in the buckets of core/compute/sketch.ts. The result has one row for each bucket of each cell. */
export function countBuckets({ paths, fromMs, beforeMs }: Source, recent: string | null, where: string, step: string) {
  const columns = 'metric, labels, host, time, value';
  const stored = `select ${columns} from ${exactRows('raw', paths)} where ${timeCondition(fromMs, beforeMs)} and ${where}`;
  const samples = [
    ...(paths.length === 0 ? [] : [stored]),
    ...(recent === null ? [] : [`select ${columns} from ${recent}`]),
  ];
  // Just below a power of two, the exponent may be one too high. Then the fraction is negative, which corrects it.
  const exponent = 'floor(log2(abs(value)))';
  const bucket = `case when value = 0 then 0 when isinf(value) then 524032
    else (${exponent} + 1023) * 256 + floor((abs(value) / power(2, ${exponent}) - 1) * 256) end * sign(value)`;
  return `select (h + s + ${step})::double as cell, count(*)::double, min(value), max(value), (${bucket})::double as bucket
    from (${samples.join(' union all ')}) join series using (metric, labels) join hosts using (host)
    where epoch_ms(time) >= since group by cell, bucket order by cell, bucket`;
}
