// Implements Explain of MonitorService, and Compare, which brokers call on each other.
//
//   question ─▶ each shard's broker: scores its series, returns its best k ─▶ the best k of these
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import {
  byScore,
  chartedToProto,
  type ExplainRequest,
  type FoundChanges,
  periodsOf,
} from '../../../core/features/explain/change.ts';
import { decodeChanges, decodeQuestion, encodeChanges, encodeQuestion } from '../../../core/features/explain/codec.ts';
import { matchTopics } from '../../../core/features/explain/topics.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isGlob, matchSeries } from '../../../core/data/model/names.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { ageText, durationText } from '../../../core/base/text/units.ts';
import { sorted } from '../../../core/base/work.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { createPace, runWork, withDeadline } from '../../../streams/run-work.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { checkPatterns, missingRows } from '../queries/check-request.ts';
import { createGathering, type GatheringPorts } from '../queries/gather.ts';
import { missingReason } from '../queries/list-hosts.ts';
import { ceilMillis, floorMillis, parseInstant } from '../queries/timestamps.ts';
import type { Reader } from '../reader/reader.ts';
import { readChanges } from './read-changes.ts';

export interface Explain extends Pick<MonitorService, 'explain' | 'compare'> {
  /** Like `explain`, but without a place in its queue, so that viewers cannot delay a notification. */
  find(request: ExplainRequest, signal: AbortSignal): Promise<vedette.v1.IExplainResponse>;
}

const { deadlineMs, rangeMs, rangeMaxMs, k: defaultK, kMax } = limits.explain;
const NOTHING: FoundChanges = { changes: [], compared: 0, onsetMs: null, missingThroughMs: null, isEstimate: false };
const ESTIMATE =
  'the values are estimates from the rollups of minutes, because the samples have expired or are too many';

export function createExplain(ports: GatheringPorts & { readonly reader: Reader }): Explain {
  const { clock, reader } = ports;
  const gathering = createGathering<ExplainRequest, FoundChanges>(ports, {
    empty: NOTHING,
    timeoutFactor: 1,
    patienceMs: deadlineMs,
    hostsOf: ({ hosts }) => hosts,
    startOf: (request) => periodsOf(request).beforeMs,
    read: (shards, request, signal) =>
      readChanges({ reader, shards, request, signal, pace: createPace(clock, signal) }),
    ask: (client, asked, options) => client.compare(encodeQuestion(asked), options).then(decodeChanges),
  });
  const enqueue = createQueryQueue(limits.explain);
  const timedOut = () =>
    new VedetteError(
      'DEADLINE_EXCEEDED',
      `the comparison took longer than ${durationText(deadlineMs)}: select fewer hosts or a shorter range`,
    );
  const limited = <T>(signal: AbortSignal | undefined, run: (signal: AbortSignal) => Promise<T>): Promise<T> =>
    withDeadline(clock, { timeoutMs: deadlineMs, timedOut, signal }, run);

  async function find(request: ExplainRequest, signal: AbortSignal): Promise<vedette.v1.IExplainResponse> {
    const { partials, missing, unconfirmed } = await gathering.gather(request, true, signal);
    const all = partials.flatMap(({ changes }) => changes);
    const missingThrough = partials.flatMap(({ missingThroughMs }) => missingThroughMs ?? []);
    const reasons = [
      ...(missing.length === 0 ? [] : [missingReason(missing)]),
      ...(unconfirmed.length === 0 ? [] : [`${missingReason(unconfirmed)}: recent rows may be missing`]),
      ...(missingThrough.length === 0 ? [] : [missingRows(Math.max(...missingThrough))]),
      ...(partials.some(({ isEstimate }) => isEstimate) ? [ESTIMATE] : []),
    ];
    return {
      changes: (await runWork(sorted(all, 50, byScore), clock, signal)).slice(0, request.k).map(chartedToProto),
      seriesCompared: partials.reduce((sum, { compared }) => sum + compared, 0),
      ...periodsOf(request, partials.find(({ onsetMs }) => onsetMs !== null)?.onsetMs),
      complete: reasons.length === 0,
      incompleteReason: reasons.join('; '),
    };
  }

  return {
    find,
    async explain(message, { signal: callerSignal }) {
      const request = parseExplain(message, clock.now());
      return limited(callerSignal, (signal) => enqueue(() => find(request, signal), signal));
    },
    compare: (bytes, { signal: callerSignal }) =>
      limited(callerSignal, async (signal) => encodeChanges(await gathering.readLocal(decodeQuestion(bytes), signal))),
  };
}

/** @throws VedetteError INVALID_ARGUMENT naming the message's field. */
function parseExplain(message: vedette.v1.ExplainRequest, now: Millis): ExplainRequest {
  const { hostIds: hosts, findOnset: findsOnset, onsetMetrics } = message;
  checkPatterns(hosts, 'host_ids');
  checkPatterns(message.metrics, 'metrics');
  matchTopics(message.metrics, 'metrics');
  checkPatterns(onsetMetrics, 'onset_metrics');
  matchSeries(onsetMetrics, 'onset_metrics');
  const [start, end] = [parseInstant(message.startTime, 'start_time'), parseInstant(message.endTime, 'end_time')];
  const endMs = end === null ? now : floorMillis(end);
  const startMs = start === null ? endMs - rangeMs : ceilMillis(start);
  if (startMs >= endMs) throw invalidArgument('start_time', `start (${startMs}) must be before end (${endMs})`);
  if (endMs - startMs > rangeMaxMs)
    throw invalidArgument(
      'start_time',
      `the range is ${ageText(endMs - startMs)} long; at most ${ageText(rangeMaxMs)} are allowed: use a later start`,
    );
  const k = message.k || defaultK;
  if (k > kMax) throw invalidArgument('k', `k is ${k}; it must be a whole number from 1 to ${kMax}`);
  if (findsOnset && (hosts.length !== 1 || hosts.some(isGlob)))
    throw invalidArgument('host_ids', `an onset is found for one host, not for ${hosts.join(', ') || 'all'}: name one`);
  // A series that decides the onset is compared, even if it is a probe.
  const metrics = message.metrics.length === 0 && onsetMetrics.length > 0 ? ['*', ...onsetMetrics] : message.metrics;
  return { hosts, startMs, endMs, k, findsOnset, onsetMetrics, metrics };
}
