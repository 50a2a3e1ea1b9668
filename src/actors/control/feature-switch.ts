// Turns on formats that older brokers cannot read (core/control/features.ts).
//
//   every member's hello says that it can read them ─▶ entry of the control group ─▶ identity.json ─▶ a new hello to all brokers
//                                                       a hello says that they are on ───▲
//
// Invariants
//   1. The leader waits for every member, also for learners, and for those that are leaving or cannot be reached. A new cluster does not
//      wait for missing founders, because they have no data to protect.
//   2. A feature is in identity.json before this broker stores anything in its formats, so older versions refuse the directory. The control
//      group's entry may arrive late, but a peer's hello always comes before its log entries.
//   3. A broker with a feature has no link to one that cannot read it (peers/handshake.ts).
import { type BrokerFeatures, type Feature, FEATURES, isFeature, unreadable } from '../../core/control/features.ts';
import type { BrokerId } from '../../core/ids.ts';
import type { Peers } from '../peers/peers.ts';
import type { IdentityStore } from '../stores/identity.ts';

export interface FeatureSwitch {
  readonly enabled: ReadonlySet<Feature>;
  forHello(): BrokerFeatures;
  /** Records features that the cluster has turned on. */
  adopt(features: Iterable<string>): void;
  /** The reasons why the remaining features must stay off: one for each member that is in the way. */
  obstacles(members: Iterable<BrokerId>): string[];
  /** The features that a new cluster starts with. */
  atFounding(): readonly Feature[];
}

export interface FeatureSwitchPorts {
  readonly self: BrokerId;
  readonly identity: Pick<IdentityStore, 'identity' | 'setFeatures'>;
  readonly isHeld: boolean;
  readonly peers: () => Pick<Peers, 'views' | 'repeatHello'>;
  readonly say: (message: string) => void;
  /** Called if identity.json could not be written. */
  readonly fail: (error: unknown) => void;
}

export function createFeatureSwitch({ self, identity, isHeld, peers, say, fail }: FeatureSwitchPorts): FeatureSwitch {
  const enabled = new Set(identity.identity.features);
  const forHello = (): BrokerFeatures => ({ readable: FEATURES, enabled: [...enabled], isHeld });

  function obstacleAt(id: BrokerId): string[] {
    const view = peers().views.find((peer) => peer.id === id);
    if (id !== self && (view?.cluster ?? null) === null)
      return [`${id} has not connected to ${self} since ${self} started`];
    const features = id === self ? forHello() : view?.features;
    if (unreadable(FEATURES, features).length > 0) return [`${id} runs an older version`];
    return features?.isHeld === true ? [`${id} runs with --hold-formats`] : [];
  }

  const obstacles = (members: Iterable<BrokerId>): string[] => [...members].flatMap(obstacleAt);

  return {
    enabled,
    forHello,
    adopt(features) {
      const added = [...features].filter(isFeature).filter((feature) => !enabled.has(feature));
      if (added.length === 0) return;
      try {
        identity.setFeatures([...enabled, ...added]);
      } catch (error) {
        return fail(error);
      }
      for (const feature of added) enabled.add(feature);
      if (identity.identity.cluster !== '')
        say(`the cluster uses new formats (${added.join(', ')}). Older versions cannot open its data`);
      peers().repeatHello();
    },
    obstacles,
    atFounding() {
      const heard = peers().views.flatMap(({ id, cluster }) => (cluster === null ? [] : [id]));
      return obstacles([self, ...heard]).length === 0 ? FEATURES : [];
    },
  };
}
