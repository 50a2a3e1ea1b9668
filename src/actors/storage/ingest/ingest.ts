// All sessions of agents with this broker, and the heartbeats received in them.
import { unavailable, VedetteError } from '../../../core/base/errors.ts';
import { createHistogram, type Histogram } from '../../../core/data/model/histogram.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isProtocolForwarder } from '../../../core/data/protocols/reporting-hosts.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { HostHeartbeat, HostDuplicate } from '../../../streams/envelope.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { CallContext, ReportCall } from '../../base/api/monitor-service.ts';
import type { OtherProcess } from '../../base/inspector/machine-questions.ts';
import type { RowQueue } from './row-queue.ts';
import { recordsBytes } from '../../cluster/shard/rows-codec.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import type { LogAgent } from './agent-questions.ts';
import { fallbackOrder } from './fallback-order.ts';
import { createGatherer, type Gatherer, lossesOf } from './gatherer.ts';
import { openReportSession, type ReportSession, type ReportSessionPorts } from './report-session.ts';
import type { Pacing } from './pacing.ts';
import { createRouter } from './router.ts';
import type { ReceivedHeartbeat } from './session-heartbeats.ts';
import { createSessionRoom } from './session-room.ts';

export interface Ingest {
  open(call: ReportCall, context: CallContext): void;
  /** For samples that come in no session. They count in the figures below, a record as one row. */
  readonly submit: Gatherer['submit'];
  /** Returns the heartbeats received since the last call. */
  takeHeartbeats(): HostHeartbeat[];
  /** Warns the agents of these hosts that have a session here. */
  warnOfDuplicates(hosts: readonly HostDuplicate[]): void;
  /** Asks this many agents to report to the broker at this address instead. */
  moveSessions(count: number, address: string): void;
  /** The host of the agent that has a session on this connection. */
  hostAt(connection: string): HostId | undefined;
  /** Returns the agents, to ask them for their statecharts. */
  agents(): OtherProcess[];
  /** Likewise, to search their logs. */
  logAgents(): LogAgent[];
  readonly sessions: number;
  /** The number of rows acknowledged to agents. */
  readonly ackedRows: number;
  /** The times from each batch to its acknowledgement. */
  readonly durations: Histogram;
  /** How long batches have been arriving without any being acknowledged. */
  readonly unackedForMs: Millis;
  /** The trouble of the sessions, as of the last `takeHeartbeats`. Times are monotonic. */
  readonly trouble: {
    /** The last time at which a session ended. */
    readonly endedAt: Millis;
    /** The last time at which the session of a forwarder of remote write and OTLP ended, or fell silent. */
    readonly forwarderLostAt: Millis;
    /** True if a heartbeat is overdue in a stream that this broker has paused. */
    readonly holdsHeartbeats: boolean;
  };
  stop(): void;
}

export interface IngestPorts extends Pick<ReportSessionPorts, 'hasNoChecks' | 'refused'> {
  readonly directory: Directory;
  readonly schemas: SchemaCache;
  readonly queue: Pick<RowQueue, 'add' | 'addUrgent' | 'urgent'>;
  readonly pacing: Pick<Pacing, 'join'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly config: () => ClusterConfig;
  /** The longest time that a request may have waited for this broker's processor. */
  readonly recentWaitMs: () => Millis;
  /** False while a broker that would drop the ids of directories from the records of hosts may lead a shard. */
  readonly keepsDirectories?: () => boolean;
  readonly sessionsMax?: number;
  /** Notes when the rows of a followed host are submitted and stored. */
  readonly steps?: { readonly aroundRouter: (router: Gatherer) => Gatherer };
}

function routerOf({ directory, clock, random, steps }: IngestPorts): Gatherer {
  const gatherer = createGatherer(createRouter(directory, clock, random), clock, lossesOf(directory));
  return steps?.aroundRouter(gatherer) ?? gatherer;
}

/** Finds the sessions of agents. */
function createSessionIndex() {
  const byAgent = new Map<string, ReportSession>();
  const byConnection = new Map<string | undefined, { readonly host: HostId; readonly session: ReportSession }>();
  return {
    note(session: ReportSession, { agent, host, agentVersion }: ReceivedHeartbeat, connection?: string): void {
      // The agent is '' if the session reports for many hosts, as for remote write.
      if (agent !== '') byAgent.set(agent, session);
      if (agentVersion !== undefined) byConnection.set(connection, { host, session });
    },
    forget(session: ReportSession, connection?: string): void {
      if (byAgent.get(session.agent) === session) byAgent.delete(session.agent);
      if (byConnection.get(connection)?.session === session) byConnection.delete(connection);
    },
    hostAt: (connection: string) => byConnection.get(connection)?.host,
    warnOfDuplicates(hosts: readonly HostDuplicate[]): void {
      for (const host of hosts) for (const { agent } of host.agents) byAgent.get(agent)?.warnOfDuplicate(host);
    },
  };
}

export function createIngest(ports: IngestPorts): Ingest {
  const { directory, clock, sessionsMax = limits.ingest.sessionsMax } = ports;
  const router = routerOf(ports);
  const sessions = new Set<ReportSession>();
  const room = createSessionRoom(sessionsMax);
  const index = createSessionIndex();
  /** Keyed by agent and host, because several agents may report under one host id. */
  const heartbeats = new Map<string, ReceivedHeartbeat & { readonly at: Millis }>();
  const forwarders = new Set<ReportSession>();
  const trouble = {
    endedAt: Number.NEGATIVE_INFINITY,
    forwarderLostAt: Number.NEGATIVE_INFINITY,
    holdsHeartbeats: false,
  };
  let lastSessionNumber = 0;
  const durations = createHistogram();
  let ackedRows = 0;
  let waitingBytes = 0;
  /** The arrival of the first and of the last batch since the last acknowledgement. */
  let unacked: { readonly first: Millis; readonly last: Millis } | null = null;

  function addWaitingBytes(bytes: number): void {
    waitingBytes += bytes;
    const now = clock.monotonic();
    if (bytes > 0) unacked = { first: unacked?.first ?? now, last: now };
  }

  function acked(rows: number, tookMs: Millis): void {
    ackedRows += rows;
    unacked = null;
    durations.observe(tookMs / 1000);
  }

  return {
    submit(shard, proposal, done, sender) {
      const { rows, samples = [] } = proposal;
      const startedAt = clock.monotonic();
      let bytes = recordsBytes({ rows, samples });
      addWaitingBytes(bytes);
      const release = (): void => {
        addWaitingBytes(-bytes);
        bytes = 0;
      };
      const answer: typeof done = (error, refused) => {
        release();
        const count = rows.reduce((sum, { timestamps }) => sum + timestamps.length, samples.length);
        if (error === null) acked(count, clock.monotonic() - startedAt);
        done(error, refused);
      };
      const cancel = router.submit(shard, proposal, answer, sender);
      return () => {
        release();
        cancel();
      };
    },
    open(call, context) {
      const leave = room.take(context.hosts);
      if (leave instanceof VedetteError) return call.responses.close(leave);
      const session = openReportSession({
        ...ports,
        machineId: `${directory.self}/session/${++lastSessionNumber}`,
        ...{ call, context, router },
        sessions: () => sessions.size,
        brokers: fallbackOrder.bind(null, directory, lastSessionNumber),
        shardOf: (host) => directory.shardOf(host),
        beat: (beat) => {
          if (isProtocolForwarder(beat)) forwarders.add(session);
          index.note(session, beat, context.connection);
          const held = ports.keepsDirectories?.() === false && { directoryId: '' };
          heartbeats.set(`${beat.agent} ${beat.host}`, { ...beat, ...held, at: clock.monotonic() });
        },
        addWaitingBytes,
        isOverloaded: () => waitingBytes > limits.ingest.waitingBytesMax,
        acked,
        ended: () => {
          if (sessions.delete(session)) leave();
          trouble.endedAt = clock.monotonic();
          if (forwarders.delete(session)) trouble.forwarderLostAt = trouble.endedAt;
          index.forget(session, context.connection);
        },
      });
      sessions.add(session);
    },
    takeHeartbeats() {
      const now = clock.monotonic();
      const beats = Array.from(heartbeats.values(), ({ at, ...beat }) => ({ ...beat, ageMs: now - at }));
      heartbeats.clear();
      trouble.holdsHeartbeats = false;
      for (const session of sessions) {
        if (!session.isOverdue(now)) continue;
        if (session.isPaused()) trouble.holdsHeartbeats = true;
        if (forwarders.delete(session)) trouble.forwarderLostAt = now;
      }
      return beats;
    },
    warnOfDuplicates: index.warnOfDuplicates,
    moveSessions(count, address) {
      // Move the newest sessions: they probably came here while another broker was down.
      for (const session of [...sessions].slice(-count)) session.move(address);
    },
    hostAt: index.hostAt,
    agents: () => [...sessions].flatMap(({ machines }) => (machines === null ? [] : [machines])),
    logAgents: () => [...sessions].flatMap((session) => session.logAgent() ?? []),
    get sessions() {
      return sessions.size;
    },
    get ackedRows() {
      return ackedRows;
    },
    durations,
    trouble,
    get unackedForMs() {
      // If no more batches arrive, the agents have gone to another broker.
      if (unacked === null || clock.monotonic() - unacked.last > limits.ingest.batchDeadlineMs) return 0;
      return unacked.last - unacked.first;
    },
    stop() {
      for (const session of [...sessions]) session.close(unavailable('this broker is stopping'));
    },
  };
}
