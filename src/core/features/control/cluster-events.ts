// Events about brokers: a broker takes over the control group or some shards, goes down or comes back, or its storage changes state. The leader
// of the control group records what it sees. The events are the differences between two of these records, so all brokers have the same events.
import type { BrokerId, LogIndex, Millis, ShardId } from '../../base/ids.ts';
import type { vedette } from '../../data/proto/proto.ts';

export interface ClusterEvent {
  readonly index: LogIndex;
  readonly atMs: Millis;
  readonly broker: BrokerId;
  readonly state: 'leader' | 'down' | 'up' | 'shards' | 'degraded' | 'ready';
  /** For `shards`: those that the broker has taken over from another one. Otherwise empty. */
  readonly shards: readonly ShardId[];
  /** For `degraded`: what is wrong with its storage. Otherwise ''. */
  readonly reason: string;
}

export interface DegradedStorage {
  readonly broker: BrokerId;
  readonly reason: string;
}

export interface ShardsLed {
  readonly broker: BrokerId;
  readonly shards: readonly ShardId[];
}

/** The state of the brokers, as the leader of the control group sees it. */
export interface Observation {
  readonly leader: BrokerId;
  /** Members that the leader cannot reach, sorted. */
  readonly away: readonly BrokerId[];
  /** Sorted by broker. */
  readonly led: readonly ShardsLed[];
  /** Sorted by broker. */
  readonly degraded: readonly DegradedStorage[];
}

export interface ClusterEvents {
  /** Null until the first record. */
  readonly observed: Observation | null;
  /** The most recent events, oldest first. */
  readonly all: readonly ClusterEvent[];
  observe(index: LogIndex, atMs: Millis, observation: Observation, isMember: (broker: BrokerId) => boolean): void;
}

const KEPT = 100;

export function createClusterEvents(
  savedObservation: Observation | null = null,
  savedEvents: readonly ClusterEvent[] = [],
): ClusterEvents {
  let observed = savedObservation;
  let all = savedEvents;
  return {
    get observed() {
      return observed;
    },
    get all() {
      return all;
    },
    observe(index, atMs, { leader, away, led, degraded }, isMember) {
      const wereDegraded = observed?.degraded ?? [];
      const onlyIn = (these: readonly DegradedStorage[], others: readonly DegradedStorage[]) =>
        these.filter(({ broker }) => isMember(broker) && !others.some((other) => other.broker === broker));
      const wereAway = observed?.away ?? [];
      const ledBefore = leadersOf(observed?.led ?? []);
      const event = (
        broker: BrokerId,
        state: ClusterEvent['state'],
        shards: readonly ShardId[] = [],
      ): ClusterEvent => ({ index, atMs, broker, state, shards, reason: '' });
      const newEvents = [
        ...away.filter((broker) => !wereAway.includes(broker)).map((broker) => event(broker, 'down')),
        ...wereAway.filter((broker) => !away.includes(broker) && isMember(broker)).map((broker) => event(broker, 'up')),
        ...(leader === observed?.leader ? [] : [event(leader, 'leader')]),
        ...led.flatMap(({ broker, shards }) => {
          const won = shards.filter((shard) => (ledBefore.get(shard) ?? broker) !== broker);
          return won.length === 0 ? [] : [event(broker, 'shards', won)];
        }),
        ...onlyIn(degraded, wereDegraded).map(({ broker, reason }) => ({ ...event(broker, 'degraded'), reason })),
        ...onlyIn(wereDegraded, degraded).map(({ broker }) => event(broker, 'ready')),
      ];
      observed = { leader, away, led, degraded };
      all = [...all, ...newEvents].slice(-KEPT);
    },
  };
}

export const leadersOf = (led: readonly ShardsLed[]): Map<ShardId, BrokerId> =>
  new Map(led.flatMap(({ broker, shards }) => shards.map((shard) => [shard, broker] as const)));

const STATES: readonly ClusterEvent['state'][] = ['leader', 'down', 'up', 'shards', 'degraded', 'ready'];

export function observationToProto({ leader, away, led, degraded }: Observation): vedette.v1.IBrokersObserved {
  return {
    leader,
    away: [...away],
    led: led.map(({ broker, shards }) => ({ brokerId: broker, shards: [...shards] })),
    degraded: degraded.map(({ broker, reason }) => ({ brokerId: broker, reason })),
  };
}

export function observationFromProto({ leader, away, led, degraded }: vedette.v1.IBrokersObserved): Observation {
  return {
    leader: (leader ?? '') as BrokerId,
    away: (away ?? []) as BrokerId[],
    led: (led ?? []).map(({ brokerId, shards }) => ({ broker: (brokerId ?? '') as BrokerId, shards: shards ?? [] })),
    degraded: (degraded ?? []).map(({ brokerId, reason }) => ({
      broker: (brokerId ?? '') as BrokerId,
      reason: reason ?? '',
    })),
  };
}

export function eventsToProto(events: readonly ClusterEvent[]): vedette.v1.IBrokerEvent[] {
  return events.map(({ index, atMs, broker, state, shards, reason }) => ({
    index,
    atMs,
    brokerId: broker,
    state: STATES.indexOf(state),
    shards: [...shards],
    ...(reason === '' ? {} : { reason }),
  }));
}

export function eventsFromProto(saved: readonly vedette.v1.IBrokerEvent[]): ClusterEvent[] {
  return saved.map(({ index, atMs, brokerId, state, shards, reason }) => ({
    index: index ?? 0,
    atMs: atMs ?? 0,
    broker: (brokerId ?? '') as BrokerId,
    state: STATES[state ?? 0] ?? 'up',
    shards: shards ?? [],
    reason: reason ?? '',
  }));
}
