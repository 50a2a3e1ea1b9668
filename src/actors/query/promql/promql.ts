// PromQL over the rows of the whole cluster. A selection is a selector with its steps and its function (core/data/promql/select.ts).
//
//   query ─▶ evaluate ─ selection ─▶ each shard's broker: reads its rows, one value per step and series ─▶ evaluate ─▶ … ─▶ result
import type { AlertLog } from '../../../core/alerts/alert-log.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { hostsOf } from '../../../core/data/prometheus/selector.ts';
import {
  decodeFound,
  decodeSelection,
  encodeFound,
  encodeSelection,
  type FoundSeries,
} from '../../../core/data/promql/codec.ts';
import { type Evaluation, evaluate, type QueryValue, type SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { createQueryParser } from '../../../core/data/promql/parsed-queries.ts';
import { sortedByLabels } from '../../../core/data/promql/samples.ts';
import { type Selection, spanOf } from '../../../core/data/promql/select.ts';
import { estimatesIn, isMissingData, type Warning } from '../../../core/data/promql/warnings.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import { createPace, type Pace, runWork, withDeadline } from '../../../streams/run-work.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import { createGathering, type Gathered } from '../queries/gather.ts';
import { missingRows } from '../queries/check-request.ts';
import { missingReason } from '../queries/list-hosts.ts';
import type { ReachShard } from '../queries/reach-shard.ts';
import type { Reader } from '../reader/reader.ts';
import { maySelectAlerts, selectAlerts } from './alert-series.ts';
import { derivedHint } from './derived-hint.ts';
import { hintAtNatives, isForHint } from './missed-natives.ts';
import { createReadShards, type ReadShardsPorts } from './read-shards.ts';
import { createStepCache, type StepCache, type StepCachePorts } from './step-cache.ts';
import { joinMoved } from '../../../core/data/promql/join-moved.ts';

export interface PromqlRange {
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: evaluate once, at `startMs`. */
  readonly stepMs: Millis;
  /** Prometheus's `lookback_delta`; positive. Other brokers get it as the range of each selection. */
  readonly lookbackMs?: Millis | undefined;
  /** See `Query` in evaluate.ts. */
  readonly allowsDuplicates?: boolean;
  /** True if an empty answer gets the hints of missed-natives.ts. The queries of viewers do. */
  readonly hasHints?: boolean;
}

export interface PromqlAnswer<Value> {
  readonly value: Value;
  readonly warnings: readonly Warning[];
}

const THINNED =
  'the result is an estimate: it uses the rollups of minutes, because the samples on disk have expired or are too many; add matchers, or query a shorter or more recent time';

/** The log names no more rules than this. */
const ESTIMATED_RULES_MAX = 1_000;

export interface QueryOptions {
  /** Aborted when the caller has left. */
  readonly signal?: AbortSignal | undefined;
  /** Includes the time in the queue. It cannot be longer than `limits.promql.deadlineMs`. */
  readonly timeoutMs?: Millis | null;
  /** Rules have a queue of their own, so that the queries of viewers cannot keep alerts from firing. */
  readonly isRule?: boolean;
  /** True if brokers may keep the steps of the query, and reuse those of earlier ones (step-cache.ts). */
  readonly mayReuse?: boolean;
}

export interface Promql {
  /**
   * @throws VedetteError INVALID_ARGUMENT or UNIMPLEMENTED if the query is invalid or not supported; UNAVAILABLE if no shard can be read;
   * RESOURCE_EXHAUSTED if there are too many queries; DEADLINE_EXCEEDED if it takes too long.
   */
  query(text: string, range: PromqlRange, options?: QueryOptions): Promise<PromqlAnswer<QueryValue>>;
  /**
   * Runs work that needs series, like `query`. It keeps its place among the running queries until it has returned, so encoding an answer
   * belongs into it. @param job gets the list to which the warnings of its selections are added.
   */
  run<T>(job: (warnings: Warning[]) => Evaluation<T>, options?: QueryOptions): Promise<T>;
  /** The job for `run` that evaluates a query. @param parsed is called when the query is known to be valid. */
  evaluate(text: string, range: PromqlRange, warnings: Warning[], parsed?: () => void): Evaluation<QueryValue>;
  /** Answers another broker: takes a PartRequest for a selection, and returns a Part with series (core/data/promql/codec.ts). */
  answer(request: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  readonly stepCache: Pick<StepCache, 'figures' | 'stop'>;
}

export function* evaluateText(
  text: string,
  range: PromqlRange,
  warnings: Warning[],
  parsed?: () => void,
  parse = createQueryParser(),
): Evaluation<QueryValue> {
  const expr = yield* parse(text, { stepMs: range.stepMs, rangeMs: range.endMs - range.startMs });
  parsed?.();
  const value = yield* evaluate({ ...range, text, expr, warn: (warning) => warnings.push(warning) });
  if (range.hasHints === true) yield* hintAtNatives(expr, value, range.endMs, warnings);
  return value;
}

/** Continues an evaluation with the series that it has asked for, until it asks again or is done. */
function* advance<T>(evaluation: Evaluation<T>, series: readonly SelectedSeries[]): Work<IteratorResult<Selection, T>> {
  for (let next = evaluation.next(series); ; next = evaluation.next([])) {
    if (next.done === true) return next;
    if (typeof next.value !== 'number') return { value: next.value };
    yield next.value;
  }
}

function warningsOf({ partials, missing, unconfirmed }: Gathered<FoundSeries>): Warning[] {
  const missingThrough = partials.flatMap(({ missingThroughMs }) => missingThroughMs ?? []);
  const gaps = [
    ...(missing.length === 0 ? [] : [missingReason(missing)]),
    ...(unconfirmed.length === 0 ? [] : [`${missingReason(unconfirmed)}: recent rows may be missing`]),
    ...(missingThrough.length === 0 ? [] : [missingRows(Math.max(...missingThrough))]),
  ];
  const warnings = gaps.map((message): Warning => ({ kind: 'missing', message }));
  if (partials.some(({ isThinned }) => isThinned)) warnings.unshift({ kind: 'estimate', message: THINNED });
  return warnings;
}

/** The series of a selection. One that has moved to its host takes further selections. */
async function gatherJoined(
  selection: Selection,
  gather: (selection: Selection, warnings: readonly Warning[]) => Promise<Gathered<FoundSeries>>,
  pace: Pace,
): Promise<{ series: readonly SelectedSeries[]; warnings: Warning[] }> {
  const seriesOf = ({ partials }: Gathered<FoundSeries>) => partials.flatMap(({ series }) => series);
  const gathered = await gather(selection, []);
  const warnings = warningsOf(gathered);
  if (!gathered.partials.some(({ mayHaveMoved }) => mayHaveMoved)) return { series: seriesOf(gathered), warnings };
  const joining = joinMoved(selection, seriesOf(gathered));
  for (let next = joining.next([]); ; ) {
    if (next.done === true) return { series: next.value, warnings };
    if (typeof next.value === 'number') {
      await pace(next.value);
      next = joining.next([]);
      continue;
    }
    const further = await gather(next.value, warnings);
    warnings.push(...warningsOf(further).filter((one) => !warnings.some(({ message }) => message === one.message)));
    next = joining.next(seriesOf(further));
  }
}

export interface PromqlPorts extends StepCachePorts, Pick<ReadShardsPorts, 'names'> {
  readonly directory: Directory;
  readonly clock: Clock;
  readonly reach: ReachShard;
  readonly reader: Reader;
  readonly warn: (message: string) => void;
  readonly alerts: () => Pick<AlertLog, 'active' | 'past'>;
}

/** Alerts and recorded samples cannot carry a warning, so the log has it, once for each query. */
function createEstimateLog(ports: PromqlPorts): (text: string, warnings: readonly Warning[]) => void {
  const estimatedRules = new Set<string>();
  return (text, warnings) => {
    const [estimate] = estimatesIn(warnings);
    if (estimate === undefined || estimatedRules.has(text) || estimatedRules.size >= ESTIMATED_RULES_MAX) return;
    estimatedRules.add(text);
    ports.warn(`the rule with the query ${JSON.stringify(text)}: ${estimate}`);
  };
}

export function createPromql(ports: PromqlPorts): Promql {
  const { clock } = ports;
  const stepCache = createStepCache(ports, createReadShards(ports));
  const gathering = createGathering<Selection, FoundSeries>(ports, {
    empty: { series: [], missingThroughMs: null, isThinned: false },
    timeoutFactor: limits.promql.timeoutFactor,
    patienceMs: limits.promql.deadlineMs,
    hostsOf: ({ matchers }) => hostsOf(matchers),
    startOf: (selection) => spanOf(selection).fromMs,
    read: stepCache.read,
    async ask(client, asked, options) {
      const answer = await client.select(encodeSelection(asked), options);
      return runWork(decodeFound(answer), clock, options.signal);
    },
  });
  const parse = createQueryParser();
  const evaluateOwn: Promql['evaluate'] = (text, range, warnings, parsed) =>
    evaluateText(text, { hasHints: true, ...range }, warnings, parsed, parse);
  const warnOfEstimate = createEstimateLog(ports);
  const [viewers, rules] = [createQueryQueue(limits.promql), createQueryQueue(limits.promql)];

  /** @param before the warnings of the query so far. If each selector waited for the same missing leader, the query would time out. */
  async function select(selection: Selection, signal: AbortSignal, before: readonly Warning[]) {
    const gather = (one: Selection, warned: readonly Warning[]) =>
      gathering.gather(one, true, signal, ![...before, ...warned].some(isMissingData));
    const { series, warnings } = await gatherJoined(selection, gather, createPace(clock, signal));
    // The order decides ties of `topk`. It must not depend on which steps were kept.
    const needsOrder = selection.steps.count > 1 && series.length > 1;
    const value = needsOrder ? await runWork(sortedByLabels(series), clock, signal) : series;
    return { value, warnings };
  }

  function limited<T>(
    { signal, timeoutMs: asked }: QueryOptions,
    run: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { deadlineMs } = limits.promql;
    const timeoutMs = Math.max(0, Math.min(asked ?? deadlineMs, deadlineMs));
    const advice =
      `add matchers, or use a longer step${timeoutMs < deadlineMs ? ' or timeout' : ''}. ` +
      'If the query is small, a broker or its history may hang: see the logs of the brokers';
    const timedOut = () =>
      new VedetteError('DEADLINE_EXCEEDED', `query timed out after ${durationText(timeoutMs)}: ${advice}`);
    return withDeadline(clock, { timeoutMs, timedOut, signal }, run);
  }

  async function complete<T>(
    job: (warnings: Warning[]) => Evaluation<T>,
    { mayReuse = false, isRule = false }: QueryOptions,
    signal: AbortSignal,
  ): Promise<T> {
    const warnings: Warning[] = [];
    const evaluation = job(warnings);
    let series: readonly SelectedSeries[] = [];
    for (;;) {
      const next: IteratorResult<Selection, T> = await runWork(advance(evaluation, series), clock, signal);
      if (next.done === true) return next.value;
      if (isForHint(next.value)) {
        series = (await select(next.value, signal, warnings).catch(() => null))?.value ?? [];
        continue;
      }
      const [found, hints] = await Promise.all([
        select({ ...next.value, mayReuse, overGaps: isRule }, signal, warnings),
        isRule ? [] : derivedHint(next.value, (derived) => select(derived, signal, warnings)),
      ]);
      warnings.push(...found.warnings, ...hints);
      series = found.value;
      if (maySelectAlerts(next.value))
        series = series.concat(
          await runWork(selectAlerts(ports.alerts(), next.value, clock.now(), warnings), clock, signal),
        );
    }
  }

  const run: Promql['run'] = (job, options = {}) =>
    limited(options, (signal) =>
      (options.isRule === true ? rules : viewers)(() => complete(job, options, signal), signal),
    );

  return {
    run,
    evaluate: evaluateOwn,
    stepCache,
    query: (text, range, options) =>
      run(function* (warnings) {
        const isRule = options?.isRule === true;
        const value = yield* evaluateOwn(text, { ...range, allowsDuplicates: isRule, hasHints: !isRule }, warnings);
        if (isRule) warnOfEstimate(text, warnings);
        return { value, warnings };
      }, options),
    // These need no queue: each running query of another broker has one selection at a time.
    answer: (request, callerSignal) =>
      limited({ signal: callerSignal }, async (signal) =>
        runWork(encodeFound(await gathering.readLocal(decodeSelection(request), signal)), clock, signal),
      ),
  };
}
