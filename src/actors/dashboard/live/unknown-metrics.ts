// Names the metrics of a live PromQL query that nobody reports. Without that, a typo looks like a calm system.
import { remembered } from '../../../core/base/cached.ts';
import { limits } from '../../../core/base/limits.ts';
import { nearestMetric } from '../../../core/data/model/nearest-metric.ts';
import { parsePromql } from '../../../core/data/promql/parse.ts';
import { selectorsIn } from '../../../core/data/promql/syntax.ts';
import { NOT_REPORTED } from '../../../core/data/promql/warnings.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { askPrometheus } from '../../query/promql/prometheus-routes.ts';

interface Ports {
  readonly pool: QueryPool;
  readonly clock: Clock;
}

const RECENT_MS = 600_000;
/** Each warning searches all known names. */
const WARNINGS_MAX = 10;

/** Empty if the list is not complete. */
async function readNames({ pool, clock }: Ports): Promise<readonly string[]> {
  const parameters = new URLSearchParams({ start: `${(clock.now() - RECENT_MS) / 1000}`, timeout: '2s' });
  const { body } = await askPrometheus(pool, clock, 'label/__name__/values', parameters);
  const { data = [], warnings } = JSON.parse(new TextDecoder().decode(body)) as Partial<Record<string, string[]>>;
  return warnings === undefined ? data : [];
}

/** All queries of a dashboard share one list. */
const recentNames = remembered((ports: Ports) => {
  let last: { readonly at: number; readonly names: Promise<readonly string[]> } | undefined;
  return (): Promise<readonly string[]> => {
    const at = ports.clock.monotonic();
    if (last === undefined || at - last.at >= limits.dashboard.namesCheckMs) last = { at, names: readNames(ports) };
    return last.names;
  };
});

function warningsAbout(query: string, known: readonly string[]): string[] {
  const names = selectorsIn(parsePromql(query))
    .flatMap(({ matchers }) => matchers)
    .flatMap(({ label, op, value }) => (label === '__name__' && op === '=' ? value : []));
  // `ALERTS` exists only while something fires.
  const unknown = [...new Set(names)].filter((name) => known.length > 0 && !known.includes(name) && name !== 'ALERTS');
  return unknown.slice(0, WARNINGS_MAX).map((name) => {
    const near = nearestMetric(name, known);
    return `${NOT_REPORTED} ${JSON.stringify(name)}${near === undefined ? '' : `; did you mean ${near}?`}`;
  });
}

/** Returns a function that adds the warnings to an answer that is empty, and says nothing else. It never rejects. */
export function createNameCheck(query: string, ports: Ports): (answer: string) => Promise<string> {
  const check = remembered((known: readonly string[]) => warningsAbout(query, known));
  return async (answer) => {
    if (!answer.endsWith('"result":[]}}')) return answer;
    const warnings = await recentNames(ports)()
      .then(check)
      .catch(() => []);
    return warnings.length === 0 ? answer : `${answer.slice(0, -1)},"warnings":${JSON.stringify(warnings)}}`;
  };
}
