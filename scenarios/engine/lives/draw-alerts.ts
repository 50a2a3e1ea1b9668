// Draws the alerts of a life that expects `alerts-told`: rules that fire early, late, or again and again, and jobs that never call. Random
// inhibitions, dependencies and silences tie them together, often in cycles.
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import type { Plain } from './draw-life.ts';

const SEVERITIES = ['critical', 'warning', 'info'];

function named(prefix: string, count: number, draw: (name: string) => Plain): Record<string, Plain> {
  const names = Array.from({ length: count }, (_, at) => `${prefix}-${at + 1}`);
  return Object.fromEntries(names.map((name) => [name, draw(name)]));
}

export function drawAlerts(random: Random): Plain {
  const ruleCount = random.integer(3, 6);
  const checkCount = random.integer(2, 4);
  const someRule = () => `rule-${random.integer(1, ruleCount)}`;
  const someCheck = () => `job-${random.integer(1, checkCount)}`;
  const matcher = () =>
    pick(random, [
      `alertname="${someRule()}"`,
      `alertname=~"${someRule()}|${someRule()}"`,
      `severity="${pick(random, SEVERITIES)}"`,
      `severity!="${pick(random, SEVERITIES)}"`,
      `site="${pick(random, ['a', 'b'])}"`,
      `check="${someCheck()}"`,
    ]);
  return {
    rules: named('rule', ruleCount, (name) => ({
      promql: pick(random, ['vector(1)', 'vector(1)', `vector((time() + ${random.integer(0, 99)}) % 100) < 30`]),
      for: pick(random, ['0s', '0s', '6s', '25s']),
      severity: pick(random, SEVERITIES),
      prometheus: { name, labels: pick(random, [{}, { site: 'a' }, { site: 'b' }]) },
    })),
    checks: named('job', checkCount, () => ({
      heartbeat: pick(random, ['2s', '15s', '40s']),
      dependsOn: Array.from({ length: random.integer(0, 2) }, someCheck),
    })),
    inhibitions: named('row', random.integer(1, 4), () => ({
      source: [matcher()],
      target: [matcher()],
      equal: pick(random, [[], [], ['site']]),
    })),
    silences: named('silence', random.integer(0, 2), () => ({
      matchers: [matcher()],
      from: pick(random, ['0s', '10s', '30s']),
      for: pick(random, ['20s', '1d']),
    })),
    receivers: Object.fromEntries(SEVERITIES.map((word) => [word, { match: { severity: [word] } }])),
  };
}
