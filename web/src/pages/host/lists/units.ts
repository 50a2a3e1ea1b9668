// The systemd units of a host. An agent names only those with a problem, and those in which its busiest programs run.
import { UNIT_NAME } from '../../../../../src/core/data/model/program.ts';
import { bytes, count } from '../../../parts/format.ts';
import { cores, PROGRAM_METRICS } from '../../../store/programs.ts';
import type { LastValue } from '../past.ts';
import { type Group, groupsOf, type Thing } from './things.ts';

const NAME = 'systemd.unit.name';
export const UNIT_COLUMNS = ['Cores', 'Memory'];

const WORDS = new Map(
  Object.entries({
    restarting: 'restarts again and again',
    stuck: 'hangs while it starts or stops',
    crashed: 'crashed',
    exited: 'ended by itself',
    errors: 'logs many errors',
    blocked: 'lacks a dependency',
    retried: 'failed, and is tried again',
  }),
);

function stateOf({ value, raised }: Group): Pick<Thing, 'state' | 'tone'> {
  if (value('systemd.unit.terminated')) return { state: 'stopped', tone: undefined };
  const [problem] = raised('systemd.unit.problem', 'systemd.unit.problem');
  if (problem === undefined)
    return value('systemd.unit.state') ? { state: 'failed', tone: 'bad' } : { state: 'no problem', tone: undefined };
  return { state: WORDS.get(problem) ?? problem, tone: problem === 'errors' || problem === 'retried' ? 'warn' : 'bad' };
}

export const unitsOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^systemd\.unit\./, NAME).map((group) => {
    const restarts = group.value('systemd.unit.restarts');
    const needed = group.raised('systemd.unit.problem', 'systemd.unit.dependency').filter(Boolean);
    return {
      name: group.name,
      ...stateOf(group),
      detail: [...(restarts ? [count(restarts, 'restart')] : []), ...needed.map((name) => `needs ${name}`)].join(', '),
      labels: { [NAME]: group.name },
      unit: group.name,
    };
  });

/** @param programs the last values of the busiest programs. */
export function withRunningUnits(units: readonly Thing[], programs: readonly LastValue[]): Thing[] {
  const byName = new Map(units.map((unit) => [unit.name, unit]));
  for (const { name, series } of groupsOf(programs, /^process\./, UNIT_NAME)) {
    const total = (metric: string) => series.reduce((sum, one) => sum + (one.metric === metric ? one.value : 0), 0);
    // A program that has ended stays in the list for a while, without memory.
    if (total(PROGRAM_METRICS.memory) === 0) continue;
    const known = byName.get(name);
    byName.set(name, {
      name,
      labels: { [NAME]: name },
      unit: name,
      ...known,
      ...(known === undefined || known.state === 'no problem' ? { state: 'running', tone: 'ok' } : known),
      figures: [cores(total(PROGRAM_METRICS.cpu)), bytes(total(PROGRAM_METRICS.memory))],
    });
  }
  return [...byName.values()];
}
