// The current layout: which brokers should have a replica of each shard. It is computed from the members that are not leaving, and their
// zones, or from the founders until the cluster is founded. Brokers that are away are left out if there are enough others.
// All brokers that have applied the same entries compute the same
// layout.
import type { AgreedBroker } from '../../../../core/features/control/agreed-members.ts';
import type { ControlState } from '../../../../core/features/control/control-state.ts';
import type { BrokerId, ShardId } from '../../../../core/base/ids.ts';
import { type Layout, computeLayout } from '../../../../core/data/cluster/placement.ts';
import type { Founding } from '../../../base/stores/identity.ts';

export interface Layouts {
  /** The layout for the control group's state as of the last applied entry. It is empty while a joining broker has no state yet. */
  readonly current: Layout;
  /** The first voters of the shard's group, if this broker is one of them; empty otherwise. They do not depend on zones. */
  foundersOf(shard: ShardId): readonly BrokerId[];
}

const FOUNDING_VERSION = 1;

export function createLayouts(
  self: BrokerId,
  { members, shards, replicas }: Founding,
  state: Pick<ControlState, 'brokers' | 'membershipVersion'>,
): Layouts {
  const layoutFor = (version: number, brokers: readonly BrokerId[], zones?: ReadonlyMap<BrokerId, string>): Layout =>
    brokers.length === 0
      ? { version: 0, replicas: Array.from({ length: shards }, () => []) }
      : computeLayout({ shards, brokers, replicas, version, ...(zones === undefined ? {} : { zones }) });
  const founders = layoutFor(FOUNDING_VERSION, Object.keys(members) as BrokerId[]);
  let current = founders;
  let currentKey = '0';

  function brokersNow(): readonly AgreedBroker[] {
    const all = [...state.brokers.values()];
    const staying = all.filter(({ leaving }) => !leaving);
    // Only a precaution: the last broker cannot leave.
    const members = staying.length > 0 ? staying : all;
    // `replaced` marks a broker that is away: it has been unreachable for a long time. It is left out only if there are enough others.
    const available = members.filter(({ replaced }) => !replaced);
    const away = members.filter(({ replaced }) => replaced);
    return [...available, ...away.slice(0, Math.max(0, replicas - available.length))];
  }

  return {
    get current() {
      const { membershipVersion, brokers } = state;
      // Zones are part of the key, because a broker may restart in another zone.
      let key = `${membershipVersion}`;
      for (const { zone } of brokers.values()) key += `/${zone}`;
      if (key !== currentKey) {
        currentKey = key;
        const placedBrokers = brokersNow();
        current = layoutFor(
          membershipVersion,
          placedBrokers.map(({ id }) => id),
          new Map(placedBrokers.map(({ id, zone }) => [id, zone])),
        );
      }
      return current;
    },
    foundersOf(shard) {
      const first = founders.replicas[shard] ?? [];
      return first.includes(self) ? first : [];
    },
  };
}
