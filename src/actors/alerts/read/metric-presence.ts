// Finds out which services and problems the cluster has, so that the built-in rules about the others cost nothing.
import { SIGNS } from '../../../../gen/services/signs.ts';
import { builtInRules } from '../../../core/alerts/rules/built-in.ts';
import { metricsInQuery } from '../../../core/alerts/rules/parsed-query.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { remembered } from '../../../core/base/cached.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseSelector, splitSelectors } from '../../../core/data/model/names.ts';
import { fromPromqlLabels } from '../../../core/data/prometheus/series.ts';
import { LOOKBACK_MS } from '../../../core/data/promql/evaluate.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { SERVICES } from '../../../core/host/services/catalog.ts';
import type { ServiceFacts } from '../../../core/host/services/tables.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { toTimestamp } from '../../query/queries/timestamps.ts';
import type { AlertContext } from '../context.ts';

type PresencePorts = Pick<AlertContext, 'pool' | 'clock' | 'rules'>;
type Rules = ReadonlyMap<string, Rule>;

const SERVICES_EVERY_MS: Millis = 30_000;
const SPARSE_MS: Millis = 60_000;

const namesOf = remembered((rule: Rule): string[] =>
  rule.promql === ''
    ? splitSelectors(rule.metric).map((text) => parseSelector(text).name)
    : metricsInQuery(rule).map((name) => fromPromqlLabels({ __name__: name }).series.metric),
);
/** A query that a user has written may look for missing series. */
const isLookedFor = ({ name, isSparse, promql, windowMs, off }: Rule): boolean =>
  isSparse && (!promql || promql === builtInRules.get(name)?.promql) && !off && windowMs <= SPARSE_MS;
const sparseMetrics = remembered((rules: Rules): string[] => [...rules.values()].filter(isLookedFor).flatMap(namesOf));

/** The metrics that the rules of a service read. */
const signsOf = ({ name }: ServiceFacts): readonly string[] => SIGNS[name] ?? [];
const rulesOf = (ups: readonly string[]): ((all: Rules) => Rules) =>
  remembered((all: Rules) => new Map([...all].filter(([, { upMetric }]) => upMetric === '' || ups.includes(upMetric))));

/** Looks for some metrics. @param withinMs the age of the oldest sample that counts. */
function createLook(pool: QueryPool, clock: Clock, everyMs: Millis, withinMs: Millis, onAnswer?: () => void) {
  let latest: readonly unknown[] = [];
  let present = Promise.resolve(latest);
  let askedAt = Number.NEGATIVE_INFINITY;

  async function ask(metrics: readonly string[], before: readonly unknown[]): Promise<readonly unknown[]> {
    const { patternsMax } = limits.queries;
    if (metrics.length > patternsMax) {
      const parts = [metrics.slice(0, patternsMax), metrics.slice(patternsMax)];
      const found = await Promise.all(parts.map((part) => ask(part, before)));
      return [...new Set(found.flat())];
    }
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
    /** Call this at the start of each round. */
    refresh(wanted: () => readonly string[]): void {
      if (clock.monotonic() - askedAt < everyMs) return;
      askedAt = clock.monotonic();
      const metrics = wanted();
      present = present.then(async (before) => {
        latest = metrics.length === 0 ? [] : await ask(metrics, before);
        onAnswer?.();
        return latest;
      });
    },
    /** Waits for a look that runs. It never rejects. */
    found: () => present,
    /** Does not wait. */
    has: (metric: string): boolean => latest.includes(metric),
  };
}

export interface MetricPresence {
  /** Call this at the start of each round. */
  refresh(): void;
  /** Leaves out the rules of the services that nobody runs. */
  neededRules(): Rules;
  /** True for a sparse rule whose metrics no host has. */
  lacks(rule: Rule): Promise<boolean> | false;
}

export function createMetricPresence({ pool, clock, rules }: PresencePorts): MetricPresence {
  const ups = createLook(pool, clock, SERVICES_EVERY_MS, LOOKBACK_MS, noteServices);
  // Without an agent, a program that serves its own metrics has no `up`. Its other series may be many, and must not hold up the first look.
  const signs = createLook(pool, clock, SERVICES_EVERY_MS, LOOKBACK_MS, noteServices);
  // Most sparse metrics appear with their problem, so each round looks for them.
  const sparse = createLook(pool, clock, 0, SPARSE_MS);
  let needed = rulesOf([]);

  function noteServices(): void {
    const running = SERVICES.filter((service) => ups.has(service.up) || signsOf(service).some(signs.has));
    needed = rulesOf(running.map(({ up }) => up));
  }

  return {
    refresh() {
      ups.refresh(() => SERVICES.map(({ up }) => up));
      signs.refresh(() => SERVICES.filter(({ up }) => !ups.has(up)).flatMap(signsOf));
      sparse.refresh(() => sparseMetrics(rules()));
    },
    neededRules: () => needed(rules()),
    lacks: (rule) =>
      isLookedFor(rule) && sparse.found().then((found) => !namesOf(rule).some((name) => found.includes(name))),
  };
}
