// Frees the memory of series and schemas that a shard no longer uses. A round does only a part of the work, so that it does not block the
// event loop. If work is left, the next round follows after a short pause.
import type { LogIndex } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { Filing } from './filing.ts';
import type { ShardState } from './shard-state.ts';

interface Sweeper {
  /** Does nothing if `soon` has started it already. */
  start(): void;
  /** Brings the next round forward. */
  soon(): void;
  stop(): void;
}

interface SweeperPorts {
  readonly state: Pick<ShardState, 'series' | 'schemas' | 'hosts' | 'appliedIndex'>;
  readonly filing: Pick<Filing, 'storedBeforeMs' | 'inFilesBeforeMs'>;
  /** The oldest entry in the log. */
  readonly firstIndex: () => LogIndex;
  readonly clock: Clock;
}

const { sweepEveryMs, sweepPauseMs } = limits.series;

export function createSweeper({ state, filing, firstIndex, clock }: SweeperPorts): Sweeper {
  let timer: Timer | null = null;

  function sweep(): void {
    const { series, schemas, hosts } = state;
    const now = clock.monotonic();
    schemas.forgetUnused(state.appliedIndex, firstIndex());
    const hasMore = series.sweep(now, filing.storedBeforeMs()) || schemas.packIdle(now);
    series.dropHosts((host) => hosts.records.has(host), filing.inFilesBeforeMs());
    series.countSchemas(schemas.packedBytes());
    timer = clock.after(hasMore ? sweepPauseMs : sweepEveryMs, sweep);
  }

  return {
    start() {
      timer ??= clock.after(sweepEveryMs, sweep);
    },
    soon() {
      timer?.cancel();
      timer = clock.after(sweepPauseMs, sweep);
    },
    stop: () => timer?.cancel(),
  };
}
