// Finds the steps that a failure needs. A simulation repeats exactly, so it can be run again with some steps left out.
import { cached } from '../../../src/core/base/cached.ts';
import type { Scenario } from '../format/scenario.ts';
import type { Cause, Report } from '../run/report.ts';

/** With more steps, the search would take too long: each step costs one or two runs. */
export const CAUSE_STEPS_MAX = 32;

/** Is told which steps are kept, by their indexes. */
type Fails = (kept: readonly number[]) => Promise<boolean>;

/** Returns steps with which it fails, and of which none can be left out. */
async function neededSteps(all: readonly number[], fails: Fails): Promise<readonly number[]> {
  const except = (steps: readonly number[], step: number) => steps.filter((other) => other !== step);
  const stillFails = await Promise.all(all.map((step) => fails(except(all, step))));
  const needed = all.filter((_, at) => !stillFails[at]);
  // If two steps each cause the failure, neither seems needed. Then they are left out one by one, the last first.
  let kept = (await fails(needed)) ? needed : all;
  for (const step of kept.toReversed()) if (await fails(except(kept, step))) kept = except(kept, step);
  // An expected alert also fails without any step, because then nothing raises it.
  return kept.length > 0 ? kept : needed;
}

/**
 * Adds its cause to each expectation that was not met.
 * @param run repeats the run of the report without the steps at these indexes.
 */
export async function withCauses(
  report: Report,
  { steps, expect }: Scenario,
  run: (without: readonly number[]) => Promise<Report>,
): Promise<Report> {
  const all = steps.map((_, at) => at);
  const runs = new Map([[all.join(), Promise.resolve(report)]]);
  const runWith = (kept: readonly number[]) =>
    cached(runs, kept.join(), () => run(all.filter((step) => !kept.includes(step))));

  async function causeOf(at: number): Promise<Cause> {
    const fails: Fails = async (kept) => (await runWith(kept)).expectations[at]?.isMet === false;
    const needed = await neededSteps(all, fails);
    const withoutOne = await Promise.all(needed.map((step) => fails(all.filter((other) => other !== step))));
    return {
      needs: needed.map((step) => ({ step, fault: steps[step]?.text ?? '' })),
      hasAnother: withoutOne.includes(true),
    };
  }

  // After the expectations of the file come those that a required step begins.
  const expectations = report.expectations.map(async (one, at) =>
    one.isMet || at >= expect.length ? one : { ...one, cause: await causeOf(at) },
  );
  return { ...report, expectations: await Promise.all(expectations) };
}
