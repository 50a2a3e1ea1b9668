// Keeps the answer of a live panel current with streams, which all viewers of a query share. The first answer comes from requests (ask.ts),
// because they find the steps and macros that work.
import { Subscription } from 'rxjs';
import { client } from '../parts/api.ts';
import { type Asking, contentOf, type Results } from './ask.ts';
import type { Grid, Result, ResultSeries } from './results.ts';

/** A connection has 64 subscriptions, and the rest of the page needs some. */
const STREAMS_MAX = 48;
/** Requests are compressed, and do not hold up live rows. So they suit large answers and long queries better. */
const SAMPLES_MAX = 20_000;
const QUERY_LENGTH_MAX = 20_000;
/** The results of a panel arrive within this time, and are drawn together. */
const GATHER_MS = 100;
const EVERY_MAX_MS = 60_000;

let streams = 0;

export interface Following extends Asking {
  readonly everyMs: number;
  /** @returns false to end. */
  readonly show: (answer: Results) => boolean;
  /** Called when requests must take over. */
  readonly ended: () => void;
}

/** The end of a query is a multiple of this many seconds. */
const grainOf = (asked: Grid, grid: Grid): number =>
  grid.stepping?.isOverTime || asked.isFromMidnight ? asked.step || grid.step : 1;

const sizeOf = ({ samples, histograms = [] }: ResultSeries): number =>
  histograms.reduce((sum, [, { buckets = [] }]) => sum + buckets.length, samples.length);

function suitsStreams({ results, grid }: Results): boolean {
  const samples = results.flatMap(({ series }) => series).reduce((sum, one) => sum + sizeOf(one), 0);
  const slides = ({ asked, promql }: Result) =>
    asked &&
    asked.end % grainOf(asked, grid) === 0 &&
    asked.query.length <= QUERY_LENGTH_MAX &&
    !/__(?:from|to)\b/.test(promql);
  return samples > 0 && samples <= SAMPLES_MAX && results.every(slides);
}

const paceOf = (grain: number, everyMs: number): number => Math.max(everyMs, Math.min(1000 * grain, EVERY_MAX_MS));

/** The time between the results of the quickest stream that would continue this answer; null if streams cannot. */
export function streamPace(answer: Results, everyMs: number): number | null {
  if (!suitsStreams(answer)) return null;
  const { results, grid } = answer;
  return paceOf(Math.min(...results.map(({ asked = grid }) => grainOf(asked, grid))), everyMs);
}

/** Tables join their queries by time, but two streams may be a second apart. */
function endingAt(end: number, result: Result): Result {
  const { asked, type, series } = result;
  if (asked === undefined || asked.isFromMidnight || type !== 'values') return result;
  const move = <Value>([time, value]: readonly [number, Value]) => [time + end - asked.end, value] as const;
  const moved = series.map(({ labels, samples, histograms }) => ({
    labels,
    samples: samples.map(move),
    ...(histograms && { histograms: histograms.map(move) }),
  }));
  return { ...result, series: moved };
}

/** Returns null if streams cannot continue this answer. */
export function follow(first: Results, { largest, isBare, everyMs, show, ended }: Following): Subscription | null {
  const { grid } = first;
  const results = [...first.results];
  if (!suitsStreams(first) || streams + results.length > STREAMS_MAX) return null;
  let gathering: ReturnType<typeof setTimeout> | undefined;
  streams += results.length;
  const all = new Subscription(() => {
    streams -= results.length;
    clearTimeout(gathering);
  });

  function giveUp(): void {
    all.unsubscribe();
    ended();
  }

  function draw(): void {
    gathering = undefined;
    const finest = results.flatMap(({ asked }) => (asked && grainOf(asked, grid) <= (grid.step || 1) ? asked.end : []));
    const end = Math.min(...finest);
    const answer = {
      grid: { ...grid, start: grid.start + end - grid.end, end },
      results: results.map((result) => (grid.stepping?.isOverTime ? result : endingAt(end, result))),
      mayRecover: false,
    };
    if (finest.length === 0 || !suitsStreams(answer) || !show(answer)) giveUp();
  }

  first.results.forEach((result, at) => {
    const { asked = { ...grid, query: '' } } = result;
    const grain = grainOf(asked, grid);
    const stream = client.watchPromql(asked.query, {
      ...(asked.step > 0 && { windowMs: 1000 * (asked.end - asked.start), stepMs: 1000 * asked.step }),
      alignMs: 1000 * grain,
      everyMs: paceOf(grain, everyMs),
      largest,
      onProblem: giveUp,
    });
    all.add(
      stream.subscribe({
        next(answer) {
          const end = Math.floor(answer.atMs / 1000 / grain) * grain;
          // A shared result may be older than the first answer.
          if (end < asked.end) return;
          results[at] = {
            ...result,
            ...contentOf(answer, isBare),
            asked: { ...asked, start: asked.start + end - asked.end, end },
          };
          gathering ??= setTimeout(draw, GATHER_MS);
        },
        error: giveUp,
      }),
    );
  });
  return all;
}
