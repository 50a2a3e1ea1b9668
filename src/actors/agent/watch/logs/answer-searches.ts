// With --logs: answers the searches that brokers send over the agent's session. It trusts no field of a question.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { forbiddenIn, parseNames, scopeOf } from '../../../../core/host/log-search/scope.ts';
import type { vedette } from '../../../../core/data/proto/proto.ts';
import { createQueryQueue } from '../../../../streams/concurrency.ts';
import { type LogPorts, readLogs } from './read-logs.ts';

/** It never rejects. */
export type SearchLogs = (question: vedette.v1.ILogQuestion) => Promise<vedette.v1.ILogAnswer>;

const { atOnce, waitingMax, searchMs, settleMs, linesMax, hostBytesMax, readBytesMax, textLengthMax } =
  limits.logSearch;
const BUSY = 'its agent is busy with other searches. Try again';

async function search(ports: LogPorts, question: vedette.v1.ILogQuestion, timeoutMs: Millis) {
  const sources = {
    units: parseNames((question.units ?? []).join(), 'unit'),
    containers: parseNames((question.containers ?? []).join(), 'container'),
  };
  const forbidden = forbiddenIn(ports.allowed, sources);
  const problems = forbidden.length === 0 ? [] : [`the --logs of its agent does not allow ${forbidden.join(', ')}`];
  if (problems.length > 0 && forbidden.length === sources.units.length + sources.containers.length)
    return { refusal: problems.join() };
  const fromMs = Math.max(0, question.fromMs ?? 0);
  const toMs = question.follows ? ports.clock.now() - settleMs : question.toMs || Number.POSITIVE_INFINITY;
  const end = question.follows ? { toMs } : {};
  if (toMs < fromMs) return { problems, ...end };
  const wanted = {
    fromMs,
    toMs,
    scope: scopeOf(ports.allowed, sources),
    text: (question.text ?? '').slice(0, textLengthMax),
    priority: question.priority ?? 0,
    limit: Math.min(question.limit || 1, linesMax),
    bytesMax: hostBytesMax,
    readBytesMax,
  };
  const found = await readLogs(ports, wanted, timeoutMs);
  return { lines: [...found.lines], hasMore: found.hasMore, problems: [...problems, ...found.problems], ...end };
}

export function answerSearches(ports: LogPorts): SearchLogs {
  const { clock } = ports;
  const inTurn = createQueryQueue({ atOnce, waitingMax });
  return (question) => {
    const deadline = clock.monotonic() + searchMs;
    async function answer(): Promise<vedette.v1.ILogAnswer> {
      const timeoutMs = deadline - clock.monotonic();
      if (timeoutMs < searchMs / 5) return { refusal: BUSY };
      return search(ports, question, timeoutMs).catch((error: unknown) => ({ refusal: describeError(error) }));
    }
    // Only a full queue rejects.
    return inTurn(answer).catch(() => ({ refusal: BUSY }));
  };
}
