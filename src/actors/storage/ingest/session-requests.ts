// Checks each request of one agent's session, and gives it to the part that handles its kind.
import { invalidArgument } from '../../../core/base/errors.ts';
import { type HostId, parseReportedHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { AgentQuestions } from './agent-questions.ts';
import type { BatchCheck } from './batch-check.ts';
import type { SessionAnswers } from './session-answers.ts';
import type { SessionBatches } from './session-batches.ts';
import type { SessionHeartbeats } from './session-heartbeats.ts';

interface SessionRequests {
  /** The first request of the session; null before it. */
  hello(): vedette.v1.IHello | null;
  /** @throws VedetteError if the request is invalid or not allowed. That ends the session. */
  receive(request: vedette.v1.ReportRequest): void;
}

interface Handlers {
  /** @throws VedetteError if the agent may not report for this host. */
  readonly checkHost: (host: HostId) => void;
  readonly batchCheck: Pick<BatchCheck, 'check'>;
  readonly batches: Pick<SessionBatches, 'nextSequence' | 'submit'>;
  readonly heartbeats: Pick<SessionHeartbeats, 'takeHello' | 'take' | 'noteRejections'>;
  readonly questions: Pick<AgentQuestions, 'take'>;
  readonly answers: Pick<SessionAnswers, 'endOffer'>;
}

const { agentIdMax } = limits.ingest;

function checkAgentId(id: string): void {
  if (id === '') throw invalidArgument('hello.agent_id', 'agent_id is empty');
  // The id is limited because it is stored in the log with the host.
  if (id.length > agentIdMax)
    throw invalidArgument('hello.agent_id', `agent_id is longer than ${agentIdMax} characters`);
}

/** @param session its `greeted` is called when a valid Hello has arrived. */
export function createSessionRequests(
  { checkHost, batchCheck, batches, heartbeats, questions, answers }: Handlers,
  session: { greeted(): void; isPaused(): boolean },
): SessionRequests {
  let hello: vedette.v1.IHello | null = null;

  function receiveHello(greeting: vedette.v1.IHello): void {
    if (hello !== null) throw invalidArgument('hello', 'only one Hello is allowed in a session');
    checkAgentId(greeting.agentId ?? '');
    const host = greeting.hostId ? parseReportedHostId(greeting.hostId, 'hello.host_id') : null;
    if (host !== null) checkHost(host);
    checkHostLabels(greeting.labels ?? {}, 'hello.labels');
    hello = greeting;
    session.greeted();
    if (host !== null) heartbeats.takeHello(host, greeting);
  }

  function receiveBatch(batch: vedette.v1.IBatch, greeting: vedette.v1.IHello): void {
    const sequence = batch.sequence ?? 0;
    const expected = batches.nextSequence();
    if (sequence !== expected)
      throw invalidArgument('batch.sequence', `the next batch must have sequence ${expected}, not ${sequence}`);
    answers.endOffer();
    const checked = batchCheck.check(batch, greeting);
    heartbeats.noteRejections(checked.rejections, greeting);
    batches.submit(checked);
  }

  return {
    hello: () => hello,
    receive(request) {
      if (request.hello) return receiveHello(request.hello);
      if (hello === null) throw invalidArgument('hello', 'the first request must be a Hello');
      if (request.batch) return receiveBatch(request.batch, hello);
      if (request.heartbeat) return heartbeats.take(request.heartbeat, hello, session.isPaused());
      if (request.machines ?? request.logs ?? request.forget) return questions.take(request);
      throw invalidArgument('body', 'a request must have a hello, a batch or a heartbeat');
    },
  };
}
