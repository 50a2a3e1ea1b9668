// Counts the processor time of each test file, with all processes below it. Without /proc, it counts nothing.
//
// The kernel adds the time of a process to its parent's when the parent has waited for it. Nobody waits for most processes of a browser,
// of Wine or of a machine. So this also reads the living processes now and then.
import { existsSync, readdirSync, readFileSync } from 'node:fs';

interface Process {
  readonly parent: number;
  readonly ownSeconds: number;
  /** Of the children that it has waited for. */
  readonly childrenSeconds: number;
}

export interface ProcessorMeter {
  /** Returns a function to call when this child has exited. That returns its seconds. */
  watch(pid: number): () => number;
}

/** /proc counts processor time in these ticks on every processor that Node.js supports. */
const TICKS_PER_SECOND = 100;
const EVERY_MS = 2_000;

function readProcess(pid: string): Process | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const secondsAt = (at: number) => (Number(fields[at]) + Number(fields[at + 1])) / TICKS_PER_SECOND;
    return { parent: Number(fields[1]), ownSeconds: secondsAt(11), childrenSeconds: secondsAt(13) };
  } catch {
    return null;
  }
}

/** Returns a function that sums the seconds of a process and of all that live below it now. */
function readTrees(): (pid: number) => number {
  const seconds = new Map<number, number>();
  const children = new Map<number, number[]>();
  for (const name of existsSync('/proc') ? readdirSync('/proc') : []) {
    const found = /^\d+$/.test(name) ? readProcess(name) : null;
    if (found === null) continue;
    seconds.set(Number(name), found.ownSeconds + found.childrenSeconds);
    children.set(found.parent, [...(children.get(found.parent) ?? []), Number(name)]);
  }
  const sum = (pid: number): number =>
    (children.get(pid) ?? []).reduce((all, child) => all + sum(child), seconds.get(pid) ?? 0);
  return sum;
}

export function createProcessorMeter(): ProcessorMeter {
  const trees = new Map<number, { seconds: number; lostSeconds: number }>();
  const ofExited = (): number => readProcess('self')?.childrenSeconds ?? 0;
  let counted = ofExited();

  // The sum of a tree falls only when processes end without being waited for.
  function note(pid: number, seconds: number): number {
    const before = trees.get(pid) ?? { seconds: 0, lostSeconds: 0 };
    const lostSeconds = before.lostSeconds + Math.max(0, before.seconds - seconds);
    trees.set(pid, { seconds, lostSeconds });
    return seconds + lostSeconds;
  }

  setInterval(() => {
    const sum = readTrees();
    for (const pid of trees.keys()) note(pid, sum(pid));
  }, EVERY_MS).unref();

  return {
    watch(pid) {
      note(pid, 0);
      return () => {
        const before = counted;
        counted = ofExited();
        const seconds = note(pid, counted - before);
        trees.delete(pid);
        return seconds;
      };
    },
  };
}
