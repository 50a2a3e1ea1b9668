// The statecharts of a shard's hosts (machines/host-session.ts). They run only on the leader of the shard. Targets have none
// (target-states.ts), and a deleted or removed host has one only when something happens to it.
//
//   heartbeats of the shard ─┬▶ events ─▶ routeBy(host) ─▶ the inbox of each host's chart
//   stored rows, deletions ──┘
import type { Observable } from 'rxjs';
import type {
  AgentAddress,
  HostChange,
  HostRecord,
  HostRows,
  HostState,
  SampleRecord,
} from '../../../../core/data/model/frame.ts';
import type { BrokerId, HostId, Millis, ShardId } from '../../../../core/base/ids.ts';
import { isLeaving } from '../../../../core/host/kubernetes/leaving.ts';
import { limits } from '../../../../core/base/limits.ts';
import { isOwnHost } from '../../../../core/data/model/own-hosts.ts';
import { isProtocolForwarder } from '../../../../core/data/protocols/reporting-hosts.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import { sameLists } from '../../../../core/data/model/host-service.ts';
import {
  type HostSessionEffect,
  type HostSessionEvent,
  hostSessionMachine,
  type LostTime,
} from '../../../../machines/host-session.ts';
import { Channel, consume, routeBy } from '../../../../streams/channel.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import type { HostDuplicate, HostHeartbeat } from '../../../../streams/envelope.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import { createHostAgents, sameAgents } from './host-agents.ts';
import type { HostUpdate } from './host-records.ts';
import { endsUp, hostsWithEndedUp, lastUps, targetState } from './removed-targets.ts';
import { hasAgentLabels } from './host-kind.ts';
import { isBetweenReports } from './job-rhythm.ts';
import { createTargetStates, type TargetStatesPorts } from './target-states.ts';
import { createHostRejections } from './host-rejections.ts';
import { type Running, runMachine } from '../../../../streams/charts/run-machine.ts';
import type { EventFrom, SnapshotFrom } from 'xstate';

/** A batch of heartbeats for one shard. It is ignored unless this broker leads the shard. */
export interface ShardHeartbeats {
  readonly shard: ShardId;
  readonly hosts: readonly HostHeartbeat[];
  /** Called if several agents report under the id of some of these hosts. */
  readonly reportDuplicates: (hosts: readonly HostDuplicate[]) => void;
}

export interface HostStates {
  /** This broker became the leader. Starts a statechart for every known host, in its replicated state and with a new timeout. */
  begin(): void;
  /** This broker no longer leads. Stops all statecharts. */
  end(): void;
  /** Called when the record of a host was applied. Starts a statechart for a new host. */
  applied(change: HostChange): void;
  /** Called when rows were applied. */
  stored(rows: readonly Pick<HostRows, 'host'>[]): void;
  storedSamples(samples: readonly SampleRecord[]): void;
  /** Deletes a host if it is offline or removed, or has never sent a heartbeat. @returns its state afterwards: `retired` if it is deleted. */
  forget(host: HostId): HostState;
  /** Stops the statechart of a host whose record was removed. */
  close(host: HostId): void;
  stop(): void;
}

export interface HostStatesPorts extends TargetStatesPorts {
  readonly self: BrokerId;
  readonly inspector: Inspector;
  readonly heartbeats: Observable<ShardHeartbeats>;
  /** The heartbeat interval of agents. Assumed for each host until its first heartbeat arrives here. */
  readonly heartbeatMs: () => Millis;
  readonly lostTime: () => LostTime;
}

type HostChart = Running<SnapshotFrom<typeof hostSessionMachine>, EventFrom<typeof hostSessionMachine>>;

const { staleAfterMs, staleAfterRows } = limits.shard;

const isAway = (state: HostState | undefined): boolean => state === 'removed' || state === 'retired';

/** What excuses the silence of a host without an agent. Searching its series is worth it only if a heartbeat is missing. */
function lostAtTimer(ports: HostStatesPorts, host: HostId, chart: HostChart | undefined, lost: LostTime): LostTime {
  const { isForwarded = false, beatAt = 0, intervalMs = 0 } = chart?.snapshot.context ?? {};
  const silentMs = ports.clock.monotonic() - beatAt;
  if (!isForwarded || silentMs <= intervalMs) return lost;
  const ups = lastUps(ports.series(), host, ports.clock.now());
  // A lost forwarder does not excuse a host whose scrapes fail.
  if (ups.length > 0 && ups.every((up) => up === 0)) return { ...lost, forwarderLostAt: Number.NEGATIVE_INFINITY };
  // Its forwarder sends heartbeats only for some minutes after each report.
  if (!isBetweenReports(ports.hosts.get(host)?.jobs)) return lost;
  return { ...lost, delayedMs: lost.delayedMs + silentMs, deafMs: lost.deafMs + silentMs };
}

/** What an agent says about itself and its host, as far as the record lacks it. */
function* newsIn(beat: HostHeartbeat, record: HostRecord | undefined): Iterable<HostUpdate> {
  const { host, services, portUnits = {}, addresses = [], distribution = '', kernel = '', agentVersion } = beat;
  if (services !== undefined && !sameLists(beat, record))
    yield { host, services, portUnits, addresses, distribution, kernel };
  if (agentVersion !== undefined && agentVersion !== record?.agentVersion) yield { host, agentVersion };
}

export function createHostStates(ports: HostStatesPorts): HostStates {
  const { self, hosts, clock, inspector, heartbeatMs, announce } = ports;
  const charts = new Map<HostId, HostChart>();
  const events = new Channel<HostSessionEvent & { readonly host: HostId }>();
  const byHost = routeBy(events, ({ host }) => host);
  /** Changes from heartbeats that are not replicated yet. */
  const pendingChanges = new Map<HostId, { lastSeenMs: number; clockSkewMs: number; isForwarded: boolean }>();
  /** The time at which rows of the host were last applied. */
  const storedAt = new Map<HostId, Millis>();
  /** Heartbeats that came before the first samples of their source. */
  const early = new Map<HostId, HostHeartbeat>();
  const agents = createHostAgents();
  const rejections = createHostRejections();
  const targets = createTargetStates(ports);
  /** Null unless this broker leads the shard. */
  let refresh: Timer | null = null;

  function lostTime(host: HostId): LostTime {
    const lost = ports.lostTime();
    // If a broker is silent, that is the fault of its own host.
    return isOwnHost(host) ? { ...lost, delayedMs: lost.deafMs } : lost;
  }

  function open(host: HostId): HostChart {
    const existing = charts.get(host);
    if (existing !== undefined) return existing;
    const { state = 'unseen', isForwarded = false } = hosts.get(host) ?? {};
    const chart = runMachine<typeof hostSessionMachine, HostSessionEffect>(hostSessionMachine, {
      id: `${self}/host/${host}`,
      kind: 'host',
      inbox: byHost.open(host),
      input: { state, isForwarded, intervalMs: heartbeatMs(), lost: lostTime(host), at: clock.monotonic() },
      clock,
      inspector,
      timerFields: () => ({ lost: lostAtTimer(ports, host, charts.get(host), lostTime(host)) }),
      onEffect: ({ params }) =>
        announce({
          host,
          ...pendingChanges.get(host),
          state: params.state,
          ...(params.state === 'offline' && { rejection: '' }),
        }),
    });
    charts.set(host, chart);
    return chart;
  }

  /**
   * Periodically replicates when hosts were last seen, so that a new leader knows it. If the log refused a change of state earlier, it is
   * proposed again.
   */
  function refreshLater(): void {
    refresh = clock.after(limits.shard.lastSeenEveryMs, () => {
      for (const [host, chart] of charts) {
        const state = chart.snapshot.value;
        const isReplicated = hosts.get(host)?.state === state;
        const update = pendingChanges.get(host);
        if (!isReplicated || update !== undefined) announce({ host, ...update, ...(isReplicated ? {} : { state }) });
        checkAgents(host);
      }
      pendingChanges.clear();
      early.clear();
      refreshLater();
    });
  }

  function checkAgents(host: HostId): readonly AgentAddress[] {
    const duplicates = agents.duplicates(host, clock.monotonic());
    if (!sameAgents(duplicates, hosts.get(host)?.duplicates ?? [])) announce({ host, duplicates });
    return duplicates;
  }

  /** @returns the agents that report under the host's id at the same time: none, or at least two. */
  function noteBeat(beat: HostHeartbeat): readonly AgentAddress[] {
    const { host, agent, ageMs, intervalMs, clockSkewMs, rowsEveryMs } = beat;
    // The broker that took the samples of an exporter goes on with its heartbeats.
    if (agent === '' && stateOf(host) === 'removed') return [];
    const record = hosts.get(host);
    const isForwarded = isProtocolForwarder(beat);
    // Only its samples tell what a new source is.
    if (isForwarded && (record === undefined || record.kind === 'target')) {
      if (record === undefined) early.set(host, beat);
      else targets.beat(record);
      return [];
    }
    if (record?.kind === 'target') announce({ host, kind: 'host' });
    const at = clock.monotonic();
    const withoutRowsMs = at - (storedAt.get(host) ?? Number.NEGATIVE_INFINITY);
    // If a host has no agent, a broker keeps sending heartbeats for some minutes after its last report. So use the time of its rows.
    const silentMs = agent === '' ? withoutRowsMs : ageMs;
    const lastSeenMs = Number.isFinite(silentMs)
      ? clock.now() - silentMs
      : (hosts.get(host)?.lastSeenMs ?? clock.now());
    pendingChanges.set(host, { lastSeenMs, clockSkewMs, isForwarded });
    const rowsTimeoutMs = Math.max(staleAfterMs, staleAfterRows * rowsEveryMs);
    open(host);
    const lost = lostTime(host);
    events.next({ type: 'beat', host, ageMs, intervalMs, withoutRowsMs, rowsTimeoutMs, isForwarded, lost, at });
    const shown = hosts.get(host)?.rejection ?? '';
    const rejection = rejections.after(beat, shown, {
      at,
      withoutRowsMs,
      quietMs: Math.max(rowsTimeoutMs, 2 * intervalMs),
    });
    if (rejection !== shown) announce({ host, rejection });
    for (const news of newsIn(beat, record)) announce(news);
    agents.receive(beat, at);
    return checkAgents(host);
  }

  const stateOf = (host: HostId): HostState | undefined => charts.get(host)?.snapshot.value ?? hosts.get(host)?.state;
  const isTarget = (host: HostId): boolean => hosts.get(host)?.kind === 'target' && !charts.has(host);

  function tell(host: HostId, type: 'remove' | 'rows' | 'forget'): void {
    open(host);
    events.next({ type, host, lost: lostTime(host), at: clock.monotonic() });
  }

  /** Starts or stops the statechart of a host, as its record requires. */
  function follow({ host, kind, state, isDropped }: HostChange): void {
    if (kind === 'target') targets.watch();
    // The statechart of a host that has just returned is ahead of its record.
    if (isDropped === true || kind === 'target' || (isAway(state) && stateOf(host) === state)) close(host);
    else open(host);
    // A node that falls silent after it has announced its leaving has not failed. The alerts know that, too (alerts/read/host-list.ts).
    if (stateOf(host) === 'offline' && isLeaving(hosts.get(host))) tell(host, 'remove');
  }

  function checkRemoval(host: HostId): void {
    // The host of an agent does not depend on Prometheus.
    if (!hosts.has(host) || hasAgentLabels(hosts.get(host)) || isAway(stateOf(host))) return;
    if (targetState(ports.series(), host) !== 'removed') return;
    if (isTarget(host)) announce({ host, state: 'removed' });
    else tell(host, 'remove');
  }

  function noteRows(host: HostId): void {
    const state = stateOf(host);
    if (isTarget(host)) return isAway(state) ? announce({ host, state: 'unseen' }) : targets.stored(host);
    storedAt.set(host, clock.monotonic());
    if (state === 'stale' || isAway(state)) tell(host, 'rows');
  }

  function close(host: HostId): void {
    charts.get(host)?.stop();
    charts.delete(host);
    byHost.close(host);
    storedAt.delete(host);
    pendingChanges.delete(host);
    agents.forget(host);
    rejections.forget(host);
  }

  function end(): void {
    refresh?.cancel();
    refresh = null;
    for (const host of charts.keys()) close(host);
    pendingChanges.clear();
    early.clear();
    storedAt.clear();
    agents.clear();
    targets.end();
  }

  const receiving = consume(ports.heartbeats, (batch) => {
    const duplicates: HostDuplicate[] = [];
    for (const beat of batch.hosts) {
      if (refresh === null) return;
      const found = noteBeat(beat);
      if (found.length > 0) duplicates.push({ host: beat.host, agents: found });
    }
    if (duplicates.length > 0) batch.reportDuplicates(duplicates);
  });

  return {
    begin() {
      if (refresh !== null) return;
      for (const record of hosts.values()) {
        const { host, duplicates = [] } = record;
        follow(record);
        if (duplicates.length > 0) agents.restore(host, duplicates, heartbeatMs(), clock.monotonic());
      }
      for (const host of hostsWithEndedUp(ports.series())) checkRemoval(host);
      refreshLater();
    },
    end,
    applied(change) {
      if (refresh === null) return;
      follow(change);
      const beat = early.get(change.host);
      if (early.delete(change.host) && beat !== undefined) noteBeat(beat);
    },
    stored(rows) {
      if (refresh !== null) for (const { host } of rows) noteRows(host);
    },
    storedSamples(samples) {
      if (refresh === null) return;
      for (const record of samples) {
        const { host } = record;
        // Others may go on scraping a node that has left. Only its agent brings it back.
        const hasReturned = () =>
          !isLeaving(hosts.get(host)) &&
          record.values.some(isMeasured) &&
          targetState(ports.series(), host) === 'reports';
        if (stateOf(host) !== 'removed' || hasReturned()) noteRows(host);
        if (endsUp(record)) checkRemoval(host);
      }
    },
    forget(host) {
      if (!hosts.has(host) || isTarget(host)) return stateOf(host) === 'online' ? 'online' : 'retired';
      tell(host, 'forget');
      return open(host).snapshot.value;
    },
    close,
    stop() {
      receiving.unsubscribe();
      end();
    },
  };
}
