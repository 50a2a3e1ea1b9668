// The features that the log of the control group has turned on (features.ts).
import type { Millis } from '../../base/ids.ts';
import type { vedette } from '../../data/proto/proto.ts';
import { FEATURES } from './features.ts';

type Saved = Pick<vedette.v1.IControlSnapshot, 'features' | 'upgradedAt'>;

/** Brokers of earlier releases keep no times, and all replicas must agree. */
const TIMED: readonly string[] = FEATURES.slice(FEATURES.indexOf('release-0.5'));

export class AgreedFeatures extends Set<string> {
  readonly #upgradedAt: Record<string, Millis>;

  constructor(saved: Saved = {}) {
    super(saved.features);
    this.#upgradedAt = { ...saved.upgradedAt };
  }

  apply({ features, founded }: vedette.v1.IControlEntry, now: Millis): void {
    for (const feature of features ?? []) {
      if (!this.has(feature) && !founded && TIMED.includes(feature)) this.#upgradedAt[feature] = now;
      this.add(feature);
    }
  }

  /** The time at which a feature was turned on; undefined if the cluster was founded with it. */
  upgradedAt(feature: string): Millis | undefined {
    return this.#upgradedAt[feature];
  }

  encode(): Saved {
    return { features: [...this], upgradedAt: this.#upgradedAt };
  }
}
