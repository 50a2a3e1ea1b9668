// Decides whether a broker is ready for requests, and explains why not.
//
// Invariant: once a group has applied all committed entries, it counts as caught up until the process ends. A few later entries that are
// not applied yet are no reason to send clients elsewhere.
import type { Observable } from 'rxjs';
import type { BrokerId, ClusterId, GroupId, ShardId } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { shortList } from '../../core/base/text/units.ts';
import { votersOf } from '../../machines/raft/membership.ts';
import { consume } from '../../streams/channel.ts';
import type { Timer } from '../../streams/time/clock.ts';
import { alignedDelay, oncePerTurn } from '../../streams/time/repeat.ts';
import type { ChorePorts } from '../cluster/peers/chores.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';
import type { Shard } from '../cluster/shard/shard.ts';
import type { Json } from '../base/api/table/json.ts';

export type Health = Json<'Health'>;

export interface HealthPorts {
  /** The state of the broker's statechart. */
  readonly state: () => string;
  readonly cluster: () => ClusterId | null;
  readonly control: RaftGroup;
  readonly isLinked: (broker: BrokerId) => boolean;
  /** The replicas that vote, or will vote when they are repaired. */
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly log: { readonly full: boolean };
}

const NAMED_MAX = 3;

export function createHealth({ state, cluster, control, isLinked, shards, log }: HealthPorts): () => Health {
  const caughtUp = new Set<GroupId>();

  /** The number of groups that have not caught up. */
  function countBehind(): number {
    let behind = hasCaughtUp(control) ? 0 : 1;
    for (const { raft } of shards.values()) if (!hasCaughtUp(raft)) behind++;
    return behind;
  }

  function hasCaughtUp(group: RaftGroup): boolean {
    if (caughtUp.has(group.id)) return true;
    const { leader, commit, applied } = group.status;
    if (leader === null || commit === 0 || applied < commit) return false;
    caughtUp.add(group.id);
    return true;
  }

  function explainLeaderless(): string {
    const voters = votersOf(control.status.configuration.configuration);
    const away = voters.filter((broker) => !isLinked(broker));
    if (away.length === 0 || away.length * 2 < voters.length) return 'the control group has no leader';
    return `the control group has no leader, because ${away.length} of ${voters.length} brokers do not answer (${away.join(', ')})`;
  }

  return () => {
    const reasons: string[] = [];
    if (state() !== 'joining' && state() !== 'serving') reasons.push(`the broker is ${state()}`);
    if (cluster() === null) reasons.push('the cluster is not founded yet');
    if (control.status.leader === null) reasons.push(explainLeaderless());
    const leaderless = [...shards.values()]
      .filter(({ raft }) => raft.status.leader === null)
      .map(({ raft }) => raft.id);
    const behind = countBehind();
    if (leaderless.length > 0) {
      reasons.push(`no leader for ${leaderless.length} of ${shards.size} shards (${shortList(leaderless, NAMED_MAX)})`);
    } else if (behind > 0) reasons.push(`${behind} of ${shards.size + 1} logs are still being applied`);
    if (log.full) reasons.push('the disk is full or read-only, or the log has reached its limit: writes are refused');
    return { ready: reasons.length === 0, reasons };
  };
}

/**
 * Returns the health for /readyz, on which a rolling update decides that it may stop the next broker. A restarted follower cannot tell how
 * far it is behind, because a leader's heartbeat names only entries that the follower holds. So it asks the leaders, until they have once
 * confirmed that it has everything.
 */
export function createReadiness<H extends Health>(
  health: () => H,
  { control, shards }: Pick<HealthPorts, 'control' | 'shards'>,
): () => Promise<H> {
  let isConfirmed = false;
  let asking: Promise<string[]> | null = null;

  async function findBehind(): Promise<string[]> {
    const groups = [control, ...Array.from(shards.values(), ({ raft }) => raft)];
    const errors = await Promise.all(groups.map((group) => new Promise<Error | null>((done) => group.read(done))));
    const behind = groups.filter((_, at) => errors[at] !== null).map(({ id }) => id);
    isConfirmed = behind.length === 0;
    asking = null;
    return behind;
  }

  return async () => {
    const own = health();
    if (isConfirmed || !own.ready) return own;
    const behind = await (asking ??= findBehind());
    if (behind.length === 0) return health();
    return { ...own, ready: false, reasons: [`the broker is still catching up with ${shortList(behind, NAMED_MAX)}`] };
  };
}

const { unreadyEveryMs, readyEveryMs } = limits.health;

/**
 * Checks the health at once when the status of a group changes, and periodically, because no event reports changes of the free disk space and
 * of the applied index.
 * @param checkHealth returns true if the broker is ready.
 */
export function watchHealth(
  { peers, clock }: ChorePorts,
  changes: Observable<unknown>,
  checkHealth: () => boolean,
): Timer {
  let stopped = false;
  let timer = clock.after(unreadyEveryMs, check);

  function check(): void {
    timer.cancel();
    const readyMs = peers.views.length === 0 ? limits.peers.aloneWatchMs : readyEveryMs;
    const wait = checkHealth() ? alignedDelay(clock, readyMs) : unreadyEveryMs;
    if (!stopped) timer = clock.after(wait, check);
  }

  /** Many groups may change in one turn of the event loop. */
  const checkSoon = oncePerTurn(clock, () => {
    if (!stopped) check();
  });
  const subscription = consume(changes, checkSoon);

  return {
    cancel() {
      stopped = true;
      subscription.unsubscribe();
      timer.cancel();
    },
  };
}
