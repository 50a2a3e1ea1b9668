// Decides the states of a shard's hosts while this broker leads the shard. Each host has a session for that (host-session.ts). Targets have
// none (target-states.ts), and a deleted or removed host has one only when something happens to it.
//
//   heartbeats ─▶ heartbeat-intake.ts ───────┐
//   stored rows, samples ─▶ sample-watch.ts ─┼─▶ session-router.ts ─▶ the session of each host
//   applied records, deletions ──────────────┘
import type { Observable } from 'rxjs';
import type { HostId, ShardId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { HostChange, HostRows, HostState, SampleRecord } from '../../../../core/data/model/frame.ts';
import { isLeaving } from '../../../../core/host/kubernetes/leaving.ts';
import { consume } from '../../../../streams/channel.ts';
import type { HostDuplicate, HostHeartbeat } from '../../../../streams/envelope.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import { createHeartbeatIntake } from './heartbeat-intake.ts';
import type { HostSessionPorts } from './host-session.ts';
import { createSampleWatch } from './sample-watch.ts';
import { createSessionRouter, isAway } from './session-router.ts';
import { createTargetStates } from './target-states.ts';

/** A batch of heartbeats for one shard. It is ignored unless this broker leads the shard. */
export interface ShardHeartbeats {
  readonly shard: ShardId;
  readonly hosts: readonly HostHeartbeat[];
  /** Called if several agents report under the id of some of these hosts. */
  readonly reportDuplicates: (hosts: readonly HostDuplicate[]) => void;
}

export interface HostStates {
  /** This broker became the leader. Opens a session for every known host, in its replicated state and with a new timeout. */
  begin(): void;
  /** This broker no longer leads. Closes all sessions. */
  end(): void;
  /** Called when the record of a host was applied. Opens a session for a new host. */
  applied(change: HostChange): void;
  /** Called when rows were applied. */
  stored(rows: readonly Pick<HostRows, 'host'>[]): void;
  storedSamples(samples: readonly SampleRecord[]): void;
  /** Deletes a host if it is offline or removed, or has never sent a heartbeat. @returns its state afterwards: `retired` if it is deleted. */
  forget(host: HostId): HostState;
  /** Closes the session of a host whose record was removed. */
  close(host: HostId): void;
  stop(): void;
}

interface HostStatesPorts extends HostSessionPorts {
  readonly heartbeats: Observable<ShardHeartbeats>;
}

export function createHostStates(ports: HostStatesPorts): HostStates {
  const { hosts, clock } = ports;
  const sessions = createSessionRouter(ports);
  const targets = createTargetStates(ports);
  const samples = createSampleWatch(ports, sessions, targets);
  const heartbeats = createHeartbeatIntake(ports, sessions, targets, samples);
  /** Null unless this broker leads the shard. */
  let refreshTimer: Timer | null = null;
  const isLeading = (): boolean => refreshTimer !== null;

  const receiving = consume(ports.heartbeats, (batch) => {
    const duplicates: HostDuplicate[] = [];
    for (const beat of batch.hosts) {
      if (!isLeading()) return;
      const agents = heartbeats.take(beat);
      if (agents.length > 0) duplicates.push({ host: beat.host, agents });
    }
    if (duplicates.length > 0) batch.reportDuplicates(duplicates);
  });

  function refreshLater(): void {
    refreshTimer = clock.after(limits.shard.lastSeenEveryMs, () => {
      for (const [host, session] of sessions.all) {
        session.refresh();
        heartbeats.checkAgents(host);
      }
      heartbeats.dropEarly();
      refreshLater();
    });
  }

  /** Opens or closes the session of a host, as its record requires. */
  function follow({ host, kind, state, isDropped }: HostChange): void {
    if (kind === 'target') targets.watch();
    // The session of a host that has just returned is ahead of its record, and stays open.
    if (isDropped === true || kind === 'target' || (isAway(state) && sessions.stateOf(host) === state)) close(host);
    else sessions.open(host);
    // A node that falls silent after it has announced its leaving has not failed. The alerts know that, too (alerts/read/host-list.ts).
    if (sessions.stateOf(host) === 'offline' && isLeaving(hosts.get(host))) sessions.tell(host, 'remove');
  }

  function close(host: HostId): void {
    sessions.close(host);
    samples.forget(host);
    heartbeats.forget(host);
  }

  function end(): void {
    refreshTimer?.cancel();
    refreshTimer = null;
    for (const host of sessions.all.keys()) close(host);
    samples.clear();
    heartbeats.clear();
    targets.end();
  }

  return {
    begin() {
      if (isLeading()) return;
      for (const record of hosts.values()) {
        follow(record);
        heartbeats.restoreAgents(record);
      }
      samples.checkRemovals();
      refreshLater();
    },
    end,
    applied(change) {
      if (!isLeading()) return;
      follow(change);
      heartbeats.takeEarly(change.host);
    },
    stored(rows) {
      if (isLeading()) for (const { host } of rows) samples.noteRows(host);
    },
    storedSamples(records) {
      if (isLeading()) for (const record of records) samples.noteSamples(record);
    },
    forget(host) {
      if (!hosts.has(host) || sessions.isTarget(host))
        return sessions.stateOf(host) === 'online' ? 'online' : 'retired';
      sessions.tell(host, 'forget');
      return sessions.open(host).state();
    },
    close,
    stop() {
      receiving.unsubscribe();
      end();
    },
  };
}
