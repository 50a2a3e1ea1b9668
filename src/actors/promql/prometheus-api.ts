// Prometheus's HTTP API (https://prometheus.io/docs/prometheus/latest/querying/api/), as a broker answers it.
import { type ErrorCode, invalidArgument, VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { labelOf, sortedLabels } from '../../core/names.ts';
import { fromPromqlLabels } from '../../core/prometheus/series.ts';
import { formatPromql } from '../../core/promql/format.ts';
import { promqlDuration } from '../../core/promql/literals.ts';
import { parsePromql } from '../../core/promql/parse.ts';
import { type Labels, labelKey } from '../../core/promql/samples.ts';
import type { Matcher } from '../../core/promql/syntax.ts';
import { warningTexts } from '../../core/promql/warnings.ts';
import type { vedette } from '../../core/proto.ts';
import { parseDate } from '../../core/units.ts';
import type { Clock } from '../../streams/clock.ts';
import { encodeResult } from './encode-result.ts';
import { createPrometheusRules, type RuleSources } from './prometheus-rules.ts';
import type { Promql } from './promql.ts';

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
};

export function errorJson(error: VedetteError): { readonly status: number; readonly body: object } {
  const { status, errorType } = ERRORS[error.code] ?? { status: 500, errorType: 'internal' };
  return { status, body: { status: 'error', errorType, error: error.message } };
}

/** Errors that every broker would return. Other errors are thrown, so that the dashboard asks another broker. */
const FINAL: ReadonlySet<ErrorCode> = new Set(['INVALID_ARGUMENT', 'UNIMPLEMENTED', 'NOT_FOUND']);

export type PrometheusApi = (request: vedette.v1.PrometheusRequest) => Promise<vedette.v1.IPrometheusResponse>;

/** `sources` is a function because the rules are created after this API. */
export function createPrometheusApi(promql: Promql, clock: Clock, sources: () => RuleSources): PrometheusApi {
  const rules = createPrometheusRules(sources);
  const calls: Readonly<Record<string, (parameters: URLSearchParams) => Promise<string>>> = {
    async query(parameters) {
      const at = timeFrom(parameters, 'time') ?? clock.now();
      const range = { startMs: at, endMs: at, stepMs: 0 };
      return encodeResult(await promql.query(textFrom(parameters), range), range, clock, limitFrom(parameters));
    },
    async query_range(parameters) {
      const range = rangeFrom(parameters);
      return encodeResult(await promql.query(textFrom(parameters), range), range, clock, limitFrom(parameters));
    },
    async series(parameters) {
      const { value, warnings } = await list(parameters, true);
      return listAnswer(value.map(sortedLabels), parameters, warnings);
    },
    async labels(parameters) {
      const { value, warnings } = await list(parameters, false);
      return listAnswer([...new Set(value.flatMap(Object.keys))].sort(), parameters, warnings);
    },
    async metadata(parameters) {
      const metric = parameters.get('metric');
      if (metric !== null) parameters.set('match[]', `{__name__=${JSON.stringify(metric)}}`);
      const { value, warnings } = await list(parameters, false);
      const names = [...new Set(value.map(({ __name__: name = '' }) => name))].sort().slice(0, limitFrom(parameters));
      const entries = names.map((name) => {
        const { kind, unit } = fromPromqlLabels({ __name__: name }).series;
        return [name, [{ type: kind, help: '', unit }]];
      });
      return success(Object.fromEntries(entries), warnings);
    },
    async format_query(parameters) {
      return success(formatPromql(parsePromql(textFrom(parameters))), []);
    },
    async query_exemplars() {
      return success([], []);
    },
    async rules(parameters) {
      return success(rules.rules(parameters), []);
    },
    async alerts() {
      return success(rules.alerts(), []);
    },
    async 'status/buildinfo'() {
      // Grafana chooses features by the version of Prometheus.
      const unknown = { branch: '', buildUser: '', buildDate: '', goVersion: '' };
      return success({ version: '3.0.0', revision: 'vedette', ...unknown }, []);
    },
  };

  /** The labels of all series that match one of `match[]`. */
  async function list(
    parameters: URLSearchParams,
    needsMatch: boolean,
  ): Promise<{ readonly value: readonly Labels[]; readonly warnings: readonly string[] }> {
    const texts = parameters.getAll('match[]');
    if (texts.length === 0 && needsMatch) throw invalidArgument('match[]', 'no match[] parameter provided');
    const selectors = texts.length === 0 ? [EVERYTHING] : texts.map(matchersFrom);
    const endMs = timeFrom(parameters, 'end') ?? clock.now();
    const startMs = timeFrom(parameters, 'start') ?? endMs - limits.compute.rangeMs;
    if (endMs < startMs) throw invalidArgument('end', 'end timestamp must not be before start time');
    const steps = { startMs: endMs, stepMs: 1, count: 1 };
    const answers = await Promise.all(
      selectors.map((matchers) =>
        promql.select({
          matchers,
          fn: 'series',
          parameters: [],
          rangeMs: endMs - startMs + 1,
          offsetMs: 0,
          atMs: null,
          steps,
        }),
      ),
    );
    const found = new Map(
      answers.flatMap(({ value }) => value.map(({ labels }) => [labelKey(labels), labels] as const)),
    );
    return { value: [...found.values()], warnings: warningTexts(answers.flatMap(({ warnings }) => warnings)) };
  }

  async function call(path: string, parameters: URLSearchParams): Promise<string> {
    const label = /^label\/([^/]+)\/values$/.exec(path)?.[1];
    if (label !== undefined) {
      const name = decodeLabel(decodeURIComponent(label));
      const { value, warnings } = await list(parameters, false);
      const values = new Set(value.flatMap((labels) => labelOf(labels, name) ?? []));
      return listAnswer([...values].sort(), parameters, warnings);
    }
    const handler = Object.hasOwn(calls, path) ? calls[path] : undefined;
    if (handler === undefined) throw new VedetteError('NOT_FOUND', `/prometheus/api/v1/${path} is not supported`);
    return handler(parameters);
  }

  return async ({ path, parameters }) => {
    const encoder = new TextEncoder();
    try {
      return { status: 200, body: encoder.encode(await call(path, new URLSearchParams(parameters))) };
    } catch (error) {
      if (!(error instanceof VedetteError && FINAL.has(error.code))) throw error;
      const { status, body } = errorJson(error);
      return { status, body: encoder.encode(JSON.stringify(body)) };
    }
  };
}

const EVERYTHING: readonly Matcher[] = [{ label: '__name__', op: '!=', value: '' }];

const success = (data: unknown, warnings: readonly string[]): string =>
  JSON.stringify({ status: 'success', data, ...(warnings.length === 0 ? {} : { warnings }) });

/** Grafana escapes names that have special characters: `my.metric` becomes `U__my_2e_metric`. */
function decodeLabel(name: string): string {
  if (!name.startsWith('U__')) return name;
  return name
    .slice(3)
    .replace(/__|_([0-9a-f]{1,5}|10[0-9a-f]{4})_/gi, (_, code?: string) =>
      code === undefined ? '_' : String.fromCodePoint(Number.parseInt(code, 16)),
    );
}

function matchersFrom(text: string): readonly Matcher[] {
  const expr = parsePromql(text);
  if (expr.type !== 'selector') throw invalidArgument('match[]', `${JSON.stringify(text)} is not a series selector`);
  return expr.matchers;
}

function textFrom(parameters: URLSearchParams): string {
  if (parameters.has('lookback_delta'))
    throw new VedetteError('UNIMPLEMENTED', 'lookback_delta is not supported', { field: 'lookback_delta' });
  return parameters.get('query') ?? '';
}

/** Seconds since 1970, or an RFC 3339 time. */
function timeFrom(parameters: URLSearchParams, name: string): Millis | null {
  const text = parameters.get(name);
  if (text === null || text === '') return null;
  const ms = /^-?\d+(?:\.\d*)?(?:e[+-]?\d+)?$/i.test(text) ? Math.round(Number(text) * 1000) : parseDate(text);
  if (Number.isSafeInteger(ms)) return ms;
  throw invalidArgument(
    name,
    `invalid parameter ${JSON.stringify(name)}: cannot parse ${JSON.stringify(text)} to a valid timestamp`,
  );
}

function rangeFrom(parameters: URLSearchParams) {
  const [startMs, endMs] = ['start', 'end'].map((name) => timeFrom(parameters, name));
  if (typeof startMs !== 'number') throw invalidArgument('start', 'invalid parameter "start": it is missing');
  if (typeof endMs !== 'number') throw invalidArgument('end', 'invalid parameter "end": it is missing');
  if (endMs < startMs)
    throw invalidArgument('end', 'invalid parameter "end": end timestamp must not be before start time');
  const text = parameters.get('step') ?? '';
  const duration = promqlDuration(text) ?? Number(text) * 1000;
  const stepMs = text === '' ? Number.NaN : Math.round(duration);
  if (!Number.isFinite(stepMs))
    throw invalidArgument('step', `invalid parameter "step": cannot parse ${JSON.stringify(text)} to a valid duration`);
  if (stepMs <= 0)
    throw invalidArgument(
      'step',
      'invalid parameter "step": zero or negative query resolution step widths are not accepted. Try a positive integer',
    );
  if ((endMs - startMs) / stepMs > limits.promql.stepsMax)
    throw invalidArgument(
      'step',
      'exceeded maximum resolution of 11,000 points per timeseries. Try decreasing the query resolution (?step=XX)',
    );
  return { startMs, endMs, stepMs };
}

function limitFrom(parameters: URLSearchParams): number {
  const text = parameters.get('limit') ?? '0';
  const limit = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isNaN(limit))
    throw invalidArgument('limit', `invalid parameter "limit": ${JSON.stringify(text)} must be a whole number`);
  return limit === 0 ? Number.POSITIVE_INFINITY : limit;
}

function listAnswer(list: readonly unknown[], parameters: URLSearchParams, warnings: readonly string[]): string {
  const limit = limitFrom(parameters);
  return success(
    list.slice(0, limit),
    list.length > limit ? [...warnings, 'results truncated due to limit'] : warnings,
  );
}
