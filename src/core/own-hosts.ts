// The brokers as hosts. Each reports its own metrics as the host `vedette/ID`, so that they have charts, history and alerts like those of
// any host. Like hidden files, these hosts match only patterns that name them explicitly: `vedette/b1`, `vedette/*`.
import type { BrokerId, HostId } from './ids.ts';
import { instanceName } from './instances.ts';
import { matchNames } from './names.ts';

export { NO_HOST } from './instances.ts';

const PREFIX = 'vedette/';

export const ownHostOf = (broker: BrokerId): HostId => `${PREFIX}${broker}` as HostId;
/** The glob for the hosts of all brokers. */
export const OWN_HOSTS = `${PREFIX}*`;
export const isOwnHost = (host: string): boolean => host.startsWith(PREFIX);
/** `vedette/b1` → `b1`; other hosts have the name under which they report. */
export const shownName = (host: string): string => (isOwnHost(host) ? host.slice(PREFIX.length) : instanceName(host));

/** Like `matchNames`, but hosts in `vedette/` match only patterns that begin with it. */
export function matchHosts(patterns: readonly string[]): (host: string) => boolean {
  const isWanted = matchNames(patterns);
  const own = patterns.filter(isOwnHost);
  const isOwnWanted = own.length === 0 ? () => false : matchNames(own);
  return (host) => (isOwnHost(host) ? isOwnWanted(host) : isWanted(host));
}
