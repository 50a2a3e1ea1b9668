// The simulated cluster: its processes, and the network and connections between them.
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import { groupFromNumber, parseBrokerId } from '../../../src/core/base/ids.ts';
import type { BrokerHeartbeat, RaftEnvelope } from '../../../src/streams/envelope.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { seenType } from '../../../src/streams/charts/message-log.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createGroupChecker, type GroupChecker } from './checks/checker.ts';
import { createLogOverDisk } from './storage/log-over-disk.ts';
import { createMemoryStore } from './storage/memory-store.ts';
import { createNetwork, type LinkFault } from './network.ts';
import { createSnapshotDisk } from './storage/process-snapshots.ts';
import { createSimulatedWirePair } from './simulated-wire.ts';
import type { SnapshotMessage } from '../../../src/streams/snapshot-message.ts';
import type { SimOptions } from './options.ts';
import { isMemberOf } from '../../../src/machines/raft/membership.ts';
import { isQuorumThroughout } from './checks/quorums.ts';
import { memberName } from './schedule.ts';
import type { Planted } from './planted.ts';
import { createProcess, type Needs, type SimProcess } from './process.ts';
import type { Trace } from './trace.ts';

export interface Cluster {
  readonly size: number;
  readonly groups: number;
  readonly names: readonly BrokerId[];
  readonly checkers: readonly GroupChecker[];
  readonly processes: readonly SimProcess[];
  process(member: number): SimProcess;
  start(member: number): void;
  crash(member: number): void;
  /** From now on, the member is not restarted after a disk error has ended it. */
  keepDown(member: number): void;
  inject(from: number, to: number, fault: LinkFault): void;
  lift(from: number, to: number, fault: LinkFault): void;
  /** Removes all network faults for the rest of the run. */
  stabilize(delayMaxMs: Millis): void;
  /** Breaks the connection between two members, which reconnect shortly after. @returns false if one of them is down. */
  reset(a: number, b: number): boolean;
  /** The member that believes it leads the group. If several do, the highest term counts. */
  leaderOf(group: number): number | undefined;
  /** True if the member is in the newest committed configuration of the group. */
  hasMember(group: number, member: number): boolean;
  /** True if every group would survive the loss of this member's disk. */
  mayLose(member: number): boolean;
  /** The number of messages that arrived at a running process. */
  readonly delivered: number;
}

/** The maximum time until a process notices a closed or a new connection. */
const NOTICE_MAX_MS = 5;

export function createCluster(
  options: SimOptions,
  clock: VirtualClock,
  random: Random,
  trace: Trace,
  planted: Planted,
  checksDurability: boolean,
  needs: Needs,
  recorder?: Recorder,
): Cluster {
  const { driftPpmMax } = options;
  const size = options.members + options.spares;
  const names: BrokerId[] = Array.from({ length: size }, (_, member) => parseBrokerId(memberName(member)));
  const groupIds = Array.from({ length: options.groups }, (_, group) => groupFromNumber(group));
  const founders = names.slice(0, options.members);
  const numbers = new Map(names.map((name, member) => [name, member]));
  const network = createNetwork(clock, random.fork('network'), size, options.network);
  const connections = random.fork('connections');
  const inspector = createInspector({ clock });
  recorder?.watch(inspector);
  const checkers = groupIds.map((group, number) =>
    createGroupChecker({ group, number, names, founders, trace, checksDurability }),
  );
  const keptDown = new Set<number>();

  const createStore = (chance: Random) =>
    (options.disk.store === 'log' ? createLogOverDisk : createMemoryStore)(chance, options.disk);
  const { heartbeatMs, electionMinMs, electionMaxMs, closedConnectionHint } = options;
  const processes = names.map((name, number) =>
    createProcess({
      number,
      names,
      founders,
      groups: groupIds,
      clock,
      random: random.fork(name),
      driftPpm: driftPpmMax === 0 ? 0 : (2 * random.fork(`${name}'s clock`).next() - 1) * driftPpmMax,
      needs,
      inspector,
      store: createStore(random.fork(`${name}'s disk`)),
      snapshots:
        options.snapshots === null
          ? null
          : createSnapshotDisk(random.fork(`${name}'s snapshots`), options.disk, options.snapshots),
      dialSnapshots(from, toName) {
        const to = numbers.get(toName);
        if (to === undefined) throw new RangeError(`a snapshot for ${toName}, which is not in the cluster`);
        const pair = createSimulatedWirePair<SnapshotMessage>(clock, network, from, to);
        clock.defer(() => process(to).acceptSnapshot(pair.b));
        return pair.a;
      },
      checkers,
      raft: { heartbeatMs, electionMinMs, electionMaxMs, closedConnectionHint },
      trace,
      planted,
      send,
      ended(member) {
        crash(member);
        clock.after(options.electionMinMs, () => keptDown.has(member) || start(member));
      },
      sendHeartbeat,
    }),
  );

  function process(member: number): SimProcess {
    const found = processes[member];
    if (found === undefined) throw new RangeError(`no member ${member}`);
    return found;
  }

  function send(from: number, group: number, envelope: RaftEnvelope): void {
    const to = numbers.get(envelope.message.to);
    if (to === undefined) throw new RangeError(`a message to ${envelope.message.to}, which is not in the cluster`);
    const recordOutcome = record(from, to, seenType(envelope.message), envelope.message.term);
    const arrive = () => {
      const target = process(to);
      recordOutcome?.(target.isUp());
      if (!target.isUp()) return;
      target.enter(() => {
        cluster.delivered++;
        const arrived = planted.incoming?.(envelope) ?? envelope;
        noteMessage(trace, to, group, from, arrived);
        target.witness.hear(process(from).witness);
        target.inbox.next(arrived);
      }, group);
    };
    const bytes = envelope.entries.reduce((sum, { payload }) => sum + payload.length, 0);
    const lost = () => {
      recordOutcome?.(false);
      trace.note('lost', from, group, to);
    };
    network.send(from, to, arrive, lost, bytes);
  }

  /** @returns a function to call when the message has arrived, or was lost. */
  function record(from: number, to: number, type: string, term: number): ((arrived: boolean) => void) | undefined {
    if (recorder === undefined) return undefined;
    const sentAt = clock.now();
    const message = { from: names[from] ?? '', to: names[to] ?? '', type, term, sentAt };
    recorder.sent?.(message);
    return (arrived) => recorder.message({ ...message, arrivedAt: arrived ? clock.now() : null });
  }

  function sendHeartbeat(from: number, toName: BrokerId, heartbeat: BrokerHeartbeat): void {
    const to = numbers.get(toName);
    const sender = names[from];
    if (to === undefined || sender === undefined)
      throw new RangeError(`a heartbeat to ${toName}, which is not in the cluster`);
    const recordOutcome = record(from, to, 'heartbeat', 0);
    const arrive = () => {
      const target = process(to);
      recordOutcome?.(target.isUp());
      if (!target.isUp()) return;
      target.enter(() => {
        cluster.delivered++;
        trace.note('brokerHeartbeat', to, -1, from, heartbeat.seq, heartbeat.version, heartbeat.ledGroups?.length ?? 0);
        target.witness.hear(process(from).witness, heartbeat);
        target.heartbeats()?.receive(sender, heartbeat);
      });
    };
    const lost = () => {
      recordOutcome?.(false);
      trace.note('lost', from, -1, to);
    };
    network.send(from, to, arrive, lost);
  }

  /** Tells a process that a connection opened or closed, unless the network between them is cut. */
  function tellConnection(about: number, to: number, what: 'opened' | 'closed'): void {
    clock.after(connections.next() * NOTICE_MAX_MS, () => {
      if (network.isCut(about, to)) return;
      const name = names[about];
      process(to).enter(() => {
        trace.note(what, to, -1, about);
        if (name === undefined) return;
        if (what === 'opened') process(to).heartbeats()?.opened(name);
        else process(to).heartbeats()?.closed(name);
        for (let group = 0; group < groupIds.length; group++) {
          const member = process(to).group(group);
          if (member === undefined) continue;
          if (what === 'opened') member.peerOpened(name);
          else member.peerClosed(name);
        }
      });
    });
  }

  function start(member: number): void {
    if (process(member).isUp()) return;
    process(member).start();
    for (let other = 0; other < size; other++) {
      if (other === member || !process(other).isUp() || network.isCut(member, other) || network.isCut(other, member))
        continue;
      tellConnection(member, other, 'opened');
      tellConnection(other, member, 'opened');
    }
  }

  function crash(member: number): void {
    if (!process(member).isUp()) return;
    process(member).crash();
    recorder?.died(names[member] ?? '', clock.now());
    for (let other = 0; other < size; other++) {
      if (other !== member && connections.next() < options.network.closeNoticedChance)
        tellConnection(member, other, 'closed');
    }
  }

  function healed(from: number, to: number): void {
    trace.note('heal', from, -1, to);
    if (network.isCut(to, from) || !process(from).isUp() || !process(to).isUp()) return;
    tellConnection(from, to, 'opened');
    tellConnection(to, from, 'opened');
  }

  const cluster: Cluster & { delivered: number } = {
    size,
    delivered: 0,
    groups: options.groups,
    names,
    checkers,
    processes,
    process,
    start,
    crash,
    keepDown: (member) => void keptDown.add(member),
    inject(from, to, fault) {
      if (fault.cut) trace.note('cut', from, -1, to);
      else trace.note('link', from, -1, to, 1);
      network.inject(from, to, fault);
    },
    lift(from, to, fault) {
      const was = network.isCut(from, to);
      network.lift(from, to, fault);
      if (!fault.cut) trace.note('link', from, -1, to, 0);
      else if (was && !network.isCut(from, to)) healed(from, to);
    },
    stabilize(delayMaxMs) {
      const pairs = names.flatMap((_, from) => names.map((_name, to) => [from, to] as const));
      const cut = pairs.filter(([from, to]) => network.isCut(from, to));
      network.stabilize(delayMaxMs);
      for (const [from, to] of cut) healed(from, to);
    },
    reset(a, b) {
      if (!process(a).isUp() || !process(b).isUp()) return false;
      for (const what of ['closed', 'opened'] as const) {
        tellConnection(a, b, what);
        tellConnection(b, a, what);
      }
      return true;
    },
    leaderOf(group) {
      let leader: number | undefined;
      let term = 0;
      for (const { number, group: groupOf } of processes) {
        const status = groupOf(group)?.status;
        if (status?.role !== 'leader' || status.term < term) continue;
        leader = number;
        term = status.term;
      }
      return leader;
    },
    hasMember(group, member) {
      const checker = checkers[group];
      return checker !== undefined && isMemberOf(checker.members(), names[member] as BrokerId);
    },
    mayLose(member) {
      return checkers.every((checker) => {
        const intact = (id: BrokerId) => numbers.get(id) !== member && !checker.mayBeUncertain(numbers.get(id) ?? 0);
        return checker.configurations().every((configuration) => isQuorumThroughout(configuration, intact));
      });
    },
  };
  return cluster;
}

function noteMessage(trace: Trace, to: number, group: number, from: number, { message }: RaftEnvelope): void {
  const { term } = message;
  switch (message.type) {
    case 'preVote':
    case 'vote':
      return trace.note(message.type, to, group, from, term, message.lastIndex, message.lastTerm);
    case 'preVoteReply':
    case 'voteReply':
      return trace.note(message.type, to, group, from, term, message.granted ? 1 : 0);
    case 'append':
      return trace.note('append', to, group, from, term, message.prevIndex, message.lastIndex, message.commit);
    case 'appendReply':
      return trace.note('appendReply', to, group, from, term, message.rejected ? 1 : 0, message.index);
    case 'heartbeat':
      return trace.note('heartbeat', to, group, from, term, message.commit, message.round);
    case 'installSnapshot':
      return trace.note('installSnapshot', to, group, from, term, message.index, message.indexTerm);
    case 'heartbeatReply':
      return trace.note('heartbeatReply', to, group, from, term, message.round);
  }
}
