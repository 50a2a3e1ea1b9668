// Makes a failing life smaller: first with fewer faults, then with a tidier workload and a simpler cluster.
import { fewer } from '../sim/fuzz/shrink.ts';
import type { Life, Plain } from './draw-life.ts';

/** Each of these is tried once. Undefined leaves the field out. */
const SIMPLER: readonly (readonly ['cluster' | 'simulation' | 'workload', Plain])[] = [
  ['workload', { exporters: undefined }],
  ['workload', { exporters: 1 }],
  ['workload', { hosts: 1 }],
  ['workload', { metrics: 1 }],
  ['workload', { past: undefined, 'past-every': undefined }],
  ['cluster', { brokers: 1, replicas: 1 }],
  ['cluster', { shards: 1 }],
  ['cluster', { storage: undefined }],
  ['cluster', { config: undefined }],
  ['simulation', { 'log-bytes': undefined }],
  ['simulation', { start: undefined }],
];

const DESTROYS: readonly unknown[] = ['wipe', 'corrupt', 'torn-write'];

/** Yields smaller lives, and is told whether each fails in the same way. Returns the smallest one that does. */
export function* smallerLives(start: Life): Generator<Life, Life, boolean> {
  let life = start;

  function* withFewer<T>(items: readonly T[], build: (items: readonly T[]) => Life): Generator<Life, void, boolean> {
    life = build(yield* fewer(items, build));
  }
  const fewerSteps = () => withFewer(life.steps, (steps) => ({ ...life, steps }));

  yield* fewerSteps();
  for (const [part, change] of SIMPLER) {
    const isSame = Object.entries(change).every(([name, value]) => life[part][name] === value);
    const isMore = 'exporters' in change && life.workload['exporters'] === undefined;
    // The loss of the only disk would fail for a reason of its own.
    const isFatal = 'replicas' in change && life.steps.some(({ fault, kind }) => DESTROYS.includes(kind ?? fault));
    const simpler = { ...life, [part]: { ...life[part], ...change } };
    if (!isSame && !isMore && !isFatal && (yield simpler)) life = simpler;
  }
  yield* withFewer(life.workload.untidy, (untidy) => ({ ...life, workload: { ...life.workload, untidy } }));
  yield* fewerSteps();
  return life;
}
