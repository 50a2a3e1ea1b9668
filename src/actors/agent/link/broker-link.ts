// An agent's connection to the cluster: one session at a time. Its statechart (machines/agent.ts) decides when to connect or send.
//
//   waiting rows   ─▶ batcher ─▶ session ─▶ broker
//         ▲                         │
//         └───── acknowledged ◀─────┘
import type { Subscription } from 'rxjs';
import { clockSkew } from '../../../core/base/clock-skew.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { AgentId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sameLabels } from '../../../core/data/model/names.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { listToProto, sameLists, type ServiceList } from '../../../core/data/model/host-service.ts';
import { type AgentEffect, agentMachine } from '../../../machines/agent.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import { nextTargetDelay } from '../../../streams/time/backoff.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import { createAttempts } from './attempts.ts';
import type { Batcher } from './batcher.ts';
import { answerQuestion, logAccessOf, type QuestionPorts } from './broker-questions.ts';
import { createCandidates } from './candidates.ts';

/** The source of the rows to send. */
export interface WaitingRows {
  /** Creates the batches of a new session, starting with the oldest unacknowledged row. */
  openBatcher(): Batcher;
  ackThrough(sequence: number): void;
  /** A broker refused samples of the batch that ends with this sequence. The batch is acknowledged later. */
  refused?(sequence: number, samples: number, reason: string): void;
}

/** The ports of every program that reports to the cluster. */
export interface ReporterPorts {
  /** A new id for every start of the process. */
  readonly agentId: AgentId;
  readonly version: string;
  /** Seed addresses, at least one. */
  readonly brokers: readonly string[];
  readonly clients: (address: string) => Pick<MonitorClient, 'reportMetrics'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export interface BrokerLinkPorts extends Omit<ReporterPorts, 'agentId' | 'version'>, QuestionPorts {
  /** The name of the sender in warnings, and in the id of its statechart. */
  readonly name: string;
  readonly hello: vedette.v1.IHello & { readonly agentId: AgentId };
  /** Labels besides those of the Hello. If they change, the next row begins a new session, because only a Hello has labels. */
  readonly moreLabels?: () => Readonly<Record<string, string>> | undefined;
  /** Hosts that are alive, besides the one that the Hello names. */
  readonly hostsAlive: () => string[];
  /** The services of the host that the Hello names; null while they are not known. */
  readonly services?: () => ServiceList | null;
  readonly rows: WaitingRows;
  readonly toldOfChecks?: (hasNone: boolean) => void;
  readonly options?: { readonly [Name in keyof typeof limits.agent]?: Millis };
}

export interface BrokerLinkStatus {
  readonly state: string;
  readonly broker: string | null;
  readonly ackedRows: number;
  /** The number of frames that the brokers rejected. They are not sent again. */
  readonly rejectedFrames: number;
  /** The broker's clock minus this host's clock. */
  readonly clockSkewMs: Millis | null;
}

export interface BrokerLink {
  readonly status: BrokerLinkStatus;
  /** Call this when there are new rows to send. */
  recorded(): void;
  /** Ends the session. */
  stop(): void;
}

type Response = vedette.v1.ReportResponse;
type SessionWire = Wire<Response, vedette.v1.IReportRequest>;

/** The state of one session. It is discarded when the session ends. */
interface Session {
  readonly address: string;
  readonly wire: SessionWire;
  readonly subscription: Subscription;
  readonly batcher: Batcher;
  readonly moreLabels: Readonly<Record<string, string>>;
  /** The unacknowledged batches, oldest first. */
  inflight: {
    readonly sequence: number;
    readonly throughSequence: number;
    readonly rows: number;
    readonly sentAt: Millis;
  }[];
  /** True after the broker's first answer. */
  accepted: boolean;
  /** The broker's time in its last answer, minus the monotonic time at which this arrived; null before. */
  brokerClockMs: Millis | null;
  /** The last list of services that was sent, and when. */
  told?: { readonly list: ServiceList; readonly at: Millis };
}

/** Rejections with the same code are logged at most once per interval. */
const REJECTION_SILENCE_MS = 60_000;
const { hostsPerHeartbeatMax } = limits.ingest;

/** Only a broker that has too much to do is obeyed. After other errors, the next broker is tried at once. */
const comeBackWithinMs = (error?: VedetteError): Millis =>
  error?.code === 'RESOURCE_EXHAUSTED' ? Math.min(error.retryAfterMs || 0, limits.pacing.comeBackMs) : 0;

/** The broker read its clock at some time of the round trip. */
const skewOf = ({ serverTimeMs, echoSentAtMs }: Response, now: Millis): Millis =>
  Math.round(clockSkew(serverTimeMs, echoSentAtMs, now));

export function openBrokerLink(ports: BrokerLinkPorts): BrokerLink {
  const { clock, random, rows, say, warn } = ports;
  const options = { ...limits.agent, ...ports.options };
  const candidates = createCandidates(ports.brokers, random.integer(0, ports.brokers.length - 1));
  const attempts = createAttempts(clock);
  const counters = { acked: 0, rejected: 0 };
  /** Schemas that a broker did not know, although they were announced. */
  const refusedSchemas = new Set<number>();
  const noteRejection = createRejectionLog(ports, () => counters.rejected++);
  let session: Session | null = null;
  let retryTimer: Timer | null = null;
  let clockSkewMs: Millis | null = null;
  /** The time over which a broker that has turned this agent away wants its agents to come back. */
  let comeBackMs: Millis = 0;
  let stopped = false;

  const machine = runMachine<typeof agentMachine, AgentEffect>(agentMachine, {
    id: `agent/${ports.name}`,
    kind: 'agent',
    input: {
      connectTimeoutMs: options.connectTimeoutMs,
      ackTimeoutMs: options.ackTimeoutMs,
      heartbeatMs: options.heartbeatMs,
    },
    clock,
    inspector: ports.inspector,
    onEffect: carryOut,
  });

  function carryOut(effect: AgentEffect): void {
    switch (effect.type) {
      case 'connect':
        return connect();
      case 'disconnect':
        return disconnect();
      case 'heartbeat':
        return sendHeartbeats(ports.hostsAlive());
      case 'send':
        return sendBatches(effect.params.batches);
      case 'scheduleRetry':
        return scheduleRetry(effect.params.failures);
    }
  }

  /** Sends at least one heartbeat, even if there are no hosts. */
  function sendHeartbeats(hosts: readonly string[]): void {
    const brokerClockMs = session?.brokerClockMs ?? null;
    const serverTimeMs = brokerClockMs === null ? 0 : Math.floor(brokerClockMs + clock.monotonic());
    let at = 0;
    do {
      const hostIds = hosts.slice(at, at + hostsPerHeartbeatMax);
      session?.wire.outbox.next({ heartbeat: { sentAtMs: clock.now(), hostIds, serverTimeMs, ...dueServices() } });
      at += hostsPerHeartbeatMax;
    } while (at < hosts.length);
  }

  function dueServices(): Pick<vedette.v1.IHeartbeat, 'services'> {
    const [list, at, told] = [ports.services?.(), clock.monotonic(), session?.told];
    if (!list || session === null) return {};
    if (told && at - told.at < limits.services.repeatMs && sameLists(list, told.list)) return {};
    session.told = { list, at };
    return { services: listToProto(list) };
  }

  function connect(): void {
    disconnect();
    const address = candidates.next();
    const hasRefused = attempts.begin(address);
    const wire = ports.clients(address).reportMetrics(() => {
      if (session?.wire !== wire || (!hasRefused && !attempts.isNew())) return;
      if (hasRefused) attempts.queued();
      machine.send({ type: hasRefused ? 'queued' : 'reached', at: clock.monotonic() });
    });
    const lost = (reason: string, error?: VedetteError) => {
      if (session?.wire !== wire) return;
      comeBackMs = comeBackWithinMs(error);
      if (session.accepted) warn(`lost the connection to ${address}: ${reason}`);
      attempts.failed(address, reason, error);
      disconnect();
      machine.send({ type: 'lost', at: clock.monotonic() });
    };
    const subscription = wire.inbox.subscribe({
      next: (response) => {
        if (session?.wire === wire) receive(session, response);
      },
      error: (error: unknown) => lost(describeError(error), error instanceof VedetteError ? error : undefined),
      complete: () => lost('the broker closed the session'),
    });
    session = {
      address,
      wire,
      subscription,
      batcher: rows.openBatcher(),
      moreLabels: ports.moreLabels?.() ?? {},
      inflight: [],
      accepted: false,
      brokerClockMs: null,
    };
    const labels = { ...ports.hello.labels, ...session.moreLabels };
    wire.outbox.next({ hello: { ...ports.hello, labels, logs: logAccessOf(ports), ...session.batcher.offer } });
  }

  function disconnect(): void {
    const ended = session;
    session = null;
    if (ended !== null && attempts.ended(ended.address, ended.accepted)) candidates.fellSilent();
    ended?.subscription.unsubscribe();
    ended?.wire.outbox.complete();
  }

  function receive(current: Session, response: Response): void {
    if (response.machines ?? response.logs ?? response.forget)
      return answerQuestion(ports, response, (answer) => session === current && current.wire.outbox.next(answer));
    current.batcher.answered?.(response);
    if (response.serverTimeMs > 0) current.brokerClockMs = response.serverTimeMs - clock.monotonic();
    if (response.echoSentAtMs > 0) clockSkewMs = skewOf(response, clock.now());
    ports.toldOfChecks?.(response.hasNoChecks);
    if (response.brokers.length > 0) candidates.learn(response.brokers);
    if (response.unknownSchemas.some((schema) => !refusedSchemas.has(schema))) {
      // The broker may have forgotten the schema, so a new session announces all schemas again. The rows are still in the queue. If the
      // schema is unknown again, the broker refuses it. Then its rows are dropped, because they would block the queue forever.
      for (const schema of response.unknownSchemas) refusedSchemas.add(schema);
      for (const rejection of response.rejections) noteRejection(rejection);
      machine.send({ type: 'moved', at: clock.monotonic() });
      return;
    }
    const at = clock.monotonic();
    const tookMs = at - (current.inflight[0]?.sentAt ?? at);
    const acked = acknowledge(current, response);
    const heartbeatMs = response.heartbeatIntervalMs || options.heartbeatMs;
    const { sendWindow } = response;
    if (!current.accepted) {
      current.accepted = true;
      attempts.accepted();
      say(`${ports.name} reports to ${current.address}`);
      machine.send({ type: 'accepted', sendWindow, heartbeatMs, backlog: current.batcher.backlog, at });
    } else {
      machine.send({ type: 'answered', acked, tookMs, sendWindow, heartbeatMs, at });
    }
    const { moveTo } = response;
    if (moveTo === '' || moveTo === current.address || !attempts.redirected(moveTo)) return;
    candidates.prefer(moveTo);
    machine.send({ type: 'moved', at: clock.monotonic() });
  }

  /** @returns the number of batches that the response acknowledges. */
  function acknowledge(current: Session, response: Response): number {
    for (const rejection of response.rejections) {
      noteRejection(rejection);
      const batch = current.inflight.find(({ sequence }) => sequence === rejection.sequence);
      if (batch !== undefined) rows.refused?.(batch.throughSequence, rejection.samples ?? 0, rejection.reason ?? '');
    }
    let acked = 0;
    for (
      let first = current.inflight[0];
      first !== undefined && first.sequence <= response.ackedSequence;
      first = current.inflight[0]
    ) {
      current.inflight.shift();
      counters.acked += first.rows;
      rows.ackThrough(first.throughSequence);
      acked++;
    }
    return acked;
  }

  function sendBatches(count: number): void {
    const current = session;
    if (current === null || count === 0) return;
    let sent = 0;
    for (; sent < count; sent++) {
      const outgoing = current.batcher.next();
      if (outgoing === null) break;
      const sequence = outgoing.batch.sequence ?? 0;
      current.inflight.push({
        sequence,
        throughSequence: outgoing.throughSequence,
        rows: outgoing.rows,
        sentAt: clock.monotonic(),
      });
      current.wire.outbox.next({ batch: outgoing.batch });
    }
    machine.send({ type: 'sent', batches: sent, backlog: current.batcher.backlog, at: clock.monotonic() });
  }

  function scheduleRetry(attempt: number): void {
    retryTimer?.cancel();
    const problem = attempt >= candidates.count ? attempts.exhausted() : null;
    if (problem !== null) warn(`${ports.name} ${problem}`);
    const { backoffBaseMs: baseMs, backoffMaxMs: maxMs } = options;
    const isQuick = attempts.hasWorked(counters.acked) && candidates.count > 1;
    const delay = isQuick ? 0 : nextTargetDelay(attempt, candidates.count, { baseMs, maxMs }, random);
    const spreadMs = comeBackMs > 0 ? random.next() * comeBackMs : 0;
    comeBackMs = 0;
    retryTimer = clock.after(delay + spreadMs, () => machine.send({ type: 'retry.due', at: clock.monotonic() }));
  }

  return {
    get status() {
      return {
        state: outermost(machine.snapshot.value),
        broker: session?.accepted === true ? session.address : null,
        ackedRows: counters.acked,
        rejectedFrames: counters.rejected,
        clockSkewMs,
      };
    },
    recorded() {
      const labels = ports.moreLabels?.();
      const isOutdated = labels !== undefined && session?.accepted === true && !sameLabels(labels, session.moreLabels);
      machine.send({ type: isOutdated ? 'moved' : 'recorded', at: clock.monotonic() });
    },
    stop() {
      if (stopped) return;
      stopped = true;
      retryTimer?.cancel();
      machine.send({ type: 'stop', at: clock.monotonic() });
      machine.stop();
    },
  };
}

/** Returns a function that counts and logs a rejection. One with sequence 0 is a warning, and rejects nothing. */
function createRejectionLog(
  { name, clock, warn }: BrokerLinkPorts,
  count: () => void,
): (rejection: vedette.v1.IRejection) => void {
  const loggedAt = new Map<string, Millis>();
  return ({ code, reason, hostId, sequence }) => {
    const isWarning = (sequence ?? 0) === 0;
    if (!isWarning) count();
    const now = clock.monotonic();
    const key = code ?? '';
    if (now - (loggedAt.get(key) ?? Number.NEGATIVE_INFINITY) < REJECTION_SILENCE_MS) return;
    loggedAt.set(key, now);
    if (isWarning) warn(reason ?? '');
    else warn(`the broker rejected rows of ${hostId || name} (${key}): ${reason}`);
  };
}

function outermost(value: string | object): string {
  return typeof value === 'string' ? value : (Object.keys(value)[0] ?? '');
}
