// What pages and commands say about the outages of a check and the runs of a job, and about the limits of these lists.

interface History {
  readonly knownMs: number;
  readonly outages: readonly unknown[];
  readonly moreOutages: boolean;
  readonly runs: readonly { readonly durationMs?: number }[];
  readonly moreRuns: boolean;
  readonly complete: boolean;
}

/** The history has whole minutes. */
export function lengthText(ms: number): string {
  if (ms <= 60_000) return 'a minute or less';
  const minutes = Math.round(ms / 60_000);
  const hours = Math.floor(minutes / 60);
  if (hours === 0) return `${minutes} min`;
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

export function outagesNote({ knownMs, outages, moreOutages, complete }: History): string {
  if (!complete) return 'A part of the history cannot be read now, so outages may be missing.';
  if (outages.length === 0)
    return knownMs === 0
      ? 'Nothing is recorded yet.'
      : `No outage is recorded. The data covers ${lengthText(knownMs)}.`;
  const cut = moreOutages ? `These are the last ${outages.length} outages. ` : '';
  return `${cut}Times are to the minute. Failures less than five minutes apart are one outage.`;
}

export function runsNote({ runs, moreRuns }: History): string {
  if (runs.length === 0) return 'The scheduled job has not called yet.';
  const duration = runs.some(({ durationMs }) => durationMs !== undefined)
    ? 'A duration is an estimate: the time from the start in the schedule to the call.'
    : 'A duration is known only for a run that has started by a schedule.';
  return `${moreRuns ? 'Earlier runs are not kept. ' : ''}${duration}`;
}
