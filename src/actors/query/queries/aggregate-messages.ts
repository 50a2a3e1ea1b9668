// Converts the messages AggregateRequest and TopKRequest to requests of core/data/compute, and its results to responses.
import { parseFunction } from '../../../core/data/compute/functions.ts';
import type { ReducedGroup, ReduceResult } from '../../../core/data/compute/partial.ts';
import { checkRequest, type ReduceRequest } from '../../../core/data/compute/request.ts';
import { screenFrom } from '../../../core/data/compute/screen.ts';
import { decodeSeries } from '../../../core/data/compute/series-group.ts';
import { invalidArgument, renameField } from '../../../core/base/errors.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { PART_LABEL, SHAPE_PART } from '../../../core/data/histograms/parts.ts';
import { SEPARATOR } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries, splitSelectors } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { each, type Work } from '../../../core/base/work.ts';
import { checkPatterns, missingRows } from './check-request.ts';
import { missingReason } from './list-hosts.ts';
import { ceilMillis, floorMillis, parseInstant } from './timestamps.ts';

type Common = Pick<
  vedette.v1.AggregateRequest,
  'metric' | 'hostIds' | 'startTime' | 'endTime' | 'labelFilters' | 'consistency'
>;

/** @throws VedetteError INVALID_ARGUMENT naming the message's field. */
export function parseAggregate(request: vedette.v1.AggregateRequest, now: Millis): ReduceRequest {
  const fn = parseFunction(request.function || 'avg', 'function');
  const stepMs = request.stepMs === 0 ? null : request.stepMs;
  const parsed = { fn, ...parseCommon(request, now), by: request.groupBy, stepMs, top: null };
  const hints = {
    ...screenFrom(request.screen),
    ...(request.onlyNames && { onlyNames: true }),
    ...(request.overGaps && { overGaps: true }),
  };
  return checked({ ...parsed, ...hints }, { step: 'step_ms', by: 'group_by' });
}

/** @throws VedetteError INVALID_ARGUMENT naming the message's field. */
export function parseTopK(request: vedette.v1.TopKRequest, now: Millis): ReduceRequest {
  const fn = parseFunction(request.by || 'avg', 'by');
  const top = { k: request.k, lowest: request.ascending, rest: request.includeOther };
  return checked({ fn, ...parseCommon(request, now), by: ['host'], stepMs: null, top, inThread: true }, {});
}

function parseCommon({ metric, hostIds, startTime, endTime, labelFilters }: Common, now: Millis) {
  const metrics = splitSelectors(metric);
  if (metrics.length === 0) throw invalidArgument('metric', 'metric is missing: name one, or write * for all');
  checkPatterns(metrics, 'metric');
  matchSeries(metrics, 'metric');
  checkPatterns(hostIds, 'host_ids');
  const [start, end] = [parseInstant(startTime, 'start_time'), parseInstant(endTime, 'end_time')];
  const endMs = end === null ? now : floorMillis(end);
  const startMs = start === null ? endMs - limits.compute.rangeMs : ceilMillis(start);
  return { metrics, hosts: hostIds, labels: labelFilters, startMs, endMs };
}

/** @param names the fields of the message, by the names that `checkRequest` uses in its errors. */
function checked(request: ReduceRequest, names: Readonly<Record<string, string>>): ReduceRequest {
  try {
    checkRequest(request);
    return request;
  } catch (error) {
    throw renameField(error, { start: 'start_time', labels: 'label_filters', ...names });
  }
}

/** Shards that a result does not include (`missing`), or whose recent rows it may lack (`unconfirmed`). */
export interface Gaps {
  readonly missing: readonly ShardId[];
  readonly unconfirmed: readonly ShardId[];
}

const WIDENED =
  'the samples at an end of the range have expired, so the whole minute there counts; start on a whole minute, and end just before one';

function completeness({ missingThroughMs, isWidened }: ReduceResult, { missing, unconfirmed }: Gaps) {
  const reasons = [
    ...(missing.length === 0 ? [] : [missingReason(missing)]),
    ...(unconfirmed.length === 0 ? [] : [`${missingReason(unconfirmed)}: recent rows may be missing`]),
    ...(missingThroughMs === null ? [] : [missingRows(missingThroughMs)]),
  ];
  return {
    complete: reasons.length === 0,
    incompleteReason: reasons.join('; '),
    ...(isWidened && { estimateReason: WIDENED }),
  };
}

/** Steps without a value are left out, and so are groups without any values, and the shapes of native histograms. */
export function* aggregateResponse(
  { fn, by }: ReduceRequest,
  result: ReduceResult,
  gaps: Gaps,
): Work<vedette.v1.IAggregateResponse> {
  const series: vedette.v1.IAggregateSeries[] = [];
  yield* each(result.groups, 300 + 10 * result.timestamps.length, (group) => {
    const steps: number[] = [];
    for (let step = 0; step < group.values.length; step++) if (hasValue(group, step)) steps.push(step);
    if (steps.length === 0) return;
    const named = groupOf(by, group.key, fn.name);
    if (named.group?.[PART_LABEL] === SHAPE_PART) return;
    const pick = (numbers: Float64Array) => steps.map((step) => numbers[step] ?? Number.NaN);
    series.push({
      timestampsMs: pick(result.timestamps),
      values: pick(group.values),
      counts: pick(group.samples),
      ...named,
    });
  });
  return { series, ...completeness(result, gaps) };
}

const hasValue = ({ samples, values }: ReducedGroup, step: number): boolean =>
  (samples[step] ?? 0) > 0 && !Number.isNaN(values[step] ?? Number.NaN);

function groupOf(by: readonly string[], key: readonly string[], fn: string): vedette.v1.IAggregateSeries {
  const group: Record<string, string> = {};
  let unit = '';
  let kind = vedette.v1.MetricKind.GAUGE;
  by.forEach((name, at) => {
    const value = key[at] ?? '';
    if (name !== 'series') group[name] = value.replaceAll(SEPARATOR, ', ');
    else {
      const series = decodeSeries(value);
      Object.assign(group, series.labels, { metric: series.metric });
      unit = unitOf(fn, series.unit);
      if (series.kind === 'counter') kind = vedette.v1.MetricKind.COUNTER;
    }
  });
  return { group, unit, kind };
}

function unitOf(fn: string, unit: string): string {
  if (fn === 'count') return '{sample}';
  return fn === 'rate' ? `${unit}/s` : unit;
}

export function topKResponse(result: ReduceResult, gaps: Gaps): vedette.v1.ITopKResponse {
  const row = ({ values, samples }: ReducedGroup) => ({ value: values[0] ?? Number.NaN, samples: samples[0] ?? 0 });
  const rows: vedette.v1.ITopKRow[] = result.groups.map((group) => ({ hostId: group.key[0] ?? '', ...row(group) }));
  if (result.rest !== null) rows.push({ hostId: '', ...row(result.rest), other: true });
  return { rows, hostsConsidered: result.groupsWithValue, ...completeness(result, gaps) };
}
