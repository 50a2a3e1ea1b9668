// Questions in PromQL.
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import type { Range } from './aggregates.ts';
import { Cells, compare, type Expected, UNKNOWN } from './cells.ts';
import { isLastKnown, type Labels, labelsText, type Series } from './model.ts';
import { above, aggregated, type Expression, highestOver, instant, overRange, samplesIn } from './promql.ts';
import { type Selector, timestamp, type View } from './promql.ts';
import { drawRange, PREFIX, type Question, rangeText, timeText } from './question.ts';

const RANGES_MS = [1_000, 5_000, 30_000, 60_000, 300_000, 1_800_000, 6 * 3_600_000];
const OF_COUNTERS = ['rate', 'increase', 'irate', 'resets'] as const;
const OF_GAUGES = [
  ...(['delta', 'changes', 'count_over_time', 'sum_over_time', 'avg_over_time', 'min_over_time'] as const),
  ...(['max_over_time', 'stddev_over_time', 'last_over_time', 'present_over_time'] as const),
];
const STEPS_MAX = 12;
const PANEL_STEPS_MS = [1_000, 1_000, 5_000, 60_000];
/** A deviation loses digits. */
const TOLERANCE = 1e-8;

export const EVERYTHING: Selector = { text: `{__name__=~"${PREFIX}_.*"}`, matches: () => true };

interface Body {
  readonly error?: string;
  readonly warnings?: readonly string[];
  readonly data?: unknown;
}

interface Matrix {
  readonly result: readonly { readonly metric: Labels; readonly values: readonly (readonly [number, string])[] }[];
}

async function call(client: MonitorClient, path: string, parameters: Record<string, string>): Promise<Body> {
  const { status, body } = await client.prometheus({ path, parameters: new URLSearchParams(parameters).toString() });
  const parsed = JSON.parse(new TextDecoder().decode(body)) as Body;
  if (status === 200) return parsed;
  throw new VedetteError([429, 503].includes(status) ? 'UNAVAILABLE' : 'INTERNAL', `status ${status}: ${parsed.error}`);
}

function cellsOfMatrix(data: unknown): Cells<number> {
  const cells = new Cells<number>();
  for (const { metric, values } of (data as Matrix).result)
    cells.add(
      labelsText(metric),
      values.map(([seconds, value]) => [Math.round(seconds * 1000), Number(value)]),
    );
  return cells;
}

function question(
  text: string,
  [path, parameters]: readonly [string, Record<string, string>],
  expect: (view: View, cells: Cells<Expected>) => void,
  cellsOf = cellsOfMatrix,
): Question {
  return {
    kind: 'promql',
    text,
    isEventual: true,
    async ask(client) {
      const { data, warnings = [] } = await call(client, path, parameters);
      return {
        incomplete: warnings[0] ?? null,
        check(series, moment) {
          const expected = new Cells<Expected>();
          expect({ series, moment }, expected);
          return compare(expected, cellsOf(data), TOLERANCE);
        },
      };
    },
  };
}

/** The samples themselves. */
export function samplesOf({ text, matches }: Selector, { startMs, endMs }: Range): Question {
  const [query, time] = [`${text}[${endMs - startMs + 1}ms]`, timeText(endMs)];
  return question(`${query} at ${time}`, ['query', { query, time }], ({ series, moment }, cells) => {
    for (const one of series.filter(({ promql }) => matches(promql))) {
      const name = labelsText(one.promql);
      for (const sample of samplesIn(one, startMs - 1, endMs))
        if (!isLastKnown(sample, moment)) cells.set(name, sample.time, UNKNOWN);
        else if (sample.value !== 'stale') cells.set(name, sample.time, sample.value);
    }
  });
}

/** A query whose result is one number without labels. */
export function valueAt(query: string, atMs: Millis, value: number): Question {
  const time = timeText(atMs);
  return question(`${query} at ${time}`, ['query_range', { query, start: time, end: time, step: '1' }], (_, cells) =>
    cells.set(labelsText({}), atMs, value),
  );
}

/** As in Prometheus, the list may also have series without a sample in the range. */
function seriesOf({ text, matches }: Selector, range: Range): Question {
  const parameters = { 'match[]': text, start: timeText(range.startMs), end: timeText(range.endMs) };
  return question(
    `the series of ${text} ${rangeText(range)}`,
    ['series', parameters],
    ({ series, moment }, cells) => {
      for (const one of series.filter(({ promql }) => matches(promql))) {
        const samples = samplesIn(one, range.startMs - 1, range.endMs);
        const isThere = samples.some((sample) => isLastKnown(sample, moment) && sample.value !== 'stale');
        cells.set(labelsText(one.promql), 'listed', isThere ? 1 : UNKNOWN);
      }
    },
    (data) =>
      (data as Labels[]).reduce((cells, labels) => cells.add(labelsText(labels), [['listed', 1]]), new Cells<number>()),
  );
}

function stepsOf(expression: Expression, range: Range, stepMs: Millis): Question {
  const { startMs, endMs } = range;
  const parameters = { query: expression.text, start: timeText(startMs), end: timeText(endMs), step: `${stepMs}ms` };
  const text = `${expression.text} ${rangeText(range)}, in steps of ${stepMs} ms`;
  return question(text, ['query_range', parameters], (view, cells) => {
    for (let time = startMs; time <= endMs; time += stepMs)
      for (const { labels, value } of expression.at(view, time)) cells.set(labelsText(labels), time, value ?? UNKNOWN);
  });
}

/** Selects the metric of the example, and perhaps compares one of its labels. */
function drawSelector({ promql }: Series, random: Random): Selector {
  const { __name__: name = '', ...others } = promql;
  const [label, value] = pick(random, Object.entries(others));
  const [first = ''] = value;
  const [operator, operand, isMatch] = pick<[string, string, (found: string) => boolean]>(random, [
    ['=', value, (found) => found === value],
    ['!=', value, (found) => found !== value],
    ['=', '', (found) => found === ''],
    ['=~', `\\Q${first}\\E.*`, (found) => found.startsWith(first)],
  ]);
  const hasName = (labels: Labels) => labels['__name__'] === name;
  if (random.next() < 0.6) return { text: name, matches: hasName };
  return {
    text: `${name}{${JSON.stringify(label)}${operator}${JSON.stringify(operand)}}`,
    matches: (labels) => hasName(labels) && isMatch(new Map(Object.entries(labels)).get(label) ?? ''),
  };
}

function drawExpression(selector: Selector, isCounter: boolean, { startMs, endMs }: Range, random: Random): Expression {
  const offsetMs = pick(random, [0, 0, 0, 2_000, 60_000]);
  const fn = pick(random, isCounter ? OF_COUNTERS : OF_GAUGES);
  const ofRange = overRange(fn, selector, pick(random, RANGES_MS), offsetMs);
  const inner = pick(random, [ofRange, ofRange, instant(selector, offsetMs)]);
  const by = pick(random, [[], ['instance'], ['pod', 'job']]);
  const grouped = aggregated(pick(random, ['sum', 'avg', 'min', 'max', 'count']), by, inner);
  return pick(random, [
    ...[inner, inner, inner, inner, grouped, grouped],
    timestamp(selector),
    above(instant(selector), 5),
    // A subquery has steps all through the range, and wrong clocks spread samples over months.
    endMs - startMs < DAY_MS ? highestOver(inner, 100_000, 30_000) : inner,
  ]);
}

/** Returns a function that gives the question of a panel: always the same query, over a range that ends with the newest sample. */
export function drawPanel(series: readonly Series[], random: Random): () => Question {
  const example = pick(random, series);
  const stepMs = pick(random, PANEL_STEPS_MS);
  const spanMs = stepMs * random.integer(STEPS_MAX, 2 * STEPS_MAX);
  const isCounter = example.promql['__name__']?.endsWith('_total') === true;
  const expression = drawExpression(drawSelector(example, random), isCounter, { startMs: 0, endMs: spanMs }, random);
  return () => {
    const endMs = Math.ceil((example.samples.at(-1)?.time ?? 0) / stepMs) * stepMs;
    return stepsOf(expression, { startMs: endMs - spanMs, endMs }, stepMs);
  };
}

export function drawPromql(series: readonly Series[], random: Random): Question {
  const example = pick(random, series);
  const selector = drawSelector(example, random);
  const range = drawRange(series, random);
  const form = random.next();
  if (form < 0.1) return samplesOf(selector, range);
  if (form < 0.2) return seriesOf(selector, range);
  const stepMs = Math.max(1_000, Math.floor((range.endMs - range.startMs) / random.integer(1, STEPS_MAX)));
  // Steps of whole seconds meet the samples of agents.
  const isRound = random.next() < 0.5;
  const isCounter = example.promql['__name__']?.endsWith('_total') === true;
  return stepsOf(
    drawExpression(selector, isCounter, range, random),
    range,
    isRound ? stepMs - (stepMs % 1_000) : stepMs,
  );
}
