// Keeps `mysql-down` quiet for a server that has never been up. Some exporters could never log in, and the upgrade that brings this rule
// must page nobody. The rules about other servers are older, and users rely on them in that case, too.
import type { SeriesValue } from '../../core/alerts/findings.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { isServiceDown } from '../../core/alerts/service-rules.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';
import { runWork } from '../../streams/run-work.ts';
import type { QueryPool } from '../api/query-client.ts';
import type { Reading } from './readings.ts';
import { samplesBySeries } from './rule-samples.ts';
import { lastPoint, seriesByHost, withoutExempt } from './series-values.ts';

const { recentMs, lookBackMs } = limits.alerts.wasUp;

const idOf = (host: string, { key }: SeriesValue): string => `${host} ${key}`;

export function createNeverUpFilter(pool: QueryPool, clock: Clock) {
  /** Whether each series that is 0 has been 1. The history is costly, so it is asked only once for each. */
  let known = new Map<string, boolean>();

  /** Adds to `wasUp` what this time shows about these series. A failure tells nothing. */
  async function lookBack(rule: Rule, hostOf: [string, string][], ms: Millis, wasUp: Map<string, boolean>) {
    const named = [...new Set(hostOf.map(([, host]) => host))];
    if (named.length === 0) return;
    const hosts = named.length <= limits.queries.patternsMax ? named : rule.hosts;
    const range = { startMs: Math.max(0, clock.now() - ms), endMs: clock.now(), stepMs: 0 };
    const answer = await samplesBySeries(pool, { ...rule, fn: 'max', hosts }, range).catch(() => null);
    if (ms === lookBackMs && answer?.complete === true) for (const [id] of hostOf) wasUp.set(id, false);
    for (const [host, all] of await runWork(seriesByHost(answer?.series ?? [], lastPoint), clock))
      for (const one of all) if (one.value > 0) wasUp.set(idOf(host, one), true);
  }

  return async (reading: Reading, rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> => {
    if (rule.metric !== 'mysql_up' || !isServiceDown(rule)) return reading;
    const byHost = [...(reading.series ?? [])];
    const down = byHost.flatMap(([host, all]) =>
      all.flatMap((one): [string, string][] => (one.value === 0 ? [[idOf(host, one), host]] : [])),
    );
    const wasUp = new Map<string, boolean>();
    // An alert may be older than this leader, and than the history.
    for (const [id, host] of down) if (known.has(id) || alerted.has(host)) wasUp.set(id, known.get(id) ?? true);
    const quiet = down.filter(([id]) => wasUp.get(id) !== true);
    await lookBack(rule, quiet, recentMs, wasUp);
    const unknown = down.filter(([id]) => !wasUp.has(id));
    await lookBack(rule, unknown, lookBackMs, wasUp);
    known = wasUp;
    const judged = (host: string, one: SeriesValue): SeriesValue =>
      one.value !== 0 || wasUp.get(idOf(host, one)) ? one : { ...one, related: { unless: 1 } };
    const series = new Map(byHost.map(([host, all]) => [host, all.map((one) => judged(host, one))]));
    return { ...reading, ...withoutExempt(rule, [...series.keys()], reading.values, series) };
  };
}
