// Draws the alerts of a life that expects `alerts-told`: rules that fire early, late, or again and again, and jobs that never call. Random
// inhibitions, dependencies and silences tie them together, often in cycles. Receivers have hours, shifts, `after` and routes.
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import type { Plain } from './draw-life.ts';

const SEVERITIES = ['critical', 'warning', 'info'];

function named(prefix: string, count: number, draw: (name: string) => Plain): Record<string, Plain> {
  const names = Array.from({ length: count }, (_, at) => `${prefix}-${at + 1}`);
  return Object.fromEntries(names.map((name) => [name, draw(name)]));
}

/** Most lives begin just before 23:00 UTC, and their steps skip up to some hours. */
const HOURS = [
  ['22:00', '23:00'],
  ['23:00', '24:00'],
  ['23:01', '23:20'],
  ['00:00', '22:45'],
] as const;

function drawReceivers(random: Random): Plain {
  const some = (field: string, value: unknown): Plain => (random.next() < 0.5 ? { [field]: value } : {});
  function routing(): Plain {
    const [from, to] = pick(random, HOURS);
    return {
      ...some('match', { severity: [pick(random, SEVERITIES), pick(random, SEVERITIES)] }),
      ...some('during', [{ days: ['mon-sun'], from, to, zone: 'UTC' }]),
      ...some('after', pick(random, ['10s', '1m'])),
    };
  }
  const rotation = { receivers: ['ana', 'ben'], start: '2026-01-31T22:00', shift: pick(random, ['5m', '1h']) };
  return {
    ...Object.fromEntries(SEVERITIES.map((word) => [word, { match: { severity: [word] } }])),
    ...named('team', 2, routing),
    ana: {},
    ben: {},
    pager: { ...routing(), rotation },
    ...named('hook', 2, (receiver) => ({ alertmanager: { receiver, type: 'webhook' } })),
  };
}

function drawRoutes(random: Random, matcher: () => string): Plain {
  const [from, to] = pick(random, HOURS);
  const routes = Array.from({ length: random.integer(1, 3) }, () => ({
    receiver: pick(random, ['hook-1', 'hook-2']),
    matchers: [matcher()],
    continue: random.next() < 0.3,
    group_by: pick(random, [[], ['alertname'], ['...']]),
    mute_time_intervals: pick(random, [[], [], ['quiet']]),
  }));
  return {
    route: { receiver: 'hook-1', group_wait: pick(random, ['1s', '10s']), group_interval: '15s', routes },
    time_intervals: [{ name: 'quiet', time_intervals: [{ times: [{ start_time: from, end_time: to }] }] }],
  };
}

/** These steps come late, when some alerts have fired. Every life with alerts has these rules. */
export const drawAcknowledgements = (random: Random): Plain[] =>
  Array.from({ length: random.integer(0, 4) }, () => ({
    at: `${random.integer(7, 11)}s`,
    fault: 'acknowledge',
    rule: pick(random, ['rule-1', 'rule-2', 'rule-3', 'check-down']),
  }));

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
    inhibitions: named(pick(random, ['row', 'row', 'alertmanager']), random.integer(1, 4), () => ({
      source: [matcher()],
      target: [matcher()],
      equal: pick(random, [[], [], ['site']]),
    })),
    silences: named('silence', random.integer(0, 2), () => ({
      matchers: [matcher()],
      from: pick(random, ['0s', '10s', '30s']),
      for: pick(random, ['20s', '1d']),
    })),
    receivers: drawReceivers(random),
    routes: { alertmanager: drawRoutes(random, matcher) },
  };
}
