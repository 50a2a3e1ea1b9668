// A wire over the simulated network. It gives the guarantees of a connection (in order, at most once) on links that lose, duplicate and reorder
// messages. A lost message is not sent again, but later ones still arrive. Duplicates are dropped, and messages that arrive too early
// wait for the ones before them.
import { type Carry, createMemoryWirePair, type MemoryWirePair } from '../../../src/streams/memory-wire.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import type { Network } from './network.ts';

/** @param a and b are the numbers of the two members. If the network loses a close, the other end keeps waiting, as in reality. */
export function createSimulatedWirePair<A, B = A>(
  clock: VirtualClock,
  network: Network,
  a: number,
  b: number,
): MemoryWirePair<A, B> {
  const between = (from: number, to: number): Carry => {
    let sent = 0;
    /** The number of the next message to deliver. */
    let next = 1;
    /** Messages that have arrived too early; null for a lost one. */
    const through = new Map<number, (() => void) | null>();
    const deliver = () => {
      for (let arrive = through.get(next); arrive !== undefined; arrive = through.get(next)) {
        through.delete(next++);
        arrive?.();
      }
    };
    return (arrive) => {
      const number = ++sent;
      const isThrough = () => number < next || through.has(number);
      const arrived = () => {
        if (isThrough()) return;
        through.set(number, arrive);
        deliver();
      };
      const lost = () => {
        if (isThrough()) return;
        through.set(number, null);
        // `lost` may be called synchronously, while the message is being sent.
        clock.defer(deliver);
      };
      network.send(from, to, arrived, lost);
    };
  };
  return createMemoryWirePair<A, B>(clock, { a: between(b, a), b: between(a, b) });
}
