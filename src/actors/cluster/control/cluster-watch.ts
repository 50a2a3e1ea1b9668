// Reports which brokers can be reached, whose storage is degraded, and who leads the cluster and its shards (core/features/control/cluster-events.ts).
// Only the leader of the control group reports. It reports a change only when that has lasted for a moment. If a broker cannot be reached for
// a longer time, the leader has its replicas rebuilt on others.
import { merge } from 'rxjs';
import {
  type DegradedStorage,
  leadersOf,
  observationToProto,
  type ShardsLed,
} from '../../../core/features/control/cluster-events.ts';
import type { AgreedBroker } from '../../../core/features/control/agreed-members.ts';
import { type ControlChange, encodeControlEntry } from '../../../core/features/control/control-state.ts';
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeatChore } from '../peers/chores.ts';
import type { Peers } from '../peers/peers.ts';
import { isLinked } from '../peers/relay.ts';
import type { Directory } from '../shard/directory.ts';
import type { ControlGroup } from './control-group.ts';

export interface ClusterWatchPorts {
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'raft' | 'state' | 'config' | 'propose' | 'features'>;
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly directory: Pick<Directory, 'shardCount' | 'leaderOf' | 'slackMs'>;
  /** For each broker that was heard lately, why its storage is degraded; '' if it is ready. */
  readonly storageProblems: () => ReadonlyMap<BrokerId, string>;
  readonly clock: Clock;
}

/** Many shards may get new leaders at about the same time. They are reported together. */
const LED_SETTLED_MS: Millis = 1_000;
/** A broker that starts, or opens a new connection to Redis, is degraded for a moment. */
const STORAGE_SETTLED_MS: Millis = 2_000;
const { watchEveryMs, awayAfterMs, keeperStepMs } = limits.control;

export function createClusterWatch(ports: ClusterWatchPorts): { stop(): void } {
  const { self, control, peers, directory, clock } = ports;
  const { raft, state } = control;
  /** The time at which each missing broker was lost. */
  const unlinkedSince = new Map<BrokerId, Millis>();
  let isBusy = false;
  /** The leaders of the shards as last seen, in JSON, and since when they are unchanged. */
  let led = { text: '', since: 0 };
  /** For each broker, the time since which its storage is not in the recorded state. */
  let storageDiffers = new Map<BrokerId, Millis>();

  function noteLinks(): void {
    const unlinked = peers.views.filter(({ id }, _, views) => !isLinked(views, id)).map(({ id }) => id);
    // Forget brokers that are connected again, or are no longer members.
    for (const id of unlinkedSince.keys()) if (!unlinked.includes(id)) unlinkedSince.delete(id);
    for (const id of unlinked) if (!unlinkedSince.has(id)) unlinkedSince.set(id, clock.monotonic());
  }

  /** True if the broker has been unreachable for `awayAfterMs`. False for members that have never announced themselves (no `incarnation`). */
  function isAway(id: BrokerId): boolean {
    const since = unlinkedSince.get(id);
    // Over a slow link, it takes several round trips to connect again.
    const afterMs = awayAfterMs + directory.slackMs();
    return since !== undefined && clock.monotonic() - since >= afterMs && state.brokers.get(id)?.incarnation !== '';
  }

  /** True if the broker's replicas should be rebuilt on others. It stays a member, and gets replicas again when it returns. */
  function shouldReplace({ id, replaced }: AgreedBroker): boolean {
    const since = unlinkedSince.get(id);
    const afterMs = control.config['members.replaceAfterMs'];
    return since !== undefined && (replaced || (afterMs > 0 && clock.monotonic() - since >= afterMs));
  }

  /** Returns the current leaders of the shards once they have been stable for a moment. Until then, returns `before`. */
  function shardsLed(before: readonly ShardsLed[]): readonly ShardsLed[] {
    const reported = leadersOf(before);
    const byBroker = new Map<BrokerId, ShardId[]>();
    for (let shard = 0; shard < directory.shardCount; shard++) {
      const leader = directory.leaderOf(shard) ?? reported.get(shard);
      if (leader === undefined) continue;
      const shards = byBroker.get(leader);
      if (shards === undefined) byBroker.set(leader, [shard]);
      else shards.push(shard);
    }
    const current = [...byBroker].sort(([a], [b]) => (a < b ? -1 : 1)).map(([broker, shards]) => ({ broker, shards }));
    const text = JSON.stringify(current);
    if (text !== led.text) led = { text, since: clock.monotonic() };
    return text === JSON.stringify(before) || clock.monotonic() - led.since < LED_SETTLED_MS ? before : current;
  }

  /** Returns `before` until the storage of a broker has been in another state for a moment. A broker that is not heard keeps its state. */
  function degradedStorage(before: readonly DegradedStorage[]): readonly DegradedStorage[] {
    const now = clock.monotonic();
    const differing = [...ports.storageProblems()].filter(
      ([id, reason]) => state.brokers.has(id) && (reason !== '') !== before.some(({ broker }) => broker === id),
    );
    storageDiffers = new Map(differing.map(([id]) => [id, storageDiffers.get(id) ?? now]));
    const settled = new Map(differing.filter(([id]) => now - (storageDiffers.get(id) ?? now) >= STORAGE_SETTLED_MS));
    const kept = before.filter(({ broker }) => state.brokers.has(broker) && !settled.has(broker));
    if (settled.size === 0 && kept.length === before.length) return before;
    const added = [...settled].flatMap(([broker, reason]) => (reason === '' ? [] : [{ broker, reason }]));
    return [...kept, ...added].sort((a, b) => (a.broker < b.broker ? -1 : 1));
  }

  function nextChange(): ControlChange | null {
    const away = [...state.brokers.keys()].filter(isAway).sort();
    const { observed } = state.events;
    const before = observed?.led ?? [];
    const ledNow = shardsLed(before);
    const degraded = degradedStorage(observed?.degraded ?? []);
    const isSame = observed?.away.join() === away.join() && ledNow === before && degraded === observed.degraded;
    if (observed?.leader !== self || !isSame)
      return { observed: observationToProto({ leader: self, away, led: ledNow, degraded }) };
    const changed = [...state.brokers.values()].find((broker) => shouldReplace(broker) !== broker.replaced);
    if (changed === undefined) return null;
    return { brokerReplaced: { brokerId: changed.id, replaced: !changed.replaced } };
  }

  function reportChanges(): void {
    noteLinks();
    if (!raft.status.serving) storageDiffers.clear();
    if (isBusy || !raft.status.serving || state.cluster === null) return;
    const change = nextChange();
    if (change === null) return;
    isBusy = true;
    const entry = encodeControlEntry({ stampMs: clock.now(), ...change });
    control.propose(entry, keeperStepMs, () => {
      isBusy = false;
    });
  }

  const subscription = consume(merge(raft.statusChanges, peers.changes), reportChanges);
  const timer = repeatChore(ports, watchEveryMs, reportChanges, limits.peers.aloneWatchMs);
  return {
    stop() {
      subscription.unsubscribe();
      timer.cancel();
    },
  };
}
