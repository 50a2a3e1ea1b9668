// Compares the rules of both systems, their results, and their alerts.
import { exprOf, partsOf } from '../../../core/alerts/rules/parsed-query.ts';
import { groupBy } from '../../../core/base/collections.ts';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { labelsText } from '../../../core/data/promql/samples.ts';
import { COMPARISONS, type Expr } from '../../../core/data/promql/syntax.ts';
import { countText } from '../../../core/base/text/units.ts';
import { LOOKBACK_MS, targetOf } from '../own-scrapes.ts';
import { type Api, type Labels, pointsOf, type ResultSeries, type Value } from '../systems.ts';
import {
  anyOf,
  askBoth,
  type Difference,
  type Findings,
  keyAmong,
  keyOf,
  noFindings,
  type Systems,
} from './comparison.ts';
import { differenceOverTime, STEADY } from './values.ts';

interface Rule {
  readonly type: 'alerting' | 'recording';
  readonly name: string;
  readonly query: string;
  readonly labels?: Labels;
  readonly annotations?: Labels;
  /** `for` and `keep_firing_for`, in seconds. */
  readonly duration?: number;
  readonly keepFiringFor?: number;
  /** That of its group, in seconds. */
  readonly interval: number;
  readonly health: string;
  readonly lastError?: string;
}

interface Alert {
  readonly labels: Labels;
  readonly state: string;
}

/** Results are compared at so many steps. A series that is in the last `STEADY` of them must be in the other system at some step. */
const STEPS = 20;

export async function rulesOf(api: Api): Promise<Rule[]> {
  const { data } = await api<{ groups: { rules: Rule[]; interval: number }[] }>('rules');
  return data.groups.flatMap(({ rules, interval }) => rules.map((rule) => ({ ...rule, interval })));
}

const identityOf = ({ type, name, labels = {} }: Rule): string =>
  `${type === 'alerting' ? 'alert' : 'record'} ${name}${Object.keys(labels).length === 0 ? '' : labelsText(labels)}`;

/** Prometheus rewrites the queries of its rules. It can do the same for those of vedette since version 2.38, and vedette can for older ones. */
async function isSameQuery({ prometheus, vedette }: Systems, theirs: string, ours: string): Promise<boolean> {
  if (theirs === ours) return true;
  async function isSameFor(api: Api): Promise<boolean> {
    const [a, b] = await Promise.all([theirs, ours].map((query) => api<string>('format_query', { query })));
    return a?.data === b?.data;
  }
  return isSameFor(prometheus).catch(() => isSameFor(vedette).catch(() => false));
}

/** Takes the rule's twin out of the candidates. Several rules may have one name, so an equal query decides. */
async function takeTwin(systems: Systems, rule: Rule, candidates: Rule[]): Promise<Rule | undefined> {
  for (const [at, { query }] of candidates.entries())
    if (await isSameQuery(systems, rule.query, query)) return candidates.splice(at, 1)[0];
  return undefined;
}

function problemOf(theirs: Rule, ours: Rule): string {
  if (theirs.health === 'err')
    return `it fails in Prometheus, so it cannot be compared. Repair or remove it: ${theirs.lastError}`;
  if (ours.health === 'err') return `it fails in vedette: ${ours.lastError}`;
  if ((theirs.duration ?? 0) !== (ours.duration ?? 0))
    return `its "for" is ${theirs.duration} s in Prometheus, and ${ours.duration} s in vedette`;
  if ((theirs.keepFiringFor ?? 0) !== (ours.keepFiringFor ?? 0))
    return `its "keep_firing_for" is ${theirs.keepFiringFor} s in Prometheus, and ${ours.keepFiringFor} s in vedette`;
  const textOf = ({ annotations }: Rule, name: string) => JSON.stringify(annotations?.[name]?.trim() ?? '');
  for (const name of Object.keys({ ...theirs.annotations, ...ours.annotations }))
    if (textOf(theirs, name) !== textOf(ours, name))
      return `its annotation ${name} is ${textOf(theirs, name)} in Prometheus, and ${textOf(ours, name)} in vedette`;
  if (theirs.type === 'recording' && ours.interval > Math.max(theirs.interval, limits.promql.recordEveryMinMs / 1000))
    return `it runs every ${theirs.interval} s in Prometheus, and every ${ours.interval} s in vedette; apply it with --evaluation-interval ${theirs.interval}s`;
  return ours.health === 'ok' ? '' : 'it has not run in vedette yet';
}

interface Result {
  readonly labels: Labels;
  readonly isSteady: boolean;
  readonly values: readonly Value[];
}

async function resultsOf(systems: Systems, api: Api, query: string, range: Labels, steadyFrom: number) {
  const { data, warnings = [] } = await api<{ result: ResultSeries[] }>('query_range', { query, ...range });
  const results: Result[] = [];
  for (const series of data.result) {
    const points = pointsOf(series);
    if (points.length === 0 || systems.itself.has(targetOf(series.metric))) continue;
    const isSteady = points.filter(([time]) => time >= 1000 * steadyFrom).length >= STEADY;
    results.push({ labels: series.metric, isSteady, values: points.map(([, value]) => value) });
  }
  return { results, warnings };
}

interface Question {
  readonly query: string;
  /** The query for vedette, if it is another one. */
  readonly ourQuery?: string;
  /** Names a series of the answer. */
  readonly called: string;
  /** With `forms`, values may differ, and vedette may have more series. */
  readonly kind: 'results' | 'forms';
}

async function compareResults(
  systems: Systems,
  findings: Findings,
  rule: Rule,
  question: Question,
): Promise<Difference[]> {
  const { query, ourQuery = query, called, kind } = question;
  const step = Math.ceil(Math.min(30_000, Math.max(0, ...systems.intervals.values()) || 15_000) / 1000);
  const end = Math.floor(Date.now() / 1000) - 1;
  const range = { start: `${end - (STEPS - 1) * step}`, end: `${end}`, step: `${step}` };
  const answers = await askBoth(systems, findings, (api) =>
    resultsOf(systems, api, api === systems.vedette ? ourQuery : query, range, end - (STEADY - 1) * step),
  );
  const expected = new Map(answers[0].results.map((one) => [keyOf(one.labels), one]));
  const found = new Map(answers[1].results.map((one) => [keyAmong(expected, one.labels, systems), one]));
  function differenceOf(a: Result | undefined, b: Result | undefined): string {
    if (a === undefined) return b?.isSteady && kind === 'results' ? 'only vedette has it' : '';
    if (b === undefined) return a.isSteady ? 'only Prometheus has it' : '';
    return differenceOverTime(a.values, b.values, kind);
  }
  const whole = identityOf(rule);
  return [...new Set([...expected.keys(), ...found.keys()])].flatMap((key) => {
    const text = differenceOf(expected.get(key), found.get(key));
    return text === '' ? [] : { subject: `${whole}, ${called} ${key}`, text, whole };
  });
}

const isFilter = (expr: Expr): boolean => expr.type === 'binary' && COMPARISONS.has(expr.op) && !expr.bool;

/**
 * What equal results do not show. An alert that is quiet in both systems may be blind in one, so what it holds against its thresholds must
 * be in vedette, too. And a recording rule must store its results.
 */
function furtherQuestions({ type, name, query, interval }: Rule): Question[] {
  const operands = partsOf(exprOf({ promql: query }))
    .flatMap((part) => (part.type === 'binary' && isFilter(part) ? [part.left, part.right] : []))
    .filter((operand) => partsOf(operand).some((part) => part.type === 'selector') && !partsOf(operand).some(isFilter))
    .map(({ from, to }) => query.slice(from, to))
    // The series of Prometheus itself end with it, and `check` names their rules.
    .filter((operand) => !/\bprometheus_|job="prometheus"/.test(operand));
  const questions = operands.map((operand) => ({ query: operand, called: `${operand} for` }));
  // A query does not see the results of a slower rule all the time.
  if (type === 'recording' && 1000 * interval < LOOKBACK_MS)
    questions.push({ query: `{__name__=${JSON.stringify(name)}}`, called: 'stored result' });
  return questions.map((question) => ({ kind: 'forms', ...question }));
}

/** Limits each `up` of a query to the jobs of Prometheus. vedette also has one for each host with an agent. */
function withTheirJobs(query: string, { intervals }: Systems): string {
  const matcher = `job=~${anyOf([...intervals.keys()])}`;
  return query.replace(/"(?:\\.|[^"\\])*"|(?<![\w:])up(?![\w:])(\{)?/g, (text, brace?: string) => {
    if (text.startsWith('"')) return text;
    return brace === undefined ? `up{${matcher}}` : `up{${matcher},`;
  });
}

async function compareRule(systems: Systems, findings: Findings, theirs: Rule, ours: Rule): Promise<Difference[]> {
  const [subject, text] = [identityOf(theirs), problemOf(theirs, ours)];
  if (text !== '') return [{ subject, text }];
  const compare = (ourQuery: string) =>
    compareResults(systems, findings, theirs, { query: theirs.query, ourQuery, called: 'result', kind: 'results' });
  let differences = await compare(ours.query);
  const narrowed = withTheirJobs(theirs.query, systems);
  if (differences.length > 0 && narrowed !== theirs.query) {
    differences = await compare(narrowed);
    if (differences.length === 0)
      findings.notes.push(
        `In vedette, ${subject} also sees the "up" of agents and of other scrape jobs. Name its jobs if it should not.`,
      );
  }
  for (const question of furtherQuestions(theirs))
    if (differences.length === 0) differences = await compareResults(systems, findings, theirs, question);
  return differences;
}

export async function compareRules(systems: Systems): Promise<Findings> {
  const findings = noFindings();
  const [theirs, all] = await Promise.all([rulesOf(systems.prometheus), rulesOf(systems.vedette)]);
  const ours = groupBy(all, identityOf);
  findings.compared = theirs.length;
  const single: Rule[] = [];
  for (const rule of theirs) {
    const subject = identityOf(rule);
    const twin = await takeTwin(systems, rule, ours.get(subject) ?? []);
    if (twin === undefined) single.push(rule);
    else {
      const failed = (error: unknown) => [{ subject, text: `its results cannot be compared: ${describeError(error)}` }];
      for (const difference of await compareRule(systems, findings, rule, twin).catch(failed))
        findings.differences.push(difference);
    }
  }
  for (const rule of single) {
    const other = ours.get(identityOf(rule))?.shift();
    const text = other
      ? `its query is ${rule.query} in Prometheus, and ${other.query} in vedette`
      : 'only Prometheus has it; vedette alerts apply FILE adds it';
    findings.differences.push({ subject: identityOf(rule), text });
  }
  return findings;
}

/** An alert that fires in one system may still be pending in the other, because that has known its rule for a shorter time. */
export async function compareAlerts(systems: Systems): Promise<Findings> {
  const findings = noFindings();
  const names = new Set((await rulesOf(systems.prometheus)).map(({ name }) => name));
  const answers = await askBoth(systems, findings, (api) => api<{ alerts: Alert[] }>('alerts'));
  const [theirs = new Map<string, string>(), ours = new Map<string, string>()] = answers.map(({ data }) => {
    const shared = data.alerts.filter(
      ({ labels }) => names.has(labels['alertname'] ?? '') && !systems.itself.has(targetOf(labels)),
    );
    return new Map(shared.map(({ labels, state }) => [keyOf(labels), state]));
  });
  let pending = 0;
  for (const subject of new Set([...theirs.keys(), ...ours.keys()])) {
    const [a, b] = [theirs.get(subject), ours.get(subject)];
    if (a !== 'firing' && b !== 'firing') continue;
    findings.compared++;
    const text = `it fires only in ${a === undefined ? 'vedette' : 'Prometheus'}`;
    if (a === undefined || b === undefined) findings.differences.push({ subject, text });
    else if (a !== b) pending++;
  }
  if (pending > 0)
    findings.notes.push(
      `${countText(pending, 'alert fires', 'alerts fire')} in one system, while the other still waits for the end of "for".`,
    );
  return findings;
}
