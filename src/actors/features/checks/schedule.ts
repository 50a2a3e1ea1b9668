// The times at which Debian's cron starts a job. croner finds them on a clock without summer time, and this file places them in the zone:
//
//                              a time that is skipped     a time that comes twice
//   30 2 * * *                 runs at the change         runs the first time
//   minute or hour with a *    does not run               runs both times
import { createRequire } from 'node:module';
import type { Cron } from 'croner';
import { refuseUnclearZone } from '../../../core/alerts/send/unclear-zones.ts';
import { offsetAt } from '../../../core/alerts/send/weekly.ts';
import type { Schedule } from '../../../core/features/checks/job.ts';
import { checkKind, type StoredCheck } from '../../../core/features/checks/stored-check.ts';
import { parseDocument } from '../../../core/features/control/document-kind.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';

const CHANGE_MAX_MS = 3 * HOUR_MS;
/** Ends the search for a schedule whose times are all skipped. */
const TRIES_MAX = 500;

const refuse = (cron: string, why: string) =>
  invalidArgument(
    'cron',
    `cron is ${JSON.stringify(cron)}: ${why}. Write minute, hour, day, month and weekday, such as "0 3 * * *"`,
  );

function patternOf(cron: string): Cron {
  // croner would also take seconds, years, and a single date.
  if (!/^(?:@(?!reboot)\w+|[^ :]+(?: [^ :]+){4})$/.test(cron)) throw refuse(cron, 'it must have five fields');
  // Loaded here, so that a cluster without schedules does not hold it.
  const require = createRequire(import.meta.url);
  const croner = require('croner') as { Cron: typeof Cron };
  const [, , day = '', , weekday = ''] = cron.split(' ');
  try {
    // For cron, one of day and weekday is enough, unless one begins with a star.
    return new croner.Cron(cron, { utcOffset: 0, domAndDow: day.startsWith('*') || weekday.startsWith('*') });
  } catch (error) {
    throw refuse(cron, describeError(error).replaceAll(/^.*CronPattern: |\.$/g, ''));
  }
}

/** The starts for one time on the clocks of a zone, earliest first. */
function startsAt(local: Millis, zone: string, isFixed: boolean): Millis[] {
  const [before, later] = [offsetAt(zone, local - DAY_MS), offsetAt(zone, local + DAY_MS)];
  const starts = [local - before, local - later].filter((at) => at + offsetAt(zone, at) === local);
  if (!isFixed) return starts;
  if (starts.length > 0) return starts.slice(0, 1);
  let change = local - later;
  while (change + offsetAt(zone, change) < local) change += MINUTE_MS;
  return [change];
}

/** Returns Infinity if the job never starts. @throws VedetteError INVALID_ARGUMENT */
export function nextStart({ cron, zone }: Schedule, after: Millis): Millis {
  const pattern = patternOf(cron);
  const isFixed = !/^(?:\S+ )?\*|^@hourly/i.test(cron);
  // If the clocks are about to go back, an earlier local time is still to come.
  let local: Date | null = new Date(after + Math.min(offsetAt(zone, after), offsetAt(zone, after + CHANGE_MAX_MS)));
  let next = Number.POSITIVE_INFINITY;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    local = pattern.nextRun(local);
    if (local === null) break;
    const starts = startsAt(local.getTime(), zone, isFixed);
    next = Math.min(next, ...starts.filter((at) => at > after));
    if ((starts[0] ?? after) > after) break;
  }
  return next;
}

/** Like `checkKind`, but it also refuses a wrong `cron`. */
export const scheduledCheckKind: typeof checkKind = {
  ...checkKind,
  *parse(name, written, context): Work<StoredCheck> {
    const stored = yield* parseDocument(checkKind, name, written, context);
    const schedule = stored.check.kind === 'job' ? stored.check.schedule : null;
    if (schedule !== null && !Number.isFinite(nextStart(schedule, context.now)))
      throw refuse(schedule.cron, 'this time never comes');
    return stored;
  },
};

const zoneOf = (stored?: StoredCheck): string | undefined =>
  stored?.check.kind === 'job' ? stored.check.schedule?.zone : undefined;

/** It also refuses an unclear zone, unless the stored check has it. */
export const newCheckKind: typeof checkKind = {
  ...checkKind,
  *parse(name, written, context): Work<StoredCheck> {
    const stored = yield* parseDocument(scheduledCheckKind, name, written, context);
    refuseUnclearZone(zoneOf(stored), zoneOf(context.before), 'zone');
    return stored;
  },
};
