// The session of one agent: checks its batches, sends the rows to the shards, and acknowledges the batches in order.
//
// Invariants
//   1. Batch n is acknowledged when every row of the batches 1 to n is stored on a majority of replicas, or was rejected with a reason.
//   2. Batches are numbered 1, 2, 3 and so on. Any other number ends the stream, because a batch was lost.
import { Subscription } from 'rxjs';
import { clockSkew } from '../../../core/base/clock-skew.ts';
import { invalidArgument, type VedetteError } from '../../../core/base/errors.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import { type HostId, type Millis, parseReportedHostId, type ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { listFromProto } from '../../../core/data/model/host-service.ts';
import { type ReportSessionEffect, reportSessionMachine } from '../../../machines/report-session.ts';
import { consume } from '../../../streams/channel.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { type Clock, isInDoubt } from '../../../streams/time/clock.ts';
import type { HostHeartbeat, HostDuplicate } from '../../../streams/envelope.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import { hostCheck } from '../../cluster/access/tokens.ts';
import type { CallContext, ReportCall } from '../../base/api/monitor-service.ts';
import type { OtherProcess } from '../../base/inspector/machine-questions.ts';
import type { RowQueue } from './row-queue.ts';
import type { RowProposal } from '../../cluster/shard/row-proposal.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import { createAgentQuestions, type LogAgent } from './agent-questions.ts';
import { type CheckedBatch, createBatchCheck } from './batch-check.ts';
import { createArrivals } from './arrivals.ts';
import type { Gatherer } from './gatherer.ts';
import type { Pacing } from './pacing.ts';
import { createSchemaOffer, type SchemaOfferPorts } from './schema-offer.ts';
import { SendWindow } from './send-window.ts';
import { shortReason } from './session-schemas.ts';
import type { Seat } from './turns.ts';

export type ReceivedHeartbeat = Omit<HostHeartbeat, 'ageMs'>;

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

export interface ReportSessionPorts extends Pick<SchemaOfferPorts, 'directory' | 'sessions'> {
  /** Called for each answer. True if the agent need not ask for checks (core/features/checks/roster.ts). */
  readonly hasNoChecks?: (hostId: string, agentId: string) => boolean;
  /** The id of the session's statechart: BROKER/session/N. */
  readonly machineId: string;
  readonly call: ReportCall;
  readonly context: CallContext;
  readonly router: Gatherer;
  readonly shardOf: (host: HostId) => ShardId;
  readonly schemas: SchemaCache;
  readonly queue: Pick<RowQueue, 'add' | 'addUrgent' | 'urgent'>;
  readonly pacing: Pick<Pacing, 'join'>;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly config: () => ClusterConfig;
  /** The gRPC addresses of all brokers, in the order in which the agent should try them. */
  readonly brokers: () => string[];
  /** Called for each host in a heartbeat. A Hello that names a host counts as a heartbeat. */
  readonly beat: (beat: ReceivedHeartbeat) => void;
  /** The longest time that a request may have waited for this broker's processor. */
  readonly recentWaitMs: () => Millis;
  /** Called when the number of unacknowledged bytes changes. @param bytes the difference. */
  readonly addWaitingBytes: (bytes: number) => void;
  /** True while this broker has too many unacknowledged rows. Then each session may have only one unacknowledged batch. */
  readonly isOverloaded: () => boolean;
  /** Called when a batch is acknowledged. @param tookMs the time since it arrived. */
  readonly acked: (rows: number, tookMs: Millis) => void;
  /** Called once, when the session has ended. */
  readonly ended: () => void;
}

const { windowBatches, sessionBytesMax, hostsPerHeartbeatMax, helloTimeoutMs, agentIdMax, arrivedMax } = limits.ingest;

interface PendingBatch extends Omit<CheckedBatch, 'parts'> {
  readonly sequence: number;
  readonly receivedAt: Millis;
  /** The number of its proposals (batch-split.ts) that are not stored yet. */
  partsLeft: number;
}

/** The batches of a forwarder are large already, and a broker's own rows tell of its trouble. */
const takesTurns = (hello: vedette.v1.IHello | null): boolean => !!hello?.hostId && !isOwnHost(hello.hostId);

/** An agent that sends half of the largest batch has probably more rows. */
const isLarge = ({ bytes, rows }: PendingBatch): boolean =>
  2 * bytes >= limits.agent.batchBytesMax || 2 * rows >= limits.agent.batchRowsMax;

/** The heartbeats of thousands of waiting agents would leave no time for their rows. */
const leastHeartbeatMs = (seat: Seat | null): Millis =>
  (seat?.heldMs() ?? 0) > limits.pacing.longWaitMs ? limits.pacing.longWaitHeartbeatMs : 0;

/** Sequence 0 means that no batch is rejected. */
function duplicateWarning({ host, agents }: HostDuplicate): vedette.v1.IRejection {
  const addresses = agents.map(({ address }) => address).join(' and ');
  const reason = `${agents.length} agents report as ${host}, from ${addresses}. Give each host its own --host-id`;
  return { sequence: 0, hostId: host, code: 'duplicate_host', reason };
}

/** Any program may report, so only a text that looks like a version is kept. */
const versionIn = ({ version }: vedette.v1.IHello): { readonly agentVersion?: string } =>
  version && /^[\w.+~-]{1,40}$/.test(version) ? { agentVersion: version } : {};

function checkAgentId(id: string): void {
  if (id === '') throw invalidArgument('hello.agent_id', 'agent_id is empty');
  // The id is limited because it is stored in the log with the host.
  if (id.length > agentIdMax)
    throw invalidArgument('hello.agent_id', `agent_id is longer than ${agentIdMax} characters`);
}

export function openReportSession(ports: ReportSessionPorts): ReportSession {
  const { call, clock, router } = ports;
  const pending: PendingBatch[] = [];
  const cancels = new Set<() => void>();
  /** For each host with rejected rows: the last reason, until its next heartbeat takes it along. */
  const rejected = new Map<string, string>();
  const sendWindow = new SendWindow();
  let hello: vedette.v1.IHello | null = null;
  let nextSequence = 1;
  let ackedSequence = 0;
  /**
   * The heartbeat interval that the agent was last given. Its next heartbeat comes after this time, even if the configuration has changed
   * since then.
   */
  let heartbeatMs: Millis = 0;
  let heartbeatAt: Millis = Number.POSITIVE_INFINITY;
  /** The time at which the stream was first paused since the last heartbeat. */
  let pausedAt: Millis = Number.POSITIVE_INFINITY;
  /** How far the agent's clock is ahead. */
  let skewMs: Millis = 0;
  let waitingBytes = 0;
  let seat: Seat | null = null;
  const arrivals = createArrivals(ports.queue, receiveInTurn);
  let ended = false;
  let toldBrokers = '';
  const questions = createAgentQuestions(clock, answer);
  const requests = new Subscription();
  const checkHost = hostCheck(ports.context.hosts ?? []);
  const batchCheck = createBatchCheck({ ...ports, checkHost });
  const offer = createSchemaOffer(ports, batchCheck.announce, answer);

  const machine = runMachine<typeof reportSessionMachine, ReportSessionEffect>(reportSessionMachine, {
    id: ports.machineId,
    kind: 'session',
    input: { helloTimeoutMs },
    clock,
    inspector: ports.inspector,
    onEffect: ({ type }) => {
      if (type === 'greet') answer({ serverTimeMs: clock.now(), brokers: newBrokers(), ...offer.open(hello ?? {}) });
      if (type === 'pause') pausedAt = Math.min(pausedAt, clock.monotonic());
      if (type === 'pause') call.pause();
      if (type === 'resume') call.resume();
      if (type === 'failWithoutHello') finish(invalidArgument('hello', 'timed out waiting for a Hello'));
    },
  });
  const sendEvent = (type: 'hello' | 'full' | 'drained' | 'completed' | 'closed') =>
    machine.send({ type, at: clock.monotonic() });

  const isPaused = (): boolean => machine.snapshot.matches({ streaming: 'congested' });
  const isOverdue = (at: Millis): boolean => at - heartbeatAt > heartbeatMs + limits.overload.stallMs;

  function answer(extra: vedette.v1.IReportResponse): void {
    heartbeatMs = Math.max(ports.config()['agents.heartbeatMs'], leastHeartbeatMs(seat));
    if (seat === null && !ended && !offer.isPending() && takesTurns(hello)) seat = ports.pacing.join(() => answer({}));
    const usual = ports.isOverloaded() ? 1 : sendWindow.batches;
    call.responses.send({
      ackedSequence: ackedSequence,
      sendWindow: offer.isPending() ? 0 : (seat?.window(usual) ?? usual),
      heartbeatIntervalMs: heartbeatMs,
      ...(ports.hasNoChecks?.(hello?.hostId ?? '', hello?.agentId ?? '') && { hasNoChecks: true }),
      ...extra,
    });
  }

  function newBrokers(): string[] {
    const [brokers, told] = [ports.brokers(), toldBrokers];
    toldBrokers = brokers.join();
    return toldBrokers === told ? [] : brokers;
  }

  function finish(error?: VedetteError): void {
    if (ended) return;
    ended = true;
    ports.addWaitingBytes(-waitingBytes);
    for (const cancel of cancels) cancel();
    seat?.leave();
    questions.end();
    offer.end();
    sendEvent('closed');
    machine.stop();
    requests.unsubscribe();
    call.responses.close(error);
    ports.ended();
  }

  function receive(request: vedette.v1.ReportRequest): void {
    if (request.hello) return receiveHello(request.hello);
    if (hello === null) throw invalidArgument('hello', 'the first request must be a Hello');
    if (request.batch) return receiveBatch(request.batch, hello);
    if (request.heartbeat) return receiveHeartbeat(request.heartbeat, hello);
    if (request.machines ?? request.logs ?? request.forget) return questions.take(request);
    throw invalidArgument('body', 'a request must have a hello, a batch or a heartbeat');
  }

  function receiveHello(greeting: vedette.v1.IHello): void {
    if (hello !== null) throw invalidArgument('hello', 'only one Hello is allowed in a session');
    checkAgentId(greeting.agentId ?? '');
    const host = (greeting.hostId ?? '') === '' ? null : parseReportedHostId(greeting.hostId ?? '', 'hello.host_id');
    if (host !== null) checkHost(host);
    checkHostLabels(greeting.labels ?? {}, 'hello.labels');
    hello = greeting;
    sendEvent('hello');
    if (host !== null) noteBeat(host, 0, greeting);
  }

  function noteBeat(
    host: HostId,
    clockSkewMs: Millis,
    greeting: vedette.v1.IHello,
    list?: vedette.v1.IServiceList | null,
  ): void {
    const { agentId, hostId, intervalMs } = greeting;
    const address = ports.context.remoteAddress;
    // A session without a host id in its Hello forwards samples of other hosts. Its agent id is left out, so that it is not reported as a
    // duplicate of the host's own agent.
    const agent = hostId ? (agentId ?? '') : '';
    const rejection = rejected.get(host);
    rejected.delete(host);
    const rowsEveryMs = Math.max(intervalMs ?? 0, Math.ceil(seat?.heldMs() ?? 0));
    const own = host === hostId ? { ...(list && listFromProto(list)), ...versionIn(greeting) } : {};
    const beat = { host, agent, address, clockSkewMs, intervalMs: heartbeatMs, rowsEveryMs, ...own };
    ports.beat(rejection === undefined ? beat : { ...beat, rejection });
  }

  function receiveHeartbeat(heartbeat: vedette.v1.IHeartbeat, greeting: vedette.v1.IHello): void {
    const { sentAtMs, hostIds, serverTimeMs } = heartbeat;
    if ((hostIds ?? []).length > hostsPerHeartbeatMax)
      throw invalidArgument(
        'heartbeat.host_ids',
        `a heartbeat has ${hostIds?.length} hosts; the limit is ${hostsPerHeartbeatMax}. Send the others in another heartbeat`,
      );
    heartbeatAt = clock.monotonic();
    // If the agent gives no bound, only the waiting at this broker is known.
    const earliestMs = serverTimeMs || clock.now() - Math.max(ports.recentWaitMs(), heartbeatAt - pausedAt);
    const skew = sentAtMs ? Math.round(clockSkew(sentAtMs, earliestMs, clock.now())) : 0;
    // A broker that doubts its own clock may clear a host, but not blame it.
    if (Math.abs(skew) <= Math.abs(skewMs) || !isInDoubt(clock)) skewMs = skew;
    pausedAt = isPaused() ? heartbeatAt : Number.POSITIVE_INFINITY;
    const sessionHost = greeting.hostId ?? '';
    for (const id of sessionHost === '' ? (hostIds ?? []) : [sessionHost, ...(hostIds ?? [])]) {
      const host = parseReportedHostId(id, 'heartbeat.host_ids');
      checkHost(host);
      noteBeat(host, skewMs, greeting, heartbeat.services);
    }
    answer({ serverTimeMs: clock.now(), echoSentAtMs: sentAtMs ?? 0, brokers: newBrokers() });
  }

  function receiveBatch(batch: vedette.v1.IBatch, greeting: vedette.v1.IHello): void {
    const sequence = batch.sequence ?? 0;
    if (sequence !== nextSequence)
      throw invalidArgument('batch.sequence', `the next batch must have sequence ${nextSequence}, not ${sequence}`);
    nextSequence++;
    offer.end();
    const { parts, ...checked } = batchCheck.check(batch, greeting);
    for (const { hostId, code, reason } of checked.rejections) {
      const host = greeting.hostId || (code === 'bad_host_id' ? '' : hostId);
      if (host && rejected.size < hostsPerHeartbeatMax) rejected.set(host, shortReason(reason ?? ''));
    }
    const received: PendingBatch = { ...checked, sequence, receivedAt: clock.monotonic(), partsLeft: parts.length };
    pending.push(received);
    waitingBytes += received.bytes;
    ports.addWaitingBytes(received.bytes);
    for (const { shard, proposal } of parts) submitPart(shard, proposal, received);
    if (received.partsLeft === 0) acknowledge();
    if (waitingBytes >= sessionBytesMax || pending.length >= windowBatches) sendEvent('full');
  }

  function submitPart(shard: ShardId, proposal: RowProposal, batch: PendingBatch): void {
    const settle = (error: VedetteError | null) => {
      cancels.delete(cancel);
      if (error !== null) return finish(error);
      batch.partsLeft--;
      acknowledge();
    };
    const cancel = router.submit(shard, proposal, settle, ports.machineId);
    cancels.add(cancel);
  }

  /** Acknowledges the batches before the first one that is not stored yet. */
  function acknowledge(): void {
    const rejections: vedette.v1.IRejection[] = [];
    const unknownSchemas = new Set<number>();
    let ackedBatches = 0;
    for (let first = pending[0]; first !== undefined && first.partsLeft === 0; first = pending[0]) {
      pending.shift();
      ackedSequence = first.sequence;
      const tookMs = clock.monotonic() - first.receivedAt;
      sendWindow.acknowledged(first.sequence, nextSequence - 1, tookMs, waitingBytes);
      waitingBytes -= first.bytes;
      ports.addWaitingBytes(-first.bytes);
      ports.acked(first.rows, tookMs);
      seat?.acknowledged(isLarge(first), first.bytes);
      for (const rejection of first.rejections) rejections.push(rejection);
      for (const id of first.unknownSchemas) unknownSchemas.add(id);
      ackedBatches++;
    }
    if (ackedBatches === 0 || ended) return;
    answer({ rejections, unknownSchemas: [...unknownSchemas] });
    resumeIfDrained();
    finishIfDone();
  }

  /** Resumes a paused stream once the waiting bytes, batches and requests are all below half of their limits. */
  function resumeIfDrained(): void {
    if (waitingBytes < sessionBytesMax / 2 && pending.length < windowBatches / 2 && arrivals.queued() < arrivedMax / 2)
      sendEvent('drained');
  }

  function finishIfDone(): void {
    if (machine.snapshot.value === 'finishing' && pending.length === 0) finish();
  }

  function receiveInTurn(request: vedette.v1.ReportRequest): void {
    if (ended) return;
    if (arrivals.queued() === arrivedMax / 2 - 1) resumeIfDrained();
    try {
      receive(request);
    } catch (error) {
      finish(callerError(error));
    }
  }

  requests.add(
    consume(call.requests, {
      next(request) {
        if (request.body === 'batch') seat?.arrived();
        const refusal = arrivals.add(request);
        if (refusal !== null) finish(refusal);
        else if (arrivals.queued() >= arrivedMax) sendEvent('full');
      },
      error: () => finish(),
      complete: () =>
        arrivals.afterAll(() => {
          if (ended) return;
          sendEvent('completed');
          finishIfDone();
        }),
    }),
  );

  return {
    get agent() {
      return hello?.agentId ?? '';
    },
    get machines() {
      if (ended || hello === null || !questions.areAnswered) return null;
      // A broker's own agent runs in the broker's process, which lists its statecharts already.
      if (isOwnHost(hello.hostId ?? '')) return null;
      return { name: `agent/${hello.hostId ?? ''}`, ask: questions.ask };
    },
    logAgent: () => questions.logAgent(hello, isOverdue(clock.monotonic())),
    warnOfDuplicate(duplicate) {
      if (!ended) answer({ rejections: [duplicateWarning(duplicate)] });
    },
    move(address) {
      if (!ended && hello !== null) answer({ moveTo: address });
    },
    isOverdue,
    isPaused,
    close: finish,
  };
}
