// Decides which test files run at the same time. Files with real servers mostly wait, and simulations only compute. So both kinds run together:
//
//   in real time    one for each core, and more while their recorded times leave room. One that runs alone comes first.
//   simulations     one for each core, in the time that the others leave.
//
// Within each kind, the longest file that fits starts first, so that none runs by itself at the end.
import type { Times } from './times.ts';

export interface Job extends Times {
  /** It runs on virtual time, so a lack of processor time cannot make it fail. */
  readonly isSimulation: boolean;
  /** Only simulations may run beside it. */
  readonly runsAlone: boolean;
}

/** Returns true if the job may start beside those that run. */
export type Fits = (job: Job, running: readonly Job[]) => boolean;

/** The files in real time may use this part of the cores on average. The rest is for their peaks. */
const PLANNED_LOAD = 0.8;
/** Even a file that mostly waits has peaks, so none counts as less than this part of a core. */
const LEAST_SHARE = 0.25;

/**
 * The part of a core that a file needs on this machine. Either it takes as long as recorded, like a cluster that waits for an alert. Or it
 * waits as long, and computes between its waits. The larger share counts.
 */
function shareOf({ seconds, processorSeconds }: Job, slowness: number): number {
  if (processorSeconds >= seconds) return processorSeconds / seconds;
  const computing = processorSeconds * slowness;
  const shortest = Math.min(seconds, seconds - processorSeconds + computing);
  return Math.max(LEAST_SHARE, Math.min(1, computing / shortest));
}

const disturbs = (job: Job, others: readonly Job[]): boolean =>
  others.length > 0 && [job, ...others].some(({ runsAlone }) => runsAlone);

/**
 * @param mostJobs the number of files that the memory holds.
 * @param slowness says how many times their recorded processor time the files take on this machine.
 */
export const fillCores =
  (cores: number, mostJobs: number, slowness = () => 1): Fits =>
  (job, running) => {
    const alike = running.filter(({ isSimulation }) => isSimulation === job.isSimulation);
    // Each kind has a place of its own. Otherwise a simulation that hangs could wait forever for the other files.
    if (alike.length === 0) return true;
    if (running.length >= mostJobs || disturbs(job, alike)) return false;
    if (alike.length < cores) return true;
    const load = [job, ...alike].reduce((sum, one) => sum + shareOf(one, slowness()), 0);
    return !job.isSimulation && load <= PLANNED_LOAD * cores;
  };

export const atMost =
  (jobs: number): Fits =>
  (job, running) =>
    running.length < jobs && !disturbs(job, running);

export async function runQueue<J extends Job>(
  jobs: readonly J[],
  fits: Fits,
  run: (job: J) => Promise<void>,
): Promise<void> {
  const waiting = jobs.toSorted((a, b) => Number(b.runsAlone) - Number(a.runsAlone) || b.seconds - a.seconds);
  const running = new Map<J, Promise<unknown>>();
  while (waiting.length + running.size > 0) {
    const job = waiting.find((one) => fits(one, [...running.keys()]));
    if (job === undefined) {
      await Promise.race(running.values());
      continue;
    }
    waiting.splice(waiting.indexOf(job), 1);
    const ended = run(job).then(() => running.delete(job));
    running.set(job, ended);
  }
}
