// Moves the replicas of the shards that this broker leads to where the layout wants them (machines/shard-move.ts decides the steps). It
// keeps no state about moves in progress: a new leader continues from the configuration of the group and the layout. If this broker is too
// busy, it gives away the leadership of a shard (machines/lead-balance.ts).
//
// Invariants
//   1. A shard takes one step at a time. The next one is decided when the outcome of the last one is known.
//   2. In the shards that this broker leads, only a few new replicas fetch data at a time, and only one leadership is transferred at a
//      time. Replicas on unreachable brokers do not count.
//   3. Nothing moves while connected brokers disagree about the layout.
//   4. Leadership is balanced only after the leaders and the links have been stable for a while.
import { unreachable } from '../../../../core/base/assert.ts';
import type { BrokerId, Millis, ShardId, Term } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type LeadLoads, mayReturnLeadership, nextRebalance } from '../../../../machines/lead-balance.ts';
import { isJoint } from '../../../../machines/raft/membership.ts';
import { nextShardStep, type ShardStep } from '../../../../machines/shard-move.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { RaftStatus } from '../../raft/raft-group.ts';
import type { Shard } from '../shard.ts';
import type { Layouts } from './layout.ts';
import type { Peers } from '../../peers/peers.ts';
import { repeatChore } from '../../peers/chores.ts';
import { isLinked } from '../../peers/relay.ts';

export interface ShardMoverPorts {
  readonly self: BrokerId;
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly layouts: Pick<Layouts, 'current'>;
  /** True if the layout is based on the current members of the cluster. */
  readonly knowsMembers: () => boolean;
  readonly isLayoutShared: () => boolean;
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  /** Samples per second in the shards that each broker leads. */
  readonly loads: () => ReadonlyMap<BrokerId, number>;
  /** True if a broker is behind. A change of leader would then only add to its work, unless it balances the load. */
  readonly isLagging: () => boolean;
  /** False if another broker has lately paused much, and this one has not. */
  readonly isFit: (broker: BrokerId) => boolean;
  /** True if the broker has copied and verified the history files of the shard. */
  readonly hasHistory: (shard: ShardId, broker: BrokerId) => boolean;
  readonly clock: Clock;
  /** Logs each transfer of leadership, which would otherwise look like an election after a fault. */
  readonly say: (message: string) => void;
}

const { everyMs, stepMs, fetchesMax, quietMs, rebalanceAfterMs, rebalanceEveryMs } = limits.moving;

/** The time at which this broker became the leader of the shard, or last failed to transfer it. */
interface LedSince {
  readonly term: Term;
  readonly since: Millis;
}

function noteLinks(linkedSince: Map<BrokerId, Millis>, views: Peers['views'], at: Millis): void {
  // Check every recorded link, because brokers that are no longer members are not in `views`.
  for (const id of linkedSince.keys()) if (!isLinked(views, id)) linkedSince.delete(id);
  for (const { id } of views) if (isLinked(views, id) && !linkedSince.has(id)) linkedSince.set(id, at);
}

export function createShardMover(ports: ShardMoverPorts): { stop(): void } {
  const { self, shards, layouts, peers, loads, clock } = ports;
  const changing = new Set<ShardId>();
  /** Shards with a new replica whose configuration change is not finished yet. */
  const adding = new Set<ShardId>();
  const led = new Map<ShardId, LedSince>();
  const linkedSince = new Map<BrokerId, Millis>();
  let isTransferring = false;
  let transferredAt: Millis = 0;
  let stopped = false;

  /** True if this broker has led the shard, and has been connected to `to`, for long enough that leadership can move there. */
  function isQuiet(shard: ShardId, { term }: RaftStatus, to: BrokerId | undefined, forMs: Millis, at: Millis): boolean {
    const ledSince = led.get(shard);
    if (ledSince?.term !== term) {
      led.set(shard, { term, since: at });
      return false;
    }
    const linked = to === undefined || !ports.isFit(to) ? undefined : linkedSince.get(to);
    return linked !== undefined && at - Math.max(ledSince.since, linked) >= forMs;
  }

  function decide({ id, raft, load }: Shard, status: RaftStatus, balance: LeadLoads, at: Millis): ShardStep | null {
    const wanted = layouts.current.replicas[id] ?? [];
    const [first] = wanted;
    const { index, configuration } = status.configuration;
    return nextShardStep({
      self,
      configuration: status.commit >= index && !isJoint(configuration) ? configuration : null,
      wanted,
      isLinked: (broker) => linkedSince.has(broker),
      keepsUp: (broker) => raft.keepsUp(broker),
      hasHistory: (broker) => ports.hasHistory(id, broker),
      isQuiet:
        !isTransferring &&
        isQuiet(id, status, first, quietMs, at) &&
        first !== undefined &&
        first !== self &&
        !ports.isLagging() &&
        mayReturnLeadership(balance, load(), first),
    });
  }

  /** Gives the leadership of a shard to another replica if this broker is too busy. */
  function relieve(leading: readonly (readonly [Shard, RaftStatus])[], balance: LeadLoads, at: Millis): void {
    if (isTransferring || at - transferredAt < rebalanceEveryMs) return;
    const settled = leading.filter(
      ([{ id }, { configuration, commit }]) => !changing.has(id) && commit >= configuration.index,
    );
    const rebalance = nextRebalance(
      balance,
      settled.map(([{ id, raft, load }, status]) => ({
        shard: id,
        load: load(),
        successors: status.configuration.configuration.voters.filter(
          (voter) => voter !== self && isQuiet(id, status, voter, rebalanceAfterMs, at) && raft.keepsUp(voter),
        ),
      })),
    );
    const found = settled.find(([{ id }]) => id === rebalance?.shard);
    const why = `${self} gets more than its share of the samples`;
    if (rebalance !== null && found !== undefined) startStep(...found, { step: 'handOver', to: rebalance.to, why });
  }

  /** The number of shards that this broker leads in which a new replica fetches data, or is about to. */
  function countFetching(leading: readonly (readonly [Shard, RaftStatus])[]): number {
    return leading.filter(
      ([{ id: shard }, { configuration }]) =>
        adding.has(shard) || configuration.configuration.joining.some((id) => linkedSince.has(id)),
    ).length;
  }

  function moveShards(): void {
    if (stopped || !ports.knowsMembers() || !ports.isLayoutShared()) return;
    const at = clock.monotonic();
    noteLinks(linkedSince, peers.views, at);
    const leading = [...shards.values()]
      .map((shard) => [shard, shard.raft.status] as const)
      .filter(([, status]) => status.serving);
    const balance = { self, loads: loads() };
    let fetches = countFetching(leading);
    for (const [shard, status] of leading) {
      const step = changing.has(shard.id) ? null : decide(shard, status, balance, at);
      if (step === null || (step.step === 'add' && fetches >= fetchesMax)) continue;
      if (step.step === 'handOver' && isTransferring) continue;
      if (step.step === 'add') fetches++;
      startStep(shard, status, step);
    }
    relieve(leading, balance, at);
  }

  function startStep({ id, raft }: Shard, { configuration, term }: RaftStatus, step: ShardStep): void {
    changing.add(id);
    if (step.step === 'add') adding.add(id);
    const endStep = (done: boolean): void => {
      changing.delete(id);
      adding.delete(id);
      // After a success, the next step may follow at once. After a failure, the next check tries again.
      if (done) clock.defer(moveShards);
    };
    switch (step.step) {
      case 'add':
      case 'change':
        return raft.changeMembership(configuration.index, step.target, stepMs, ({ outcome }) =>
          endStep(outcome === 'done'),
        );
      case 'handOver':
        ports.say(`${self} hands shard ${id} over to ${step.to}, because ${step.why}`);
        isTransferring = true;
        transferredAt = clock.monotonic();
        return raft.transfer(step.to, (error) => {
          isTransferring = false;
          if (error !== null) led.set(id, { term, since: clock.monotonic() });
          endStep(error === null);
        });
      default:
        unreachable(step);
    }
  }

  const timer = repeatChore(ports, everyMs, moveShards);
  return {
    stop() {
      stopped = true;
      timer.cancel();
    },
  };
}
