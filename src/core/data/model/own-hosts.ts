// The brokers as hosts. Each reports its own metrics as the host `vedette/ID`, so that they have charts, history and alerts like those of
// any host. Like hidden files, these hosts match only patterns that name them explicitly: `vedette/b1`, `vedette/*`.
import type { BrokerId, HostId } from '../../base/ids.ts';
import { instanceName, isEscapedId } from '../../base/instances.ts';
import { learnNames, matchNames } from './names.ts';
import type { Work } from '../../base/work.ts';

export { NO_HOST } from '../../base/instances.ts';

const PREFIX = 'vedette/';

export const ownHostOf = (broker: BrokerId): HostId => `${PREFIX}${broker}` as HostId;
/** The glob for the hosts of all brokers. */
export const OWN_HOSTS = `${PREFIX}*`;
export const isOwnHost = (host: string): boolean => host.startsWith(PREFIX);
/** `vedette/b1` → `b1`; other hosts have the name under which they report. */
export const shownName = (host: string): string => (isOwnHost(host) ? host.slice(PREFIX.length) : instanceName(host));

/** A host's id and, if it differs, its name. A name that is the id of another host stands only for that one. */
export function namesOfHost(host: string): string[] {
  const name = instanceName(host);
  return name === host || isEscapedId(name) ? [host] : [host, name];
}

/** Like `matchNames`, but a pattern may be for the id of a host or for its name. */
export function matchHostNames(patterns: readonly string[]): (host: string) => boolean {
  const matches = matchNames(patterns);
  return (host) => matches(host) || (host.includes('~') && namesOfHost(host).some(matches));
}

/** `learnNames` for `matchHostNames`. */
export const learnHosts = (patterns: readonly string[], hosts: () => readonly string[]): Work<void> =>
  learnNames(patterns, () => hosts().flatMap(namesOfHost));

/** Like `matchHostNames`, but hosts in `vedette/` match only patterns that begin with it. */
export function matchHosts(patterns: readonly string[]): (host: string) => boolean {
  const isWanted = matchHostNames(patterns);
  const own = patterns.filter(isOwnHost);
  const isOwnWanted = own.length === 0 ? () => false : matchHostNames(own);
  return (host) => (isOwnHost(host) ? isOwnWanted(host) : isWanted(host));
}
