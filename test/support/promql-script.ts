// Runs scripts in the language of Prometheus's own tests
// (https://github.com/prometheus/prometheus/blob/main/promql/promqltest/README.md).
import { describeError, hasCode } from '../../src/core/base/errors.ts';
import type { QueryValue } from '../../src/core/data/promql/evaluate.ts';
import { promqlDuration, promqlNumber, unquote } from '../../src/core/data/promql/literals.ts';
import { type Value, valueAt } from '../../src/core/data/promql/native/values.ts';
import { parsePromql } from '../../src/core/data/promql/parse.ts';
import { type Labels, labelKey, labelsText } from '../../src/core/data/promql/samples.ts';
import { createPromqlStore } from './promql-store.ts';
import { asCustomHistograms, expandHistograms, isCloseHistogram, type LoadedSeries } from './script-histograms.ts';

export interface ScriptResult {
  readonly line: number;
  readonly query: string;
  /** '' if the answer was right, or the query was skipped. */
  readonly problem: string;
  /** Why the query was skipped; '' if it was not. */
  readonly skipped: string;
}

interface Expected {
  readonly labels: Labels;
  /** Null: no value. */
  readonly values: readonly (Value | null)[];
}

const EPSILON = 1e-6;

export function runPromqlScript(text: string): ScriptResult[] {
  const store = createPromqlStore();
  const results: ScriptResult[] = [];
  const lines = text.split('\n').map((line) => line.trimEnd());
  for (let at = 0; at < lines.length; at++) {
    const line = (lines[at] ?? '').trim();
    if (line === '' || line.startsWith('#')) continue;
    const body: string[] = [];
    const first = at;
    while (at + 1 < lines.length && !/^(?:load|eval|clear)/.test(lines[at + 1] ?? '')) {
      const next = (lines[++at] ?? '').trim();
      if (next === '') break;
      if (!next.startsWith('#')) body.push(next);
    }
    if (line === 'clear') store.clear();
    else if (line.startsWith('load')) load(line, body);
    else results.push({ line: first + 1, ...check(line, body) });
  }
  return results;

  function load(line: string, body: readonly string[]): void {
    const every = promqlDuration(line.split(/\s+/)[1] ?? '') ?? 0;
    const loaded: LoadedSeries[] = body
      // Start timestamps are not stored.
      .filter((seriesLine) => !seriesLine.includes('@st'))
      .map(seriesOf)
      .map(({ labels, values }) => ({
        labels,
        samples: values.flatMap((value, step) => (value === 'none' ? [] : [{ time: step * every, value }])),
      }));
    for (const { labels, samples } of loaded.concat(
      line.startsWith('load_with_nhcb') ? asCustomHistograms(loaded) : [],
    ))
      if (samples.length > 0) store.add(labels, samples);
  }

  function check(line: string, body: readonly string[]): Omit<ScriptResult, 'line'> {
    const [, kind = '', instant, from, to, step, query = ''] =
      /^eval(_\w+)? (?:instant at (\S+)|range from (\S+) to (\S+) step (\S+)) (.*)$/.exec(line) ?? [];
    const skipped = (reason: string) => ({ query, problem: '', skipped: reason });
    const checked = (problem: string) => ({ query, problem, skipped: '' });
    const startMs = timeOf(instant ?? from);
    const endMs = instant === undefined ? timeOf(to) : startMs;
    const stepMs = instant === undefined ? timeOf(step) : 0;
    const expectations = body.filter((text) => text.startsWith('expect'));
    if (kind === '_warn' || kind === '_info') expectations.push(`expect ${kind.slice(1)}`);
    const expected = body.filter((text) => !text.startsWith('expect')).map(expectedOf);
    const fails = kind === '_fail' || expectations.some((text) => text.startsWith('expect fail'));
    try {
      const { value, warnings } = store.query(query, { startMs, endMs, stepMs });
      if (fails) return checked('it should fail');
      const message = expectations.map((text) => checkNotes(text, warnings)).find((found) => found !== '');
      if (message !== undefined) return checked(message);
      const string = expectations.find((text) => text.startsWith('expect string'));
      if (string !== undefined)
        return checked(
          value.type === 'string' && value.value === unquote(string.slice('expect string'.length).trim())
            ? ''
            : `it is ${JSON.stringify(value)}`,
        );
      const isOrdered = kind === '_ordered' || expectations.includes('expect ordered');
      // The times of the expected values of a range vector.
      const timing = /range vector(?: from)? (\S+) to (\S+) step (\S+)/.exec(expectations.join('\n'));
      return checked(
        compare(value, expected, isOrdered, timing === null ? null : [timeOf(timing[1]), timeOf(timing[3])]),
      );
    } catch (error) {
      const message = describeError(error);
      if (hasCode(error, 'UNIMPLEMENTED')) return skipped(message.replace(/^.*?: (?=\S+ is not)/, ''));
      if (!fails) return checked(message);
      const messages = expectations.flatMap((text) => /^expect fail msg:\s*(.*)$/.exec(text)?.[1] ?? []);
      const missing = messages.find((text) => !message.includes(text.replace(/^"(.*)"$/, '$1')));
      return checked(missing === undefined ? '' : `it fails with ${message}`);
    }
  }
}

const timeOf = (text = '0'): number => Math.round(promqlDuration(text) ?? Number(text) * 1000);

function checkNotes(expectation: string, notes: readonly string[]): string {
  const [, kind = '', type = '', text = ''] =
    /^expect (no_warn|no_info|warn|info)\s*(?:(msg|regex):\s*(.*))?$/.exec(expectation) ?? [];
  const found = notes.filter((note) => note.startsWith(kind.endsWith('warn') ? 'PromQL warning' : 'PromQL info'));
  if (kind.startsWith('no_')) return found.length === 0 ? '' : `it says ${found.join()}`;
  if (kind === '') return '';
  const isMet = found.some((note) => (type === 'regex' ? new RegExp(text).test(note) : note.includes(text)));
  return isMet ? '' : `it should say ${text === '' ? kind : text}, not ${found.join() || 'nothing'}`;
}

function compare(
  value: QueryValue,
  expected: readonly Expected[],
  isOrdered: boolean,
  timing: readonly number[] | null,
): string {
  const found = toExpected(value, timing);
  const [actual, required] = [found, expected].map((list) =>
    list.filter(({ values }) => values.some((sample) => sample !== null)),
  );
  const keys = (list: readonly Expected[] = []) => list.map(({ labels }) => labelKey(labels));
  const text = (list: readonly Expected[] = []) =>
    list
      .map(
        ({ labels, values }) =>
          `${labelsText(labels)} ${values.map((one) => (typeof one === 'number' ? one : JSON.stringify(one))).join(' ')}`,
      )
      .join('; ') || 'nothing';
  const fail = `expected ${text(required)}, got ${text(actual)}`;
  if (actual?.length !== required?.length) return fail;
  if (isOrdered && keys(actual).join() !== keys(required).join()) return fail;
  for (const { labels, values } of required ?? []) {
    const other = actual?.find((series) => labelKey(series.labels) === labelKey(labels));
    const length = Math.max(values.length, other?.values.length ?? 0);
    for (let at = 0; at < length; at++) if (!isClose(values[at] ?? null, other?.values[at] ?? null)) return fail;
  }
  return '';
}

function isClose(a: Value | null, b: Value | null): boolean {
  if (a === null || b === null) return a === b;
  if (typeof a !== 'number' || typeof b !== 'number')
    return typeof a !== 'number' && typeof b !== 'number' && isCloseHistogram(a, b, isClose);
  if (Object.is(a, b) || a === b) return true;
  const size = Math.abs(a) + Math.abs(b);
  return a === 0 || b === 0 || size < 2 ** -1022
    ? Math.abs(a - b) < EPSILON * 2 ** -1022 || size < EPSILON ** 2
    : Math.abs(a - b) / size < EPSILON;
}

function toExpected(value: QueryValue, timing: readonly number[] | null): Expected[] {
  const [start = 0, every = 1] = timing ?? [];
  switch (value.type) {
    case 'scalar':
      return [{ labels: {}, values: [...value.values] }];
    case 'string':
      return [];
    case 'matrix':
      return value.series.map((one) => {
        const placed: (Value | null)[] = [];
        one.times.forEach((time, at) => (placed[Math.round((time - start) / every)] = valueAt(one, at)));
        return { labels: one.labels, values: Array.from(placed, (sample) => sample ?? null) };
      });
    default:
      return value.series.map((one) => ({
        labels: one.labels,
        values: Array.from(one.has, (has, at) => (has === 1 ? valueAt(one, at) : null)),
      }));
  }
}

function expectedOf(text: string): Expected {
  if (/^[-+]?(?:[\d.]|inf|nan)/i.test(text) && !text.includes('{')) return { labels: {}, values: [promqlNumber(text)] };
  const { labels, values } = seriesOf(text);
  return { labels, values: values.map((value) => (value === 'none' ? null : value)) };
}

/** Among the values, 'none' means no sample at that step (`_`), and null is a stale marker. */
function seriesOf(text: string): { labels: Labels; values: (Value | null | 'none')[] } {
  const [, name = ''] =
    /^((?:[\p{L}\w:.]+)?(?:\s*\{(?!\{)(?:[^"'}]|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')*\})?)/u.exec(text) ?? [];
  const matchers = name === '' || /^\{\s*\}$/.test(name) ? [] : matchersOf(name);
  const rest = text.slice(name.length).trim();
  const labels = Object.fromEntries(
    matchers.filter(({ value }) => value !== '').map(({ label, value }) => [label, value]),
  );
  const words = rest.match(/(?:\{\{.*?\}\}|\S)+/g) ?? [];
  return {
    labels,
    values: words.flatMap<Value | null | 'none'>((word) =>
      word.startsWith('{{') ? expandHistograms(word) : expand(word),
    ),
  };
}

function matchersOf(name: string) {
  const expr = parsePromql(name);
  return expr.type === 'selector' ? expr.matchers : [];
}

/** `1+2x3` is 1 3 5 7; `_x2` is two steps without a sample. */
export function expand(text: string): (number | null | 'none')[] {
  const [, none = ''] = /^_(?:x(\d+))?$/.exec(text) ?? [];
  if (text.startsWith('_')) return Array.from({ length: Number(none || 1) }, () => 'none' as const);
  if (text === 'stale') return [null];
  const series = /^([-+]?[\d.]+(?:e[-+]?\d+)?|[-+]?inf|nan)(?:([-+][\d.]+(?:e[-+]?\d+)?))?x(\d+)$/i.exec(text);
  if (series === null) return [promqlNumber(text)];
  const [, start = '', step = '0', count = ''] = series;
  return Array.from({ length: Number(count) + 1 }, (_, at) => promqlNumber(start) + at * Number(step));
}
