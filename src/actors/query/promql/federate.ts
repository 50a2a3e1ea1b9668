// `/federate`: the newest sample of each matching series, as a page that a Prometheus can scrape. The page is text, unless it has native
// histograms and the scraper reads protobuf: only text has room for warnings.
import type { Millis } from '../../../core/base/ids.ts';
import { type Evaluation, LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import { numberText } from '../../../core/data/promql/literals.ts';
import { labelKey, type Labels, labelsText, labelUnits } from '../../../core/data/promql/samples.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { type Warning, warningTexts } from '../../../core/data/promql/warnings.ts';
import { TextOutput } from '../../../core/base/text/text-output.ts';
import { each, sorted, type Work } from '../../../core/base/work.ts';
import { checkAnswerBytes } from './encode-result.ts';
import { type Newest, protobufPage } from './federate-protobuf.ts';
import { selectorsFrom } from './prometheus-parameters.ts';
import { quoteLabel } from '../../../core/base/text/escapes.ts';

export const FEDERATE_PATH = 'federate';
/** A scraper has this in its header `Accept` if it can read names in quotes. It then travels to the broker as a parameter. */
export const ANY_NAMES = ['escaping', 'allow-utf-8'] as const;
/** This parameter says that the header `Accept` names protobuf. */
export const READS_PROTOBUF = 'protobuf';

/** The time of the query is fixed, so only the samples that were on their way can change a series. They have arrived after a round or two. */
const ROUNDS_MAX = 4;
const UNUSUAL_IN_METRIC = /^\d|[^\w:]/gu;
const UNUSUAL_IN_LABEL = /^\d|\W/gu;

export function* federate(parameters: URLSearchParams, now: Millis, warnings: Warning[]): Evaluation<Uint8Array> {
  const found = new Map<string, Newest>();
  for (const matchers of yield* selectorsFrom(parameters)) yield* addNewest(found, matchers, now, warnings);
  if (!parameters.has(...ANY_NAMES)) yield* useClassicNames(found, warnings);
  const nameOf = ({ labels }: Newest): string => labels['__name__'] ?? '';
  const byName = yield* sorted([...found.values()], 10, (a, b) => +(nameOf(a) > nameOf(b)) - +(nameOf(a) < nameOf(b)));
  const numbers = byName.filter(({ histogram }) => histogram === undefined);
  const leftOut = byName.length - numbers.length;
  if (leftOut > 0 && parameters.has(READS_PROTOBUF)) return yield* protobufPage(byName);
  if (leftOut > 0) {
    const message = `${leftOut} native histograms are left out, because text cannot hold them: set scrape_native_histograms: true`;
    warnings.push({ kind: 'missing', message });
  }
  const output = new TextOutput();
  for (const text of warningTexts(warnings)) output.write(`# warning: ${text.replaceAll('\n', ' ')}\n`);
  let before = '';
  yield* each(numbers, labelUnits, ({ labels: { __name__: given = '', ...labels }, value, atMs }) => {
    const name = nameText(given, UNUSUAL_IN_METRIC);
    if (name !== before) output.write(`# TYPE ${name} untyped\n`);
    before = name;
    // Without an empty `instance`, the scraper would add its own.
    const pairs = Object.entries({ instance: '', ...labels })
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([label, text]) => `${nameText(label, UNUSUAL_IN_LABEL)}=${quoteLabel(text)}`);
    const series = name.startsWith('"') ? `{${name},${pairs.join(',')}}` : `${name}{${pairs.join(',')}}`;
    output.write(`${series} ${numberText(value)} ${atMs}\n`);
    checkAnswerBytes(output.length);
  });
  return yield* output.bytes();
}

/** Text is empty, or begins with a comment. In protobuf, `#` would be a length, and a tag would follow instead of a space. */
export const isTextPage = (page: Uint8Array): boolean => page.length === 0 || (page[0] === 0x23 && page[1] === 0x20);

/** A selection gives values or times. So a value counts only if its series has the same time before and after the value is read. */
function* addNewest(
  found: Map<string, Newest>,
  matchers: readonly Matcher[],
  now: Millis,
  warnings: Warning[],
): Evaluation<void> {
  function* read(fn: 'value' | 'timestamp'): Evaluation<Map<string, Omit<Newest, 'atMs'>>> {
    const steps = { startMs: now, stepMs: 1, count: 1 };
    const series = yield { matchers, fn, parameters: [], rangeMs: LOOKBACK_MS, offsetMs: 0, atMs: null, steps };
    const byKey = new Map<string, Omit<Newest, 'atMs'>>();
    yield* each(series, labelUnits, ({ labels, values, histograms }) => {
      byKey.set(labelKey(labels), { labels, value: values[0] ?? Number.NaN, histogram: histograms?.[0] });
    });
    return byKey;
  }
  let before = yield* read('timestamp');
  let changed = 0;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const [values, after] = [yield* read('value'), yield* read('timestamp')];
    changed = 0;
    yield* each(values, 20, ([key, series]) => {
      const seconds = after.get(key)?.value;
      if (seconds !== undefined && seconds === before.get(key)?.value)
        found.set(key, { ...series, atMs: Math.round(seconds * 1000) });
      else if (!found.has(key)) changed++;
    });
    if (changed === 0) return;
    before = after;
  }
  warnings.push({ kind: 'missing', message: `${changed} series are left out, because their samples kept changing` });
}

const nameText = (name: string, unusual: RegExp): string => (name.search(unusual) < 0 ? name : quoteLabel(name));

/**
 * Replaces unusual characters with underscores, as Prometheus does. A series is left out if it would then be the same as another one, or have
 * a label twice: a scraper would mix the two series, or refuse the whole page.
 */
function* useClassicNames(found: Map<string, Newest>, warnings: Warning[]): Work<void> {
  const ambiguous: Labels[] = [];
  yield* each(
    [...found],
    ([, series]) => 2 * labelUnits(series),
    ([key, series]) => {
      const pairs = Object.entries(series.labels).map(([name, text]) => [
        name.replaceAll(UNUSUAL_IN_LABEL, '_'),
        name === '__name__' ? text.replaceAll(UNUSUAL_IN_METRIC, '_') : text,
      ]);
      const labels: Labels = Object.fromEntries(pairs);
      const classicKey = labelKey(labels);
      if (classicKey === key) return;
      found.delete(key);
      if (found.has(classicKey) || Object.keys(labels).length < pairs.length) ambiguous.push(series.labels);
      else found.set(classicKey, { ...series, labels });
    },
  );
  const [example] = ambiguous;
  if (example === undefined) return;
  const message = `${ambiguous.length} series are left out, such as ${labelsText(example)}: with underscores, their names are ambiguous. Prometheus 3 reads them as they are`;
  warnings.push({ kind: 'missing', message });
}
