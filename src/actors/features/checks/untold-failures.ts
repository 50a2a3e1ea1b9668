// Keeps the failure of a job until an alert has it. Rules look every few seconds, and a success may replace a failure sooner.
//
//   failure ─▶ success, stored with `untold` ─▶ the leader's rules see the failure ─▶ an alert is recorded ─▶ the leader removes `untold`
//
// Each step is in the control group's log, so a new leader neither loses a failure nor tells it again.
import { cached } from '../../../core/base/cached.ts';
import type { FailedCall } from '../../../core/features/checks/job.ts';
import type { Ping, StoredCheck } from '../../../core/features/checks/stored-check.ts';
import type { ControlState } from '../../../core/features/control/control-state.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { DocumentStore } from '../../cluster/control/document-store.ts';

export interface UntoldFailures {
  /** The failure that a success must carry on if it replaces this call. */
  before(name: string, stored: StoredCheck, last: Ping | undefined): FailedCall | undefined;
  stop(): void;
}

export interface UntoldPorts {
  readonly state: Pick<ControlState, 'alerts'>;
  readonly isLeading: () => boolean;
  readonly clock: Clock;
}

const { pingMs, untoldMaxMs } = limits.checks;

export function keepUntoldFailures(ports: UntoldPorts, pings: DocumentStore<Ping>): UntoldFailures {
  const { clock, state } = ports;
  /** When this leader first saw each failure, by its job and its time. */
  let seenAt = new Map<string, Millis>();
  const removing = new Set<string>();

  /** A recorded alert reaches its receivers even if it ends at once, unless it still waits for a cause. */
  const hasAlert = (name: string): boolean =>
    [...state.alerts.active.values()].some(
      ({ subject, host, ties }) => subject === name && host === '' && !ties?.awaits,
    );

  function removeTold(): void {
    const earlier = seenAt;
    seenAt = new Map();
    if (!ports.isLeading()) return;
    const at = clock.monotonic();
    for (const [name, ping] of pings.all()) {
      if (ping.untold === undefined) continue;
      const key = `${name} ${ping.untold.atMs}`;
      const sinceAt = cached(seenAt, key, () => earlier.get(key) ?? at);
      if (removing.has(name) || (!hasAlert(name) && at - sinceAt < untoldMaxMs)) continue;
      removing.add(name);
      // If the write fails, or the job calls meanwhile, the next turn tries again.
      void pings
        .write(name, { ...ping, untold: undefined }, pings.versionOf(name))
        .catch(() => {})
        .finally(() => removing.delete(name));
    }
  }

  const timer = repeat(clock, pingMs, removeTold);
  return {
    before(name, { check }, last) {
      if (last?.failure === undefined) return last?.untold;
      return check.paused || hasAlert(name) ? undefined : { atMs: last.atMs, failure: last.failure };
    },
    stop: () => timer.cancel(),
  };
}
