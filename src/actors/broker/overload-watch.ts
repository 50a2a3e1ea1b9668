// Finds out when the brokers themselves make heartbeats and rows wait, so that hosts are not blamed for it.
//
//   timer ─▶ row queue ─▶ probe ─▶ statechart (machines/overload.ts) ─▶ a report to every broker, once a second
//   own waits, reports, missing reports ─▶ lost time ─▶ statecharts of hosts (machines/host-session.ts), alerts (alerts/judge/excuses.ts)
//
// Invariants
//   1. The probe takes the way of an agent's batches, and a report takes the way of host heartbeats. So they wait when these do.
//   2. Lost time is brought up to date when it is read, because after a pause the timer of a host may fire before the probe's.
//   3. A broker that stays silent costs only the time that its agents need to leave it.
import { CoveredTime } from '../../core/base/covered-time.ts';
import type { BrokerId, Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Refused } from '../../core/data/protocols/refusals.ts';
import type { LostTime } from '../../machines/host-session.ts';
import { type OverloadEffect, overloadMachine } from '../../machines/overload.ts';
import { consume } from '../../streams/channel.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { LoadReport } from '../../streams/envelope.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import { alignedDelay, repeat } from '../../streams/time/repeat.ts';
import { runMachine } from '../../streams/charts/run-machine.ts';
import type { HistoryStatus } from '../cluster/control/cluster-view.ts';
import type { Ingest } from '../storage/ingest/ingest.ts';
import type { Pacing } from '../storage/ingest/pacing.ts';
import type { RowQueue } from '../storage/ingest/row-queue.ts';
import type { Peers } from '../cluster/peers/peers.ts';
import { type HistoryReport, historyStatus } from './history-reports.ts';
import type { ClusterTrouble } from '../alerts/context.ts';

export interface OverloadWatch {
  lostTime(): LostTime;
  trouble(): ClusterTrouble;
  /** For each broker that was heard lately, why its storage is degraded; '' if it is ready. */
  storageProblems(): ReadonlyMap<BrokerId, string>;
  /** The brokers that were heard lately, and lack or convert history. */
  historyStatus(): HistoryStatus;
  /** The samples that this broker and the others have refused lately. */
  refusals(): readonly Refused[];
  /** The latest time that a broker has counted; 0 if none has told one. A count stands still while its broker is stopped. */
  countedMs(): Millis;
  /** The longest time that a request which is handled now may have waited for this broker. */
  recentWaitMs(): Millis;
  /** True if work waits for the processor, here or at another broker. A broker that only slows its agents does not count. */
  isStrained(): boolean;
  stop(): void;
}

export interface OverloadWatchPorts {
  readonly self: BrokerId;
  readonly peers: Pick<Peers, 'views' | 'send' | 'messages' | 'changes' | 'opened' | 'closed'>;
  readonly queue: Pick<RowQueue, 'add'>;
  readonly sessions: () => Ingest['trouble'];
  readonly slowingForMs: Pacing['slowingForMs'];
  /** True while this broker tells the receivers of the overload by itself (alerts/send/unrecorded-alarm.ts). */
  readonly isAnnouncing: () => boolean;
  /** The reports also tell the other brokers of a wrong clock. The broker's own rows cannot, because they have the wrong time. */
  readonly ownClock: () => Pick<LoadReport, 'doubtsClock' | 'countedMs'>;
  readonly storageProblem: () => string;
  /** It is called only where it is needed, because a broker makes its own report every few milliseconds. */
  readonly history: () => HistoryReport;
  /** Likewise. */
  readonly refusals: () => readonly Refused[];
  /** The heartbeat interval of agents. */
  readonly heartbeatMs: () => Millis;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

interface Peer {
  heardAt: Millis;
  /** The time at which the connection ended, if the broker was not heard after that. */
  closedAt: Millis | null;
  /** Null until the broker has sent a report. */
  report: LoadReport | null;
  reportedAt: Millis;
}

const { probeEveryMs, probeAgainMs, usualWaitMs } = limits.overload;
const { stallMs, longStallMs, reconnectMs, silentMs, leaveMs, leaveIntervals, reportValidMs } = limits.overload;
const { beatMs, aloneWatchMs } = limits.peers;
const UPDATE_EVERY_MS: Millis = 5;
/** A broker without peers probes less often when no probe has had to wait for this time. */
const CALM_MS: Millis = 30_000;
const NEVER: Millis = Number.NEGATIVE_INFINITY;

/** After a wait, work has piled up, and agents may have to connect again. */
const catchUpMs = (waitedMs: Millis): Millis => Math.min(2 * waitedMs, reconnectMs);
/** True if a stall between two rare probes fits into the half interval by which a heartbeat may be late. */
const allowsRareProbes = (heartbeatMs: Millis): boolean => heartbeatMs >= 2 * (aloneWatchMs + stallMs);
const isOverloaded = ({ state }: LoadReport): boolean => state === 'overloaded' || state === 'recovering';
const isBehind = ({ state }: LoadReport): boolean => state === 'lagging' || state === 'overloaded';

/** The rows of slowed agents are late, although nothing waits in the broker. */
const SLOWING: Partial<Record<LoadReport['state'], LoadReport['state']>> = {
  keepingUp: 'lagging',
  recovering: 'overloaded',
};
const stateWith = (state: LoadReport['state'], slowingForMs: Millis | null): LoadReport['state'] =>
  slowingForMs === null ? state : (SLOWING[state] ?? state);

/** If agents are slowed for long, the broker is overloaded: each probe then counts as a wait. */
const countedWaitMs = (waitedMs: Millis, slowingForMs: Millis | null): Millis =>
  (slowingForMs ?? 0) < limits.pacing.overloadedAfterMs ? waitedMs : Math.max(waitedMs, 2 * usualWaitMs);

const where = (reports: Map<BrokerId, LoadReport | null>, matches: (report: LoadReport) => boolean): BrokerId[] =>
  [...reports].flatMap(([id, report]) => (report !== null && matches(report) ? [id] : [])).sort();

const refusalsIn = (reports: Map<BrokerId, LoadReport | null>): Refused[] =>
  [...reports.values()].flatMap((report) => report?.refusals ?? []);

const delaysAny = (peers: Iterable<Peer>, at: Millis): boolean =>
  [...peers].some(({ report, reportedAt }) => report?.delaysHeartbeats === true && at - reportedAt < silentMs);

function followMembers(others: Map<BrokerId, Peer>, { peers, clock }: OverloadWatchPorts): void {
  const ids = peers.views.map(({ id }) => id);
  for (const id of others.keys()) if (!ids.includes(id)) others.delete(id);
  for (const id of ids)
    if (!others.has(id))
      others.set(id, { heardAt: clock.monotonic(), closedAt: null, report: null, reportedAt: NEVER });
}

export function createOverloadWatch(ports: OverloadWatchPorts): OverloadWatch {
  const { self, peers, clock, warn } = ports;
  const machine = runMachine<typeof overloadMachine, OverloadEffect>(overloadMachine, {
    id: `${self}/overload`,
    kind: 'overload',
    input: { startedAt: clock.monotonic() },
    clock,
    inspector: ports.inspector,
    onEffect: ({ type }) =>
      warn(
        type === 'announceOverload'
          ? 'this broker is overloaded: its work waits for the processor. Give it more processor time, or add brokers'
          : 'this broker is no longer overloaded',
      ),
  });
  const others = new Map<BrokerId, Peer>();
  const delayed = new CoveredTime();
  const deaf = new CoveredTime();
  let updatedAt = clock.monotonic();
  /** The forwarder of this broker's previous process is lost. */
  let forwarderLostAt = updatedAt;
  let overloadedAt = NEVER;
  let announcedAt = NEVER;
  let longestWait = { ms: 0, endedAt: NEVER };
  let waitedAt = updatedAt;
  let probeDueAt = updatedAt + probeEveryMs;
  let probeTimer = clock.after(probeEveryMs, probe);

  function probe(): void {
    ports.queue.add(0, () => {
      const at = clock.monotonic();
      const waitedMs = at - probeDueAt;
      update(at);
      if (waitedMs >= recentWaitMs()) longestWait = { ms: waitedMs, endedAt: at };
      machine.send({ type: 'probed', waitedMs: countedWaitMs(waitedMs, ports.slowingForMs()), at });
      if (waitedMs >= probeAgainMs || machine.snapshot.context.debtMs > 0) waitedAt = at;
      const mayRest = others.size === 0 && at - waitedAt > CALM_MS && allowsRareProbes(ports.heartbeatMs());
      const nextMs = waitedAt === at ? probeAgainMs : alignedDelay(clock, mayRest ? aloneWatchMs : probeEveryMs);
      probeDueAt = at + nextMs;
      probeTimer = clock.after(nextMs, probe);
    });
  }

  function recentWaitMs(): Millis {
    const at = clock.monotonic();
    const isRecent = at - longestWait.endedAt <= Math.max(beatMs, catchUpMs(longestWait.ms));
    return Math.max(at - probeDueAt, isRecent ? longestWait.ms : 0);
  }

  function ownReport(at: Millis): LoadReport {
    const { endedAt, forwarderLostAt: lostAt, holdsHeartbeats } = ports.sessions();
    const waitMs = recentWaitMs();
    return {
      state: stateWith(machine.snapshot.value, ports.slowingForMs()),
      delaysHeartbeats: waitMs >= stallMs || holdsHeartbeats,
      losesAgents: waitMs >= limits.agent.connectTimeoutMs || at - endedAt < 2 * reconnectMs,
      lostForwarder: at - lostAt < reconnectMs,
      isAnnouncing: ports.isAnnouncing(),
      ...ports.ownClock(),
      storageProblem: ports.storageProblem(),
    };
  }

  /** The brokers that were heard lately, including this one. */
  function reports(at: Millis): Map<BrokerId, LoadReport | null> {
    const all = new Map<BrokerId, LoadReport | null>([[self, ownReport(at)]]);
    for (const [id, { heardAt, report }] of others) if (at - heardAt < reportValidMs) all.set(id, report);
    return all;
  }

  const isMajority = (brokers: number): boolean => 2 * brokers > others.size + 1;

  function update(at: Millis): void {
    // This runs for every heartbeat of a batch.
    if (at - updatedAt < UPDATE_EVERY_MS) return;
    let losingAgents = 0;
    for (const [id, report] of reports(at)) {
      if (report === null) continue;
      // The report of a silent broker says nothing about the present (invariant 3).
      const isCurrent = at - (others.get(id)?.heardAt ?? at) < silentMs;
      if (isCurrent && (report.delaysHeartbeats || isBehind(report))) delayed.add(updatedAt, at);
      if (isCurrent && report.lostForwarder) forwarderLostAt = at;
      if (isOverloaded(report)) overloadedAt = at;
      if (report.isAnnouncing) announcedAt = at;
      if (report.state === 'overloaded' && report.losesAgents) losingAgents++;
    }
    if (isMajority(losingAgents)) {
      delayed.add(updatedAt, at);
      deaf.add(updatedAt, at);
    }
    const waitedMs = at - probeDueAt;
    if (waitedMs >= stallMs) delayed.add(probeDueAt, at + catchUpMs(waitedMs));
    deaf.add(probeDueAt + longStallMs, at);
    const leftAfterMs = Math.max(leaveMs, leaveIntervals * ports.heartbeatMs());
    for (const { heardAt, closedAt } of others.values()) {
      if (at - heardAt < silentMs) continue;
      // If the connection has ended, so have those of the agents, or another broker forwards their heartbeats.
      const leftAt = Math.min(
        heardAt + leftAfterMs,
        (closedAt ?? Number.POSITIVE_INFINITY) + limits.agent.connectTimeoutMs,
      );
      delayed.add(heardAt, Math.min(at + catchUpMs(at - heardAt), leftAt));
      forwarderLostAt = Math.max(forwarderLostAt, heardAt + silentMs);
    }
    updatedAt = at;
  }

  const fullReport = () => ({ ...ownReport(clock.monotonic()), ...ports.history(), refusals: ports.refusals() });
  function sendReport(to: BrokerId): void {
    peers.send(to, { kind: 'hostHeartbeats', hosts: [], relay: false, load: fullReport() });
  }

  const noteMembers = (): void => followMembers(others, ports);
  noteMembers();
  const subscription = consume(peers.changes, noteMembers);
  subscription.add(
    consume(peers.messages, ({ from, message }) => {
      // Every version sends `leads` once a second.
      if (message.kind !== 'leads' && message.kind !== 'hostHeartbeats') return;
      const peer = others.get(from);
      if (peer === undefined) return;
      const at = clock.monotonic();
      update(at);
      peer.heardAt = at;
      peer.closedAt = null;
      if (message.kind === 'hostHeartbeats' && message.load !== undefined) {
        peer.report = message.load;
        peer.reportedAt = at;
      } else if (at - peer.reportedAt > reportValidMs) peer.report = null;
    }),
  );
  subscription.add(
    consume(peers.closed, (id) => {
      const peer = others.get(id);
      if (peer !== undefined) peer.closedAt ??= clock.monotonic();
    }),
  );
  // Connections between overloaded brokers may not last until the next round.
  subscription.add(consume(peers.opened, sendReport));
  const reporting = repeat(clock, beatMs, () => [...others.keys()].forEach(sendReport));

  return {
    lostTime() {
      const at = clock.monotonic();
      update(at);
      return { delayedMs: delayed.until(at), deafMs: deaf.until(at), forwarderLostAt };
    },
    trouble() {
      const at = clock.monotonic();
      update(at);
      const heard = reports(at);
      return {
        heard: [...heard.keys()].sort(),
        hearsMajority: isMajority(heard.size),
        overloaded: where(heard, isOverloaded),
        doubtedClocks: where(heard, (report) => report.doubtsClock),
        isLagging: where(heard, isBehind).length > 0,
        announcedAt,
        overloadedAt,
        delayedAt: delayed.end,
        deafAt: deaf.end,
      };
    },
    storageProblems: () =>
      new Map([...reports(clock.monotonic())].map(([id, report]) => [id, report?.storageProblem ?? ''])),
    historyStatus: () => historyStatus(reports(clock.monotonic()).set(self, fullReport())),
    refusals: () => refusalsIn(reports(clock.monotonic()).set(self, fullReport())),
    countedMs: () => Math.max(...Array.from(reports(clock.monotonic()).values(), (one) => one?.countedMs ?? 0)),
    recentWaitMs,
    isStrained: () => recentWaitMs() > usualWaitMs || delaysAny(others.values(), clock.monotonic()),
    stop() {
      probeTimer.cancel();
      reporting.cancel();
      subscription.unsubscribe();
      machine.stop();
    },
  };
}
