// Runs seeds of the simulator of Raft groups, or of random lives.
import * as assert from 'uvu/assert';
import { fuzzAll } from '../../scenarios/engine/sim/fuzz/fuzz-pool.ts';
import { BUILT_IN_ROWS } from '../../src/core/alerts/inhibitions/built-in.ts';

interface Seeds {
  readonly first: number;
  readonly last: number;
  readonly isWorld: boolean;
  readonly jobs: number;
}

/** The model of a life expects every sample to be stored. test/sim/alerts/refused-samples.test.ts has these inhibitions. */
const ABOUT_REFUSALS = ['refused-scrape', 'lasting-refusal'];

/** For a failing seed, the smallest run is printed as a scenario file. Lives must also reach every built-in inhibition. */
export async function assertSeedsPass({ first, last, isWorld, jobs }: Seeds): Promise<void> {
  let ran = 0;
  const failures: string[] = [];
  const unreached = new Set(isWorld ? Object.keys(BUILT_IN_ROWS).filter((name) => !ABOUT_REFUSALS.includes(name)) : []);
  await fuzzAll({
    first,
    last,
    jobs,
    // A life takes seconds, so it is shrunk only a little.
    options: { isWorld, bug: null, shrinkRuns: isWorld ? 6 : 200 },
    done({ failure, seed, counts }) {
      if (Object.values(counts).some((count) => count > 0)) ran++;
      for (const name of Object.keys(counts)) unreached.delete(name);
      if (failure !== null) failures.push(`seed ${seed}: ${failure.message}\n${failure.scenario}`);
    },
    shrinking() {},
  });
  assert.is(failures.length, 0, failures.join('\n'));
  assert.is(ran, last - first + 1, 'every seed has done something');
  assert.equal([...unreached], [], 'no alerts have met in these built-in inhibitions: add them to draw-outages.ts');
}
