// Keeps an import or a backfill from pushing other samples out of the history (history/history-room.ts).
import type { SampleRecord } from '../../../core/data/model/frame.ts';
import { fileBytesAtMost, isBackfill } from '../../../core/data/history/old-samples.ts';
import type { Refused } from '../../../core/data/protocols/refusals.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Clock, timeRange } from '../../../streams/time/clock.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import { HistoryBusy, HistoryFull, type HistoryRoom } from '../history/history-room.ts';
import { acceptedTimes } from '../ingest/batch-check.ts';
import type { SampleIntake, SampleIntakePorts } from './sample-intake.ts';

export interface OldSamplePorts {
  readonly config: () => ClusterConfig;
  readonly clock: Clock;
  /** Null if the broker keeps no history. */
  readonly room: Pick<HistoryRoom, 'admit'> | null;
  /** True if all samples need room in the history, and not only those of a backfill. */
  readonly isImport?: boolean;
}

const { pastMaxMs } = limits.frames;
/** Samples that were not old when they were read do not become so while they wait. */
const WAIT_MS = 10 * 60_000;

/** Calls `store`. If some of the samples are old, it asks for room first. @throws like `HistoryRoom.admit`. */
export function withRoom<T>(
  { room, isImport, clock }: OldSamplePorts,
  records: readonly SampleRecord[],
  store: () => Promise<T>,
): Promise<T> {
  if (room === null) return store();
  const readAtMs = timeRange(clock).earliestMs - WAIT_MS;
  const isOld = isImport === true || records.some(({ times }) => isBackfill(times[0] ?? readAtMs, readAtMs));
  return isOld ? room.admit(fileBytesAtMost(records), store) : store();
}

/** If the history is full, only the old samples of a request are rejected. If they have to wait, the others are stored before the sender is told so. */
export const refusingBackfill =
  (intake: SampleIntake, ports: OldSamplePorts & Pick<SampleIntakePorts, 'refused'>): SampleIntake['write'] =>
  (request, caller) => {
    const refusals: Refused[] = [];
    const refused = (one: Refused) => refusals.push(one);
    async function withoutOld(error: unknown) {
      if (!(error instanceof HistoryFull || error instanceof HistoryBusy)) throw error;
      refusals.length = 0;
      const times = acceptedTimes(ports.clock, { ...ports.config(), 'frames.pastMaxMs': pastMaxMs });
      const why = (one: Refused) =>
        one.cause === 'too-old' ? { ...one, reason: `of a backfill: ${error.message}` } : one;
      // A sender that is told to wait sends all again, so nothing is lost yet.
      const response = await intake.write(request, caller, {
        times,
        refused: (one) => error instanceof HistoryFull && refused(why(one)),
      });
      if (error instanceof HistoryBusy) throw error;
      return { ...response, reason: error.message };
    }
    return intake
      .write(request, caller, { refused })
      .catch(withoutOld)
      .finally(() => refusals.forEach((one) => ports.refused?.(one)));
  };
