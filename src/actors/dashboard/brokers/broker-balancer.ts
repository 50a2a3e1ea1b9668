// Decides which broker to ask. Brokers take turns, and one that answers twice as fast is asked twice as often. Brokers that have failed are
// asked last until they answer again, and before them those that reach no majority.
//
// This is nginx's smooth weighted round robin: in each turn every broker's credit grows by its weight, and the broker with the most credit is
// chosen and pays the sum of all weights.
import { BehaviorSubject, distinctUntilChanged, EMPTY, type Observable, skip, startWith } from 'rxjs';
import type { Millis } from '../../../core/base/ids.ts';

export interface BrokerBalancer {
  /** All addresses, in the order in which to ask them. Counts as a turn of the first one. */
  next(): string[];
  setAddresses(addresses: readonly string[]): void;
  answered(address: string, latencyMs: Millis, hasMajority?: boolean): void;
  failed(address: string): void;
  /** The stream of a broker has broken. The others may have needed it for their majority, so their last answers are outdated. */
  streamBroke(address: string): void;
  isOutdated(address: string): boolean;
  /** Follows whether the broker has reached a majority at its last answer. It begins with false if that answer is outdated. */
  majorityOf(address: string): Observable<boolean>;
  lacksMajority(address: string): boolean;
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
  /** Emits at each answer. */
  readonly hasMajority: BehaviorSubject<boolean>;
  isOutdated: boolean;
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
  const lacksMajority = (address: string): boolean => find(address)?.hasMajority.value === false;
  const isCutOff = (address: string): boolean => lacksMajority(address) && hasMajorityBesides(address);
  const byPreference = (a: Broker, b: Broker): number =>
    a.failureNumber - b.failureNumber ||
    Number(isCutOff(a.address)) - Number(isCutOff(b.address)) ||
    b.credit - a.credit;

  function failed(address: string): void {
    const broker = find(address);
    if (broker !== undefined) broker.failureNumber = ++failures;
  }

  return {
    failed,
    streamBroke(address) {
      failed(address);
      for (const broker of brokers) broker.isOutdated = true;
    },
    isOutdated: (address) => find(address)?.isOutdated === true,
    majorityOf(address) {
      const broker = find(address);
      if (broker === undefined) return EMPTY;
      const { hasMajority, isOutdated } = broker;
      return (isOutdated ? hasMajority.pipe(skip(1), startWith(false)) : hasMajority).pipe(distinctUntilChanged());
    },
    lacksMajority,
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
      broker.isOutdated = false;
      broker.hasMajority.next(hasMajority);
    },
  };
}

const newBroker = (address: string): Broker => ({
  address,
  latencyMs: null,
  credit: 0,
  failureNumber: 0,
  hasMajority: new BehaviorSubject(true),
  isOutdated: false,
});
