// Watches the units of systemd: which have failed, restart in a loop, hang, or lack a dependency. core/systemd has the judgements.
//
// Each question starts a process. So the agent asks seldom, and sooner only after a unit has started or stopped (runs.ts).
import type { Millis } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { lastingUnit } from '../../../core/programs/units.ts';
import { type ListedUnit, parseUnitList, parseUnitStates, PROPERTIES } from '../../../core/systemd/unit-state.ts';
import { type UnitProblem, UnitTable } from '../../../core/systemd/unit-table.ts';
import { KEPT_MS } from '../host/less-often.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import { labelSets, NO_LABELS } from '../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import { lastChangeOfRuns, runningServices, runOf } from './runs.ts';

/** Resolves to the output; to null if the host has no systemd, or it does not answer. */
export type Systemctl = (args: readonly string[]) => Promise<string | null>;

const { lookMs, quickLookMs, quickLooks, busyLookMs, unitsMax } = limits.systemd;
const LIST = ['list-units', '--state=failed,activating,deactivating', '--plain', '--full', '--no-legend', '--no-pager'];
const SHOW = ['show', `--property=${PROPERTIES.join()}`, '--no-pager', '--'];

const named = labelSets('systemd.unit.name');
const inState = labelSets('systemd.unit.active_state', 'systemd.unit.name');

const figureOf = ({ name, problem, dependency }: UnitProblem): Figure => ({
  labels: {
    ...(dependency && { 'systemd.unit.dependency': dependency }),
    'systemd.unit.name': name,
    'systemd.unit.problem': problem,
  },
  value: 1,
});

/** A socket starts such a service for each connection. */
const isOfConnection = (name: string): boolean => lastingUnit(name).endsWith('@.service');

/** Returns a function that tells whether a look is due. It takes the monotonic time. */
function paceLooks(root: string): (now: Millis) => boolean {
  let lookedAt = Number.NEGATIVE_INFINITY;
  let seenChange = 0;
  let spareLooks: number = quickLooks;
  return (now) => {
    const passedMs = now - lookedAt;
    const spare = Math.min(quickLooks, spareLooks + passedMs / busyLookMs);
    if (passedMs < quickLookMs || spare < 1) return false;
    const change = lastChangeOfRuns(root);
    if (passedMs < lookMs && change === seenChange) return false;
    lookedAt = now;
    seenChange = change;
    spareLooks = spare - 1;
    return true;
  };
}

/** Returns a function that gives the services that have begun a run since its last call. */
function followRuns(root: string): () => string[] {
  let before: ReadonlyMap<string, string> | null = null;
  return () => {
    const runs = new Map(runningServices(root).map((name) => [name, runOf(root, name)]));
    const begun = [...runs.keys()].filter((name) => before !== null && before.get(name) !== runs.get(name));
    before = runs;
    return begun.filter((name) => !isOfConnection(name));
  };
}

export function watchUnits(root: string, systemctl: Systemctl): Watcher {
  const table = new UnitTable();
  const isDue = paceLooks(root);
  const newRuns = followRuns(root);
  const failed = notableSeries('systemd.unit.state', 1);
  const terminated = notableSeries('systemd.unit.terminated', 1);
  const problems = notableSeries('systemd.unit.problem', 1);
  let answeredAt = Number.NEGATIVE_INFINITY;
  let isLooking = false;
  let restarts: UnitTable['restarts'] = [];

  async function show(names: readonly string[]) {
    const output = names.length === 0 ? '' : await systemctl([...SHOW, ...[...new Set(names)].slice(0, unitsMax)]);
    return output === null ? null : parseUnitStates(output);
  }

  async function readDetails(listed: readonly ListedUnit[]) {
    // A device that is mounted but unknown to udev is `activating` for ever.
    const unsettled = listed.filter(({ name, state }) => state === 'failed' || name.endsWith('.service'));
    const units = await show([...table.followed, ...newRuns(), ...unsettled.map(({ name }) => name)]);
    if (units === null) return null;
    const needing = units.flatMap(({ state, neededBy }) => (state === 'failed' ? neededBy : []));
    const more = await show(
      needing.filter((name) => name.endsWith('.service') && !units.some((one) => one.name === name)),
    );
    return more && [...units, ...more];
  }

  async function look(now: Millis): Promise<void> {
    const output = await systemctl(LIST);
    if (output === null) return;
    const listed = parseUnitList(output);
    const units = await readDetails(listed);
    if (units === null) return;
    table.observe(listed, units, now);
    failed.update(
      now,
      table.failed.map((name) => ({ labels: inState('failed', name), value: 1 })),
    );
    terminated.update(
      now,
      table.terminated.map((name) => ({ labels: named(name), value: 1 })),
    );
    problems.update(now, table.problems.map(figureOf));
    restarts = table.restarts.filter(([, count]) => count > 0);
    answeredAt = now;
  }

  return {
    addTo(builder, now) {
      if (!isLooking && isDue(now)) {
        isLooking = true;
        const end = () => (isLooking = false);
        look(now).then(end, end);
      }
      if (now - answeredAt >= KEPT_MS) return;
      builder.add('systemd.unit.failed', NO_LABELS, table.failed.length);
      for (const series of [failed, terminated, problems]) series.addTo(builder);
      for (const [name, count] of restarts) builder.add('systemd.unit.restarts', named(name), count);
    },
  };
}
