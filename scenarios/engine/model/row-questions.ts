// Questions for rows, aggregates and top k.
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import { toTimestamp } from '../../../src/actors/query/queries/timestamps.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import { aggregate, type Aggregation, cellOf, FUNCTION_NAMES, measuredIn, type Range } from './aggregates.ts';
import { Cells, compare, type Expected } from './cells.ts';
import { keyOf, type Labels, labelsText, type Series } from './model.ts';
import { drawRange, PREFIX, type Question, rangeText } from './question.ts';

const { EVENTUAL, LINEARIZABLE } = vedette.v1.Consistency;
const STEPS_MS = [0, 0, 1_000, 7_000, 60_000, 300_000, 3_600_000];
const STEPS_MAX = 300;
/** Quantiles have an error of 0.4 %. A deviation loses digits when parts of it are merged. */
const TOLERANCES: Readonly<Record<string, number>> = { p50: 0.004, p95: 0.004, stddev: 1e-6 };

const requestOf = ({ startMs, endMs }: Range, isEventual: boolean) => ({
  startTime: toTimestamp(startMs),
  endTime: toTimestamp(endMs),
  consistency: isEventual ? EVENTUAL : LINEARIZABLE,
});

const incompleteOf = (response: { readonly complete: boolean; readonly incompleteReason: string }) =>
  response.complete ? null : response.incompleteReason;

/** @param maxRows the size of a page; 0 for the largest one. */
export function rowsOf(host: string, range: Range, isEventual: boolean, maxRows = 0): Question {
  const request = { hostId: host, metrics: [`${PREFIX}*`], maxRows, ...requestOf(range, isEventual) };

  async function read(client: MonitorClient): Promise<vedette.v1.MetricsResponse[]> {
    const pages = [await client.getMetrics(request)];
    for (let pageToken = pages[0]?.nextPageToken; pageToken; pageToken = pages.at(-1)?.nextPageToken)
      pages.push(await client.getMetrics({ ...request, pageToken }));
    return pages;
  }

  return {
    kind: 'rows',
    text: `the rows of ${host} ${rangeText(range)}${maxRows === 0 ? '' : `, in pages of ${maxRows}`}`,
    isEventual,
    async ask(client) {
      const pages = await read(client).catch((error: unknown) => {
        if (error instanceof VedetteError && error.code === 'NOT_FOUND') return [];
        throw error;
      });
      return {
        incomplete: pages.map(incompleteOf).find((reason) => reason !== null) ?? null,
        check(all, moment) {
          const [expected, got] = [new Cells<Expected>(), new Cells<number>()];
          for (const series of all.filter((one) => one.host === host))
            for (const sample of measuredIn(series, range))
              expected.set(series.key, sample.time, cellOf(sample, moment));
          for (const { frame } of pages)
            for (const { metric, labels, values } of frame?.columns ?? []) {
              const key = keyOf(host, metric ?? '', labels ?? {});
              values?.forEach(
                (value, row) => Number.isNaN(value) || got.set(key, frame?.timestampsMs?.[row] ?? 0, value),
              );
            }
          return compare(expected, got, 0);
        },
      };
    },
  };
}

/** Linearizable, because nothing limits the age of eventual rows. */
export function drawRows(series: readonly Series[], random: Random): Question {
  const { host } = pick(random, series);
  const own = series.filter((one) => one.host === host);
  return rowsOf(host, drawRange(own, random), false, pick(random, [0, 0, 40]));
}

/** The part of a request that aggregates and top k have in common. */
function drawCommon(series: readonly Series[], random: Random) {
  const example = pick(random, series);
  // With a glob, the metric of the agents and that of the exporters are selected together.
  const word = /^scenario[._]([a-z]+)/.exec(example.metric)?.[1];
  const isGlob = word !== undefined && random.next() < 0.6;
  const metric = isGlob ? `${PREFIX}?${word}*` : example.metric;
  const hostIds = random.next() < 0.2 ? [example.host] : [];
  const isSelected = (one: Series) =>
    (isGlob ? one.metric.startsWith(word, PREFIX.length + 1) : one.metric === metric) &&
    hostIds.every((host) => host === one.host);
  const range = drawRange(series.filter(isSelected), random);
  const fn = pick(random, FUNCTION_NAMES);
  const isEventual = random.next() < 0.5;
  const text = `${fn} of ${[metric, ...hostIds].join(' at ')} ${rangeText(range)}${isEventual ? ', eventual' : ''}`;
  return { fn, range, isSelected, isEventual, text, request: { metric, hostIds, ...requestOf(range, isEventual) } };
}

function groupsOf(series: readonly Series[], nameOf: (series: Series) => string): Map<string, Series[]> {
  const groups = new Map<string, Series[]>();
  for (const one of series) cached(groups, nameOf(one), () => []).push(one);
  return groups;
}

function groupOf({ host, metric, labels }: Series, by: readonly string[]): Labels {
  const parts = by.map((name) =>
    name === 'series' ? { ...labels, metric } : { [name]: { ...labels, host, metric }[name] ?? '' },
  );
  return Object.assign({}, ...parts) as Labels;
}

export function drawAggregate(series: readonly Series[], random: Random): Question {
  const { fn, range, isSelected, isEventual, text, request } = drawCommon(series, random);
  const groupBy = [...pick(random, [[], ['host'], ['pod'], ['metric'], ['host', 'series']])];
  const lengthMs = range.endMs - range.startMs;
  const stepMs = pick(
    random,
    STEPS_MS.filter((ms) => ms === 0 || (ms <= lengthMs && lengthMs < STEPS_MAX * ms)),
  );
  return {
    kind: 'aggregates',
    text: `${text}, by [${groupBy.join(', ')}], in steps of ${stepMs} ms`,
    isEventual,
    async ask(client) {
      const response = await client.aggregate({ ...request, function: fn, groupBy, stepMs });
      return {
        incomplete: incompleteOf(response),
        check(all, moment) {
          const [expected, got] = [new Cells<Expected>(), new Cells<number>()];
          for (const [name, group] of groupsOf(all.filter(isSelected), (one) => labelsText(groupOf(one, groupBy))))
            expected.add(name, aggregate(group, { ...range, fn, stepMs }, moment));
          for (const { group, timestampsMs, values } of response.series)
            got.add(labelsText(group ?? {}), values?.map((value, at) => [timestampsMs?.[at] ?? 0, value]) ?? []);
          return compare(expected, got, TOLERANCES[fn]);
        },
      };
    },
  };
}

export function drawTopK(series: readonly Series[], random: Random): Question {
  const { fn, range, isSelected, isEventual, text, request } = drawCommon(series, random);
  const [k, ascending] = [random.integer(1, 3), random.next() < 0.3];
  const whole: Aggregation = { ...range, fn, stepMs: 0 };
  return {
    kind: 'topk',
    text: `the ${ascending ? 'lowest' : 'highest'} ${k} by ${text}`,
    isEventual,
    async ask(client) {
      const response = await client.topK({ ...request, by: fn, k, ascending });
      return {
        incomplete: incompleteOf(response),
        check: (all, moment) =>
          checkTop(response, valuesOfHosts(all.filter(isSelected), whole, moment), k, ascending, TOLERANCES[fn]),
      };
    },
  };
}

function valuesOfHosts(series: readonly Series[], whole: Aggregation, moment: Millis): Map<string, Expected> {
  const values = new Map<string, Expected>();
  for (const [host, own] of groupsOf(series, (one) => one.host))
    for (const value of aggregate(own, whole, moment).values()) values.set(host, value);
  return values;
}

/** Rounding may swap hosts with equal values. So this compares the value of each host that is listed, and the value at each place. */
function checkTop(
  { rows, hostsConsidered }: vedette.v1.TopKResponse,
  values: ReadonlyMap<string, Expected>,
  k: number,
  ascending: boolean,
  tolerance: number | undefined,
) {
  const [expected, got] = [new Cells<Expected>(), new Cells<number>()];
  for (const { hostId, value } of rows) {
    const wanted = values.get(hostId ?? '');
    got.set(hostId ?? '', 'its value', value ?? Number.NaN);
    if (wanted !== undefined) expected.set(hostId ?? '', 'its value', wanted);
  }
  const known = [...values.values()].filter((value) => typeof value === 'number');
  if (known.length === values.size) {
    const places = (list: readonly number[]) => list.map((value, at) => [`place ${at + 1}`, value] as const);
    const best = known.sort((a, b) => (ascending ? a - b : b - a)).slice(0, k);
    expected.add('the list', [...places(best), ['hosts considered', known.length]]);
    got.add('the list', [
      ...places(rows.map(({ value }) => value ?? Number.NaN)),
      ['hosts considered', hostsConsidered],
    ]);
  }
  return compare(expected, got, tolerance);
}
