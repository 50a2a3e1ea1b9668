// Tracks which brokers lost their disks, or part of their logs, and in which groups (machines/raft/repair.ts). Each broker tells the
// others about itself, so that any of them can explain why a group has stopped.
import type { Observable } from 'rxjs';
import { type BrokerId, type GroupId, groupNumber } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { shortList } from '../../../core/base/text/units.ts';
import { isVoterIn } from '../../../machines/raft/membership.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { UncertainGroups } from '../../../streams/envelope.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import type { Peers } from '../peers/peers.ts';
import type { ShardLeaders } from '../shard/placement/shard-leaders.ts';
import { oncePerTurn } from '../../../streams/time/repeat.ts';
import { repeatChore } from '../peers/chores.ts';

export interface LostDisks {
  /** The groups in which the broker may have lost what it acknowledged, and so does not vote. Empty if it is not connected. */
  uncertainOf(broker: BrokerId): readonly GroupId[];
  /** Describes the lost or empty disks that keep this broker, or one of its groups, from working; empty if there are none. */
  reasons(): string[];
  receive(from: BrokerId, message: UncertainGroups): void;
  /** Call this when a connection to the peer has opened, and `lost` when it has ended. */
  opened(peer: BrokerId): void;
  lost(peer: BrokerId): void;
  stop(): void;
}

export interface LostDisksPorts {
  readonly self: BrokerId;
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  /** A claim is what the shard's leader announces to the other brokers. */
  readonly claimOf: ShardLeaders['claimOf'];
  /** Emits when the role of a group may have changed. */
  readonly changes: Observable<unknown>;
  readonly peers: Pick<Peers, 'send' | 'views' | 'changes'>;
  /** True if any broker knows of a cluster. Then an empty disk is a lost one. */
  readonly isFounded: () => boolean;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const NAMED_MAX = 3;
const NO_OLD_COPY = ' as it was last. If you have only an old copy, see "vedette cluster recover --help"';

export function createLostDisks(ports: LostDisksPorts): LostDisks {
  const { self, groups, changes, peers, isFounded, clock, warn } = ports;
  const uncertainOfOthers = new Map<BrokerId, readonly GroupId[]>();
  let lastSent = '';
  let stopped = false;
  let lastWarning = '';

  const ownUncertain = (): GroupId[] =>
    [...groups.values()].filter(({ status }) => status.role === 'storageUncertain').map(({ id }) => id);
  const message = (): UncertainGroups => ({ kind: 'uncertainGroups', uncertain: ownUncertain() });
  const uncertainOf = (broker: BrokerId): readonly GroupId[] =>
    (broker === self ? ownUncertain() : (uncertainOfOthers.get(broker) ?? [])).filter((id) => votesIn(id, broker));

  /** A new replica is uncertain, too, but it gets its vote only after that has ended. So only a voter has lost anything. */
  function votesIn(group: GroupId, broker: BrokerId): boolean {
    // An empty replica does not know the real voters until the leader has reached it.
    const claim = group === 'control' ? null : ports.claimOf(groupNumber(group) - 1);
    const known = claim?.configuration ?? groups.get(group)?.status.configuration;
    return known !== undefined && isVoterIn(known.configuration, broker);
  }

  /** The voters of a group that lost their disks, if too few others are left to repair them. */
  function lostVotersOf({ id, status }: RaftGroup): readonly BrokerId[] {
    // A new replica does not know the real voters until the leader has reached it.
    if (status.role === 'storageUncertain' && !votesIn(id, self)) return [];
    // An uncertain member takes part in no election, so the leader that it names may be an old one.
    if (status.leader !== null && status.role !== 'storageUncertain') return [];
    const { voters, outgoing } = status.configuration.configuration;
    const hasLostDisk = (voter: BrokerId) => uncertainOf(voter).includes(id);
    const hasNoMajority = (voterSet: readonly BrokerId[]) =>
      voterSet.length > 0 && voterSet.filter((voter) => !hasLostDisk(voter)).length * 2 <= voterSet.length;
    return [voters, outgoing].some(hasNoMajority) ? [...new Set([...voters, ...outgoing])].filter(hasLostDisk) : [];
  }

  function describeStopped(): string[] {
    const stoppedBy = new Map<string, GroupId[]>();
    for (const group of groups.values()) {
      const lostVoters = lostVotersOf(group).join(' and ');
      if (lostVoters !== '') stoppedBy.set(lostVoters, [...(stoppedBy.get(lostVoters) ?? []), group.id]);
    }
    return [...stoppedBy].map(
      ([brokers, ids]) =>
        `${shortList(ids, NAMED_MAX)} ${ids.length === 1 ? 'is' : 'are'} stopped: ${brokers.includes(' and ') ? `${brokers} lost their disks. Restore one of their data directories` : `${brokers} lost its disk. Restore its data directory`}${NO_OLD_COPY}`,
    );
  }

  function sendChanges(): void {
    const current = ownUncertain().join();
    if (current === lastSent) return;
    lastSent = current;
    for (const { id } of peers.views) peers.send(id, message());
  }

  /** Many groups may change in one turn of the event loop. */
  const sendChangesLater = oncePerTurn(clock, () => {
    if (!stopped) sendChanges();
  });

  function check(): void {
    sendChanges();
    const reasons = isFounded() ? describeStopped().join('; ') : '';
    if (reasons !== '' && reasons !== lastWarning) warn(reasons);
    lastWarning = reasons;
  }

  const subscription = consume(changes, sendChangesLater);
  const checkTimer = repeatChore(ports, limits.peers.beatMs, check);

  return {
    uncertainOf: (broker) => (isFounded() ? uncertainOf(broker) : []),
    reasons() {
      const lostGroups = uncertainOf(self);
      if (lostGroups.length === 0 && groups.get('control')?.status.leader !== null) return [];
      if (!isFounded()) return lostGroups.length === 0 ? [] : ['waiting for the other founders'];
      const waiting = `the disk of ${self} was lost or damaged, or is an old copy: the leaders of ${shortList(lostGroups, NAMED_MAX)} are repairing it`;
      return [...(lostGroups.length === 0 ? [] : [waiting]), ...describeStopped()];
    },
    receive: (from, { uncertain }) => void uncertainOfOthers.set(from, uncertain),
    opened(peer) {
      sendChanges();
      peers.send(peer, message());
    },
    lost: (peer) => void uncertainOfOthers.delete(peer),
    stop() {
      stopped = true;
      subscription.unsubscribe();
      checkTimer.cancel();
    },
  };
}
