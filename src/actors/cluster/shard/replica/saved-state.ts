// Saves the state of a shard to snapshots, and restores it, when Raft asks for that. shard-snapshot.ts has the format.
import type { Subject } from 'rxjs';
import type { LogIndex } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { AppliedEntry } from '../../../../core/data/model/frame.ts';
import type { LogEntry } from '../../../base/stores/log/log-store.ts';
import type { Restoring, SavedState } from '../../raft/raft-group.ts';
import { createSeriesDecoder, encodeSeries, SERIES_FORMAT } from '../series/series-snapshot.ts';
import { SeriesStore } from '../series/series-store.ts';
import { createShardDecoder, encodeShard } from '../shard-snapshot.ts';
import { createHotWindow } from '../window/hot-window.ts';
import type { Filing } from './filing.ts';
import type { ShardState, ShardStatePorts } from './shard-state.ts';

export interface SavedStatePorts extends Omit<ShardStatePorts, 'clock'> {
  /** See `SavedState`. */
  readonly storedThrough?: () => LogIndex;
}

/** Where the readers of the log are told. See `Shard`. */
interface Readers {
  readonly applied: Subject<AppliedEntry>;
  readonly restored: Subject<void>;
}

function* inSequence(...all: Iterable<Uint8Array>[]): Iterable<Uint8Array> {
  for (const chunks of all) yield* chunks;
}

export function createSavedState(
  ports: SavedStatePorts,
  state: ShardState,
  filing: Filing,
  { applied, restored }: Readers,
): SavedState {
  /** The samples of other programs in the last snapshot. */
  let savedSamples = 0;

  /** The snapshot already includes this entry, but readers of the log have not seen it. */
  function replay(entry: LogEntry): void {
    state.advanceTo(entry.index);
    state.changes.noteEverything();
    if (entry.kind !== 'noop') applied.next(state.decode(entry));
  }

  function snapshot(): Iterable<Uint8Array> {
    const { horizonMs, chunkBytes } = limits.snapshots;
    const storedBeforeMs = filing.storedBeforeMs();
    // After a restart, most queries are for the newest rows. They come from memory even if they are stored elsewhere.
    const fromMs = Math.min(storedBeforeMs, state.lastStamp - horizonMs);
    return inSequence(
      // Packed rows would take seven times their memory here, so they are left out once they are stored.
      encodeShard(state.parts(), state.window.capture(fromMs, storedBeforeMs), chunkBytes),
      encodeSeries(state.series, fromMs, chunkBytes, (samples) => (savedSamples = samples)),
    );
  }

  function restore(): Restoring {
    const window = createHotWindow(ports.budget);
    const decoder = createShardDecoder(window, ports.schemas.intern);
    const series = new SeriesStore(ports.seriesMemory);
    const takeSeries = createSeriesDecoder(series);
    return {
      take: (chunk) => (chunk[0] === SERIES_FORMAT ? takeSeries(chunk) : decoder.take(chunk)),
      finish(position) {
        state.replace(decoder.parts(), window, series, position);
        restored.next();
      },
      abandon() {
        window.takeOver(createHotWindow(ports.budget));
        series.clear();
      },
    };
  }

  return {
    replay: (entries) => entries.forEach(replay),
    snapshot,
    restore,
    released: filing.released,
    storedThrough: () => ports.storedThrough?.() ?? 0,
    bytesUntilDue: () => savedSamples * limits.series.logBytesPerSavedSample,
  };
}
