// Decides which broker to ask. Brokers take turns, and one that answers twice as fast is asked twice as often. Brokers that have failed are
// asked last until they answer again, and before them those that reach no majority.
//
// This is nginx's smooth weighted round robin: in each turn every broker's credit grows by its weight, and the broker with the most credit is
// chosen and pays the sum of all weights.
import { BehaviorSubject } from 'rxjs';
import type { Millis } from '../../../core/base/ids.ts';

export interface BrokerBalancer {
  /** All addresses, in the order in which to ask them. Counts as a turn of the first one. */
  next(): string[];
  setAddresses(addresses: readonly string[]): void;
  answered(address: string, latencyMs: Millis, hasMajority?: boolean): void;
  failed(address: string): void;
  /** Follows whether the broker has reached a majority at its last answer. */
  majorityOf(address: string): BehaviorSubject<boolean> | undefined;
  /** True if another broker answers, and has reached a majority at its last answer. */
  hasMajorityBesides(address: string): boolean;
  /** True if only others reach a majority. */
  isCutOff(address: string): boolean;
}

interface Broker {
  readonly address: string;
  /** A moving average; null until it is measured. */
  latencyMs: Millis | null;
  credit: number;
  /** The sequence number of its last failure, which orders the failed brokers; 0 if it works. */
  failureNumber: number;
  readonly hasMajority: BehaviorSubject<boolean>;
}

/** Differences in latency below this are noise. */
const FAST_MS = 5;
/** A tiny credit that breaks the tie in the first turn. */
const HEAD_START = 1e-6;
/** The weight of a new measurement in the moving average. */
const NEWEST_WEIGHT = 0.2;

const weightOf = ({ latencyMs }: Broker): number => 1 / Math.max(FAST_MS, latencyMs ?? 0);

/** @param first the index of the first broker to ask. */
export function createBrokerBalancer(addresses: readonly string[], first: number): BrokerBalancer {
  let brokers = addresses.map(newBroker);
  let failures = 0;
  const firstBroker = brokers[first];
  if (firstBroker !== undefined) firstBroker.credit = HEAD_START;
  const find = (address: string) => brokers.find((broker) => broker.address === address);
  const hasMajorityBesides = (address: string): boolean =>
    brokers.some((other) => other.address !== address && other.hasMajority.value && other.failureNumber === 0);
  const isCutOff = (address: string): boolean =>
    find(address)?.hasMajority.value === false && hasMajorityBesides(address);
  const byPreference = (a: Broker, b: Broker): number =>
    a.failureNumber - b.failureNumber ||
    Number(isCutOff(a.address)) - Number(isCutOff(b.address)) ||
    b.credit - a.credit;

  return {
    majorityOf: (address) => find(address)?.hasMajority,
    hasMajorityBesides,
    isCutOff,
    next() {
      for (const broker of brokers) broker.credit += weightOf(broker);
      const order = brokers.toSorted(byPreference);
      const [chosen] = order;
      if (chosen !== undefined) chosen.credit -= brokers.reduce((sum, broker) => sum + weightOf(broker), 0);
      return order.map(({ address }) => address);
    },
    setAddresses(newAddresses) {
      brokers = newAddresses.map((address) => find(address) ?? newBroker(address));
    },
    answered(address, latencyMs, hasMajority = true) {
      const broker = find(address);
      if (broker === undefined) return;
      broker.latencyMs =
        broker.latencyMs === null ? latencyMs : broker.latencyMs * (1 - NEWEST_WEIGHT) + latencyMs * NEWEST_WEIGHT;
      // Drop the credit that it gathered while it was down or cut off.
      if (broker.failureNumber > 0 || !broker.hasMajority.value) broker.credit = 0;
      broker.failureNumber = 0;
      if (broker.hasMajority.value !== hasMajority) broker.hasMajority.next(hasMajority);
    },
    failed(address) {
      const broker = find(address);
      if (broker !== undefined) broker.failureNumber = ++failures;
    },
  };
}

const newBroker = (address: string): Broker => ({
  address,
  latencyMs: null,
  credit: 0,
  failureNumber: 0,
  hasMajority: new BehaviorSubject(true),
});
