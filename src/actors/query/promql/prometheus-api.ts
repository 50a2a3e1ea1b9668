// Prometheus's HTTP API (https://prometheus.io/docs/prometheus/latest/querying/api/), as a broker answers it.
import { type ErrorCode, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { COUNT_PART, PART_LABEL } from '../../../core/data/histograms/parts.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import { labelTexts } from '../../../core/data/prometheus/selector.ts';
import { fromPromqlLabels } from '../../../core/data/prometheus/series.ts';
import type { Evaluation } from '../../../core/data/promql/evaluate.ts';
import { formatPromql } from '../../../core/data/promql/format.ts';
import { parseQuery } from '../../../core/data/promql/parse.ts';
import { type Labels, labelKey, labelUnits } from '../../../core/data/promql/samples.ts';
import type { Selection } from '../../../core/data/promql/select.ts';
import type { Matcher } from '../../../core/data/promql/syntax.ts';
import { type Warning, warningTexts } from '../../../core/data/promql/warnings.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { jsonBytes } from '../../../core/base/text/text-output.ts';
import { each, mapped, sortedTexts, type Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { checkAnswerBytes, encodeResult } from './encode-result.ts';
import { federate, FEDERATE_PATH } from './federate.ts';
import { asLabelList } from './list-selections.ts';
import { keepLargest } from './largest-series.ts';
import { instantFrom, limitFrom, mayReuseFrom, rangeFrom, selectorsFrom } from './prometheus-parameters.ts';
import { timeFrom, timeoutFrom } from './prometheus-parameters.ts';
import { createPrometheusRules, type RuleSources } from './prometheus-rules.ts';
import { ownRuleErrors, RULE_ERRORS_PATH } from './rule-errors.ts';
import type { Promql, PromqlRange } from './promql.ts';

export interface PrometheusError {
  readonly status: number;
  readonly errorType: string;
}

const ERRORS: Partial<Record<ErrorCode, PrometheusError>> = {
  INVALID_ARGUMENT: { status: 400, errorType: 'bad_data' },
  UNIMPLEMENTED: { status: 422, errorType: 'execution' },
  NOT_FOUND: { status: 404, errorType: 'not_found' },
  RESOURCE_EXHAUSTED: { status: 503, errorType: 'unavailable' },
  UNAVAILABLE: { status: 503, errorType: 'unavailable' },
  DEADLINE_EXCEEDED: { status: 503, errorType: 'timeout' },
  ABORTED: { status: 499, errorType: 'canceled' },
};

export function errorJson(error: VedetteError): { readonly status: number; readonly body: object } {
  const { status, errorType } = ERRORS[error.code] ?? { status: 500, errorType: 'internal' };
  return { status, body: { status: 'error', errorType, error: error.message } };
}

/** A request that was valid, but failed while it ran. Prometheus tells these from wrong requests. */
function executionJson({ message, field }: VedetteError): ReturnType<typeof errorJson> {
  return {
    status: 422,
    body: { status: 'error', errorType: 'execution', error: message, ...(field === 'step' && { field }) },
  };
}

class Parameters extends URLSearchParams {
  /** Set when the query or the selectors have been parsed. */
  isRunning = false;
}

/** Errors that every broker would return, such as a query that takes too long. Other errors are thrown, so that the dashboard asks another broker. */
const FINAL: ReadonlySet<ErrorCode> = new Set(['INVALID_ARGUMENT', 'UNIMPLEMENTED', 'NOT_FOUND', 'DEADLINE_EXCEEDED']);

export type PrometheusApi = (
  request: vedette.v1.PrometheusRequest,
  signal?: AbortSignal,
) => Promise<vedette.v1.IPrometheusResponse>;

/** `sources` is a function because the rules are created after this API. */
export function createPrometheusApi(promql: Promql, clock: Clock, sources: () => RuleSources): PrometheusApi {
  const rules = createPrometheusRules(sources);

  function* query(parameters: Parameters, range: PromqlRange, warnings: Warning[]): Evaluation<Uint8Array> {
    const limit = limitFrom(parameters);
    const largest = limitFrom(parameters, false, 'largest');
    const whole = yield* promql.evaluate(textFrom(parameters), range, warnings, () => (parameters.isRunning = true));
    return yield* encodeResult({ ...(yield* keepLargest(whole, largest)), warnings }, range, limit);
  }

  /** The calls that read series. They wait in the queue of queries. */
  const reading: Readonly<Record<string, (parameters: Parameters, warnings: Warning[]) => Evaluation<Uint8Array>>> = {
    query: (parameters, warnings) => query(parameters, instantFrom(parameters, clock.now()), warnings),
    [FEDERATE_PATH]: (parameters, warnings) => federate(parameters, clock.now(), warnings),
    query_range: (parameters, warnings) => query(parameters, rangeFrom(parameters), warnings),
    *series(parameters, warnings) {
      if (!parameters.has('match[]')) throw invalidArgument('match[]', 'no match[] parameter provided');
      const limit = limitFrom(parameters);
      const found = new Map<string, Labels>();
      let length = 0;
      yield* visitSeries(parameters, (labels) => {
        const key = labelKey(labels);
        if (found.size > limit || found.has(key)) return;
        found.set(key, labels);
        length += key.length;
        checkAnswerBytes(length);
      });
      const list = yield* mapped(found.values(), (labels) => labelUnits({ labels }), sortedLabels);
      return yield* listAnswer(list, parameters, warnings);
    },
    *labels(parameters, warnings) {
      return yield* listAnswer(yield* distinct(parameters, null), parameters, warnings);
    },
    *metadata(parameters, warnings) {
      const metric = parameters.get('metric');
      if (metric) parameters.set('match[]', `{__name__=${JSON.stringify(metric)}}`);
      const names = yield* distinct(parameters, '__name__');
      const histograms = new Set(yield* distinct(parameters, '__name__', OF_HISTOGRAMS));
      const describe = (name: string) => [name, [metadataOf(name, histograms)]] as const;
      const entries = yield* mapped(names.slice(0, limitFrom(parameters, true)), 500, describe);
      return yield* success(Object.fromEntries(entries), warningTexts(warnings));
    },
  };

  const others: Readonly<Record<string, (parameters: URLSearchParams) => Work<Uint8Array>>> = {
    *format_query(parameters) {
      return yield* success(formatPromql(yield* parseQuery(textFrom(parameters))));
    },
    query_exemplars: () => success([]),
    [RULE_ERRORS_PATH]: () => success(ownRuleErrors(sources())),
    'status/buildinfo'() {
      // Grafana chooses features by the version of Prometheus.
      const unknown = { branch: '', buildUser: '', buildDate: '', goVersion: '' };
      return success({ version: '3.0.0', revision: 'vedette', ...unknown });
    },
  };

  /** Visits the labels of the series that match each `match[]`. */
  function* visitSeries(
    parameters: Parameters,
    visit: (labels: Labels) => void,
    narrow = (selection: Selection) => selection,
  ): Evaluation<void> {
    const selectors = yield* selectorsFrom(parameters);
    const endMs = timeFrom(parameters, 'end') ?? clock.now();
    const startMs = timeFrom(parameters, 'start') ?? Math.min(endMs, clock.now()) - limits.compute.rangeMs;
    if (endMs < startMs) throw invalidArgument('end', 'end timestamp must not be before start time');
    const steps = { startMs: endMs, stepMs: 1, count: 1 };
    const rangeMs = endMs - startMs + 1;
    parameters.isRunning = true;
    for (const matchers of selectors.length === 0 ? [EVERYTHING] : selectors) {
      const series = yield narrow({ matchers, fn: 'series', parameters: [], rangeMs, offsetMs: 0, atMs: null, steps });
      yield* each(series, labelUnits, ({ labels }) => visit(labels));
    }
  }

  /** The values of a label in the matching series, sorted. @param name null gives the names of the labels. */
  function* distinct(parameters: Parameters, name: string | null, more: readonly Matcher[] = []): Evaluation<string[]> {
    const texts = new Set<string>();
    yield* visitSeries(
      parameters,
      (labels) => {
        for (const text of labelTexts(labels, name)) texts.add(text);
      },
      (selection) => asLabelList({ ...selection, matchers: [...selection.matchers, ...more] }, name),
    );
    return yield* sortedTexts(texts);
  }

  function* labelValues(name: string, parameters: Parameters, warnings: Warning[]): Evaluation<Uint8Array> {
    const values = yield* distinct(parameters, name);
    return yield* listAnswer(values, parameters, warnings);
  }

  async function listRules(
    path: 'rules' | 'alerts',
    parameters: Parameters,
    signal?: AbortSignal,
  ): Promise<Uint8Array> {
    const { incompleteReason } = await sources().alerts.completeness();
    return runWork(success(rules[path](parameters), incompleteReason ? [incompleteReason] : []), clock, signal);
  }

  function call(path: string, parameters: Parameters, signal?: AbortSignal): Promise<Uint8Array> {
    const label = /^label\/([^/]+)\/values$/.exec(path)?.[1];
    if (label !== undefined)
      return promql.run((warnings) => labelValues(decodeLabel(decodeURIComponent(label)), parameters, warnings), {
        signal,
      });
    const read = Object.hasOwn(reading, path) ? reading[path] : undefined;
    const options = { signal, timeoutMs: timeoutFrom(path, parameters), mayReuse: mayReuseFrom(path, parameters) };
    if (read !== undefined) return promql.run((warnings) => read(parameters, warnings), options);
    if (path === 'rules' || path === 'alerts') return listRules(path, parameters, signal);
    const other = Object.hasOwn(others, path) ? others[path] : undefined;
    if (other === undefined) throw new VedetteError('NOT_FOUND', `/prometheus/api/v1/${path} is not supported`);
    return runWork(other(parameters), clock, signal);
  }

  return (request, signal) => respond(request.parameters, (parameters) => call(request.path, parameters, signal));
}

export async function respond(
  text: string,
  call: (parameters: Parameters) => Promise<Uint8Array>,
): ReturnType<PrometheusApi> {
  let parameters: Parameters | undefined;
  try {
    const { parametersLengthMax } = limits.promql;
    if (text.length > parametersLengthMax)
      throw invalidArgument(
        'parameters',
        `the parameters have ${text.length} characters; the limit is ${parametersLengthMax}`,
      );
    parameters = new Parameters(text);
    return { status: 200, body: await call(parameters) };
  } catch (error) {
    if (!(error instanceof VedetteError && FINAL.has(error.code))) throw error;
    // Lists read their `limit` last.
    const hasRun = parameters?.isRunning === true && error.code === 'INVALID_ARGUMENT' && error.field !== 'limit';
    const { status, body } = hasRun ? executionJson(error) : errorJson(error);
    return { status, body: new TextEncoder().encode(JSON.stringify(body)) };
  }
}

const EVERYTHING: readonly Matcher[] = [{ label: '__name__', op: '!=', value: '' }];
const OF_HISTOGRAMS: readonly Matcher[] = [{ label: PART_LABEL, op: '=', value: COUNT_PART }];

function metadataOf(name: string, histograms: ReadonlySet<string>) {
  const { kind, unit } = fromPromqlLabels({ __name__: name }).series;
  return { type: histograms.has(name) ? 'histogram' : kind, help: '', unit };
}

export function* success(data: unknown, warnings: readonly string[] = []): Work<Uint8Array> {
  const bytes = yield* jsonBytes({ status: 'success', data, ...(warnings.length === 0 ? {} : { warnings }) });
  checkAnswerBytes(bytes.length);
  return bytes;
}

/** Grafana escapes names that have special characters: `my.metric` becomes `U__my_2e_metric`. */
function decodeLabel(name: string): string {
  if (!name.startsWith('U__')) return name;
  return name
    .slice(3)
    .replace(/__|_([0-9a-f]{1,5}|10[0-9a-f]{4})_/gi, (_, code?: string) =>
      code === undefined ? '_' : String.fromCodePoint(Number.parseInt(code, 16)),
    );
}

const textFrom = (parameters: URLSearchParams): string => parameters.get('query') ?? '';

function listAnswer(
  list: readonly unknown[],
  parameters: URLSearchParams,
  found: readonly Warning[],
): Work<Uint8Array> {
  const limit = limitFrom(parameters);
  const warnings = warningTexts(found);
  return success(
    list.slice(0, limit),
    list.length > limit ? [...warnings, 'results truncated due to limit'] : warnings,
  );
}
