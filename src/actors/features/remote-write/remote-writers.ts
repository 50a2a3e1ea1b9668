// Sends rows on to another system, such as VictoriaMetrics or Mimir (`vedette broker --remote-write URL`). Each broker sends the rows of the
// shards that it leads.
import type { ControlState } from '../../../core/features/control/control-state.ts';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import type { Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { filteredLabels, type WriteFilter } from '../../../core/data/protocols/encode-write-request.ts';
import { migratePosition } from '../../../core/migrations/positions.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { ControlChanges } from '../../cluster/control/create-admin-service.ts';
import { createShardWriters, type LedShardWriter, type ShardWritersPorts } from '../../cluster/shard/shard-writers.ts';
import { createRemoteWriter, type RemoteWriterPorts } from './remote-writer.ts';
import type { SendWriteRequest } from './request-sender.ts';
import type { SentPosition } from './sample-collector.ts';

/** Another system that accepts remote write. */
export interface RemoteWriteTarget {
  /** Its URL without a password. */
  readonly name: string;
  readonly send: SendWriteRequest;
  readonly filter?: WriteFilter;
}

export interface RemoteWritePorts
  extends Pick<ShardWritersPorts<LedShardWriter>, 'directory' | 'readers' | 'isHeld'>,
    Pick<RemoteWriterPorts, 'history' | 'caughtUp' | 'clock' | 'random' | 'inspector' | 'warn'> {
  readonly target: RemoteWriteTarget;
  readonly state: Pick<ControlState, 'documents'>;
  readonly change: ControlChanges['change'];
}

export interface RemoteWriteFigures {
  readonly rowsSent: number;
  /** The age of the oldest log entry that is not sent yet; 0 if all are, and NaN if it is not known. */
  readonly lagMs: number;
  /** True while requests fail, and for a minute after one was refused. */
  readonly isFailing: boolean;
}

export interface RemoteWrite {
  figures(): RemoteWriteFigures;
  stop(): void;
}

const REPORT_EVERY_MS = 1_000;
const FAILING_MS: Millis = 60_000;

export function createRemoteWrite({ target, state, change, ...ports }: RemoteWritePorts): RemoteWrite {
  const { directory, clock, warn } = ports;
  const nameOf = (shard: ShardId) => `${target.name} shard-${shard}`;
  const documentOf = (shard: ShardId) => state.documents.get('position', nameOf(shard));

  function savedPosition(shard: ShardId): SentPosition | null {
    const document = documentOf(shard);
    if (document === undefined) return null;
    return migratePosition(JSON.parse(document.body) as SentPosition | number);
  }

  const report = createProblemLog('saving the position of remote write', ports, LASTING_MS);

  function savePosition(shard: ShardId, position: SentPosition): void {
    const name = nameOf(shard);
    const version = documentOf(shard)?.version ?? 0;
    // If this fails, the next position is saved a few seconds later.
    const saving = change({ documentChanged: { kind: 'position', name, version, body: JSON.stringify(position) } });
    void saving.then(() => '', describeError).then(report);
  }

  /** The receiver's last request to wait. It holds for all shards. */
  let pause: { readonly until: Millis; readonly error: VedetteError } | null = null;
  let failedAt = Number.NEGATIVE_INFINITY;

  async function send(body: Uint8Array): ReturnType<SendWriteRequest> {
    if (pause !== null && clock.monotonic() < pause.until) throw pause.error;
    try {
      return await target.send(body);
    } catch (error) {
      failedAt = clock.monotonic();
      if (error instanceof VedetteError && error.retryAfterMs !== undefined) {
        const until = clock.monotonic() + Math.min(error.retryAfterMs, limits.remoteWrite.retryAfterMaxMs);
        if (until > (pause?.until ?? 0)) pause = { until, error };
      }
      throw error;
    }
  }

  const filtered = target.filter && filteredLabels(target.filter, createProblemLog('--remote-write-filter', ports));
  const writers = createShardWriters({
    ...ports,
    pollMs: limits.remoteWrite.savePositionMs,
    open: (shard) =>
      createRemoteWriter({
        ...ports,
        id: `${directory.self}/remote-write/shard-${shard.id}`,
        shard,
        send,
        filtered,
        savedPosition: () => savedPosition(shard.id),
        savePosition: (position) => savePosition(shard.id, position),
      }),
  });

  let reportedProblem = '';
  const reportTimer = repeat(clock, REPORT_EVERY_MS, () => {
    const problem = writers.problem();
    if (problem !== reportedProblem)
      warn(
        problem === ''
          ? `remote write to ${target.name} works again`
          : `remote write to ${target.name} fails, and will be tried again: ${problem}`,
      );
    reportedProblem = problem;
  });

  return {
    figures: () => ({
      rowsSent: writers.rows(),
      lagMs: writers.isLagKnown() ? writers.lagMs() : Number.NaN,
      isFailing: reportedProblem !== '' || clock.monotonic() - failedAt < FAILING_MS,
    }),
    stop() {
      reportTimer.cancel();
      writers.stop();
    },
  };
}
