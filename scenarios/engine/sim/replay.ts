// Runs a scenario and reports the result, as a timeline for people and as an object for programs.
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import { type PlantedBug, plantedBugs } from './planted.ts';
import { step as stepFields } from './schedule-fields.ts';
import { memberName, type Step } from './schedule.ts';
import type { SimScenario } from './scenario-file.ts';
import { runSimulation, type SimResult } from './simulation.ts';

/** `invalid`: no rule was broken, but a fault affected nothing, so the run did not test what it should. */
export type Verdict = 'passed' | 'failed' | 'invalid';

export interface ReplayReport {
  readonly name: string;
  readonly seed: string;
  readonly verdict: Verdict;
  readonly violation: { readonly rule: string; readonly message: string } | null;
  readonly faults: readonly ReplayedFault[];
  readonly deliveredMessages: number;
  readonly acknowledgedProposals: number;
  readonly committedEntries: number;
  readonly virtualMs: number;
  readonly traceHash: string;
  /** The last events before the violation. */
  readonly tail: readonly string[];
}

export interface ReplayedFault {
  readonly atMs: number;
  /** The fault as in the file, without its time. */
  readonly fault: string;
  /** The brokers it was applied to. Empty if the run ended before it began. */
  readonly brokers: readonly string[];
  /** False if the run ended before the fault began. */
  readonly brought: boolean;
  /** The number of operations that it affected. */
  readonly touched: number;
}

/** @param bug a bug to plant. */
export function replay(
  { name, options, schedule }: SimScenario,
  bug: PlantedBug | null = null,
  recorder?: Recorder,
): ReplayReport {
  const { failure, brought, delivered, acknowledged, committed, virtualMs, hash, tail } = runSimulation(options, {
    schedule,
    planted: bug === null ? {} : plantedBugs[bug](options),
    ...(recorder === undefined ? {} : { recorder }),
  });
  const byStep = new Map(brought.map((each) => [each.step, each]));
  const faults = schedule.steps.map((step) => {
    const done = byStep.get(step);
    const brokers = (done?.members ?? []).map(memberName);
    const touched = done?.touched ?? 0;
    return { atMs: step.atMs, fault: stepText(step), brokers, brought: done !== undefined, touched };
  });
  return {
    name,
    seed: options.seed,
    verdict: verdictOf(failure, faults),
    violation: failure === null ? null : { rule: failure.rule, message: failure.message },
    faults,
    deliveredMessages: delivered,
    acknowledgedProposals: acknowledged,
    committedEntries: committed,
    virtualMs,
    traceHash: hash,
    tail,
  };
}

function verdictOf(failure: SimResult['failure'], faults: readonly ReplayedFault[]): Verdict {
  if (failure !== null) return 'failed';
  return faults.some(({ brought, touched }) => brought && touched === 0) ? 'invalid' : 'passed';
}

/** `crash leader for 5s` */
function stepText(step: Step): string {
  const written = stepFields.write(step) as Readonly<Record<string, unknown>>;
  const format = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value)?.replaceAll('"', ''));
  return Object.entries(written)
    .filter(([name]) => name !== 'at')
    .map(([name, value]) => {
      if (name === 'fault' || name === 'kind' || name === 'target') return format(value);
      return name === 'for' ? `for ${format(value)}` : `${name} ${format(value)}`;
    })
    .join(' ');
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(3)} s`.padStart(11);

/** Describes a scenario without running it. */
export const planText = ({ name, options, schedule }: SimScenario): string =>
  [
    `${name} (seed ${options.seed}): ${options.members} brokers, ${options.spares} spare, ${options.groups} groups, at most ${options.safetyMs / 1000} s`,
    ...schedule.steps.map((step) => `${seconds(step.atMs)}  ${stepText(step)}`),
  ].join('\n');

export function replayText(report: ReplayReport): string {
  const { name, seed, verdict, violation, faults, tail } = report;
  return [
    `${name} (seed ${seed})`,
    ...faults.map(({ atMs, fault, brokers, brought, touched }) => {
      const what = !brought
        ? 'the run ended before it began'
        : touched === 0
          ? 'touched nothing'
          : `touched ${touched}`;
      return `${seconds(atMs)}  ${fault}${brokers.length === 0 ? '' : `  → ${brokers.join(' ')}`}: ${what}`;
    }),
    ...(violation === null ? [] : ['', ...tail, '', `violation: ${violation.message}`]),
    '',
    `${verdict}: ${report.deliveredMessages} messages, ${report.acknowledgedProposals} proposals acknowledged, ${(report.virtualMs / 1000).toFixed(1)} s simulated, trace ${report.traceHash}`,
  ].join('\n');
}
