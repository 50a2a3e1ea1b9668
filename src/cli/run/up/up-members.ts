// Finds out from the data directories which founders of a local cluster have left it.
import type { Disk } from '../../../actors/base/stores/disk/disk.ts';
import { readIdentity } from '../../../actors/base/stores/identity.ts';

/**
 * The founders that have left the cluster, according to their own directories or the newest member list. They must not be started, because
 * the other brokers would refuse them.
 */
export function departedFounders(disk: Disk, data: string, founders: readonly string[]): ReadonlySet<string> {
  const identities = new Map(founders.map((id) => [id, readIdentity(disk, `${data}/${id}`)]));
  const newest = [...identities.values()]
    .flatMap((identity) => (identity === null ? [] : [identity.memberList]))
    .reduce((best, memberList) => (memberList.index > best.index ? memberList : best), { index: 0, members: {} });
  const isGone = (id: string) =>
    identities.get(id)?.removed === true || (newest.index > 0 && !Object.hasOwn(newest.members, id));
  return new Set(founders.filter(isGone));
}
