// Watches the units of systemd: which have failed, restart in a loop, hang, or lack a dependency. core/host/systemd has the judgements.
//
// Each question starts a process. So the agent asks seldom, and sooner only after a unit has started or stopped (runs.ts).
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { lastingUnit } from '../../../../core/host/programs/units.ts';
import {
  isHealthCheck,
  type ListedUnit,
  parseUnitList,
  parseUnitStates,
  PROPERTIES,
} from '../../../../core/host/systemd/unit-state.ts';
import { type UnitProblem, UnitTable } from '../../../../core/host/systemd/unit-table.ts';
import { bootIdOf } from '../changes/finder.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { KEPT_MS } from '../host/less-often.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import { labelSets, NO_LABELS } from '../../sample-builder.ts';
import type { Watcher } from '../watcher.ts';
import type { FindCrashes } from './crashes.ts';
import { lastChangeOfRuns, runningServices, runOf } from './runs.ts';

/** Resolves to the output; to null if the host has no systemd, or it does not answer. */
export type Systemctl = (args: readonly string[]) => Promise<string | null>;

const { lookMs, quickLookMs, quickLooks, busyLookMs, unitsMax } = limits.systemd;
const LIST = ['list-units', '--state=failed,activating,deactivating', '--plain', '--full', '--no-legend', '--no-pager'];
const SHOW = ['show', `--property=${PROPERTIES.join()}`, '--no-pager', '--'];

const named = labelSets('systemd.unit.name');
const withReason = labelSets('reason', 'systemd.unit.name');
const flag = (labels: Figure['labels']): Figure => ({ labels, value: 1 });
const inState = labelSets('systemd.unit.active_state', 'systemd.unit.name');

const partOf = ([name, how]: readonly [string, string]): Figure =>
  flag({ part: how, ...inState('failed', name), what: how });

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

/** Returns a function that gives the services that have begun or ended a run since its last call. */
function followRuns(root: string): () => string[] {
  let before: ReadonlyMap<string, string> | null = null;
  return () => {
    const runs = new Map(runningServices(root).map((name) => [name, runOf(root, name)]));
    const names = new Set([...runs.keys(), ...(before?.keys() ?? [])]);
    const changed = [...names].filter((name) => before !== null && before.get(name) !== runs.get(name));
    before = runs;
    return changed.filter((name) => !isOfConnection(name) && !isHealthCheck(name));
  };
}

/** @param file keeps the problems, so that a restart of the agent ends no alert. */
export function watchUnits(root: string, systemctl: Systemctl, findCrashes?: FindCrashes, file?: CounterFile): Watcher {
  let table = new UnitTable();
  const isDue = paceLooks(root);
  const changedRuns = followRuns(root);
  const failed = notableSeries('systemd.unit.state', 1);
  const parts = notableSeries('systemd.unit.state.part', 1);
  const terminated = notableSeries('systemd.unit.terminated', 1);
  const problems = notableSeries('systemd.unit.problem', 1);
  const reasons = notableSeries('systemd.unit.failure', 1);
  /** systemd forgets these when it starts the next run. */
  const reasonOf = new Map<string, string>();
  let answeredAt = Number.NEGATIVE_INFINITY;
  const boot = bootIdOf(root);
  let saved = file?.load(boot) || '[]';
  let isLooking = false;
  let restarts: UnitTable['restarts'] = [];

  async function show(names: readonly string[]) {
    const output = names.length === 0 ? '' : await systemctl([...SHOW, ...[...new Set(names)].slice(0, unitsMax)]);
    return output === null ? null : parseUnitStates(output);
  }

  async function readDetails(listed: readonly ListedUnit[], changed: readonly string[]) {
    // A device that is mounted but unknown to udev is `activating` for ever.
    const unsettled = listed.filter(({ name, state }) => state === 'failed' || name.endsWith('.service'));
    const units = await show([...table.followed, ...changed, ...unsettled.map(({ name }) => name)]);
    if (units === null) return null;
    const needing = units.flatMap(({ state, neededBy }) => (state === 'failed' ? neededBy : []));
    const more = await show(
      needing.filter((name) => name.endsWith('.service') && !units.some((one) => one.name === name)),
    );
    return more && [...units, ...more];
  }

  function report(now: Millis): void {
    const troubled = new Set([...table.failed, ...table.followed]);
    for (const name of reasonOf.keys()) if (!troubled.has(name)) reasonOf.delete(name);
    failed.update(now, table.failed.map((name) => inState('failed', name)).map(flag));
    parts.update(now, Array.from(table.jobFailures, partOf));
    terminated.update(now, table.terminated.map((name) => named(name)).map(flag));
    problems.update(now, table.problems.map(figureOf));
    reasons.update(now, Array.from(reasonOf, ([name, reason]) => withReason(reason, name)).map(flag));
  }

  async function look(now: Millis): Promise<void> {
    if (answeredAt === Number.NEGATIVE_INFINITY) {
      table = UnitTable.from(JSON.parse(saved), now);
      // A problem that has ended meanwhile must be reported as 0, or it would seem to be no longer watched.
      report(now);
    }
    const output = await systemctl(LIST);
    if (output === null) return;
    const listed = parseUnitList(output).filter(({ name }) => !isHealthCheck(name));
    const changed = changedRuns();
    const units = await readDetails(listed, changed);
    if (units === null) return;
    const isUnclear = units.some((unit) => changed.includes(unit.name) && unit.restarts > 0 && !unit.restartsOnFailure);
    const sinceMs = Math.min(KEPT_MS, now - answeredAt + quickLookMs);
    table.observe(listed, units, now, findCrashes && isUnclear ? await findCrashes(sinceMs) : []);
    for (const { name, failure } of units) if (failure !== '') reasonOf.set(name, failure);
    report(now);
    restarts = table.restarts.filter(([, count]) => count > 0);
    answeredAt = now;
    const text = JSON.stringify(table.saved);
    if (text !== saved) file?.save(boot, text);
    saved = text;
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
      for (const series of [failed, parts, terminated, problems, reasons]) series.addTo(builder);
      for (const [name, count] of restarts) builder.add('systemd.unit.restarts', named(name), count);
    },
  };
}
