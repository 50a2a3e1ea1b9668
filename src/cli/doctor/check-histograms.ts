// The part of `vedette doctor` that names the rules and panels which select `x_bucket`, `x_count` or `x_sum`, and so miss the sources
// that send only the native histogram `x`. A rule fails by itself only if it misses all its sources.
import {
  classicSelectorsIn,
  classicSelectorsOfMetric,
  matcherOfGlob,
} from '../../core/alerts/rules/blindness/classic-selectors.ts';
import { exprOf } from '../../core/alerts/rules/parsed-query.ts';
import { cached } from '../../core/base/cached.ts';
import { describeError, VedetteError } from '../../core/base/errors.ts';
import { orError } from '../../core/base/fields.ts';
import { hostIdFrom } from '../../core/base/instances.ts';
import { finish } from '../../core/base/work.ts';
import {
  type ClassicSelector,
  onlyNativeQuery,
  rewriteAdvice,
  selectorText,
} from '../../core/data/histograms/classic-names.ts';
import { COUNT_PART, PART_LABEL } from '../../core/data/histograms/parts.ts';
import type { Labels } from '../../core/data/model/labels.ts';
import { matchHosts } from '../../core/data/model/own-hosts.ts';
import { LOOKBACK_MS } from '../../core/data/promql/evaluate.ts';
import type { Matcher } from '../../core/data/promql/syntax.ts';
import { queryCheck } from '../../core/features/saved-dashboards/check-panel.ts';
import type { Variable } from '../../core/features/saved-dashboards/model.ts';
import { promqlIn } from '../../core/features/saved-dashboards/variable-syntax.ts';
import type { AskBrokers } from '../common/ask-brokers.ts';
import type { Finding } from './doctor.ts';

const about = 'histograms';
const SOURCES_SHOWN = 3;

/** A rule, a panel or a variable. */
interface Use {
  readonly title: string;
  readonly selectors: readonly ClassicSelector[];
  /** Only a rule with `metric` has these. */
  readonly hosts?: readonly string[];
}

/** A label of a rule may belong to the host, so a series without it counts. */
function matcherOfLabel([label, pattern]: readonly [string, string]): Matcher {
  const matcher = matcherOfGlob(label, `${pattern}*`);
  return { ...matcher, value: `${matcher.value.slice(0, -'.*'.length)}|` };
}

async function usesInRules(ask: AskBrokers): Promise<Use[]> {
  const [alert, recording] = await Promise.all([ask('GET /api/v1/alerts/rules'), ask('GET /api/v1/recording-rules')]);
  const ofAlerts = alert.rules.map(({ name, rule }): Use => {
    const { promql = '', metric, hosts, labels } = rule;
    const title = `the alert rule ${name}`;
    if (promql !== '') return { title, selectors: classicSelectorsIn(exprOf({ promql })) };
    const more = Object.entries(labels).flatMap((pair) => (pair[0] === 'le' ? [] : matcherOfLabel(pair)));
    const selectors = classicSelectorsOfMetric(metric).map((one) => ({ ...one, matchers: one.matchers.concat(more) }));
    return { title, selectors, hosts };
  });
  const ofRecordings = recording.rules.map(
    (rule): Use => ({ title: `the recording rule ${rule.name}`, selectors: classicSelectorsIn(exprOf(rule)) }),
  );
  return [...ofAlerts, ...ofRecordings];
}

/** A viewer may give a variable any value, so the matchers that have one are left out. */
function selectorsOfPanel(promql: string, variables: readonly Variable[]): ClassicSelector[] {
  const expr = orError(() => finish(queryCheck(variables)(promql)));
  const isWritten = ({ value }: Matcher) => [JSON.stringify(value), `'${value}'`].some((one) => promql.includes(one));
  const selectors = expr instanceof VedetteError ? [] : classicSelectorsIn(expr);
  return selectors.map((one) => ({ ...one, matchers: one.matchers.filter(isWritten) }));
}

async function usesInDashboards(ask: AskBrokers): Promise<Use[]> {
  const uses: Use[] = [];
  for (const { name } of (await ask('GET /api/v1/dashboards')).dashboards) {
    const { panels, variables = [] } = await ask('GET /api/v1/dashboards/{name}', { params: { name } });
    const add = (what: string, queries: readonly string[]) =>
      uses.push({
        title: `${what} of the dashboard ${name}`,
        selectors: queries.flatMap((promql) => selectorsOfPanel(promql, variables)),
      });
    for (const { title, queries } of panels)
      add(
        `the panel ${JSON.stringify(title)}`,
        queries.map(({ promql }) => promql),
      );
    for (const variable of variables) add(`the variable ${variable.name}`, [promqlIn(variable.query)]);
  }
  return uses;
}

function sourcesText(sources: readonly Labels[]): string {
  const names = new Set(sources.map(({ job, instance }) => [job, instance].filter(Boolean).join(' at ') || 'a sender'));
  const more = names.size > SOURCES_SHOWN ? ` and ${names.size - SOURCES_SHOWN} more` : '';
  return [...names].sort().slice(0, SOURCES_SHOWN).join(', ') + more;
}

/** Right after an upgrade, the classic series of a source still look current. So nothing can be said about a new histogram. */
async function checkAge(ask: AskBrokers, base: string): Promise<Finding[]> {
  const sources = (offset: string) => `count by (job, instance) (histogram_count(${selectorText(base)}${offset}))`;
  const query = `${sources('')} unless ${sources(' offset 1m')}`;
  const { data } = await ask('GET /prometheus/api/v1/query', { query: { query } });
  if (data.result.length === 0) return [];
  const text = `the native histogram ${base} is too new to tell which rules and panels miss it`;
  return [{ about, state: 'warning', text, advice: 'Run this again in two minutes.' }];
}

/** None is `bad`, because the exit code of `doctor` says whether vedette itself works. */
export async function checkHistograms(ask: AskBrokers, nowMs = Date.now()): Promise<Finding[]> {
  const { data } = await ask('GET /prometheus/api/v1/label/{name}/values', {
    params: { name: '__name__' },
    query: { 'match[]': `{${PART_LABEL}="${COUNT_PART}"}`, start: String((nowMs - LOOKBACK_MS) / 1_000) },
  });
  const natives = new Set(data);
  if (natives.size === 0) return [];
  const answers = new Map<string, Promise<Labels[]>>();
  const sourcesOf = (selector: ClassicSelector) =>
    cached(answers, onlyNativeQuery(selector, ['job', 'instance']), async (query) => {
      const answer = await ask('GET /prometheus/api/v1/query', { query: { query } });
      return answer.data.resultType === 'vector' ? answer.data.result.map(({ metric }) => metric) : [];
    });

  async function check({ title, selectors, hosts = [] }: Use): Promise<Finding[]> {
    const isWatched = matchHosts(hosts);
    const missed = new Map<ClassicSelector, Labels[]>();
    for (const selector of selectors.filter(({ base }) => natives.has(base))) {
      const sources = (await sourcesOf(selector)).filter(({ instance = '' }) => isWatched(hostIdFrom(instance)));
      if (sources.length > 0) missed.set(selector, sources);
    }
    if (missed.size === 0) return [];
    const bases = new Set(Array.from(missed.keys(), ({ base }) => base));
    const text = `${title} misses the native histogram ${[...bases].join(', ')} of ${sourcesText([...missed.values()].flat())}`;
    const advice = new Set(Array.from(missed.keys(), (selector) => `In PromQL, ${rewriteAdvice(selector)}`));
    return [{ about, state: 'warning', text, advice: [...advice].join('\n') }];
  }

  const findings: Finding[] = [];
  const uses = [...(await usesInRules(ask)), ...(await usesInDashboards(ask))];
  for (const use of uses) {
    const unchecked = (error: unknown): Finding[] => [
      { about, state: 'warning', text: `${use.title} was not checked: ${describeError(error)}` },
    ];
    findings.push(...(await check(use).catch(unchecked)));
  }
  const used = new Set(uses.flatMap(({ selectors }) => selectors.map(({ base }) => base)));
  for (const base of used) if (natives.has(base)) findings.push(...(await checkAge(ask, base)));
  return findings.length > 0 ? findings : [{ about, state: 'ok', text: 'no rule or panel misses a native histogram' }];
}
