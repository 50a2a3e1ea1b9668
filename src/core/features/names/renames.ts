// Tells a renamed host from the original of a clone. Both have left their agent's directory to a new name, but only the original is heard again.
//
//   renamed   a a a │ b b b
//   clone     a a a │ b a b a b       or, after a pause of the original:   a a a │ b b b a b a b
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { HostRecord } from '../../data/model/frame.ts';
import type { HostNames } from './host-names.ts';

/** `lastSeenMs` is that of the host's record, so only heartbeats count. Queued scrapes and recording rules go on writing to a former name. */
interface Heard {
  readonly state: string;
  readonly lastSeenMs: Millis;
}

export const isBeating = ({ state }: Pick<Heard, 'state'>): boolean => state === 'online' || state === 'stale';

/** True if the host has had an agent after the other name began. Its silence is an outage from then on. */
export const hasOutlived = ({ lastSeenMs }: Heard, leftMs: Millis): boolean =>
  lastSeenMs > leftMs + limits.names.slackMs;

/** Returns what became of the host; undefined unless its record is that of a former name. */
export function renamingOf(
  names: HostNames,
  record: Pick<HostRecord, 'host' | 'state' | 'lastSeenMs'>,
): { readonly to: HostId; readonly atMs: Millis } | undefined {
  const { renamed } = names.of(record.host);
  if (renamed === undefined || record.state === 'retired' || isBeating(record)) return undefined;
  return hasOutlived(record, renamed.atMs) ? undefined : { to: names.current(record.host), atMs: renamed.atMs };
}
