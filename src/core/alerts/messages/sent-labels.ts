// The labels with which an alert is routed and sent.
import { SENDER_LABELS } from '../../data/model/host-jobs.ts';
import { splitValues } from '../../data/model/labels.ts';
import type { AgreedAlert } from '../alert-log.ts';
import { FIRST_JOBS } from '../send/stand-ins.ts';

/** Alertmanager knows an alert by its labels. So those of `job-silent` name the jobs with which it began, also when some are back. */
export function sentLabels({
  labels,
  seriesLabels = {},
}: Pick<AgreedAlert, 'labels' | 'seriesLabels'>): AgreedAlert['labels'] {
  const jobs = splitValues(seriesLabels[FIRST_JOBS]);
  if (jobs.length === 0) return labels;
  const sender = Object.entries(seriesLabels).filter(([name]) => SENDER_LABELS.includes(name));
  return { ...Object.fromEntries(sender), job: jobs.join() };
}
