// The second phase of a run: faults are permanent. A quorum of members, the core, is running and connected, without any faults. All others
// stay broken. The core must elect a leader, answer a read at each of its members, commit a new write, and agree, within a time limit.
// This finds clusters that recover only because something else changes. The reads come first, because a write can release a read that
// hangs.
import type { BrokerId, Millis } from '../../../../src/core/base/ids.ts';
import { isMemberOf } from '../../../../src/machines/raft/membership.ts';
import type { Random } from '../../../../src/streams/random.ts';
import type { VirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import type { Clients } from '../clients.ts';
import type { Cluster } from '../cluster.ts';
import type { SimOptions } from '../options.ts';
import { isQuorumThroughout } from './quorums.ts';
import { type PermanentFault, type Ending, memberName, plainLink } from '../schedule.ts';
import { Violation } from './violation.ts';

/** The time limit, in maximum election timeouts. */
const BOUND_TIMEOUTS = 40;

function breakForGood(cluster: Cluster, member: number, fault: PermanentFault, core: readonly number[]): void {
  const process = cluster.process(member);
  if (fault === 'down') {
    cluster.keepDown(member);
    cluster.crash(member);
  } else cluster.start(member);
  if (fault === 'paused') process.pause();
  else process.resume();
  const cut = { cut: true, change: plainLink, touched: 0 };
  for (const coreMember of core) {
    if (fault === 'cut' || fault === 'deaf') cluster.inject(coreMember, member, cut);
    if (fault === 'cut' || fault === 'mute') cluster.inject(member, coreMember, cut);
  }
}

/**
 * Takes members from `order` until they are a quorum of every group, whatever happens to membership changes in progress. Members that are
 * about to become voters are always included. Those that may have lost entries do not count, because a leader must repair them first.
 */
function chooseCore({ checkers, names }: Cluster, order: readonly number[]): number[] {
  const joining = order.filter((member) =>
    checkers.some((checker) =>
      checker.configurations().some((each) => each.joining.includes(names[member] as BrokerId)),
    ),
  );
  const isEnough = (core: readonly number[]) =>
    checkers.every((checker) =>
      checker.configurations().every((configuration) =>
        isQuorumThroughout(configuration, (id) => {
          const member = names.indexOf(id);
          return core.includes(member) && !checker.mayBeUncertain(member);
        }),
      ),
    );
  const rest = order.filter((member) => !joining.includes(member));
  for (let count = 0; count <= rest.length; count++) {
    const core = [...joining, ...rest.slice(0, count)];
    if (isEnough(core)) return core;
  }
  throw new RangeError('more members were lost than a group can survive');
}

/** @throws Violation `liveness` if the core does not reach its goals in time. */
export function runLiveness(
  options: SimOptions,
  { core: order, others }: Ending,
  clock: VirtualClock,
  random: Random,
  cluster: Cluster,
  clients: readonly Clients[],
): void {
  // Members without faults may become the leader, so they belong to the core.
  const core = [...new Set([...chooseCore(cluster, order), ...order.filter((member) => others[member] === 'well')])];
  cluster.stabilize(options.electionMinMs / 10);
  for (const process of cluster.processes) process.disarm();
  for (const member of order) if (!core.includes(member)) breakForGood(cluster, member, others[member] ?? 'well', core);
  for (const member of core) {
    cluster.start(member);
    cluster.process(member).resume();
    cluster.process(member).clearDiskFaults(options.electionMinMs / 20);
  }
  const deadline = clock.monotonic() + BOUND_TIMEOUTS * options.electionMaxMs;
  const goals = clients.map((each, group) => pursue(options, clock, random, cluster, core, each, group));
  while (goals.some((reached) => !reached())) {
    if (clock.monotonic() > deadline || !clock.step()) {
      const late = goals.flatMap((reached, group) => (reached() ? [] : [`group ${group}`]));
      throw new Violation(
        'liveness',
        `the core ${core.map(memberName).join(' ')} did not read, write and agree in ${late.join(', ')} within ${BOUND_TIMEOUTS} election timeouts`,
      );
    }
  }
}

/**
 * Reads at every member of the core that is in the group, then writes at any member of the core. Returns a function that tells whether all
 * goals are reached.
 */
function pursue(
  options: SimOptions,
  clock: VirtualClock,
  random: Random,
  cluster: Cluster,
  core: readonly number[],
  clients: Clients,
  group: number,
): () => boolean {
  const pause: Millis = options.heartbeatMs;
  const answered = new Set<number>();
  let written = false;

  function attempt(): void {
    if (written) return;
    const unread = core.filter((member) => !answered.has(member) && cluster.hasMember(group, member));
    const candidates = unread.length > 0 ? unread : core;
    const member = candidates[random.integer(0, candidates.length - 1)] ?? 0;
    const process = cluster.process(member);
    if (unread.length > 0) clients.read(process, (isAnswered) => isAnswered && answered.add(member));
    else clients.propose(process, (index) => (written = written || index !== null));
    clock.after(pause, attempt);
  }
  attempt();

  return () => {
    if (!written) return false;
    const checker = cluster.checkers[group];
    if (checker === undefined) return false;
    const { history } = checker;
    const members = checker.members();
    return core.every((member) => {
      if (!isMemberOf(members, cluster.names[member] as BrokerId)) return true;
      return checker.appliedBy(member) === history.length && !checker.isUncertain(member);
    });
  };
}
