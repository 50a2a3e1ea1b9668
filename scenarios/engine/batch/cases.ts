// A target such as `each:pair` makes a scenario run once for each choice. This file lists the choices, and writes the table of their results.
import type { Case, Scenario } from '../format/scenario.ts';
import { targetsOf } from '../format/steps.ts';
import type { Each } from '../format/targets.ts';
import { counted } from '../run/facts.ts';
import { markOf, type Paint, type Report } from '../run/report.ts';

export const eachOf = ({ steps }: Scenario): Each | undefined =>
  steps.flatMap(targetsOf).find((target) => target.type === 'each')?.of;

function choices(of: Each, { brokers, zones }: Scenario['cluster']): Case[] {
  const ids = Array.from({ length: brokers }, (_, at) => `broker-${at + 1}`);
  if (of === 'zone')
    return [...new Set(zones.slice(0, brokers))].map((zone) => ({
      name: `zone:${zone}`,
      brokers: ids.filter((_, at) => zones[at] === zone),
    }));
  const sets =
    of === 'broker' ? ids.map((id) => [id]) : ids.flatMap((id, at) => ids.slice(at + 1).map((other) => [id, other]));
  return sets.map((set) => ({ name: set.join(), brokers: set }));
}

/** Returns the scenario for each choice, or just itself if it has no `each`. */
export function casesOf(scenario: Scenario): Scenario[] {
  const of = eachOf(scenario);
  return of === undefined ? [scenario] : choices(of, scenario.cluster).map((chosen) => ({ ...scenario, chosen }));
}

const byNumber = new Intl.Collator('en', { numeric: true }).compare;

function notesOf({ expectations, faults, noMajority, stoppedShards, warnings }: Report): string[] {
  const shards = [...new Set(stoppedShards.map(({ shard }) => shard))].sort(byNumber);
  const stopped = [...(noMajority.length > 0 ? ['control'] : []), ...shards];
  const idle = faults.filter(({ state, touched }) => state === 'done' && touched === 0);
  // A lost majority explains a failure. Without one, the first line of the evidence must.
  const missed = expectations
    .filter(({ isMet }) => !isMet)
    .map(
      ({ expectation, evidence }) =>
        `missed \`${expectation}\`${stopped.length > 0 ? '' : `: ${evidence.split('\n')[0]}`}`,
    );
  const alive = missed.length === 0 ? [] : ['every majority is alive'];
  return [
    ...(stopped.length === 0 ? alive : [`no majority in ${stopped.join(', ')}`]),
    ...missed,
    ...idle.map(({ fault }) => `\`${fault}\` had no effect`),
    ...warnings,
  ];
}

export function casesText(title: string, of: Each, reports: readonly Report[], paint: Paint): string {
  const width = Math.max(...reports.map((report) => report.case?.length ?? 0));
  const lines = reports.map((report) =>
    `  ${markOf(report.verdict === 'passed', paint)} ${report.case?.padEnd(width)}  ${report.verdict.padEnd(7)}  ${notesOf(report).join('; ')}`.trimEnd(),
  );
  return [title, ...lines, summaryOf(of, reports)].join('\n');
}

const OUTCOMES = { passed: 'passed', failed: 'failed', invalid: 'proved nothing' } as const;

/** Counts each case once. */
function summaryOf(of: Each, reports: readonly Report[]): string {
  const others = reports.filter(({ stoppedShards }) => stoppedShards.length === 0);
  const stopping = reports.length - others.length;
  const start = `${stopping} of ${counted(reports.length, of)} ${stopping === 1 ? 'stops' : 'stop'} a shard`;
  const counts = Object.entries(OUTCOMES).flatMap(([outcome, text]) => {
    const { length } = others.filter(({ verdict }) => verdict === outcome);
    return length === 0 ? [] : [`${length} ${text}`];
  });
  return others.length === 0 ? start : `${start}; ${stopping === 0 ? '' : 'of the others, '}${counts.join(', ')}`;
}
