// Tells the session of a host, or the states of the targets, what stored rows and samples mean: that the host reports again, or that
// Prometheus has removed it (removed-targets.ts).
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import type { SampleRecord } from '../../../../core/data/model/frame.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import { isLeaving } from '../../../../core/host/kubernetes/leaving.ts';
import { hasAgentLabels } from './host-kind.ts';
import { endsUp, hostsWithEndedUp, targetState } from './removed-targets.ts';
import { isAway, type SessionRouter } from './session-router.ts';
import type { TargetStates, TargetStatesPorts } from './target-states.ts';

export interface SampleWatch {
  noteRows(host: HostId): void;
  noteSamples(record: SampleRecord): void;
  /** Finds the hosts that Prometheus removed before this broker became the leader. */
  checkRemovals(): void;
  /** The monotonic time at which this leader last applied rows or samples of the host; -Infinity if it has not. */
  storedAt(host: HostId): Millis;
  forget(host: HostId): void;
  clear(): void;
}

export function createSampleWatch(
  { hosts, clock, series, announce }: TargetStatesPorts,
  sessions: SessionRouter,
  targets: Pick<TargetStates, 'stored'>,
): SampleWatch {
  const storedAt = new Map<HostId, Millis>();

  function noteRows(host: HostId): void {
    const state = sessions.stateOf(host);
    if (sessions.isTarget(host)) return isAway(state) ? announce({ host, state: 'unseen' }) : targets.stored(host);
    storedAt.set(host, clock.monotonic());
    if (state === 'stale' || isAway(state)) sessions.tell(host, 'rows');
  }

  /** Others may go on scraping a Kubernetes node that has left. Only its agent brings it back. */
  const hasReturned = ({ host, values }: SampleRecord): boolean =>
    !isLeaving(hosts.get(host)) && values.some(isMeasured) && targetState(series(), host) === 'reports';

  function checkRemoval(host: HostId): void {
    // The host of an agent does not depend on Prometheus.
    if (!hosts.has(host) || hasAgentLabels(hosts.get(host)) || isAway(sessions.stateOf(host))) return;
    if (targetState(series(), host) !== 'removed') return;
    if (sessions.isTarget(host)) announce({ host, state: 'removed' });
    else sessions.tell(host, 'remove');
  }

  return {
    noteRows,
    noteSamples(record) {
      const { host } = record;
      if (sessions.stateOf(host) !== 'removed' || hasReturned(record)) noteRows(host);
      if (endsUp(record)) checkRemoval(host);
    },
    checkRemovals() {
      for (const host of hostsWithEndedUp(series())) checkRemoval(host);
    },
    storedAt: (host) => storedAt.get(host) ?? Number.NEGATIVE_INFINITY,
    forget: (host) => void storedAt.delete(host),
    clear: () => storedAt.clear(),
  };
}
