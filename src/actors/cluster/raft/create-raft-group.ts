// One member of a Raft group: the actor that replicates a log, such as the rows of a shard. Its chart (machines/raft) does no I/O:
// it returns effects, which this file carries out. It sees the indexes and terms of entries, and never their data.
//
//   messages of other members ─┐                              ┌─▶ one write to the log ─▶ synced ─▶ messages that waited for the disk
//   proposals, reads ──────────┼─▶ inbox ─▶ chart ─▶ effects ─┼─▶ messages that leave at once
//   heartbeats of brokers ─────┤                              ├─▶ committed entries ─▶ replicated state ─▶ answers to the callers
//   synced, applied ───────────┘                              └─▶ refusals
//
// When the leader dies, the followers miss its heartbeats and elect a member that has every committed entry. A row is acknowledged only
// after its entry is committed, which means that a majority has it on disk, so no acknowledged row is lost. Any other entry is either
// committed by the new leader or overwritten (`truncate`). The broker that took its rows from the agent sends them to the new leader. If that
// broker has died, too, the agent sends them to another, because it keeps each row until it is acknowledged. The shard drops those that it has.
//
// machines/raft/effects.ts has the rules that the effects must follow.
import { BehaviorSubject } from 'rxjs';
import type { RaftEffect } from '../../../machines/raft/effects.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import { membersOf } from '../../../machines/raft/membership.ts';
import { raftMachine } from '../../../machines/raft/raft-machine.ts';
import { raftDecisions } from '../../../machines/raft/vocabulary.ts';
import { Channel, consume } from '../../../streams/channel.ts';
import { type EffectTable, fromTable } from '../../../streams/charts/effect-table.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { type Beats, createBeats } from './beats.ts';
import { createCarriedEntries } from './carried-entries.ts';
import { createCarryOut } from './carry-out.ts';
import { inputFor } from './chart-input.ts';
import { type ChartView, createChartView } from './chart-view.ts';
import { createLogWriter } from './log-writer.ts';
import { createMessageReceiver } from './message-event.ts';
import { checkRaftOptions } from './options.ts';
import type { RaftGroup, RaftGroupPorts, RaftStatus } from './raft-group.ts';
import { createReplica, type Replica } from './replica.ts';
import { createRequests, type Requests } from './requests.ts';
import { startFrom } from './start.ts';
import { keepStatus, type StatusFields, statusOf } from './status.ts';

/**
 * Starts this member from its newest snapshot and its log. Entries after the snapshot are applied again once they are known to be
 * committed.
 * @throws VedetteError INVALID_ARGUMENT if the options are not valid; DATA_LOSS if the log needs a snapshot, and the snapshots are missing,
 * or damaged with no other voter to repair them (start.ts).
 */
export function createRaftGroup(ports: RaftGroupPorts): RaftGroup {
  const { self, group, clock, log } = ports;
  checkRaftOptions(ports.options);
  const { recovered, start } = recover(ports);
  let stopped = false;
  const view: ChartView = createChartView(ports, { snapshot: () => chart.snapshot, isStopped: () => stopped });
  const carried = createCarriedEntries();

  // The inbox, and what feeds it.
  const inbox = new Channel<RaftEvent>();
  // The heartbeats between brokers send `beat`, and `link.silent` when the leader is no longer heard.
  const beats = createBeats(ports, view, inbox);
  // This broker's callers send `propose`, `read`, `changeMembership` and `transfer`.
  const requests = createRequests(ports, view, inbox, { applied: () => replica.applier.applied, isFull: beats.isFull });
  // The parts that carry out effects report back, for example with `applied` and `log.synced`.
  const replica: Replica = createReplica(ports, view, inbox, { start, applied: requests.applied, advanced });
  const writer = createLogWriter(ports, view, inbox, { requests, carried, wrote: beats.wrote });
  const carryOut = createCarryOut(ports, view, inbox, { writer, applier: replica.applier });
  // The other members send messages, such as `append` and `vote`.
  const receive = createMessageReceiver(ports, view, inbox, { carried, snapshots: replica.snapshots });

  // The chart.
  const chart = runMachine<typeof raftMachine, RaftEffect>(ports.chart ?? raftMachine, {
    id: `${self}/raft/${group}`,
    kind: 'raft',
    inbox,
    input: inputFor(ports, recovered, start),
    decisions: ports.chart === undefined ? raftDecisions : undefined,
    clock,
    inspector: ports.inspector,
    timerFields: () => ({ link: view.leaderLink() }),
    onEffect: fromTable(effects()),
    onStep(_snapshot, event) {
      // The chart's first step has no event and no effects.
      if (event === null) return;
      carryOut.finishStep(event);
      status.publish();
    },
  });

  // The effects.
  function effects(): EffectTable<RaftEffect, RaftEvent> {
    return {
      // These are collected, and carried out at the end of the step: first the write, then the messages, then the commit.
      persist: ({ hard }) => writer.persist(hard),
      truncate: ({ after }) => writer.truncate(after),
      compact: ({ through, term }) => writer.compact(through, term),
      append: (params, event) => writer.append(params, event),
      markIntact: () => writer.markIntact(),
      markUncertain: () => writer.markUncertain(),
      send: (params) => carryOut.send(params),
      apply: ({ through }) => carryOut.apply(through),
      // These are carried out at once.
      restore: ({ base }) => replica.snapshots?.restore(base),
      sendSnapshot: ({ to, term }) => replica.snapshots?.send(to, term),
      answerReads: ({ reads, index }) => requests.reads.confirmed(reads, index),
      refuseReads: ({ reads }) => requests.reads.refused(reads, requests.notLeading()),
      refuseProposal: ({ ticket, reason }) => requests.proposals.refused(ticket, reason, view.otherLeader()),
      refuseChange: ({ ticket, reason, detail }) =>
        requests.changes.refused(ticket, reason, detail, view.otherLeader()),
      endTransfer: ({ to, reason }) => requests.transfers.ended(to, reason),
    };
  }

  /** The replicated state has advanced, by entries or by a snapshot. */
  function advanced(): void {
    status.update();
    inbox.next({ type: 'applied', index: replica.applier.applied, at: clock.monotonic() });
    requests.reads.answerApplied();
  }

  function stop(): void {
    if (stopped) return;
    stopped = true;
    receiving.unsubscribe();
    replica.stop();
    chart.stop();
    carryOut.stop();
    requests.stop();
    member.statusChanges.complete();
  }

  // If the broker has found its log damaged or outdated, record that entries may have been lost. This must be the first write,
  // or the log would look complete after another restart.
  if (ports.intact === false && recovered.intact) log.write({ group, intact: false }, () => {});
  const firstStatus = statusOf(chart.snapshot, replica.applier.applied);
  const member = memberOf(ports, firstStatus, inbox, { requests, beats, replica, stop });
  const status = keepStatus(member, chart, replica.applier, (leader) => requests.transfers.leads(leader, self));
  // A message may be waiting, so the member listens only when it is complete.
  const receiving = consume(ports.inbox, receive);
  return member;
}

function recover({ self, group, members, log, machine, snapshots, warn = () => {} }: RaftGroupPorts) {
  return startFrom({ self, group, members, log, saved: machine.saved, store: snapshots?.store, warn });
}

interface Parts {
  readonly requests: Requests;
  readonly beats: Beats;
  readonly replica: Replica;
  readonly stop: () => void;
}

/** The member as the rest of the broker sees it. raft-group.ts describes each method. */
function memberOf(
  { group, clock }: RaftGroupPorts,
  status: RaftStatus,
  inbox: Channel<RaftEvent>,
  { requests, beats, replica, stop }: Parts,
): RaftGroup & StatusFields {
  return {
    id: group,
    members: membersOf(status.configuration.configuration),
    status,
    statusChanges: new BehaviorSubject(status),
    propose: requests.propose,
    read: requests.reads.ask,
    changeMembership: requests.changeMembership,
    transfer: requests.transfer,
    trust: () => inbox.next({ type: 'trusted', at: clock.monotonic() }),
    distrust: () => inbox.next({ type: 'distrusted', at: clock.monotonic() }),
    peerClosed: (peer) => inbox.next({ type: 'peer.closed', peer, at: clock.monotonic() }),
    peerOpened: (peer) => inbox.next({ type: 'peer.opened', peer, at: clock.monotonic() }),
    beat: beats.beat,
    isBehind: beats.isBehind,
    keepsUp: beats.keepsUp,
    claimTo: beats.claimTo,
    follows: beats.follows,
    linkSilent: beats.linkSilent,
    snapshot: replica.snapshot,
    compact: replica.compact,
    stop,
  };
}
