// The programs of a host in the visible range: from its live rows, or from steps that the brokers have added up.
import type { Labels } from '../../../../../src/core/data/model/labels.ts';
import type { Line } from '../../../charts/line-chart.tsx';
import type { Table } from '../../../store/host-rows.ts';
import { sum } from '../../../store/points.ts';
import {
  OTHER,
  PLACE_LABELS,
  placeName,
  PROGRAM_METRICS,
  PROGRAM_NAME,
  type Resource,
} from '../../../store/programs.ts';
import { askSeries, type PastRange } from '../past.ts';

/** The values are NaN where the program is not in the host's list. */
export interface Program extends Readonly<Record<Resource, readonly number[]>> {
  readonly key: string;
  readonly name: string;
  /** Its workload, container or unit, or ''. */
  readonly place: string;
}

export interface ProgramTable {
  readonly times: readonly number[];
  readonly programs: readonly Program[];
}

interface Part {
  readonly metric: string;
  readonly labels: Labels;
  readonly values: readonly number[];
}

const keyOf = (labels: Labels) => JSON.stringify([PROGRAM_NAME, ...PLACE_LABELS].map((label) => labels[label] ?? ''));
export const OTHER_KEY = keyOf({ [PROGRAM_NAME]: OTHER });
export const NO_PROGRAMS: ProgramTable = { times: [], programs: [] };

/** Only an agent reports `other`. Series of the Collector with the same names mean something else. */
function join(times: readonly number[], parts: readonly Part[]): ProgramTable {
  const byKey = new Map<string, Program>();
  for (const { metric, labels, values } of parts) {
    const key = keyOf(labels);
    const place = placeName(labels);
    const program = byKey.get(key) ?? { key, name: labels[PROGRAM_NAME] ?? '', place, cpu: [], memory: [] };
    byKey.set(key, { ...program, [metric === PROGRAM_METRICS.cpu ? 'cpu' : 'memory']: values });
  }
  return byKey.has(OTHER_KEY) ? { times, programs: [...byKey.values()] } : NO_PROGRAMS;
}

const METRICS: readonly string[] = Object.values(PROGRAM_METRICS);

export const programsIn = ({ times, columns }: Table): ProgramTable =>
  join(
    times,
    [...columns.values()].flatMap(({ series, values }) =>
      METRICS.includes(series.metric) && values.some(Number.isFinite) ? { ...series, values } : [],
    ),
  );

/** Series × steps in one answer. A month may have thousands of programs, and then gets longer steps. */
const VALUES_MAX = 400_000;

export interface PastPrograms extends ProgramTable {
  readonly asked: PastRange;
}

/** A program counts as 0 in the part of a step in which it was not listed. So the stack of a step is still the whole host. */
export async function askPrograms(hosts: string, range: PastRange): Promise<PastPrograms> {
  const { start, end } = range;
  const query = { metric: METRICS.join(), hosts, by: 'series', start: `${start * 1000}`, end: `${end * 1000 - 1}` };
  const all = await askSeries({ ...query, fn: 'count' });
  const step = range.step * Math.max(1, Math.ceil((all.length * (end - start)) / range.step / VALUES_MAX));
  const series = await askSeries({ ...query, fn: 'sum', step: `${step}s` });
  const rest = series.find(({ group }) => keyOf(group) === OTHER_KEY);
  const rowOf = new Map(rest?.timestamps.map((time, row) => [time, row]));
  const parts = series.map(({ group, timestamps, values: sums }): Part => {
    const values = new Array<number>(rowOf.size).fill(Number.NaN);
    timestamps.forEach((time, at) => {
      const row = rowOf.get(time);
      if (row !== undefined) values[row] = (sums[at] ?? Number.NaN) / (rest?.counts[row] ?? Number.NaN);
    });
    return { metric: group['metric'] ?? '', labels: group, values };
  });
  const times = Array.from(rowOf.keys(), (time) => time / 1000);
  return { ...join(times, parts), asked: { start, end, step } };
}

const COLOURS = ['--series-1', '--series-2', '--series-3', '--series-4', '--series-5'];
const REST_COLOUR = '--series-6';

export interface ProgramLine extends Line {
  readonly key: string;
}

/** The peak and the last value count, too, so that a short hog has its own line, above all the one that a host has died of. */
function weightOf(values: readonly number[]): number {
  let [total, peak] = [0, 0];
  for (const value of values) {
    total += value || 0;
    if (value > peak) peak = value;
  }
  return total / values.length + (peak + (values.at(-1) || 0)) / 2 || 0;
}

/**
 * A line for each of the five largest programs, and one for the rest.
 * @param earlier lines whose colours the same programs keep, if these are free.
 */
export function stackOf(
  { programs }: ProgramTable,
  resource: Resource,
  earlier: readonly ProgramLine[],
): ProgramLine[] {
  const rest = programs.find(({ key }) => key === OTHER_KEY);
  if (rest === undefined) return [];
  const largest = programs
    .map((program) => ({ program, weight: weightOf(program[resource]) }))
    .filter(({ program, weight }) => program !== rest && weight > 0)
    .sort((a, b) => b.weight - a.weight)
    .slice(0, COLOURS.length)
    .map(({ program }) => program);
  const byColour = new Map<string, Program>();
  const waiting = new Set(largest);
  for (const { key, colour } of earlier) {
    const program = largest.find((one) => one.key === key);
    if (program !== undefined && !byColour.has(colour) && waiting.delete(program)) byColour.set(colour, program);
  }
  for (const program of waiting) byColour.set(COLOURS.find((colour) => !byColour.has(colour)) ?? '', program);
  const pointsOf = (program: Program) =>
    rest[resource].map((value, at) => (Number.isNaN(value) ? null : program[resource][at] || 0));
  const lines = COLOURS.flatMap((colour) => {
    const program = byColour.get(colour);
    if (program === undefined) return [];
    const { key, name, place } = program;
    const isUnique = place === '' || largest.every((other) => other === program || other.name !== name);
    return { key, colour, name: isUnique ? name : `${name} · ${place}`, points: pointsOf(program) };
  });
  const others = sum(programs.filter((program) => !largest.includes(program)).map(pointsOf));
  return [...lines, { key: '', colour: REST_COLOUR, name: 'the rest', points: others }];
}
