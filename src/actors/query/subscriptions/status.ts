// What the parts of a subscription may read of its chart (machines/subscription.ts).
import type { SnapshotFrom } from 'xstate';
import type { subscriptionMachine } from '../../../machines/subscription.ts';

type Snapshot = SnapshotFrom<typeof subscriptionMachine>;

export interface SubscriptionStatus {
  state(): Snapshot['value'];
  /** True while nothing may be sent, because the subscriber has no room. */
  isSinkFull(): boolean;
  isOver(): boolean;
}

export const subscriptionStatus = (snapshot: () => Snapshot): SubscriptionStatus => ({
  state: () => snapshot().value,
  isSinkFull: () => snapshot().context.isSinkFull,
  isOver: () => snapshot().value === 'closed',
});
