// Copies the rows of all shards that this broker leads to another system, such as Redis. Each shard has a writer while this broker leads it.
import type { ClusterId, Millis, ShardId, Term } from '../../../core/base/ids.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Directory } from './directory.ts';
import type { ShardReaders } from './shard-readers.ts';
import type { Shard } from './shard.ts';

/** Copies the rows of one shard. */
export interface LedShardWriter {
  readonly shard: Shard;
  /** The term in which this broker leads the shard. Each term has a new writer. */
  readonly term: Term;
  /** The reason why rows cannot be written; '' if there is no problem. */
  readonly problem: string;
  /** The age of the oldest log entry that is not written yet; 0 if all are. */
  readonly lagMs: Millis;
  /** False until the writer has found that entry. `lagMs` may then be far too low. */
  readonly isLagKnown: boolean;
  readonly rows: number;
  /** Called when the shard has new entries. */
  wake(): void;
  /** Called periodically, for work that does not wait for new entries. */
  poll(): void;
  stop(): void;
}

export interface ShardWritersPorts<Writer> {
  readonly directory: Pick<Directory, 'self' | 'clusterId' | 'shards' | 'changes'>;
  readonly readers: ShardReaders;
  readonly clock: Clock;
  readonly pollMs: Millis;
  /** True while a restored cluster may be a trial. No shard has a writer then, so each continues later from its position. */
  readonly isHeld?: () => boolean;
  readonly open: (shard: Shard, cluster: ClusterId) => Writer;
}

export interface ShardWriters<Writer> {
  /** The reason why the rows of a shard cannot be written; '' if there is no problem. */
  problem(): string;
  /** The age of the oldest log entry that is not written yet; 0 if all are. */
  lagMs(): Millis;
  /** False if `lagMs` may be far too low, as after a change of leader. */
  isLagKnown(): boolean;
  /** The number of rows written since the start. */
  rows(): number;
  /** The writer of a shard that this broker leads. */
  writerOf(shard: ShardId): Writer | undefined;
  stop(): void;
}

export function createShardWriters<Writer extends LedShardWriter>({
  directory,
  readers,
  clock,
  pollMs,
  open,
  isHeld = () => false,
}: ShardWritersPorts<Writer>): ShardWriters<Writer> {
  const writers = new Map<ShardId, Writer>();
  let rowsOfClosedWriters = 0;

  const mayWrite = ({ raft }: Shard): boolean => raft.status.role === 'leader' && raft.status.serving && !isHeld();
  const isCurrent = (id: ShardId, { shard, term }: Writer): boolean =>
    directory.shards.get(id) === shard && mayWrite(shard) && shard.raft.status.term === term;

  function drop(id: ShardId, writer: Writer): void {
    writer.stop();
    writers.delete(id);
    rowsOfClosedWriters += writer.rows;
  }

  function updateWriters(): void {
    const { clusterId: cluster, shards } = directory;
    if (cluster === null) return;
    for (const [id, writer] of writers) if (!isCurrent(id, writer)) drop(id, writer);
    for (const [id, shard] of shards) if (!writers.has(id) && mayWrite(shard)) writers.set(id, open(shard, cluster));
  }

  const subscription = consume(directory.changes, updateWriters);
  const unlisten = readers.onNewEntries((shards) => {
    for (const id of shards) writers.get(id)?.wake();
  });
  const timer = repeat(clock, pollMs, () => {
    updateWriters();
    for (const writer of writers.values()) writer.poll();
  });
  updateWriters();

  return {
    problem: () => [...writers.values()].find(({ problem }) => problem !== '')?.problem ?? '',
    lagMs: () => Math.max(0, ...[...writers.values()].map(({ lagMs }) => lagMs)),
    isLagKnown: () =>
      [...directory.shards].every(([id, { raft }]) => raft.status.role !== 'leader' || writers.get(id)?.isLagKnown),
    rows: () => [...writers.values()].reduce((sum, writer) => sum + writer.rows, rowsOfClosedWriters),
    writerOf: (shard) => writers.get(shard),
    stop() {
      subscription.unsubscribe();
      unlisten();
      timer.cancel();
      for (const [id, writer] of [...writers]) drop(id, writer);
    },
  };
}
