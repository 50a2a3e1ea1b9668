// Runs the changes of an `apply`, one document at a time, and says where it has stopped.
//
// Invariant: after an error, the output names each document: as done, not stored, unknown or not tried. No request is still on its way.
import type { Done, Step } from '../../actors/features/provisioning/plan-changes.ts';
import { leavesOutcomeOpen } from '../../actors/features/provisioning/stored-documents.ts';
import { describeError, VedetteError } from '../../core/base/errors.ts';
import { hideSecrets } from '../../core/base/net/secrets.ts';
import { countText } from '../../core/base/text/units.ts';
import { forEachConcurrently } from '../../streams/concurrency.ts';
import { print } from './print/output.ts';
import type { Values } from './flags.ts';
import { jsonLine, printable } from './print/printable.ts';
import { hint } from './process/process.ts';

export interface Plan {
  readonly sections: readonly string[];
  /** A stage begins when the one before it is done. */
  readonly stages: readonly { readonly steps: readonly Step[]; readonly atOnce?: number }[];
  /** True for an error after which the other steps are still tried. */
  readonly goesOn?: (error: unknown) => boolean;
}

const UNFINISHED = {
  'not stored': 'not stored',
  'not deleted': 'not deleted',
  unknown: 'unknown, because no broker has confirmed it',
  'not tried': 'not tried',
};

function unfinishedOf(step: Step, errors: ReadonlyMap<Step, unknown>) {
  const { section, name, isDeletion } = step;
  if (!errors.has(step)) return { section, name, outcome: isDeletion ? 'not deleted' : 'not tried' };
  const error = errors.get(step);
  const isOpen = !(error instanceof VedetteError) || leavesOutcomeOpen(error);
  const outcome = isOpen ? 'unknown' : isDeletion ? 'not deleted' : 'not stored';
  return { section, name, outcome, error: hideSecrets(describeError(error)) };
}

function sumUp(
  steps: readonly Step[],
  done: ReadonlyMap<Step, Done>,
  unfinished: readonly { name: string; outcome: string }[],
) {
  const stores = steps.filter(({ isDeletion }) => !isDeletion);
  hint(
    `apply has stored ${stores.filter((step) => done.has(step)).length} of ${countText(stores.length, 'document')}. It is safe to run it again.`,
  );
  for (const [outcome, title] of Object.entries(UNFINISHED)) {
    const names = unfinished.filter((one) => one.outcome === outcome).map(({ name }) => printable(name));
    if (names.length > 0) hint(`  ${title}: ${names.join(', ')}`);
  }
}

/** Prints each outcome as soon as it is known, or all of them as JSON at the end. Returns true if all are done. @throws the error that stopped it. */
export async function runSteps(values: Values, { sections, stages, goesOn }: Plan): Promise<boolean> {
  const done = new Map<Step, Done>();
  const errors = new Map<Step, unknown>();
  const fatal: unknown[] = [];

  async function run(step: Step): Promise<void> {
    if (fatal.length > 0) return;
    try {
      const result = await step.run();
      const { outcome, rest = '', lines = [], hints = [] } = result;
      done.set(step, result);
      if (!values.switch('json'))
        print(`${[`${step.name} is ${outcome}${rest}`, ...lines].map(printable).join('\n')}\n`);
      for (const text of hints) hint(text);
    } catch (error) {
      errors.set(step, error);
      if (goesOn?.(error) === true || fatal.push(error) > 1) hint(hideSecrets(describeError(error)));
    }
  }

  for (const { steps, atOnce = 1 } of stages) await forEachConcurrently(steps, atOnce, run);
  const all = stages.flatMap(({ steps }) => steps);
  const unfinished = all.filter((step) => !done.has(step)).map((step) => unfinishedOf(step, errors));
  const doneIn = (section: string) =>
    all.flatMap((step) => {
      const result = step.section === section && done.get(step);
      return result ? { name: step.name, outcome: result.outcome, ...result.fields } : [];
    });
  const lists = Object.fromEntries(sections.map((section) => [section, doneIn(section)]));
  if (values.switch('json')) print(jsonLine({ ...lists, ...(unfinished.length > 0 && { unfinished }) }));
  if (unfinished.length > 0) sumUp(all, done, unfinished);
  if (fatal.length > 0) throw fatal[0];
  return unfinished.length === 0;
}
