// Finds a broker that can forward a message to one that this broker is not connected to. There are at most two hops.
import type { BrokerId } from '../../../core/base/ids.ts';
import type { PeerView } from './peers.ts';

export function isLinked(views: readonly PeerView[], id: BrokerId): boolean {
  return views.some((view) => view.id === id && hasLink(view));
}

export const hasLink = ({ state }: { readonly state: string }): boolean => state === 'up' || state === 'suspect';

/** A broker that may forward the message, or null. @param turn a number that changes with each attempt, so that brokers take turns. */
export function relayTo(views: readonly PeerView[], to: BrokerId | null, turn: number): BrokerId | null {
  const up = views.filter(({ id, state }) => id !== to && state === 'up');
  return up[turn % up.length]?.id ?? null;
}
