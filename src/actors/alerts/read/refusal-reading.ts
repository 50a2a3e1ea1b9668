// What the alerts about refused samples say. The brokers report these to each other (storage/ingest/refusal-log.ts).
import { refusalSubject } from '../../../core/alerts/rules/broker-rules.ts';
import { type Cause, CAUSES, Refusals, type Refused } from '../../../core/data/protocols/refusals.ts';
import { problemReading } from './problem-reading.ts';
import type { Reading } from './reading.ts';

/** How many the brokers have refused together, and why; '' if none. */
export function refusalText(reported: readonly Refused[], cause: Cause): string {
  const all = new Refusals();
  for (const one of reported) if (one.cause === cause) all.add(cause, one.count, one.reason);
  const { count, reason } = all;
  if (count === 0) return '';
  const what = cause === 'request' ? 'whole request' : 'sample';
  return count === 1 ? `1 ${what} ${reason}` : `${count} ${what}s, for example ${reason}`;
}

/** Each cause is one subject, however many senders and brokers it concerns. A limit on series has the rule `too-many-series`. */
export const refusalReading = (reported: readonly Refused[]): Reading =>
  problemReading(
    CAUSES.filter((cause) => cause !== 'series-limit').map((cause) => [
      refusalSubject(cause),
      refusalText(reported, cause),
    ]),
  );
