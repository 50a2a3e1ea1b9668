// Divides a broker's memory between the rows of agents and the series of other programs. Each may take what the other does not use, and is
// sure of half.
import { limits } from '../../../core/base/limits.ts';
import { apart, finerSizeText } from '../../../core/base/text/rounding.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { SchemaCache } from './schemas.ts';
import { SeriesMemory } from './series/series-memory.ts';
import { createWindowBudget, type WindowBudget } from './window/window-budget.ts';

export interface SharedMemory {
  readonly budget: WindowBudget;
  readonly seriesMemory: SeriesMemory;
  stop(): void;
}

export interface SharedMemoryPorts {
  /** The bytes for both, as they are configured. */
  readonly memoryBytes: () => number;
  /** Lowers that while the machine is short of memory. */
  readonly allowed: (bytes: number) => number;
  readonly schemas: Pick<SchemaCache, 'forgetIdle'>;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

const { tidyEveryMs, warnBytesMin } = limits.series;

export function shareMemory({ memoryBytes, allowed, schemas, clock, warn }: SharedMemoryPorts): SharedMemory {
  const limit = () => allowed(memoryBytes());
  const beside = (otherBytes: number): number => Math.max(limit() - otherBytes, limit() / 2);
  const budget: WindowBudget = createWindowBudget(() => beside(seriesMemory.bytes));
  const seriesMemory: SeriesMemory = new SeriesMemory(() => beside(budget.used));
  let wasOver = false;

  const timer = repeat(clock, tidyEveryMs, () => {
    schemas.forgetIdle();
    const { fixedBytes, series } = seriesMemory;
    const isOver = fixedBytes > Math.max(memoryBytes(), warnBytesMin);
    if (isOver && !wasOver) {
      const [taken, allowed] = apart(fixedBytes, memoryBytes(), finerSizeText);
      warn(
        `${series} series take ${taken} without their samples, which is more than --memory (${allowed}), so queries must read files. Raise --memory, or lower series.perBrokerMax`,
      );
    }
    wasOver = isOver;
  });

  return { budget, seriesMemory, stop: () => timer.cancel() };
}
