// Records a time in which no broker ran. Each broker knows only of its own absence. But a cluster that goes on without a broker records that
// it is down, and a broker that has missed this entry cannot be the next leader. So the first leader after an outage has no such entry.

import type { ClusterEvent } from '../../../core/features/control/cluster-events.ts';
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Outage } from '../../../core/features/upkeep/reports.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';

export interface OutagePorts {
  readonly self: BrokerId;
  readonly ranUntilMs: Millis | undefined;
  /** True if a pause of the process is most likely the sleep of a laptop, which is no outage. */
  readonly hostSleeps: boolean;
  readonly isLeading: () => boolean;
  readonly hasLeader: () => boolean;
  readonly events: () => readonly ClusterEvent[];
  readonly lastOutage: () => Outage | undefined;
  readonly record: (outage: Outage) => Promise<unknown>;
  readonly clock: Clock;
}

const CHECK_EVERY_MS = 5_000;
/** After so many checks with a leader, an absence is forgotten: the events that would excuse it are not kept for ever. */
const CHECKS_MAX = 12;
const { outageLeastMs } = limits.upkeep;

export function watchOutages(ports: OutagePorts): { stop(): void } {
  const { self, ranUntilMs, clock } = ports;
  let checkedAt = clock.monotonic();
  let absence: (Outage & { checks: number }) | null = null;

  function noteAbsence(lastedMs: Millis): void {
    const toMs = clock.now();
    if (lastedMs > outageLeastMs) absence = { fromMs: absence?.fromMs ?? toMs - lastedMs, toMs, checks: 0 };
  }

  function hasGoneOn({ fromMs, toMs }: Outage): boolean {
    const wasMissed = ({ broker, state, atMs }: ClusterEvent) => broker === self && state === 'down' && atMs >= fromMs;
    const isWithin = ({ atMs }: ClusterEvent) => atMs > fromMs + outageLeastMs && atMs < toMs - CHECK_EVERY_MS;
    return ports.events().some((event) => wasMissed(event) || isWithin(event));
  }

  function check(): void {
    // A process that was frozen, or whose machine was paused, has not restarted.
    if (!ports.hostSleeps) noteAbsence(clock.monotonic() - checkedAt - CHECK_EVERY_MS);
    checkedAt = clock.monotonic();
    if (absence === null || !ports.hasLeader()) return;
    const { fromMs } = absence;
    const isRecorded = (ports.lastOutage()?.toMs ?? 0) > fromMs + outageLeastMs;
    if (isRecorded || ++absence.checks > CHECKS_MAX || hasGoneOn(absence)) absence = null;
    // If this fails, the next check tries again.
    else if (ports.isLeading()) ports.record({ fromMs, toMs: clock.now() }).catch(() => {});
  }

  noteAbsence(clock.now() - (ranUntilMs ?? clock.now()));
  const timer = repeat(clock, CHECK_EVERY_MS, check);
  return { stop: () => timer.cancel() };
}
