// Asks the brokers for the options of a variable, and keeps them up to date with its query and the time range.
import { type Accessor, createMemo } from 'solid-js';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import type { Variable } from '../../../../src/core/features/saved-dashboards/model.ts';
import { compilePattern } from '../../../../src/core/features/saved-dashboards/patterns.ts';
import { type Question, questionOf } from '../../../../src/core/features/saved-dashboards/variable-syntax.ts';
import { fillMacros } from '../../../../src/core/features/saved-dashboards/variables.ts';
import { lastValue } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import type { Range, TimeView } from '../../charts/time-view.ts';
import { seriesFrom } from '../../panels/histograms.ts';
import { request } from '../../parts/api.ts';
import { type Option, optionsOf, seriesText } from './variable-options.ts';

/** As in the lists of Explore. */
const LISTED_MAX = 20_000;
/** A proxy in front of the dashboard commonly refuses a request line of more than 8 KiB. */
const IN_URL_MAX = 6_000;
const REFRESH_MS = 60_000;
const PATIENCE_MS = 15_000;

interface Texts {
  readonly data: readonly string[];
  readonly warnings?: readonly string[];
}

async function ask(question: Question, [from, to]: Range, signal: AbortSignal): Promise<Texts> {
  const [limit, end] = [`${LISTED_MAX}`, `${Math.ceil(to)}`];
  const selector = 'selector' in question ? question.selector : '';
  const form = { limit, start: `${Math.floor(from)}`, end, ...(selector !== '' && { 'match[]': selector }) };
  const valuesOf = (name: string) =>
    request('GET /prometheus/api/v1/label/{name}/values', { params: { name }, query: form, signal });
  switch (question.of) {
    case 'labels':
      return request('POST /prometheus/api/v1/labels', { form, signal });
    case 'metrics': {
      const [pattern, answer] = [compilePattern(question.pattern), await valuesOf('__name__')];
      return { ...answer, data: answer.data.filter((name) => pattern.test(name)) };
    }
    case 'result': {
      const asked = { query: question.promql, time: end, limit };
      const { data, ...rest } = await request('POST /prometheus/api/v1/query', { form: asked, signal });
      if (data.resultType === 'matrix') throw new Error('query_result needs a query without a range at its end');
      if (data.resultType !== 'vector') return { ...rest, data: [data.result[1]] };
      const lines = data.result
        .map(seriesFrom)
        .flatMap(({ labels, samples }) =>
          samples.map(([time, text]) => `${seriesText(labels)} ${text} ${time * 1000}`),
        );
      return { ...rest, data: lines };
    }
    default: {
      // The values of a label cannot be asked for with POST, but series can.
      if (question.of === 'values' && encodeURIComponent(selector).length <= IN_URL_MAX)
        return valuesOf(question.label);
      const answer = await request('POST /prometheus/api/v1/series', { form, signal });
      if (question.of !== 'values') return { ...answer, data: answer.data.map(seriesText) };
      return { ...answer, data: answer.data.flatMap((labels) => labels[question.label] ?? []).sort() };
    }
  }
}

export interface List {
  /** Null if the query has failed. */
  readonly options: readonly Option[] | null;
  /** An error, or the reason why the list is not whole. */
  readonly problem: string;
}

const CUT = `The list is cut at ${LISTED_MAX.toLocaleString('en')} results. Narrow its query.`;

/**
 * Returns null until the answer to the current query has arrived. A list of another time range stays until the new one is there.
 * @param filled the query and the regex with the other variables filled in; null while those are unknown.
 */
export function createList(
  filled: Accessor<readonly [query: string, regex: string] | null>,
  sort: Variable['sort'],
  view: TimeView,
): Accessor<List | null> {
  const key = createMemo(() => JSON.stringify(filled()));
  const when = createMemo(() => String(view.isLive() ? view.window() : view.range()));
  const answer = createAnswer({
    input: () => (key() === 'null' ? null : [key(), when()]),
    async ask([asked]: string[], signal) {
      const [query = '', regex = ''] = filled() ?? [];
      const [from, to] = view.range();
      // As in Grafana, the step of a variable is the scrape interval.
      const question = questionOf(fillMacros(query, { stepSeconds: 15, rangeSeconds: to - from, endMs: to * 1000 }));
      const { data, warnings = [] } = await ask(question, [from, to], signal);
      const problem = warnings.map((text) => (text.startsWith('results truncated') ? CUT : text)).join(' ');
      return { key: asked, options: optionsOf(data, regex, sort), problem };
    },
    everyMs: () => (view.isLive() ? REFRESH_MS : Infinity),
    patienceMs: PATIENCE_MS,
    keepsPrevious: true,
  });
  function list(): List | null {
    const now = answer();
    const last = lastValue(now)?.key === key() ? lastValue(now) : undefined;
    if (!('reason' in now) || now.reason === '') return last ?? null;
    return { options: last?.options ?? null, problem: `Its query failed: ${now.reason}` };
  }
  return createMemo(list, null, { equals: isSameJson });
}
