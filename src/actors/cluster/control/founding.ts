// Founding of a cluster by its founders, the brokers named in --peers. A founder with an empty disk cannot tell by itself whether the disk
// is new, or whether the cluster exists and this broker lost its data. So it asks the other founders.
//
//   all founders are connected, and after three more rounds of dialling no broker knows of a cluster
//        ──▶ the cluster is founded: nothing was ever acknowledged, so the storage of all groups is intact
//   after 10 s a majority is connected, no broker knows of a cluster, and the others do not answer
//        ──▶ the cluster is founded, with a warning that names the missing founders
//   another broker knows of a cluster
//        ──▶ this broker lost its disk, and the leaders repair it, group by group (machines/raft/repair.ts)
//
// Invariants
//   1. A group without any data starts as uncertain: it does not vote until one of these cases applies. So a cluster gets its id only
//      after its founders have met.
//   2. A broker that knows of a cluster treats its empty disk as lost, never as new.
//   3. Even if no founder knows of a cluster, there may be one that has grown, and whose founders all lost their disks. They do not know
//      the other members, but those know them, and dial several times during the wait.
//   4. All founders wait from when the last of them connected, so they finish together. One that finished later would hear of the new
//      cluster, and conclude that it lost its disk.
import type { BrokerId, ClusterId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Peers } from '../peers/peers.ts';

const { foundersRounds, foundersTimeoutMs, foundersLogMs } = limits.control;
/** A round of dialling: in this time, every broker tries at least once to connect to the members that it misses. */
const ROUND: Millis = limits.peers.redialMaxMs;

export type Verdict = 'founded' | 'foundedWithout' | 'waits' | 'lost';

/**
 * @param heard the cluster id that each connected broker reported; '' for none.
 * @param rounds the rounds of dialling since the start, or since another founder connected.
 */
export function foundingVerdict(
  founders: readonly BrokerId[],
  self: BrokerId,
  heard: ReadonlyMap<BrokerId, ClusterId | ''>,
  waitedMs: Millis,
  rounds: number,
): Verdict {
  if ([...heard.values()].some((cluster) => cluster !== '')) return 'lost';
  const met = founders.filter((id) => id === self || heard.has(id)).length;
  if (met === founders.length) return rounds >= foundersRounds ? 'founded' : 'waits';
  const isStillWaiting = waitedMs < foundersTimeoutMs;
  return !isStillWaiting && met * 2 > founders.length ? 'foundedWithout' : 'waits';
}

export interface FoundingPorts {
  readonly self: BrokerId;
  readonly founders: readonly BrokerId[];
  /** '' until this broker knows its cluster. */
  readonly cluster: () => ClusterId | '';
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly clock: Clock;
  /** Marks the storage of all groups intact: they have lost nothing that they acknowledged, so they may vote. */
  readonly trust: () => void;
  readonly say: (message: string) => void;
  readonly warn: (message: string) => void;
}

export function watchFounding(ports: FoundingPorts): { stop(): void } {
  const { self, founders, cluster, peers, clock, trust, say, warn } = ports;
  const startedAt = clock.monotonic();
  const met = new Set<BrokerId>();
  let isOver = !founders.includes(self);
  // Counts rounds instead of time: after a pause of this process, the time may be up before it has read the messages that arrived.
  let rounds = 0;
  let roundTimer = clock.after(ROUND, nextRound);
  let timeoutTimer = clock.after(foundersTimeoutMs, decide);
  const logTimer = clock.after(foundersLogMs, decide);
  let waitingFor = '';
  const subscription = consume(peers.changes, decide);
  clock.defer(decide);

  function meet(heard: ReadonlyMap<BrokerId, unknown>): void {
    const before = met.size;
    for (const id of founders) if (heard.has(id)) met.add(id);
    if (met.size === before) return;
    rounds = 0;
    roundTimer.cancel();
    roundTimer = clock.after(ROUND, nextRound);
  }

  function nextRound(): void {
    rounds++;
    if (rounds < foundersRounds) roundTimer = clock.after(ROUND, nextRound);
    decide();
  }

  function decide(): void {
    if (isOver) return;
    const heard = new Map(
      peers.views.flatMap(({ id, cluster: reported }) => (reported === null ? [] : [[id, reported] as const])),
    );
    meet(heard);
    const verdict =
      cluster() === '' ? foundingVerdict(founders, self, heard, clock.monotonic() - startedAt, rounds) : 'lost';
    if (verdict === 'waits') return logMissing(heard);
    if (verdict === 'foundedWithout' && isRefused()) {
      timeoutTimer.cancel();
      timeoutTimer = clock.after(ROUND, decide);
      return;
    }
    stop();
    if (verdict === 'lost') return;
    const missing = founders.filter((id) => id !== self && !heard.has(id));
    if (verdict === 'foundedWithout')
      warn(
        `founded a new cluster without ${missing.join(', ')}: no answer for ${foundersTimeoutMs / 1000} s. Data of an older cluster on these brokers is not included`,
      );
    trust();
  }

  /** Once `foundersLogMs` has passed, logs the missing founders whenever the list changes. */
  function logMissing(heard: ReadonlyMap<BrokerId, unknown>): void {
    if (clock.monotonic() - startedAt < foundersLogMs) return;
    const missing = peers.views.filter(({ id }) => founders.includes(id) && !heard.has(id));
    const names = missing.map(({ id, grpcAddress }) => `${id} (${grpcAddress})`).join(', ');
    if (names !== '' && names !== waitingFor) say(`to create the cluster, ${self} waits for ${names}`);
    waitingFor = names;
  }

  /**
   * A founder that refuses this broker may know of a cluster that was recovered under another id, or continued without this broker. Then
   * no new cluster is founded. The refusal was logged, and an operator has to resolve it.
   */
  function isRefused(): boolean {
    return peers.views.some(({ id, refuses }) => refuses && founders.includes(id));
  }

  function stop(): void {
    isOver = true;
    subscription.unsubscribe();
    roundTimer.cancel();
    timeoutTimer.cancel();
    logTimer.cancel();
  }

  return { stop };
}
