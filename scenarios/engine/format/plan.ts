// Formats the steps of a scenario as a timeline, for `--dry-run`.
import type { Millis } from '../../../src/core/base/ids.ts';
import { countText } from '../../../src/core/base/text/units.ts';
import { casesOf } from '../batch/cases.ts';
import type { Scenario } from './scenario.ts';
import type { Step } from './steps.ts';

const WIDTH = 40;

const seconds = (ms: Millis): string => `${(ms / 1000).toFixed(3)} s`.padStart(11);

function bar({ atMs, forMs }: Step, total: Millis): string {
  if (atMs === null) return ' '.repeat(WIDTH);
  const from = Math.min(WIDTH - 1, Math.round((atMs / total) * WIDTH));
  const to = Math.min(WIDTH, Math.round(((atMs + (forMs ?? total)) / total) * WIDTH));
  const length = Math.max(1, to - from);
  return `${'·'.repeat(from)}${'█'.repeat(length)}${'·'.repeat(WIDTH - from - length)}`;
}

function line(step: Step, total: Millis): string {
  if (step.when === null) return `${seconds(step.atMs ?? 0)}  ${bar(step, total)}  ${step.text}`;
  const { machine, state } = step.when;
  return `${'when'.padStart(11)}  ${machine} is ${state}: ${step.text}${step.repeat > 1 ? `, up to ${step.repeat} times` : ''}`;
}

export function planText(scenario: Scenario): string {
  const { name, cluster, workload, forMs, steps, expect } = scenario;
  const cases = casesOf(scenario).flatMap(({ chosen }) => chosen?.name ?? []);
  const { brokers, shards, storage } = cluster;
  const exporters = workload.exporters === 0 ? '' : `${countText(workload.exporters, 'exporter')}, `;
  const timed = steps.filter(({ atMs }) => atMs !== null).sort((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0));
  return [
    name,
    `  ${countText(brokers, 'broker')}, ${countText(shards, 'shard')}, ${storage}, ${countText(workload.hosts, 'host')}, ${exporters}${forMs / 1000} s`,
    ...[...timed, ...steps.filter(({ when }) => when !== null)].map((step) => line(step, forMs)),
    ...(cases.length === 0 ? [] : [`       cases  ${cases.join(' ')}`]),
    ...expect.map(({ text }) => `     expects  ${text}`),
  ].join('\n');
}
