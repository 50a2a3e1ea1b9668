// Reads the parts of alerts, and makes a subject normal while a person has accepted all of them (core/alerts/judge/acceptance.ts).
import {
  type Acceptance,
  acceptanceKey,
  ownerOfParts,
  type Part,
  unaccepted,
} from '../../../core/alerts/judge/acceptance.ts';
import { keyOf } from '../../../core/alerts/judge/findings.ts';
import { levelOf, worseOf } from '../../../core/alerts/judge/level.ts';
import { NAMED_BY } from '../../../core/alerts/rules/host-rules.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { SHARD_MISSING } from '../../../core/alerts/judge/verdict.ts';
import { cached, remembered } from '../../../core/base/cached.ts';
import { groupBy } from '../../../core/base/collections.ts';
import { unavailable } from '../../../core/base/errors.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { AlertContext } from '../context.ts';
import type { Reading } from './reading.ts';
import { lastRange, narrowed, type Range, samplesBySeries } from './rule-samples.ts';
import { lastPoint } from './series-values.ts';

export interface PartsPorts extends Pick<AlertContext, 'pool' | 'clock'> {
  readonly acceptances: () => ReadonlyMap<string, Acceptance>;
}

/**
 * Returns the parts of each subject whose problem the samples show. One query reads both, because
 * a problem may begin or end between two.
 * @param fn reduces the samples of a series. @throws VedetteError
 */
export async function sampledParts(
  pool: QueryPool,
  rule: Rule,
  hosts: readonly string[],
  fn: Rule['fn'],
  range: Range,
) {
  const metric = `${NAMED_BY.get(rule.metric) ?? rule.metric},${rule.parts}`;
  const both = narrowed({ ...rule, metric, fn, labels: {} }, hosts);
  const { series, complete } = await samplesBySeries(pool, both, range);
  const parts = new Map<string, Part[]>();
  for (const entry of series) {
    const { host = '', metric: _, part, what = '', ...labels } = entry.group ?? {};
    const level = lastPoint(entry) ?? 0;
    if (!(level > 0)) continue;
    const own = cached(parts, ownerOfParts(host + keyOf(labels)), () => []);
    if (part !== undefined) own.push({ part, what, level });
  }
  const answered = new Set(series.map(({ group }) => group?.['host']));
  if (!complete && !hosts.every((host) => answered.has(host))) throw unavailable(SHARD_MISSING);
  return parts;
}

const byKey = remembered((all: ReadonlyMap<string, Acceptance>) => groupBy(all.values(), acceptanceKey));

/** Returns the reading with a normal value for each subject that is as it was accepted. @throws VedetteError */
export async function withoutAccepted(ports: PartsPorts, rule: Rule, reading: Reading): Promise<Reading> {
  if (rule.parts === '' || ports.acceptances().size === 0) return reading;
  const acceptancesOf = (subject: string) =>
    byKey(ports.acceptances()).get(acceptanceKey({ rule: rule.name, subject }));
  const failing = [...reading.values].flatMap(([owner, value]) =>
    (reading.series?.get(owner) ?? [{ key: '', value }])
      .filter((one) => levelOf(rule, one.value) !== 'normal' && acceptancesOf(owner + one.key))
      .map(({ key }) => ({ owner, subject: owner + key })),
  );
  if (failing.length === 0) return reading;
  const hosts = [...new Set(failing.map(({ owner }) => owner))];
  // A rule that a user has given another function sees all of its window.
  const fn = rule.fn === 'last' ? 'last' : 'max';
  const partsOf =
    reading.parts ?? (await sampledParts(ports.pool, rule, hosts, fn, lastRange(ports.clock, rule.windowMs)));

  function isAccepted(subject: string): boolean {
    const parts = partsOf.get(ownerOfParts(subject));
    // The problem has ended since the rule was read.
    if (parts === undefined) return true;
    return parts.length > 0 && unaccepted(parts, acceptancesOf(subject) ?? []).length === 0;
  }

  const accepted = new Set(failing.map(({ subject }) => subject).filter(isAccepted));
  const normal = rule.when === 'above' ? Math.min(0, rule.recover) : rule.recover;
  const values = new Map(reading.values);
  const series = new Map(reading.series);
  for (const owner of hosts) {
    const all = series.get(owner)?.map((one) => (accepted.has(owner + one.key) ? { ...one, value: normal } : one));
    if (all === undefined && !accepted.has(owner)) continue;
    if (all !== undefined) series.set(owner, all);
    values.set(owner, all?.reduce((other, { value }) => worseOf(rule, value, other), normal) ?? normal);
  }
  return { ...reading, values, series, accepted };
}
