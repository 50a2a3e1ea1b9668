// Says why a receiver did not get an alert: the stage that stopped it, or the values that its rule saw.
import { placeOf } from '../../../src/actors/alerts/read/promql-values.ts';
import { ownerOf, ruleSamples } from '../../../src/actors/alerts/read/rule-samples.ts';
import type { QueryPool } from '../../../src/actors/base/api/query-client.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { levelOf, worseOf } from '../../../src/core/alerts/judge/level.ts';
import { exprOf, partsOf } from '../../../src/core/alerts/rules/parsed-query.ts';
import { parseStoredRule, type Rule, THRESHOLD_NONE } from '../../../src/core/alerts/rules/rule.ts';
import { unitOf } from '../../../src/core/alerts/rules/text.ts';
import { didYouMean } from '../../../src/core/base/text/did-you-mean.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { instanceName } from '../../../src/core/base/instances.ts';
import type { Expr } from '../../../src/core/data/promql/syntax.ts';
import { durationText } from '../../../src/core/base/text/units.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { type Facts, inWords } from './facts.ts';

const STEPS_MAX = 100;
const TRIES = 10;
const DEADLINE_MS = 5_000;

interface Point {
  readonly owner: string;
  readonly at: Millis;
  readonly value: number;
}

interface Matrix {
  readonly error?: string;
  readonly data?: { readonly result: { metric: Record<string, string>; values: [number, string][] }[] };
}

/** The host '' stands for all. */
export const isAbout = (host: string, subject: string): boolean =>
  host === '' || instanceName(host) === instanceName(subject);

/** Splits `RULE/HOST` or `RULE`. */
export function parseAlertName(name: string): { readonly rule: string; readonly host: string } {
  const [rule = '', ...rest] = name.split('/');
  return { rule, host: rest.join('/') };
}

/** A real broker that has just started again may answer too late. */
async function get<T>({ stage }: Facts, path: string): Promise<T> {
  for (let tries = 0; tries < TRIES; tries++) {
    const http = stage.brokers[tries % stage.brokers.length]?.http ?? '';
    const answer = await stage.fetchJson(http, `/api/v1/${path}`).catch(() => null);
    if (answer?.status === 200) return answer.body as T;
  }
  throw new Error('no broker answers');
}

const clientOf = ({ stage }: Facts) =>
  stage.clientsOf({ name: 'judge', clock: createClockView(stage.clock) })(stage.brokers[0]?.grpc ?? '');

function rangeOf({ stage: { clock }, from, to }: Facts) {
  const startMs = Math.floor(clock.now() - clock.monotonic() + from);
  return { startMs, endMs: startMs + to - from, stepMs: Math.ceil((to - from) / STEPS_MAX / 1_000) * 1_000 || 1_000 };
}

async function queryPoints(facts: Facts, query: string): Promise<Point[]> {
  const { startMs, endMs, stepMs } = rangeOf(facts);
  const parameters = `query=${encodeURIComponent(query)}&start=${startMs / 1e3}&end=${endMs / 1e3}&step=${stepMs}ms`;
  const { body } = await clientOf(facts).prometheus({ path: 'query_range', parameters });
  const { data, error } = JSON.parse(new TextDecoder().decode(body)) as Matrix;
  if (data === undefined) throw new Error(`the query fails: ${error}`);
  return data.result.flatMap(({ metric, values }) =>
    values.map(([at, value]) => ({ owner: placeOf(metric).owner, at, value: Number(value) })),
  );
}

async function metricPoints(facts: Facts, rule: Rule): Promise<Point[]> {
  const client = clientOf(facts);
  const pool: QueryPool = { call: (ask) => ask(client, DEADLINE_MS) };
  const { startMs, endMs, stepMs } = rangeOf(facts);
  const points: Point[] = [];
  for (let at = startMs; at <= endMs; at += stepMs)
    for (const entry of (await ruleSamples(pool, rule, { startMs: at - rule.windowMs, endMs: at, stepMs: 0 })).series)
      for (const value of entry.values ?? []) points.push({ owner: ownerOf(rule, entry), at, value });
  return points;
}

const rounded = (value: number): number => Number(value.toPrecision(6));

/** Names the selectors of a query that found nothing, and the values on the left of its comparisons. */
async function whyEmpty(facts: Facts, rule: Rule, host: string): Promise<string[]> {
  const textOf = ({ from, to }: Expr): string => rule.promql.slice(from, to).replace(/\s+/g, ' ');
  const reasons = new Set<string>();
  for (const part of partsOf(exprOf(rule))) {
    const isComparison = part.type === 'binary' && /^[<>=!]/.test(part.op);
    if (!isComparison && part.type !== 'selector') continue;
    const asked = isComparison ? part.left : part;
    const points = await queryPoints(facts, rule.promql.slice(asked.from, asked.to));
    const values = points
      .filter(({ owner }) => isAbout(host, owner))
      .map(({ value }) => rounded(value))
      .sort((a, b) => a - b);
    if (!isComparison && points.length === 0) reasons.add(`${textOf(part)} had no samples`);
    if (isComparison && values.length > 0)
      reasons.add(
        `${textOf(asked)} was ${[...new Set([values[0], values.at(-1)])].join(' to ')}, and the rule asks for ${part.op} ${textOf(part.right)}`,
      );
  }
  return [...reasons];
}

async function whyNoAlert(facts: Facts, rule: Rule, host: string): Promise<string> {
  const { promql, metric, fn, when, threshold, forMs } = rule;
  if (rule.off) return 'the rule is off';
  // These rules compare no stored samples.
  if (rule.aheadMs > 0 || (promql === '' && metric.startsWith('vedette.'))) return 'it never fired';
  const all = await (promql === '' ? metricPoints(facts, rule) : queryPoints(facts, promql));
  const points = all.filter(({ owner }) => isAbout(host, owner));
  if (points.length === 0) {
    const others = [...new Set(all.map(({ owner }) => instanceName(owner)))];
    const found = others.length === 0 ? 'nothing' : `nothing about ${host}, but about ${others.slice(0, 3).join(', ')}`;
    const what =
      promql === ''
        ? `the rule reads ${metric}${rule.hosts.length > 0 ? ` of ${rule.hosts.join(', ')}` : ''}, and`
        : 'its query';
    return [`${what} found ${found}`, ...(await whyEmpty(facts, rule, host))].join('; ');
  }
  const breaches = new Set(points.filter(({ value }) => levelOf(rule, value) === 'breached').map(({ at }) => at));
  const lasted = `its condition held for about ${inWords(breaches.size * rangeOf(facts).stepMs)} in all, and the rule has \`for: ${durationText(forMs)}\``;
  if (threshold === THRESHOLD_NONE) return lasted;
  const shown = (value: number): string =>
    `${rounded(value)}${unitOf(metric.replace(/\{.*/s, '')) === 'share' ? ` (${rounded(value * 100)} %)` : ''}`;
  const worst = points.map(({ value }) => value).reduce((one, other) => worseOf(rule, one, other));
  const what = promql === '' ? `${fn} of ${metric} over ${durationText(rule.windowMs)}` : 'its query';
  const compared = `${what} was at ${when === 'above' ? 'most' : 'least'} ${shown(worst)}, and the threshold is ${shown(threshold)}`;
  return breaches.size === 0 ? compared : `${compared}; ${lasted}`;
}

async function reasonsOf(facts: Facts, name: string, receiver: string | null): Promise<string[]> {
  const wanted = parseAlertName(name);
  const { rules } = await get<Json<'RuleList'>>(facts, 'alerts/rules');
  const { alerts, past } = await get<Json<'AlertList'>>(facts, 'alerts');
  const meant = rules.filter((one) => one.name === wanted.rule || one.rule.prometheus?.name === wanted.rule);
  if (meant.length === 0)
    return [
      `there is no such rule${didYouMean(
        wanted.rule,
        rules.map((one) => one.name),
        '',
      )}`,
    ];
  const reasons: string[] = [];
  for (const one of meant) {
    const alert = [...alerts, ...past].find(({ rule, hostId }) => rule === one.name && isAbout(wanted.host, hostId));
    if (alert === undefined || alert.state === 'pending')
      reasons.push(await whyNoAlert(facts, parseStoredRule(one.name, one.rule), wanted.host));
    if (alert === undefined) continue;
    const { receivers } = await get<Json<'AlertFate'>>(facts, `alerts/explain?id=${encodeURIComponent(alert.id)}`);
    for (const { name: to, reason, untilMs } of receivers.filter((fate) => fate.name === (receiver ?? fate.name))) {
      const until = untilMs === undefined ? '' : ` Until ${inWords(untilMs - rangeOf(facts).startMs)} at the latest.`;
      reasons.push(`${receiver === null ? `${to}: ` : ''}${reason}${until}`);
    }
  }
  return reasons;
}

/** Returns lines of evidence. @param name `RULE/HOST` or `RULE`. @param receiver null for all. */
export async function whyNotTold(facts: Facts, name: string, receiver: string | null): Promise<string[]> {
  const reasons = await reasonsOf(facts, name, receiver).catch((error: unknown) => [
    `the reason is not known: ${describeError(error)}`,
  ]);
  return reasons.map((reason) => `${name}: ${reason}`);
}
