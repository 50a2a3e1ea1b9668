// Runs seeds of the simulator of Raft groups, or of random lives.
import * as assert from 'uvu/assert';
import { fuzzAll } from '../../scenarios/engine/sim/fuzz/fuzz-pool.ts';

interface Seeds {
  readonly first: number;
  readonly last: number;
  readonly isWorld: boolean;
  readonly jobs: number;
}

/** For a failing seed, the smallest run is printed as a scenario file. */
export async function assertSeedsPass({ first, last, isWorld, jobs }: Seeds): Promise<void> {
  let ran = 0;
  const failures: string[] = [];
  await fuzzAll({
    first,
    last,
    jobs,
    // A life takes seconds, so it is shrunk only a little.
    options: { isWorld, bug: null, shrinkRuns: isWorld ? 6 : 200 },
    done({ failure, seed, counts }) {
      if (Object.values(counts).some((count) => count > 0)) ran++;
      if (failure !== null) failures.push(`seed ${seed}: ${failure.message}\n${failure.scenario}`);
    },
    shrinking() {},
  });
  assert.is(failures.length, 0, failures.join('\n'));
  assert.is(ran, last - first + 1, 'every seed has done something');
}
