// Turns on formats that older brokers cannot read (core/features/control/features.ts).
//
//   every member's hello says that it can read them ─▶ entry of the control group ─▶ identity.json ─▶ a new hello to all brokers
//                                                       a hello says that they are on ───▲
//
// Each feature is switched by itself. Those that are on stay on, whatever keeps the others off.
//
// The required features wait for nobody: a broker turns them on when it starts. Peers of the last release that hold them learn this from its
// hello, and their leader then adds the entry. A broker with --hold-formats refuses to start instead (`checkHold`).
//
// Invariants
//   1. The leader waits for every member, also for learners, and for those that are leaving or cannot be reached. A new cluster does not
//      wait for missing founders, because they have no data to protect.
//   2. A feature is in identity.json before this broker stores anything in its formats, so older versions refuse the directory. The control
//      group's entry may arrive late, but a peer's hello always comes before its log entries.
//   3. A broker with a feature has no link to one that cannot read it (peers/handshake.ts).
//   4. No change that this broker asks for is applied by the rule from before a feature that it has. While the group's state lacks the
//      feature, the change's own entry turns it on (create-admin-service.ts).
import {
  type BrokerFeatures,
  type Feature,
  FEATURES,
  isFeature,
  REQUIRED_FEATURES,
  unreadable,
} from '../../../core/features/control/features.ts';
import { failedPrecondition } from '../../../core/base/errors.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import type { Peers } from '../peers/peers.ts';
import type { Identity, IdentityStore } from '../../base/stores/identity.ts';

export interface FeatureSwitch {
  readonly enabled: ReadonlySet<Feature>;
  forHello(): BrokerFeatures;
  /** Records features that the cluster has turned on. */
  adopt(features: Iterable<string>): void;
  /** The features that this broker can read, and that are still off. */
  pending(): Feature[];
  /** The reasons why pending features must stay off: one for each member that is in the way. */
  obstacles(members: Iterable<BrokerId>): string[];
  /** The features that are on, and those that none of these members keeps off. */
  allowedBy(members: Iterable<BrokerId>): Feature[];
  /** The features that a new cluster starts with. */
  atFounding(): readonly Feature[];
}

export interface FeatureSwitchPorts {
  readonly self: BrokerId;
  readonly identity: Pick<IdentityStore, 'identity' | 'setFeatures'>;
  readonly isHeld: boolean;
  /** A simulation sets this for a broker that stands in for an older release, which requires no features. Default: all features. */
  readonly readable?: readonly Feature[] | undefined;
  readonly peers: () => Pick<Peers, 'views' | 'repeatHello'>;
  readonly say: (message: string) => void;
  /** Called if identity.json could not be written. A full or read-only disk only delays that (stores/identity.ts). */
  readonly fail: (error: unknown) => void;
}

/**
 * Refuses --hold-formats if the start itself would close the way back. Call it before any file changes.
 * @param stored null for a new directory.
 */
export function checkHold(directory: string, stored: Identity | null): void {
  if (stored === null || stored.cluster === '') return;
  if (REQUIRED_FEATURES.every((feature) => stored.features.includes(feature))) return;
  throw failedPrecondition(
    'hold-formats',
    `--hold-formats cannot keep the way back open: ${directory} lacks formats of release 0.7.0. This version must turn them on, and releases before 0.7.0 cannot read them. Make a backup and start without the flag, or first let the cluster turn on its formats with 0.7.0`,
  );
}

export function createFeatureSwitch(ports: FeatureSwitchPorts): FeatureSwitch {
  const { self, identity, isHeld, readable = FEATURES, peers, say, fail } = ports;
  const enabled = new Set(identity.identity.features);
  const forHello = (): BrokerFeatures => ({ readable, enabled: [...enabled], isHeld });
  const pending = (): Feature[] => readable.filter((feature) => !enabled.has(feature));

  /** The reason why this member keeps one of these features off, if it does. */
  function obstacleAt(id: BrokerId, wanted: readonly Feature[]): string[] {
    if (wanted.length === 0) return [];
    const view = peers().views.find((peer) => peer.id === id);
    if (id !== self && (view?.cluster ?? null) === null)
      return [`${id} has not connected to ${self} since ${self} started`];
    const features = id === self ? forHello() : view?.features;
    if (unreadable(wanted, features).length > 0) return [`${id} runs an older version`];
    return features?.isHeld === true ? [`${id} runs with --hold-formats`] : [];
  }

  function allowedBy([...members]: Iterable<BrokerId>): Feature[] {
    const isAllowed = (feature: Feature): boolean => members.every((id) => obstacleAt(id, [feature]).length === 0);
    return readable.filter((feature) => enabled.has(feature) || isAllowed(feature));
  }

  /** Returns true if any of them was off. */
  function turnOn(features: Iterable<string>): boolean {
    const added = [...features].filter(isFeature).filter((feature) => pending().includes(feature));
    if (added.length === 0) return false;
    try {
      identity.setFeatures([...enabled, ...added]);
    } catch (error) {
      fail(error);
      return false;
    }
    for (const feature of added) enabled.add(feature);
    if (identity.identity.cluster !== '')
      say(`the cluster uses new formats (${added.join(', ')}). Older versions cannot open its data`);
    return true;
  }

  if (ports.readable === undefined) turnOn(REQUIRED_FEATURES);
  return {
    enabled,
    forHello,
    adopt(features) {
      if (turnOn(features)) peers().repeatHello();
    },
    pending,
    obstacles: (members) => [...members].flatMap((id) => obstacleAt(id, pending())),
    allowedBy,
    atFounding() {
      const heard = peers().views.flatMap(({ id, cluster }) => (cluster === null ? [] : [id]));
      return allowedBy([self, ...heard]);
    },
  };
}
