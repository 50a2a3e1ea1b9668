// The states of a shard's targets. They have no statecharts: the leader compares their records with their samples.
//
//   unseen ──heartbeat──▶ online ──every `up` is 0, or no samples for five minutes──▶ offline ──heartbeat──▶ online
//   any ──`up` ends──▶ removed ──samples──▶ unseen
//
// A target whose jobs report rarely stays online until one of them is overdue (job-rhythm.ts).
//
// The broker that takes current samples of a target sends its heartbeats (core/data/protocols/reporting-hosts.ts). They end when every `up` is 0. Their
// end alone means nothing, because that broker may be the one that has failed.
import type { HostRecord, HostState } from '../../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { SeriesStore } from '../series/series-store.ts';
import type { HostUpdate } from './host-records.ts';
import { isBetweenReports } from './job-rhythm.ts';
import { lastUps } from './removed-targets.ts';

export interface TargetStates {
  beat(record: HostRecord): void;
  /** Called when samples of a target were applied. */
  stored(host: HostId): void;
  /** Called for each target of a new leader, and when the record of one is applied. */
  watch(): void;
  /** This broker no longer leads. With the next leader, every target gets a full timeout. */
  end(): void;
}

export interface TargetStatesPorts {
  readonly hosts: ReadonlyMap<HostId, HostRecord>;
  readonly clock: Clock;
  readonly heartbeatMs: () => Millis;
  readonly series: () => SeriesStore;
  readonly announce: (update: HostUpdate) => void;
}

/** As for a host: three heartbeats are missing. */
const OFFLINE_AFTER = 3;
/** Only release 0.2.0 gives a target the last two. */
const MAY_GO_OFFLINE: ReadonlySet<HostState> = new Set(['online', 'suspect', 'stale']);

export function createTargetStates({ hosts, clock, heartbeatMs, series, announce }: TargetStatesPorts): TargetStates {
  /** For the targets that may go offline, the monotonic times of their last heartbeat and samples. */
  let heard = new Map<HostId, { beatAt: Millis; storedAt: Millis }>();

  let timer: Timer | null = null;

  function check(): void {
    const [at, before] = [clock.monotonic(), heard];
    let hasTargets = false;
    heard = new Map();
    for (const { host, kind, state, jobs } of hosts.values()) {
      if (kind !== 'target' || !MAY_GO_OFFLINE.has(state)) continue;
      hasTargets = true;
      const times = before.get(host) ?? { beatAt: at, storedAt: at };
      heard.set(host, times);
      if (at - times.beatAt < OFFLINE_AFTER * heartbeatMs()) continue;
      const isSilent = at - times.storedAt >= limits.protocols.blockIdleMs && !isBetweenReports(jobs);
      if (isSilent || lastUps(series(), host, clock.now()).includes(0)) announce({ host, kind, state: 'offline' });
    }
    timer = hasTargets ? clock.after(heartbeatMs(), check) : null;
  }

  return {
    beat({ host, state }) {
      const at = clock.monotonic();
      // Heartbeats go on for some minutes after the last samples, so only samples bring a target back from these states.
      if (state === 'removed' || state === 'retired') return;
      heard.set(host, { storedAt: at, ...heard.get(host), beatAt: at });
      if (state !== 'online') announce({ host, kind: 'target', state: 'online', isForwarded: true });
    },
    stored(host) {
      const known = heard.get(host);
      if (known !== undefined) known.storedAt = clock.monotonic();
    },
    watch() {
      timer ??= clock.after(heartbeatMs(), check);
    },
    end() {
      timer?.cancel();
      timer = null;
      heard = new Map();
    },
  };
}
