// The state of dashboards and backups, and the last outage of all brokers, as values for alert rules (core/features/upkeep/rules.ts).
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { backupProblems, isAnswering, outageText } from '../../../core/features/upkeep/reports.ts';
import type { UpkeepState } from '../../features/upkeep/upkeep.ts';
import { problemReading } from './problem-reading.ts';
import type { Reading } from './reading.ts';

/** The alert is about the host of the last dashboard that answered, so that the death of this host is told once. */
export function dashboardReading(upkeep: UpkeepState, now: Millis): Reading {
  const all = [...upkeep.dashboards()];
  const lastMs = Math.max(...all.map(([, { seenMs }]) => seenMs));
  return problemReading(
    all.map(([host, one]) => [host, one.seenMs === lastMs && !isAnswering(one, now) ? 'silent' : '']),
  );
}

export const dashboardCertificateReading = (upkeep: UpkeepState): Reading =>
  problemReading(Array.from(upkeep.dashboards(), ([name, { certificate }]) => [name, certificate?.problem ?? '']));

export const backupReading = (upkeep: UpkeepState, now: Millis): Reading =>
  problemReading([...backupProblems(upkeep.backups(), now)]);

export function outageReading(upkeep: UpkeepState, now: Millis): Reading {
  const outage = upkeep.lastOutage();
  const isRecent = outage !== undefined && Math.abs(now - outage.toMs) < limits.upkeep.outageShownMs;
  return problemReading([['cluster', isRecent ? outageText(outage) : '']]);
}
