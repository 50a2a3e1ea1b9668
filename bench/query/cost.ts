// The processor time that work costs servers which also receive rows.
import type { ChildProcess } from 'node:child_process';
import { median } from '../flags.ts';
import { cpuSeconds, sleep } from '../support/children.ts';
import { now } from '../support/figures.ts';

/** Rows arrive each second, and the rules run every three. */
export const PERIOD_MS = 3_000;

/** Waits for a whole number of periods. */
async function watch(servers: readonly ChildProcess[], work: () => Promise<number>) {
  const usedMs = () => servers.reduce((sum, server) => sum + 1_000 * cpuSeconds(server), 0);
  const began = now();
  const before = usedMs();
  const count = await work();
  await sleep(PERIOD_MS - ((now() - began) % PERIOD_MS));
  return { count, cpuMs: usedMs() - before, wallMs: now() - began };
}

export interface Cost {
  /** The median of the rounds. */
  readonly cpuMs: number;
  /** What the servers use anyway varies from period to period. This is the median of those changes, in the same unit. */
  readonly noiseMs: number;
}

/**
 * The cost of one unit of work, without what the servers use anyway. That is measured for a period before and after each round.
 * Child processes do not count, because the one that writes files works in bursts.
 *
 * @param work returns the number of units that it has done.
 */
export async function costOf(
  servers: readonly ChildProcess[],
  rounds: number,
  work: () => Promise<number>,
): Promise<Cost> {
  async function idleCores(): Promise<number> {
    const { cpuMs, wallMs } = await watch(servers, async () => 0);
    return cpuMs / wallMs;
  }

  const costs: number[] = [];
  const noises: number[] = [];
  for (let before = await idleCores(); costs.length < rounds; ) {
    const { count, cpuMs, wallMs } = await watch(servers, work);
    const after = await idleCores();
    costs.push((cpuMs - ((before + after) / 2) * wallMs) / count);
    noises.push((Math.abs(after - before) * wallMs) / count);
    before = after;
  }
  return { cpuMs: median(costs), noiseMs: median(noises) };
}
