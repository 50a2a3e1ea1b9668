// What a replica does only while it leads its shard. Every replica has these parts, and they begin and end with its leadership.
//
//   rows of agents ───────────────────────────────────────┐
//   heartbeats ─▶ states of hosts ────────────────────────┼─▶ proposer ─▶ Raft
//   applied samples ─▶ figures, jobs, records to drop ────┘
import { type Observable, Subscription } from 'rxjs';
import type { BrokerId, HostId, Millis, ShardId } from '../../../../core/base/ids.ts';
import { notDone, type Outcome } from '../../../../core/data/cluster/outcome.ts';
import type { AppliedEntry, HostChange } from '../../../../core/data/model/frame.ts';
import type { Feature } from '../../../../core/features/control/features.ts';
import type { LostTime } from '../../../../machines/host-session.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Inspector } from '../../../../streams/charts/inspector.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import type { RaftGroup } from '../../raft/raft-group.ts';
import { createFigureDeriver, type FigureDeriverPorts } from '../hosts/derive-figures.ts';
import { createRecordDropper, type RecordDropperPorts } from '../hosts/drop-records.ts';
import { createHostStates, type HostStates, type ShardHeartbeats } from '../hosts/host-states.ts';
import type { HostTable } from '../hosts/host-table.ts';
import { createJobWatcher } from '../hosts/watch-jobs.ts';
import { createProposer, type Proposer } from '../proposer.ts';
import type { SchemaCache } from '../schemas.ts';
import type { SeriesLimits } from '../series/series-limits.ts';
import type { Shard } from '../shard.ts';
import type { Tick } from '../tick.ts';
import type { Filing } from './filing.ts';
import type { ShardState } from './shard-state.ts';
import type { HostNames } from '../../../../core/features/names/host-names.ts';

interface LeaderDuties extends Pick<Shard, 'propose' | 'markTime' | 'forget'> {
  /** Follows the status of the Raft member from now on. */
  start(): void;
  /** Called when the records of these hosts were applied, before the samples of the same entry. */
  hostsApplied(changes: readonly HostChange[]): void;
  samplesApplied(entry: AppliedEntry): void;
  /** Called when the records of these hosts were removed. */
  hostsDropped(hosts: readonly HostId[]): void;
  counters(): Proposer['counters'];
  stop(): void;
}

export interface LeaderPorts extends Pick<RecordDropperPorts, 'filedHosts'>, Pick<FigureDeriverPorts, 'filedCounters'> {
  readonly id: ShardId;
  readonly self: BrokerId;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly seriesLimits: () => SeriesLimits;
  readonly names?: HostNames;
  readonly schemas: SchemaCache;
  readonly tick: Tick;
  readonly heartbeats: Observable<ShardHeartbeats>;
  /** The heartbeat interval of agents. */
  readonly heartbeatMs: () => Millis;
  readonly lostTime: () => LostTime;
  /** True once the cluster has turned on this format. */
  readonly hasFormat: (format: Feature) => boolean;
}

export function createLeaderDuties(
  ports: LeaderPorts,
  raft: RaftGroup,
  state: ShardState,
  filing: Filing,
): LeaderDuties {
  const { tick } = ports;
  const common = {
    ...ports,
    window: state.window,
    series: () => state.series,
    hosts: state.hosts.records,
    intern: ports.schemas.intern,
  };
  const proposer = createProposer({
    ...common,
    raft,
    schemas: state.schemas,
    isFilingBehind: filing.isBehind,
    lastStamp: () => state.lastStamp,
    appliedIndex: () => state.appliedIndex,
    beginsToDeleteByIndex: () => !state.hosts.deletesByIndex && ports.hasFormat('release-0.8'),
  });
  const { announce } = proposer;
  const hostStates = createHostStates({ ...common, announce });
  const figures = createFigureDeriver({
    ...common,
    propose: (proposal, done) => proposer.propose({ ...proposal, mayWait: tick.isOn() }, done),
  });
  const jobs = createJobWatcher({ ...common, announce });
  const dropper = createRecordDropper({
    ...common,
    table: state.hosts,
    inFilesBeforeMs: filing.inFilesBeforeMs,
    announce,
  });
  const following = new Subscription();
  /** What the parts were last told. */
  let isServing = false;

  function follow({ serving }: RaftGroup['status']): void {
    if (serving === isServing) return;
    isServing = serving;
    proposer.leadershipChanged();
    for (const part of [hostStates, figures, jobs, dropper]) part[isServing ? 'begin' : 'end']();
  }

  return {
    start: () => following.add(consume(raft.statusChanges, follow)),
    hostsApplied(changes) {
      for (const change of changes) hostStates.applied(change);
    },
    samplesApplied({ rows, samples, imported }) {
      hostStates.stored(rows);
      hostStates.storedSamples(samples);
      figures.stored(samples);
      jobs.stored(samples);
      if (samples.length > 0 || imported !== undefined) dropper.wake();
    },
    hostsDropped(hosts) {
      for (const host of hosts) hostStates.close(host);
    },
    propose(proposal, done) {
      if (proposal.mayWait === true) tick.noteRows();
      jobs.proposed(proposal);
      proposer.propose(proposal, done);
    },
    markTime() {
      // Readers of the log skip an entry without rows and hosts. So the entry repeats the record of a host.
      const [host] = state.hosts.records.keys();
      if (isServing && host !== undefined) announce({ host, isRepeated: true });
    },
    forget: createForget(ports, raft, state.hosts, hostStates, proposer),
    counters: () => proposer.counters,
    stop() {
      following.unsubscribe();
      hostStates.stop();
      for (const part of [figures, jobs, dropper]) part.end();
      proposer.stop();
    },
  };
}

/** Returns the function that deletes a host at the request of a user. */
function createForget(
  ports: LeaderPorts,
  raft: RaftGroup,
  hosts: HostTable,
  hostStates: HostStates,
  proposer: Proposer,
): Shard['forget'] {
  const { id, self, clock } = ports;

  /** @param isInFiles true if the host has no record, but samples in files. */
  function forget(host: HostId, done: (outcome: Outcome<unknown>) => void, isInFiles = false): void {
    const { serving: leads, leader } = raft.status;
    const refuse = (outcome: Outcome<unknown>) => clock.defer(() => done(outcome));
    if (!leads) return refuse(notDone('UNAVAILABLE', `${self} does not lead shard ${id}`, leader));
    if (!hosts.records.has(host) && !isInFiles) {
      return void ports.filedHosts().then((all) => {
        if (all?.includes(host)) forget(host, done, true);
        else if (all === null) refuse(notDone('UNAVAILABLE', `the history of shard ${id} cannot be read`));
        else refuse(notDone('NOT_FOUND', `there is no host ${JSON.stringify(host)}`));
      });
    }
    const state = hostStates.forget(host);
    if (state !== 'retired') {
      const message = `${host} is ${state}. Only offline hosts can be deleted; stop its agent first`;
      return refuse(notDone('FAILED_PRECONDITION', message));
    }
    const isDeleted = hosts.deletesByIndex || ports.hasFormat('release-0.8');
    proposer.propose({ rows: [], hosts: [{ host, state, ...(isDeleted && { isDeleted }) }] }, done);
  }

  return forget;
}
