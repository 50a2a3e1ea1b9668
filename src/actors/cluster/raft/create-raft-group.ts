// Runs one member of a Raft group: passes events to its statechart, and carries out the effects (the rules are in
// machines/raft/effects.ts).
//
//   inbox ─▶ receive ─┐                    ┌▶ log store ─▶ synced ─▶ messages that wait for the disk
//   propose ──────────┼▶ chart ─▶ effects ─┼▶ messages that are sent immediately
//   clock, beats ─────┘                    └▶ applier ─▶ state machine ─▶ results of proposals and reads
//
// The statechart never sees the data of entries. The data is kept with the event until the `append` effect says which entries to store. The
// effects of a step are collected and carried out at its end: first one write to the log, so that all entries can be read; then
// the messages; then the committed entries are applied.
import { BehaviorSubject } from 'rxjs';
import { cached } from '../../../core/base/cached.ts';
import { unavailable, type VedetteError } from '../../../core/base/errors.ts';
import type { BrokerId, GroupId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { replySlackMs } from '../../../machines/raft/conditions.ts';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import type { LinkState, RaftEvent } from '../../../machines/raft/events.ts';
import { membersOf } from '../../../machines/raft/membership.ts';
import type { RaftMessage } from '../../../machines/raft/messages.ts';
import { raftMachine } from '../../../machines/raft/raft-machine.ts';
import { raftDecisions } from '../../../machines/raft/vocabulary.ts';
import { consume } from '../../../streams/channel.ts';
import type { RaftEnvelope } from '../../../streams/envelope.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { createApplier } from './applier.ts';
import { beatEvent } from './beat-event.ts';
import { createCarriedEntries } from './carried-entries.ts';
import { createCarryOut } from './carry-out.ts';
import { createChanges } from './changes.ts';
import { inputFor } from './chart-input.ts';
import { configurationsIn } from './configurations.ts';
import { createDurability } from './durability.ts';
import { createEntrySender } from './entry-sender.ts';
import { createGroupSnapshots } from './snapshots/group-snapshots.ts';
import { createMeasuredConditions } from './measured-conditions.ts';
import { checkRaftOptions } from './options.ts';
import { appendEvent, eventOf } from './message-event.ts';
import { createPendingReads } from './pending-reads.ts';
import { type Batch, createProposals } from './proposals.ts';
import type { Refusal } from './refusal.ts';
import { keepsUp, successorWithSpace } from './successors.ts';
import { statusOf } from './status.ts';
import { startFrom } from './start.ts';
import { createTransfers } from './transfers.ts';
import type { BeatLinks, RaftGroup, RaftGroupPorts, RaftStatus } from './raft-group.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';

const REPLIES: ReadonlySet<RaftMessage['type']> = new Set([
  'preVoteReply',
  'voteReply',
  'appendReply',
  'heartbeatReply',
  'vouchReply',
]);

/** During an election, every read is refused. Creating an error takes longer than the read, so they share one. */
function createNotLeading(group: GroupId, leaderOf: () => BrokerId | null): () => VedetteError {
  const errors = new Map<BrokerId | null, VedetteError>();
  const create = (leader: BrokerId | null) =>
    unavailable(leader === null ? `${group} has no leader at the moment` : `${leader} leads ${group}`);
  return () => cached(errors, leaderOf(), create);
}

/**
 * Starts this member from its newest snapshot and its log. Entries after the snapshot are applied again once they are known to be
 * committed.
 * @throws VedetteError INVALID_ARGUMENT if the options are not valid; DATA_LOSS if the log needs a snapshot, and the snapshots are missing,
 * or damaged with no other voter to repair them (start.ts).
 */
export function createRaftGroup(ports: RaftGroupPorts): RaftGroup {
  const { self, group, clock, log, options } = ports;
  checkRaftOptions(options);
  const { recovered, start } = startFrom({
    self,
    group,
    members: ports.members,
    log,
    saved: ports.machine.saved,
    store: ports.snapshots?.store,
    warn: ports.warn ?? (() => {}),
  });
  const carried = createCarriedEntries();
  // A member sends a message to itself only if its own vote is enough to win the election.
  const durability = createDurability((envelope) =>
    envelope.message.to === self ? send(eventOf(envelope.message, clock.monotonic())) : ports.outbox(envelope),
  );
  const proposals = createProposals(clock, propose);
  const changes = createChanges(clock);
  const measured = createMeasuredConditions();
  const answerTimeoutMs = () =>
    limits.raft.answerTimeouts * (options.electionMaxMs + replySlackMs(context().conditions));
  const transfers = createTransfers(group, clock, answerTimeoutMs);
  const reads = createPendingReads(
    clock,
    ports.random.integer(1, 0xffff_ffff),
    () => applier.applied,
    (read) => send({ type: 'read', read, at: clock.monotonic() }),
    () => (leads() ? null : answerTimeoutMs()),
  );
  const sender = createEntrySender({
    group,
    log,
    out: ports.outbox,
    isCurrent: ({ term, prevIndex }) => context().term === term && leads() && prevIndex >= context().log.firstIndex - 1,
    onSent: ({ to, term }, lastIndex, bytes) =>
      send({ type: 'append.sent', peer: to, term, lastIndex, bytes, at: clock.monotonic() }),
    onError: ports.failed,
  });
  const applier = createApplier({
    group,
    from: start.position,
    state: start.stateIndex,
    log,
    clock,
    machine: ports.machine,
    onApplied: noteApplied,
    onError: ports.failed,
  });
  let stopped = false;
  /** The other brokers at the last beat. */
  let peerStates: BeatLinks['peers'];
  const carryOut = createCarryOut({
    group,
    log,
    clock,
    out: ports.outbox,
    durability,
    carried,
    sender,
    applier,
    proposals,
    changes,
    transfers,
    reads,
    snapshots: () => snapshots,
    context: () => context(),
    otherLeader,
    notLeading: createNotLeading(group, otherLeader),
    synced: (end) => send({ type: 'log.synced', ...end, at: clock.monotonic() }),
    wrote: measured.wrote,
    isStopped: () => stopped,
    warn: ports.warn,
  });
  /** False only during the chart's first step, which has no effects. */
  let started = false;

  const chart = runMachine<typeof raftMachine, RaftEffect>(ports.chart ?? raftMachine, {
    id: `${self}/raft/${group}`,
    kind: 'raft',
    input: inputFor(ports, recovered, start),
    decisions: ports.chart === undefined ? raftDecisions : undefined,
    clock,
    inspector: ports.inspector,
    timerFields: () => ({ link: link() }),
    onEffect: (effect, event) => {
      if (started) updateStatus();
      carryOut.gather(effect, event);
    },
    onStep: (_snapshot, event) => {
      if (!started) return;
      updateStatus();
      carryOut.finish(event);
      publishStatus();
    },
  });
  started = true;
  // Record that entries may have been lost. This must be the first write, or the log would look complete after another restart.
  if (ports.intact === false && recovered.intact) log.write({ group, intact: false }, () => {});
  const context = () => chart.snapshot.context;
  const statusChanges = new BehaviorSubject<RaftStatus>(statusOf(chart.snapshot, applier.applied));
  const send = (event: RaftEvent) => chart.send(event);
  const { saved } = ports.machine;
  const snapshots =
    ports.snapshots === undefined || saved === undefined
      ? null
      : createGroupSnapshots({
          ...ports.snapshots,
          group,
          clock,
          state: saved,
          applier,
          context,
          send,
          restored: reportApplied,
          failed: ports.failed,
        });

  function noteApplied(entries: readonly LogEntry[]): void {
    const leader = otherLeader();
    for (const { index, term } of entries) {
      proposals.applied(index, term, leader);
      changes.applied(index, term, leader);
    }
    reportApplied();
    snapshots?.applied(entries);
  }

  function reportApplied(): void {
    updateStatus();
    send({ type: 'applied', index: applier.applied, at: clock.monotonic() });
    reads.answerApplied();
  }

  /** Turns a message of a peer into an event of the chart. */
  function receive({ message, entries }: RaftEnvelope): void {
    if (message.to !== self) return;
    // A vote request or an append may come from a member that is not known yet, but a reply may not.
    if (REPLIES.has(message.type) && !context().peers.includes(message.from)) return;
    const at = clock.monotonic();
    if (message.type === 'vote' || message.type === 'preVote') return send({ at, link: link(), ...message });
    if (message.type === 'append') {
      const event = appendEvent(message, at, configurationsIn(message, entries));
      carried.carry(event, entries);
      send(event);
    } else if (message.type === 'installSnapshot')
      send({
        at,
        snapshotIndex: snapshots?.newestIndex() ?? 0,
        snapshotConfiguration: snapshots?.newestConfiguration(),
        ...message,
      });
    else send(eventOf(message, at));
  }

  // ---------------------------------------------------------------- requests

  function propose({ ticket, payloads, bytes }: Batch): void {
    send({ type: 'propose', ticket, count: payloads.length, bytes, at: clock.monotonic() });
  }

  /**
   * Checks the reasons to refuse a proposal that the statechart cannot see. A member that does not lead skips the checks of the disk,
   * so that the caller learns which broker leads.
   */
  function refusalFor(payload: Uint8Array): Refusal | null {
    if (stopped) return 'stopped';
    if (payload.length > limits.raft.entryBytesMax) return 'tooLarge';
    if (!leads()) return null;
    if (log.full) return 'logFull';
    return log.pendingBytes > limits.raft.pendingWriteBytesMax ? 'uncommittedLimit' : null;
  }

  /** The state of the link to the leader's broker; undefined if no other member leads. */
  function link(): LinkState | undefined {
    const { leader, term, heardAt } = context();
    return leader === null || leader === self ? undefined : ports.link?.(leader, term, heardAt);
  }

  function leads(): boolean {
    return context().leadership !== null;
  }

  function otherLeader(): BrokerId | null {
    const { leader } = context();
    return leader === self ? null : leader;
  }

  // ---------------------------------------------------------------- status

  /** Called after each step and each change of the state machine. Keeps the same object if nothing has changed. */
  function updateStatus(): void {
    if (chart.snapshot === statusSnapshot && member.status.applied === applier.applied) return;
    statusSnapshot = chart.snapshot;
    member.status = statusOf(statusSnapshot, applier.applied);
  }

  function publishStatus(): void {
    const published = statusChanges.value;
    const { status } = member;
    const { leader, configuration } = status;
    if (
      published.term === status.term &&
      published.leader === leader &&
      published.role === status.role &&
      published.serving === status.serving &&
      published.configuration === configuration
    )
      return;
    if (published.configuration !== configuration) member.members = membersOf(configuration.configuration);
    statusChanges.next(status);
    transfers.leads(leader, self);
  }

  let statusSnapshot = chart.snapshot;
  // Plain fields instead of accessors: V8 turns an object literal with accessors into a slow dictionary.
  const member: RaftGroup & { status: RaftStatus; members: readonly BrokerId[] } = {
    id: group,
    members: membersOf(statusChanges.value.configuration.configuration),
    status: statusChanges.value,
    statusChanges,
    propose(payload, timeoutMs, done) {
      const refusal = refusalFor(payload);
      if (refusal === null) proposals.open(payload, timeoutMs, done);
      else proposals.refuse(done, refusal, otherLeader());
    },
    read: (done) => reads.ask(done),
    changeMembership(seen, target, timeoutMs, done) {
      const refusal = log.full && leads() ? 'logFull' : null;
      const begin = (ticket: number): void => {
        if (refusal !== null) changes.refused(ticket, refusal, '', otherLeader());
        else send({ type: 'changeMembership', ticket, seen, target, at: clock.monotonic() });
      };
      changes.open(timeoutMs, begin, done);
    },
    trust: () => send({ type: 'trusted', at: clock.monotonic() }),
    distrust: () => send({ type: 'distrusted', at: clock.monotonic() }),
    transfer(to, done) {
      const begin = (): void => {
        if (stopped) return;
        if (leads() && peerStates?.get(to)?.isFull === true) return transfers.ended(to, 'diskFull');
        send({ type: 'transfer', to, at: clock.monotonic() });
        if (to === self) transfers.ended(to, 'cancelled');
      };
      transfers.open(to, begin, (error) => done(to === self && leads() ? null : error));
    },
    beat(links) {
      const at = clock.monotonic();
      peerStates = links?.peers;
      const conditions = measured.changed(context(), links, log.full);
      if (conditions !== null) send({ type: 'measured', conditions, at });
      // Only leaders handle beats, and most groups are led by other brokers.
      if (!leads()) return;
      const beat = beatEvent(context(), links, at, log.busySince === null ? 0 : at - log.busySince);
      if (beat !== null) send(beat);
      const to = member.status.serving ? successorWithSpace(context(), peerStates, ports.random) : undefined;
      if (to !== undefined) send({ type: 'transfer', to, at });
    },
    isBehind: () => context().conditions.isBehind === true,
    keepsUp: (peer) => keepsUp(context(), peerStates, peer),
    claimTo(peer) {
      const { term, leadership } = context();
      const progress = leadership?.progress[peer];
      return progress === undefined ? null : { term, commit: progress.sentCommit };
    },
    follows(leader, term, commit) {
      const current = context();
      return current.intact && current.leader === leader && current.term === term && current.commit >= commit;
    },
    linkSilent(leader, term, lastHeardAt) {
      if (otherLeader() !== leader || context().term !== term) return;
      send({ type: 'link.silent', lastHeardAt, link: link(), at: clock.monotonic() });
    },
    peerClosed: (peer) => send({ type: 'peer.closed', peer, at: clock.monotonic() }),
    peerOpened: (peer) => send({ type: 'peer.opened', peer, at: clock.monotonic() }),
    snapshot(done) {
      if (snapshots === null) clock.defer(() => done(unavailable(`this broker takes no snapshots of ${group}`), 0));
      else snapshots.create(done);
    },
    compact() {
      if (!stopped) snapshots?.compact();
    },
    stop() {
      if (stopped) return;
      stopped = true;
      receiving.unsubscribe();
      snapshots?.stop();
      chart.stop();
      sender.stop();
      applier.stop();
      proposals.stop();
      changes.stop();
      transfers.stop();
      reads.stop();
      statusChanges.complete();
    },
  };
  const receiving = consume(ports.inbox, receive);
  return member;
}
