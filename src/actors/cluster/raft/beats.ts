// A Raft member's side of the heartbeats between brokers (peers/broker-heartbeats.ts), which stand in for the group's own while it is idle.
// It answers their questions from the chart, and sends the chart `beat`, `measured` and `link.silent`. A leader whose disk is full also
// gets `transfer`.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import type { RaftEvent } from '../../../machines/raft/events.ts';
import type { Channel } from '../../../streams/channel.ts';
import { beatEvent } from './beat-event.ts';
import type { ChartView } from './chart-view.ts';
import { createMeasuredConditions } from './measured-conditions.ts';
import type { BeatLinks, RaftGroup, RaftGroupPorts } from './raft-group.ts';
import { keepsUp, successorWithSpace } from './successors.ts';

export interface Beats
  extends Required<Pick<RaftGroup, 'beat' | 'isBehind' | 'keepsUp' | 'claimTo' | 'follows' | 'linkSilent'>> {
  /** True if the disk of this peer was full at the last beat. */
  readonly isFull: (peer: BrokerId) => boolean;
  /** A write was requested at `beganAt`, and became durable at `at`. The next beat tells the chart if the disk has become slow. */
  readonly wrote: (beganAt: Millis, at: Millis) => void;
}

export function createBeats(
  { clock, log, random }: Pick<RaftGroupPorts, 'clock' | 'log' | 'random'>,
  view: ChartView,
  inbox: Channel<RaftEvent>,
): Beats {
  const { context } = view;
  const measured = createMeasuredConditions();
  /** The other brokers at the last beat. */
  let peerStates: BeatLinks['peers'];

  return {
    beat(links) {
      const at = clock.monotonic();
      peerStates = links?.peers;
      const conditions = measured.changed(context(), links, log.full);
      if (conditions !== null) inbox.next({ type: 'measured', conditions, at });
      // Only leaders handle beats, and most groups are led by other brokers.
      if (!view.leads()) return;
      const beat = beatEvent(context(), links, at, log.busySince === null ? 0 : at - log.busySince);
      if (beat !== null) inbox.next(beat);
      const to = view.serves() ? successorWithSpace(context(), peerStates, random) : undefined;
      if (to !== undefined) inbox.next({ type: 'transfer', to, at });
    },
    linkSilent(leader, term, lastHeardAt) {
      if (view.otherLeader() !== leader || context().term !== term) return;
      inbox.next({ type: 'link.silent', lastHeardAt, link: view.leaderLink(), at: clock.monotonic() });
    },
    claimTo(peer) {
      const { term, leadership } = context();
      const progress = leadership?.progress[peer];
      return progress === undefined ? null : { term, commit: progress.sentCommit };
    },
    follows(leader, term, commit) {
      const current = context();
      return current.intact && current.leader === leader && current.term === term && current.commit >= commit;
    },
    isBehind: () => context().conditions.isBehind === true,
    keepsUp: (peer) => keepsUp(context(), peerStates, peer),
    isFull: (peer) => peerStates?.get(peer)?.isFull === true,
    wrote: measured.wrote,
  };
}
