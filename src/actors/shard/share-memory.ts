// Divides a broker's memory between the rows of agents and the series of other programs. Each may take what the other does not use, and is
// sure of half.
import { SeriesMemory } from './series/series-memory.ts';
import { createWindowBudget, type WindowBudget } from './window/window-budget.ts';

/** @param limit returns the bytes for both. */
export function shareMemory(limit: () => number): {
  readonly budget: WindowBudget;
  readonly seriesMemory: SeriesMemory;
} {
  const beside = (otherBytes: number): number => Math.max(limit() - otherBytes, limit() / 2);
  const budget: WindowBudget = createWindowBudget(() => beside(seriesMemory.bytes));
  const seriesMemory: SeriesMemory = new SeriesMemory(() => beside(budget.used));
  return { budget, seriesMemory };
}
