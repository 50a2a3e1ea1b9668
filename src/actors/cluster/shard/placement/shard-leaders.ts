// Knows the leader and the members of each shard. Brokers tell each other which shards they lead: at once when that changes, and every
// second. A broker without a replica of a shard knows about it only from these messages.
//
// Invariant: if two brokers claim to lead a shard, the one with the higher term is right. Claims of disconnected brokers are ignored.
//
// Brokers also tell each other a hash of their layout. While a cluster is updated, two versions of vedette may place shards differently. If
// both moved them, a shard would go back and forth.
import { Subject, type Observable } from 'rxjs';
import { hash32 } from '../../../../core/base/hash.ts';
import type { BrokerId, Millis, ShardId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Layout } from '../../../../core/data/cluster/placement.ts';
import { isMemberOf } from '../../../../machines/raft/membership.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { ShardLead, ShardLeads } from '../../../../streams/envelope.ts';
import type { Shard } from '../shard.ts';
import type { Layouts } from './layout.ts';
import type { Peers } from '../../peers/peers.ts';
import { oncePerTurn } from '../../../../streams/time/repeat.ts';
import { repeatChore } from '../../peers/chores.ts';

export interface ShardLeaders {
  /** The leader of the shard; null if no connected broker claims to lead it. */
  leaderOf(shard: ShardId): BrokerId | null;
  /** The latest report of the shard's leader, with its term and members; null if no leader is known. */
  claimOf(shard: ShardId): ShardLead | null;
  /**
   * True if the local replica leads and accepts rows, or has applied everything up to the commit index in the leader's last message.
   * Leaders send one every second. If the leader was silent for longer than `suspectAfterMs`, this is false.
   */
  isCurrent(shard: ShardId): boolean;
  /** Samples per second in the shards that each broker leads. Only connected brokers are included. */
  loads(): ReadonlyMap<BrokerId, number>;
  /** False if a connected broker places shards differently for the same version of the members. */
  isLayoutShared(): boolean;
  /**
   * True if `broker` may have a replica, and false once the leaders of all shards have shown that it has none. @param shards the number of
   * shards.
   */
  mayHold(broker: BrokerId, shards: number): boolean;
  /** Emits when a claim of another broker changes, except in its commit index or load. */
  readonly changes: Observable<void>;
  receive(from: BrokerId, message: ShardLeads): void;
  /** A stream to `peer` was opened. Tells it which shards this broker leads. */
  opened(peer: BrokerId): void;
  /** The stream to `peer` ended, so its claims are dropped. */
  lost(peer: BrokerId): void;
  stop(): void;
}

export interface ShardLeadersPorts {
  readonly self: BrokerId;
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly layouts: Pick<Layouts, 'current'>;
  /** Emits when a replica on this broker was opened or removed, or the status of its group changed. */
  readonly shardChanges: Observable<void>;
  readonly peers: Pick<Peers, 'send' | 'views' | 'changes'>;
  readonly clock: Clock;
}

interface Claims {
  readonly leads: ReadonlyMap<ShardId, ShardLead>;
  readonly layout: ShardLeads['layout'];
  readonly heardAt: Millis;
}

const describeLayout = ({ version, replicas }: Layout): ShardLeads['layout'] => ({
  version,
  hash: hash32(JSON.stringify(replicas)),
});

/** The text that is compared to detect changes. The commit index and the load change all the time, so they are left out. */
const textOf = (shards: ShardLeads['shards']): string =>
  JSON.stringify(shards.map((lead) => ({ ...lead, commit: 0, load: 0 })));

export function createShardLeaders(ports: ShardLeadersPorts): ShardLeaders {
  const { self, shards, layouts, shardChanges, peers, clock } = ports;
  const claims = new Map<BrokerId, Claims>();
  const changes = new Subject<void>();
  let lastSent = '';

  function ownClaim(shard: Shard | undefined): ShardLead | null {
    if (shard === undefined) return null;
    const { leader, term, serving, commit, lastIndex, configuration } = shard.raft.status;
    if (leader !== self) return null;
    const load = Math.round(shard.load());
    const settled = commit >= configuration.index;
    // A new leader does not know yet which of its entries are committed. After a restart, its commit index may lack hours.
    return { shard: shard.id, term, configuration, settled, commit: serving ? commit : lastIndex, load };
  }

  const ownLeads = (): ShardLeads => ({
    kind: 'leads',
    shards: [...shards.values()].flatMap((shard) => ownClaim(shard) ?? []),
    layout: describeLayout(layouts.current),
  });

  function tellAll(): void {
    const message = ownLeads();
    lastSent = textOf(message.shards);
    for (const { id } of peers.views) peers.send(id, message);
  }

  /** Many leaders may change in one turn of the event loop. They are sent together, and only if something changed. */
  const leadershipChanged = oncePerTurn(clock, () => {
    if (textOf(ownLeads().shards) !== lastSent) tellAll();
  });

  const subscription = consume(shardChanges, leadershipChanged);
  const timer = repeatChore(ports, limits.peers.beatMs, tellAll);

  function latest(shard: ShardId): { readonly leader: BrokerId | null; readonly claim: ShardLead | null } {
    let claim = ownClaim(shards.get(shard));
    let leader = claim === null ? null : self;
    for (const [broker, { leads }] of claims) {
      const otherClaim = leads.get(shard);
      if (otherClaim !== undefined && otherClaim.term > (claim?.term ?? 0)) [leader, claim] = [broker, otherClaim];
    }
    return { leader, claim };
  }

  return {
    leaderOf: (shard) => latest(shard).leader,
    claimOf: (shard) => latest(shard).claim,
    isCurrent(id) {
      const shard = shards.get(id);
      const { leader, claim } = latest(id);
      if (shard === undefined || leader === null || claim === null) return false;
      if (leader === self) return shard.raft.status.serving;
      const age = clock.monotonic() - (claims.get(leader)?.heardAt ?? Number.NEGATIVE_INFINITY);
      return age < limits.peers.suspectAfterMs && shard.raft.status.applied >= claim.commit;
    },
    isLayoutShared() {
      const { version, hash } = describeLayout(layouts.current);
      return [...claims.values()].every(({ layout }) => layout.version !== version || layout.hash === hash);
    },
    mayHold(broker, count) {
      for (let shard = 0; shard < count; shard++) {
        const { claim } = latest(shard);
        if (claim === null || !claim.settled || isMemberOf(claim.configuration.configuration, broker)) return true;
      }
      return false;
    },
    loads() {
      const sums = new Map<BrokerId, number>([self, ...claims.keys()].map((broker) => [broker, 0]));
      const allShards = new Set([...shards.keys(), ...[...claims.values()].flatMap(({ leads }) => [...leads.keys()])]);
      for (const shard of allShards) {
        const { leader, claim } = latest(shard);
        if (leader !== null && claim !== null) sums.set(leader, (sums.get(leader) ?? 0) + claim.load);
      }
      return sums;
    },
    changes,
    receive(from, message) {
      const leads = new Map(message.shards.map((claim) => [claim.shard, claim]));
      const before = claims.get(from)?.leads;
      claims.set(from, { leads, layout: message.layout, heardAt: clock.monotonic() });
      if (before?.size !== leads.size || message.shards.some((claim) => isNew(claim, before.get(claim.shard))))
        changes.next();
    },
    opened: (peer) => peers.send(peer, ownLeads()),
    lost(peer) {
      if (claims.delete(peer)) changes.next();
    },
    stop() {
      timer.cancel();
      subscription.unsubscribe();
      changes.complete();
    },
  };
}

function isNew({ term, configuration, settled }: ShardLead, before: ShardLead | undefined): boolean {
  return before?.term !== term || before.configuration.index !== configuration.index || before.settled !== settled;
}
