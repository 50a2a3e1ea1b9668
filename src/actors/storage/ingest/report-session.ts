// The session of one agent: checks its batches, sends the rows to the shards, and acknowledges the batches in order.
//
//   agent ─▶ stream ─▶ requests ─▶ batches ─▶ router ─▶ the leader of each shard ─▶ stored ─▶ answers ─▶ agent
//              └──────────┴──────────┴─▶ inbox ─▶ chart (machines/report-session.ts) ─▶ greet, pause, resume
//
// When the leader of a shard dies, a batch with rows for it stays unacknowledged, and the router sends these rows to the next leader. That
// one drops the rows that the old leader had replicated, so each is stored once. If no leader has stored them after `batchDeadlineMs`, the
// session ends with an error, and the agent, which keeps every row until it is acknowledged, sends them again in a new session.
//
// Invariants
//   1. Batch n is acknowledged when every row of the batches 1 to n is stored on a majority of replicas, or was rejected with a reason.
//   2. Batches are numbered 1, 2, 3 and so on. Any other number ends the stream, because a batch was lost.
import { invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import {
  type ReportSessionEffect,
  type ReportSessionEvent,
  reportSessionMachine,
} from '../../../machines/report-session.ts';
import { Channel } from '../../../streams/channel.ts';
import { type EffectTable, fromTable } from '../../../streams/charts/effect-table.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { HostDuplicate } from '../../../streams/envelope.ts';
import type { OtherProcess } from '../../base/inspector/machine-questions.ts';
import { hostCheck } from '../../cluster/access/tokens.ts';
import { type AgentQuestions, createAgentQuestions, type LogAgent } from './agent-questions.ts';
import { type BatchCheckPorts, createBatchCheck } from './batch-check.ts';
import { createSessionAnswers, type SessionAnswersPorts } from './session-answers.ts';
import { createSessionBatches, type SessionBatchesPorts } from './session-batches.ts';
import { createSessionHeartbeats, type SessionHeartbeatsPorts } from './session-heartbeats.ts';
import { createSessionRequests } from './session-requests.ts';
import { createSessionStream, type SessionStreamPorts } from './session-stream.ts';

export interface ReportSession {
  /** The agent's id from its Hello, the first request of a session; '' before. */
  readonly agent: string;
  /** Warns the agent that others report under the id of one of its hosts. */
  warnOfDuplicate(duplicate: HostDuplicate): void;
  /** Asks the agent to report to the broker at this address instead. */
  move(address: string): void;
  /** Asks the agent for its statecharts. Null before its Hello, after the end, for a broker's own agent, and if it ignores such questions. */
  readonly machines: OtherProcess | null;
  /** Asks the agent for lines of its logs. Null before its Hello, and if it has no host of its own. */
  logAgent(): LogAgent | null;
  /** True if the agent has sent heartbeats, and the next one is overdue. */
  isOverdue(at: Millis): boolean;
  /** True while this broker does not read the stream. */
  isPaused(): boolean;
  close(error: VedetteError): void;
}

export interface ReportSessionPorts
  extends SessionStreamPorts,
    SessionAnswersPorts,
    SessionBatchesPorts,
    SessionHeartbeatsPorts,
    Omit<BatchCheckPorts, 'checkHost'> {
  readonly inspector: Inspector;
  /** Called once, when the session has ended. */
  readonly ended: () => void;
}

export function openReportSession(ports: ReportSessionPorts): ReportSession {
  const { call, clock } = ports;
  const checkHost = hostCheck(ports.context.hosts ?? []);
  const batchCheck = createBatchCheck({ ...ports, checkHost });
  const answers = createSessionAnswers(ports, batchCheck.announce);
  const questions = createAgentQuestions(clock, answers.send);
  const heartbeats = createSessionHeartbeats(ports, answers, checkHost);
  /** The chart cannot tell this: when the Hello times out, it is `closed` before `finish` has run. */
  let ended = false;
  const isPaused = (): boolean => chart.snapshot.matches({ streaming: 'congested' });

  // The inbox, and what feeds it.
  const inbox = new Channel<ReportSessionEvent>();
  const tell = (type: ReportSessionEvent['type']) => inbox.next({ type, at: clock.monotonic() });
  const batches = createSessionBatches(ports, answers, { full: () => tell('full'), stored, failed: finish });
  const handlers = { checkHost, batchCheck, batches, heartbeats, questions, answers };
  const requests = createSessionRequests(handlers, { greeted: () => tell('hello'), isPaused });
  const stream = createSessionStream(ports, {
    batchArrived: answers.noteArrival,
    request: requests.receive,
    full: () => tell('full'),
    drained: resumeIfDrained,
    completed() {
      tell('completed');
      finishIfDone();
    },
    failed: finish,
  });

  // The chart.
  const chart = runMachine<typeof reportSessionMachine, ReportSessionEffect>(reportSessionMachine, {
    id: ports.machineId,
    kind: 'session',
    inbox,
    input: { helloTimeoutMs: limits.ingest.helloTimeoutMs },
    clock,
    inspector: ports.inspector,
    onEffect: fromTable(effects()),
  });
  // The stream may have requests already, so it starts after the chart.
  stream.start();

  // The effects.
  function effects(): EffectTable<ReportSessionEffect, ReportSessionEvent> {
    return {
      greet: () => answers.greet(requests.hello() ?? {}),
      pause() {
        heartbeats.notePause();
        call.pause();
      },
      resume: () => call.resume(),
      failWithoutHello: () => finish(invalidArgument('hello', 'timed out waiting for a Hello')),
    };
  }

  function stored(acknowledgement: vedette.v1.IReportResponse): void {
    if (ended) return;
    answers.send(acknowledgement);
    resumeIfDrained();
    finishIfDone();
  }

  function resumeIfDrained(): void {
    if (batches.isDrained() && stream.isDrained()) tell('drained');
  }

  function finishIfDone(): void {
    if (chart.snapshot.value === 'finishing' && batches.isEmpty()) finish();
  }

  function finish(error?: VedetteError): void {
    if (ended) return;
    ended = true;
    batches.cancel();
    answers.end();
    questions.end();
    tell('closed');
    chart.stop();
    stream.stop();
    call.responses.close(error);
    ports.ended();
  }

  return {
    get agent() {
      return requests.hello()?.agentId ?? '';
    },
    get machines() {
      return ended ? null : machinesOf(requests.hello(), questions);
    },
    logAgent: () => questions.logAgent(requests.hello(), heartbeats.isOverdue(clock.monotonic())),
    warnOfDuplicate: answers.warnOfDuplicate,
    move: answers.move,
    isOverdue: heartbeats.isOverdue,
    isPaused,
    close: finish,
  };
}

function machinesOf(hello: vedette.v1.IHello | null, questions: AgentQuestions): OtherProcess | null {
  if (hello === null || !questions.areAnswered) return null;
  // A broker's own agent runs in the broker's process, which lists its statecharts already.
  if (isOwnHost(hello.hostId ?? '')) return null;
  return { name: `agent/${hello.hostId ?? ''}`, ask: questions.ask };
}
