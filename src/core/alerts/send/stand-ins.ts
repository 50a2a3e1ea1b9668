// What joins a built-in alert with a user's that stands in for it (replacement.ts). The rules are evaluated at different times, so the
// built-in one gets time for its own end after the end of that one.
import type { Millis } from '../../base/ids.ts';
import { splitValues } from '../../data/model/labels.ts';
import { limits } from '../../base/limits.ts';
import type { AgreedAlert, Alert } from '../alert-log.ts';
import { HOST_OFFLINE_METRIC, MACHINE_OFFLINE_METRIC } from '../rules/built-in.ts';
import type { Rule } from '../rules/rule.ts';
import type { Selectable } from './selection.ts';

export type Timed = Selectable & Pick<Alert, 'beganMs' | 'firedMs' | 'waitsUntilMs' | 'worseMs'>;

/** The value of `waitsUntilMs` while a pending alert replaces this one. */
const WHILE_COVERED = -1;
const { standInMs } = limits.jobs;

export const watchesOffline = (rule: Rule | undefined): boolean =>
  (rule?.metric === HOST_OFFLINE_METRIC || rule?.metric === MACHINE_OFFLINE_METRIC) &&
  rule.when === 'above' &&
  !rule.off;

export const jobsOf = ({ labels, seriesLabels }: Pick<Alert, 'labels' | 'seriesLabels'>): string[] =>
  splitValues(labels['job'] ?? seriesLabels?.['job']);

/** In `seriesLabels`: the jobs of an alert, with their senders (host-jobs.ts). Stored data depends on this name and the next. */
export const SENT_JOBS = '__sent_jobs__';
/** In `seriesLabels` of `job-silent`: the jobs with which it began. */
export const FIRST_JOBS = '__first_jobs__';

export const sentJobsOf = ({ seriesLabels }: Pick<Alert, 'seriesLabels'>): string[] =>
  splitValues(seriesLabels?.[SENT_JOBS] ?? seriesLabels?.['job']);

/** The next value of `waitsUntilMs`. It is recorded because the log forgets an alert that ends while it is pending. */
export function waitsUntil(before: Millis | undefined, replacing: readonly AgreedAlert[], now: Millis): Millis {
  if (replacing.length > 0) return replacing.some(({ state }) => state === 'pending') ? WHILE_COVERED : 0;
  return before === WHILE_COVERED ? Math.round(now + standInMs) : (before ?? 0);
}

/** True for a while after the end of a pending alert that has replaced this one. */
export const awaitsOwnEnd = ({ waitsUntilMs = 0 }: Timed, now: Millis): boolean =>
  waitsUntilMs === WHILE_COVERED || (now < waitsUntilMs && waitsUntilMs - now <= standInMs);
