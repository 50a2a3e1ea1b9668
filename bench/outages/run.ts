// One run of the benchmark, from the boot of its machines to the verdict.
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchFlags } from '../flags.ts';
import type { Host } from './case.ts';
import { raisePriority } from './install.ts';
import { judge, type Verdict } from './judge.ts';
import { type Lab, openLab } from './lab.ts';
import { EVERYTHING, type Message } from './messages.ts';
import { proveHealthy, runCase } from './proof.ts';
import { watchSharedMachine } from './shared-machine.ts';

export interface Outcome extends Verdict {
  /** The share of the time in which the processors were busy, while the cases ran. */
  readonly busyShare: number;
  /** Every message as its receiver got it. */
  readonly transcript: readonly Message[];
}

interface RunOptions extends Pick<BenchFlags, 'seconds' | 'directory'> {
  readonly prove: boolean;
  readonly priority: boolean;
}

export const WATCHED_SECONDS = 300;
/** vedette sees everything healthy for this long. */
const CALM_MS = 45_000;
/** What is usual for a site takes longer to learn. */
const CALM_WITH_VISITORS_MS = 120_000;
/** The causes are spread over one interval of the scrapes, so that the median does not depend on its phase. */
const SPREAD_MS = 15_000;
const PROGRESS_MS = 30_000;

export async function runOutages(
  planned: readonly Host[],
  { seconds, directory, prove, priority }: RunOptions,
  progress: (text: string) => void,
): Promise<Outcome> {
  const machine = watchSharedMachine();
  let lab: Lab | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    const opened = await openLab(planned, { directory, prove }, progress);
    lab = opened;
    if (priority && !prove) {
      await raisePriority(opened.server, 'broker');
      await Promise.all(opened.hosts.map(({ machine }) => raisePriority(machine, 'agent')));
    }
    await machine.readClock(opened.server);
    const { messages } = opened;
    const hosts = planned.flatMap(({ name }) => opened.hosts.filter((host) => host.name === name));
    const cases = hosts.flatMap((host, at) =>
      host.cases.map((one, index) => ({
        host,
        one,
        place: (index + (host.visited ? at / hosts.length : 0)) / host.cases.length,
      })),
    );
    const calmMs = hosts.some(({ visited }) => visited) ? CALM_WITH_VISITORS_MS : CALM_MS;

    progress(`proving that the things of ${cases.length} cases work`);
    await Promise.all([
      sleep(prove ? 0 : calmMs),
      ...cases.map(({ host, one, place }) => sleep(place * SPREAD_MS).then(() => proveHealthy(opened, host, one))),
    ]);

    progress(`causing them, and watching for ${seconds} s`);
    const beganMs = Date.now();
    const count = () => messages.filter(({ receiver }) => receiver === EVERYTHING).length;
    if (!prove) timer = setInterval(() => progress(`${count()} messages so far`), PROGRESS_MS);
    const trials = await Promise.all(
      cases.map(({ host, one, place }) => sleep(place * SPREAD_MS).then(() => runCase(opened, host, one, seconds))),
    );
    const verdict = judge(trials, messages, 1000 * seconds, machine.explains);
    return { ...verdict, busyShare: machine.busySince(beganMs), transcript: messages };
  } finally {
    clearInterval(timer);
    machine.stop();
    await lab?.stop();
  }
}
