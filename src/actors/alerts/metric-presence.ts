// Finds out which services and problems the cluster has, so that the built-in rules about the others need no queries.
import { builtInRules } from '../../core/alerts/built-in.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { asServiceRule, SERVICE_RULES } from '../../core/alerts/service-rules.ts';
import { THING_RULES } from '../../core/alerts/things/all.ts';
import type { Millis } from '../../core/ids.ts';
import { parseSelector, splitSelectors } from '../../core/names.ts';
import { vedette } from '../../core/proto.ts';
import type { Clock } from '../../streams/clock.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';

interface Question {
  readonly metrics: readonly string[];
  readonly withinMs: Millis;
}

const namesOf = ({ metric }: Rule): string[] => splitSelectors(metric).map((text) => parseSelector(text).name);
const THINGS = [...THING_RULES.keys()].flatMap((name) => builtInRules.get(name) ?? []);

/** It reaches as far as PromQL looks back. */
const OF_SERVICES: Question = {
  metrics: Array.from(SERVICE_RULES.values(), ({ up }) => up),
  withinMs: 5 * 60_000,
};
const OF_THINGS: Question = {
  metrics: THINGS.flatMap(namesOf),
  withinMs: Math.max(...THINGS.map(({ windowMs }) => windowMs)),
};

const SERVICES_EVERY_MS: Millis = 30_000;

type Found = readonly (string | undefined)[];

export interface MetricPresence {
  /** Call this at the start of each round, because most metrics of things appear with their problem. */
  refresh(): void;
  /** True for a built-in rule whose metrics no host has. It never rejects. */
  lacks(rule: Rule): Promise<boolean>;
}

export function createMetricPresence(pool: QueryPool, clock: Clock): MetricPresence {
  let services = Promise.resolve<Found>([]);
  let things = Promise.resolve<Found>([]);
  let askedAt = Number.NEGATIVE_INFINITY;

  async function ask({ metrics, withinMs }: Question, before: Found): Promise<Found> {
    const request = {
      metric: [...new Set(metrics)].join(),
      function: 'count',
      groupBy: ['metric'],
      consistency: vedette.v1.Consistency.EVENTUAL,
      startTime: toTimestamp(clock.now() - withinMs),
    };
    // A failure also fails the rules about hosts, which report it.
    const answer = await pool.call((client, deadlineMs) => client.aggregate(request, { deadlineMs })).catch(() => null);
    const found = answer?.series.map(({ group }) => group?.['metric']) ?? [];
    return answer?.complete === true ? found : [...new Set([...before, ...found])];
  }

  return {
    refresh() {
      things = things.then((before) => ask(OF_THINGS, before));
      if (clock.monotonic() - askedAt < SERVICES_EVERY_MS) return;
      services = services.then((before) => ask(OF_SERVICES, before));
      askedAt = clock.monotonic();
    },
    async lacks(rule) {
      const up = asServiceRule(rule)?.up;
      if (up !== undefined) return !(await services).includes(up);
      const usual = THING_RULES.has(rule.name) ? builtInRules.get(rule.name) : undefined;
      if (usual?.metric !== rule.metric || rule.promql !== '' || rule.windowMs > OF_THINGS.withinMs) return false;
      const present = await things;
      return !namesOf(rule).some((name) => present.includes(name));
    },
  };
}
