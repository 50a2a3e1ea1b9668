// One simulated run, as plain data, so that any thread can carry it out.
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { Scenario } from '../format/scenario.ts';
import { isWorldBug, type WorldBug, worldBugs } from '../lives/planted.ts';
import type { Report } from '../run/report.ts';
import type { PlantedBug } from '../sim/planted.ts';
import { replay, type ReplayReport } from '../sim/replay.ts';
import type { SimScenario } from '../sim/scenario-file.ts';
import { simulate } from '../world/simulate.ts';

/** A scenario, or a run of Raft groups that `fuzz` has saved. */
export type Runnable =
  | { readonly kind: 'scenario'; readonly scenario: Scenario }
  | { readonly kind: 'raft'; readonly scenario: SimScenario };

export type Task = Runnable & {
  readonly bug: PlantedBug | WorldBug | null;
  readonly without?: readonly number[];
};

export type Outcome =
  | { readonly kind: 'scenario'; readonly report: Report }
  | { readonly kind: 'raft'; readonly report: ReplayReport };

export async function runTask({ kind, scenario, bug, without }: Task, recorder?: Recorder): Promise<Outcome> {
  if (kind === 'raft')
    return { kind, report: replay(scenario, bug === null || isWorldBug(bug) ? null : bug, recorder) };
  const planted = bug !== null && isWorldBug(bug) ? worldBugs[bug] : undefined;
  return { kind, report: await simulate(scenario, { recorder, without, ...planted }) };
}
