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

/**
 * A renamed host's local targets get new names, too: `web-2:9100` becomes `shop-2:9100`. Returns the time at which the former name of such a
 * target ended. A target that has had samples since then is scraped by another machine, so its silence still counts.
 */
export function endByRenaming(
  names: HostNames,
  { host, jobs = [], agentVersion }: Pick<HostRecord, 'host' | 'jobs' | 'agentVersion'>,
): Millis | undefined {
  const colon = host.indexOf(':');
  if (colon < 0 || agentVersion || jobs.length === 0 || jobs.some(({ state }) => state === 'reporting'))
    return undefined;
  const atMs = names.of(host.slice(0, colon)).renamed?.atMs;
  return atMs === undefined || jobs.some(({ sinceMs }) => sinceMs > atMs + limits.names.slackMs) ? undefined : atMs;
}
