// The search for the steps that a failure needs, with made-up runs.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withCauses } from '../../../scenarios/engine/batch/cause.ts';
import { scenario } from '../../../scenarios/engine/format/scenario.ts';
import { explanationOf, type Report } from '../../../scenarios/engine/run/report.ts';

const steps = [1, 2, 3].map((number) => ({ at: '1s', fault: 'crash', target: `broker-${number}` }));
const THREE_CRASHES = scenario.read({ name: 'x', steps, expect: [{ available: 1 }] }, []);

/** @param fails is told for each broker whether it crashes. */
async function causeIf(fails: (...crashes: boolean[]) => boolean): Promise<string> {
  function run(without: readonly number[]): Report {
    const isMet = !fails(...steps.map((_, at) => !without.includes(at)));
    const report: Partial<Report> = { expectations: [{ expectation: 'available', isMet, evidence: 'late' }] };
    return report as Report;
  }
  const { expectations } = await withCauses(run([]), THREE_CRASHES, async (without) => run(without));
  return expectations.map(explanationOf).join();
}

test('steps that fail only together are all named', async () => {
  const text = await causeIf((one, _, three) => one && three);
  assert.match(text, 'needs step 1 (`crash broker-1`) and step 3 (`crash broker-3`); without any one of them');
});

test('of two steps that each suffice, the first is named, and the report says that there is more', async () => {
  const text = await causeIf((_, two, three) => two || three);
  assert.match(text, 'cause: step 2 (`crash broker-2`), but the other steps also make it fail');
});

test('no step is blamed for what fails anyway', async () => {
  assert.match(await causeIf(() => true), 'cause: none of the steps');
});

test('a step that spoils what another step should bring about is named', async () => {
  assert.match(await causeIf((raises, _, delays) => !raises || delays), 'the failure needs step 3 ');
});

test.run();
