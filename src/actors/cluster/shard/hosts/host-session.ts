// The session of one host: the actor that decides whether the host is online. It runs only on the leader of the host's shard.
//
//   heartbeats ────── beat ───────────┐
//   stored samples ── rows, remove ───┼─▶ inbox ─▶ chart (machines/host-session.ts) ─▶ announce ─▶ the host's record in the log
//   a user ────────── forget ─────────┘
//
// This actor gets no rows: the event `rows` only says that some were committed. So when the leader dies, its sessions end with it,
// and no row is lost by that. The new leader opens a session for each host, in the state that the log has and with a full timeout, so the
// change of the leader makes no host offline.
import type { SnapshotFrom } from 'xstate';
import type { BrokerId, HostId, Millis } from '../../../../core/base/ids.ts';
import type { HostState } from '../../../../core/data/model/frame.ts';
import { isOwnHost } from '../../../../core/data/model/own-hosts.ts';
import {
  type HostSessionContext,
  type HostSessionEffect,
  type HostSessionEvent,
  hostSessionMachine,
  type LostTime,
} from '../../../../machines/host-session.ts';
import type { Routes } from '../../../../streams/channel.ts';
import { type EffectTable, fromTable } from '../../../../streams/charts/effect-table.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import { type Running, runMachine } from '../../../../streams/charts/run-machine.ts';
import { isBetweenReports } from './job-rhythm.ts';
import { lastUps } from './removed-targets.ts';
import type { TargetStatesPorts } from './target-states.ts';

export type HostEvent = HostSessionEvent & { readonly host: HostId };

/** What the last heartbeat adds to the record of its host. */
interface LastSeen {
  readonly lastSeenMs: Millis;
  readonly clockSkewMs: Millis;
  readonly isForwarded: boolean;
}

export interface HostSession {
  /** The state of the chart. It may be ahead of the host's record. */
  state(): HostState;
  /** Keeps these fields for the next announcement. An entry for each heartbeat would fill the log. */
  noteSeen(seen: LastSeen): void;
  /** Announces when the host was last seen, so that a new leader knows it. If the log refused a change of state, it is proposed again. */
  refresh(): void;
  stop(): void;
}

export interface HostSessionPorts extends TargetStatesPorts {
  readonly self: BrokerId;
  readonly inspector: Inspector;
  /** The heartbeat interval of agents. Assumed for each host until its first heartbeat arrives here. */
  readonly heartbeatMs: () => Millis;
  readonly lostTime: () => LostTime;
}

type Chart = Running<SnapshotFrom<typeof hostSessionMachine>, HostSessionEvent>;

/** @param byHost has the events of all hosts of the shard. */
export function openHostSession(host: HostId, byHost: Routes<HostId, HostEvent>, ports: HostSessionPorts): HostSession {
  const { hosts, clock } = ports;
  const { state = 'unseen', isForwarded = false } = hosts.get(host) ?? {};
  /** Undefined if no heartbeat has arrived since the last refresh. */
  let seen: LastSeen | undefined;

  // The inbox, and what feeds it.
  // heartbeat-intake.ts sends `beat`, sample-watch.ts sends `rows` and `remove`, and host-states.ts sends `remove` and `forget`.
  const inbox = byHost.open(host);

  // The chart.
  const chart: Chart = runMachine<typeof hostSessionMachine, HostSessionEffect>(hostSessionMachine, {
    id: `${ports.self}/host/${host}`,
    kind: 'host',
    inbox,
    input: {
      state,
      isForwarded,
      intervalMs: ports.heartbeatMs(),
      lost: lostTimeOf(ports, host),
      at: clock.monotonic(),
    },
    clock,
    inspector: ports.inspector,
    timerFields: () => ({ lost: lostAtTimer(ports, host, chart.snapshot.context) }),
    onEffect: fromTable(effects()),
  });

  // The effects.
  function effects(): EffectTable<HostSessionEffect, HostSessionEvent> {
    return { announce: (params) => announceState(params.state) };
  }

  function announceState(next: HostState): void {
    ports.announce({ host, ...seen, state: next, ...(next === 'offline' && { rejection: '' }) });
  }

  return {
    state: () => chart.snapshot.value,
    noteSeen(latest) {
      seen = latest;
    },
    refresh() {
      const current = chart.snapshot.value;
      if (hosts.get(host)?.state !== current) ports.announce({ host, ...seen, state: current });
      else if (seen !== undefined) ports.announce({ host, ...seen });
      seen = undefined;
    },
    stop() {
      chart.stop();
      byHost.close(host);
    },
  };
}

/** The time in which the brokers were too busy or too cut off to take heartbeats. It does not count as the silence of this host. */
export function lostTimeOf(ports: Pick<HostSessionPorts, 'lostTime'>, host: HostId): LostTime {
  const lost = ports.lostTime();
  // Each broker also reports as a host. Its own delays do not extend the timeout of that host.
  return isOwnHost(host) ? { ...lost, delayedMs: lost.deafMs } : lost;
}

/**
 * A host without an agent, such as a target of Prometheus, gets its heartbeats from a forwarder: the broker or dashboard that takes its samples.
 * This adds the time in which that forwarder could send none. Searching the host's series is worth it only if a heartbeat is missing.
 */
function lostAtTimer(ports: HostSessionPorts, host: HostId, context: HostSessionContext): LostTime {
  const lost = lostTimeOf(ports, host);
  const silentMs = ports.clock.monotonic() - context.beatAt;
  if (!context.isForwarded || silentMs <= context.intervalMs) return lost;
  const ups = lastUps(ports.series(), host, ports.clock.now());
  // A lost forwarder does not excuse a host whose scrapes fail.
  if (ups.length > 0 && ups.every((up) => up === 0)) return { ...lost, forwarderLostAt: Number.NEGATIVE_INFINITY };
  // A job that sends samples once an hour, for example, has heartbeats only for some minutes after each time.
  // A script that runs on the machine as rarely excuses nothing.
  if (!isBetweenReports(ports.hosts.get(host)?.jobs?.filter(({ mayEnd }) => mayEnd !== true))) return lost;
  return { ...lost, delayedMs: lost.delayedMs + silentMs, deafMs: lost.deafMs + silentMs };
}
