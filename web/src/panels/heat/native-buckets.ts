// Gives native histograms the form of classic ones, which a heat map can draw: a series for each bound, with the count up to it.
// Their buckets differ from sample to sample, so all histograms of a panel first get the same bounds.
import { cached } from '../../../../src/core/base/cached.ts';
import { hasHistograms } from '../histograms.ts';
import { numberOf, type Result } from '../results.ts';

/** Thinner rows could not be seen in a panel of the usual height. */
const ROWS_MAX = 60;
/** The error that a computed bound may have, in powers of two. */
const SLACK = 1e-6;
/** Clients end the bucket around zero at 2⁻¹²⁸, unless they are told otherwise. */
const NEARLY_ZERO = 1e-38;

type Span = readonly [lower: number, upper: number];

/** True if a bucket can be part of a logarithmic scale: it reaches neither zero nor infinity. */
const isOnScale = ([lower, upper]: Span): boolean =>
  upper / lower > 0 && Number.isFinite(upper / lower) && lower < upper;

/** The bounds of a bucket's magnitude, as powers of two. */
const powersOf = ([lower, upper]: Span): Span =>
  lower > 0 ? [Math.log2(lower), Math.log2(upper)] : [Math.log2(-upper), Math.log2(-lower)];

/** The width of the buckets of its schema. The bucket around zero may have cut off a part of this one. */
const widthOf = ([from, to]: Span): number => 2 ** Math.ceil(Math.log2(to - from) - SLACK);

function isExponential(span: Span): boolean {
  const powers = powersOf(span);
  const index = powers[1] / widthOf(powers);
  return Math.abs(index - Math.round(index)) < SLACK;
}

/** Bounds of equal ratio from the lowest bucket to the highest, so that the empty buckets between them have rows, too. */
function exponentialBounds(spans: readonly Span[]): number[] {
  const sides = [-1, 1].flatMap((sign) => {
    const powers = spans.filter(([lower]) => Math.sign(lower) === sign).map(powersOf);
    const from = powers.reduce((least, [power]) => Math.min(least, power), Infinity);
    const to = powers.reduce((most, [, power]) => Math.max(most, power), -Infinity);
    return powers.length === 0 ? [] : { sign, from, to };
  });
  const length = sides.reduce((sum, { from, to }) => sum + to - from, 0);
  const widest = spans.reduce((most, span) => Math.max(most, widthOf(powersOf(span))), 0);
  const width = Math.max(widest, widthOf([0, length / ROWS_MAX]));
  return sides.flatMap(({ sign, from, to }) => {
    const first = Math.floor(from / width + SLACK);
    const last = Math.ceil(to / width - SLACK);
    return Array.from({ length: last - first + 1 }, (_, at) => sign * 2 ** ((first + at) * width));
  });
}

const inOrder = (bounds: readonly number[]): number[] => [...new Set(bounds)].sort((a, b) => a - b);

/** With too many bounds, neighbouring buckets share a row. */
function customBounds(spans: readonly Span[]): number[] {
  const all = inOrder(spans.flat());
  const every = Math.ceil(all.length / ROWS_MAX);
  return all.filter((_, at) => (all.length - 1 - at) % every === 0);
}

/** The upper bounds of the rows, lowest first, and their names. */
function rowsFor(spans: readonly Span[]): { bound: number; name: string }[] {
  const onScale = spans.filter(isOnScale);
  const isCustom = !onScale.every(isExponential);
  const ends = spans.filter((span) => !isOnScale(span)).map(([, upper]) => upper);
  const scale = isCustom ? customBounds(onScale) : exponentialBounds(onScale);
  return inOrder([...ends, ...scale]).map((bound) => {
    if (bound === Infinity) return { bound, name: '+Inf' };
    return { bound, name: isCustom || Number.isInteger(bound) ? `${bound}` : `${Number(bound.toPrecision(4))}` };
  });
}

const boundOf = (text: string): number => (Math.abs(numberOf(text)) < NEARLY_ZERO ? 0 : numberOf(text));

/** Adds up the histograms of each result. Its other samples are left out. */
export function asClassic(results: readonly Result[]): Result[] {
  const spans = new Map<string, Span>();
  const each = results.map(({ series }) => {
    const byTime = new Map<number, Map<Span, number>>();
    for (const [time, { buckets = [] }] of series.flatMap(({ histograms = [] }) => histograms)) {
      const counts = cached(byTime, time, () => new Map<Span, number>());
      for (const [, lower, upper, count] of buckets) {
        const span = cached(spans, `${lower} ${upper}`, (): Span => [boundOf(lower), boundOf(upper)]);
        counts.set(span, (counts.get(span) ?? 0) + numberOf(count));
      }
    }
    return [...byTime].sort(([a], [b]) => a - b);
  });
  // Histograms without observations get one empty row.
  const rows = rowsFor(spans.size > 0 ? [...spans.values()] : [[0, Infinity]]);
  const rowOf = ([, upper]: Span) => rows.findIndex(({ bound }) => upper <= bound + Math.abs(bound) * SLACK);
  const places = new Map([...spans.values()].map((span) => [span, rowOf(span)]));
  return results.map((result, at) => {
    const series = rows.map(({ name }) => ({ labels: { le: name }, samples: [] as [number, string][] }));
    for (const [time, counts] of each[at] ?? []) {
      const own = new Float64Array(rows.length);
      for (const [span, count] of counts) {
        const place = places.get(span) ?? 0;
        own[place] = (own[place] ?? 0) + count;
      }
      let total = 0;
      series.forEach(({ samples }, row) => {
        total += own[row] ?? 0;
        samples.push([time, `${total}`]);
      });
    }
    return { ...result, name: '', format: 'heatmap', series: result.series.some(hasHistograms) ? series : [] };
  });
}
