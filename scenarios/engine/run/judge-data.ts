// Expectations about data: compares the rows that the agents sampled with the answers of the cluster. The evidence calls a row a "sample".
import type { HostId, Millis } from '../../../src/core/base/ids.ts';
import { toTimestamp } from '../../../src/actors/query/queries/timestamps.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { describeContradiction, findContradiction } from '../sim/checks/linearizable.ts';
import { METRIC, type Row, type ScenarioHost, valueOf } from './agents.ts';
import { counted, type Facts, type Finding, inWords, met, missed } from './facts.ts';
import type { RowWatcher } from './row-watcher.ts';
import type { Stage } from './stage.ts';
import { eventually } from './waiting.ts';

/** Long enough for real brokers on a busy machine. */
const TIMEOUT_MS = 60_000;
/** Long enough for brokers that wait longer and longer before they connect again. */
const REDIS_TIMEOUT_MS = 30_000;
const TOP = 3;

const isAcked = ({ ackedAt }: Row): boolean => ackedAt !== null;
/** The time of a row, on the same scale as `at` of the steps. */
const timeText = ({ sampledAt }: Row, from: Millis): string => `${(Math.max(0, sampledAt - from) / 1000).toFixed(1)} s`;

/** Asks one broker after another until one answers completely. */
export async function ask<T>(
  stage: Stage,
  what: (client: ReturnType<ReturnType<Stage['clientsOf']>>) => Promise<T>,
): Promise<T> {
  const clients = stage.clientsOf({ name: 'judge', clock: createClockView(stage.clock) });
  let answer: T | undefined;
  let failure: unknown = new Error('no broker answers');
  let turn = 0;
  await eventually(stage.clock, TIMEOUT_MS, async () => {
    try {
      answer = await what(clients(stage.brokers[turn++ % stage.brokers.length]?.grpc ?? ''));
    } catch (error) {
      failure = error;
    }
    return answer !== undefined;
  });
  if (answer === undefined) throw failure;
  return answer;
}

/** The values of a host's rows by their timestamps. */
async function stored(stage: Stage, host: string, from: Millis): Promise<Map<Millis, number[]>> {
  const rows = new Map<Millis, number[]>();
  let pageToken = '';
  do {
    const request = { hostId: host, startTime: { seconds: Math.floor(from / 1000) }, metrics: [METRIC], pageToken };
    const page = await ask(stage, async (client) => {
      const found = await client.getMetrics(request);
      if (!found.complete) throw new Error(found.incompleteReason);
      return found;
    });
    const columns = page.frame?.columns ?? [];
    page.frame?.timestampsMs?.forEach((timestamp, at) => {
      const values: number[] = [];
      for (const { labels, values: column } of columns) values[Number(labels?.['series'])] = column?.[at] ?? Number.NaN;
      rows.set(timestamp, values);
    });
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return rows;
}

export async function nothingLost({ stage, hosts, scenario, from }: Facts): Promise<Finding> {
  const series = Array.from({ length: scenario.workload.metrics }, (_, at) => at);
  let checked = 0;
  const wrong: { readonly row: Row; readonly text: string }[] = [];
  for (const [number, { name, rows }] of hosts.entries()) {
    const acked = rows.filter(isAcked);
    const [first] = acked;
    if (first === undefined) continue;
    const found = await stored(stage, name, first.timestamp);
    for (const row of acked) {
      const { timestamp } = row;
      checked++;
      const values = found.get(timestamp);
      if (values === undefined) wrong.push({ row, text: `${name} at ${timeText(row, from)} is missing` });
      else if (series.some((at) => values[at] !== valueOf(number, at, timestamp)))
        wrong.push({ row, text: `${name} at ${timeText(row, from)} has other values` });
    }
  }
  if (checked === 0) return missed('no sample was acknowledged');
  if (wrong.length === 0) return met(`all ${counted(checked, 'acknowledged sample')} can be read`);
  wrong.sort((one, other) => one.row.sampledAt - other.row.sampledAt);
  const which = wrong.length === 1 ? wrong[0]?.text : `first ${wrong[0]?.text}, last ${wrong.at(-1)?.text}`;
  return missed(
    `${wrong.length} of ${counted(checked, 'acknowledged sample')} cannot be read as they were sent: ${which}`,
  );
}

export async function matchesModel({ examiner, isSettled, scenario, stage }: Facts): Promise<Finding> {
  if (examiner === null) return missed('no question was asked');
  if (!isSettled)
    return missed(['stuck after healing: some samples got no answer', ...stage.warnings.slice(-3)].join('\n'));
  const gaps = scenario.simulation.logBytes !== null;
  const evicts = scenario.steps.some(({ fault }) => ['memory', 'snapshot', 'suspend'].includes(fault));
  return examiner.finish({ gaps, repeats: gaps || evicts || 'memory.windowBytes' in scenario.cluster.config });
}

/** Rows are written to Redis after the acknowledgement, so this waits for them. It checks only that each second of a host has a row. */
export async function redisComplete({ stage, hosts }: Facts): Promise<Finding> {
  const { redis } = stage;
  if (redis === null) return missed('the cluster has no Redis');
  const secondOf = ({ timestamp }: Row) => Math.floor(timestamp / 1000);
  let missing = 0;
  let total = 0;
  const isWhole = async (): Promise<boolean> => {
    [missing, total] = [0, 0];
    for (const { name, rows } of hosts) {
      const seconds = [...new Set(rows.filter(isAcked).map(secondOf))];
      const [from, to] = [Math.min(...seconds), Math.max(...seconds)];
      const found = await new Promise<ReadonlySet<number>>((resolve) =>
        redis.range(name as HostId, from, to, seconds.length + 1, (_, stored) =>
          resolve(new Set(stored.map(({ second }) => second))),
        ),
      );
      total += seconds.length;
      missing += seconds.filter((second) => !found.has(second)).length;
    }
    return missing === 0;
  };
  if (!hosts.some(({ rows }) => rows.some(isAcked))) return missed('no sample was acknowledged');
  const began = stage.clock.monotonic();
  const took = (await eventually(stage.clock, REDIS_TIMEOUT_MS, isWhole)) ? stage.clock.monotonic() - began : null;
  if (took === null) return missed(`Redis lacks ${missing} of ${counted(total, 'sample')}`);
  return met(`Redis held all ${counted(total, 'sample')} after ${inWords(took)}`);
}

export function linearizable({ reader, from }: Facts): Finding {
  if (reader === null || reader.reads === 0) return missed('no read was answered');
  const history = reader.history();
  const contradiction = findContradiction(history);
  if (contradiction === null) return met(`${counted(reader.reads, 'read')} agree with one order of all writes`);
  const own = history.filter(({ key }) => key === contradiction.key);
  const stale = own.find(
    (read) =>
      read.type === 'read' &&
      own.some(({ type, value, end }) => type === 'write' && value > read.value && end < read.call),
  );
  const reason =
    stale === undefined
      ? describeContradiction(contradiction)
      : `a read at ${inWords(stale.call - from)} missed a sample that had been acknowledged before`;
  return missed(`host-${contradiction.key + 1}: ${reason}`);
}

/** Checks the viewer that this expectation starts, and all slow viewers. */
export async function noGap(facts: Facts): Promise<Finding> {
  if (facts.rowWatcher === null) return missed('no viewer was started');
  const finding = await gapsOf(facts.rowWatcher, facts);
  const slow = facts.viewers.filter(({ delivery }) => delivery === 'every');
  if (!finding.isMet || slow.length === 0) return finding;
  for (const viewer of slow) {
    const { isMet, evidence } = await gapsOf(viewer, facts);
    if (!isMet) return missed(`at a slow viewer, ${evidence}`);
  }
  return met(`${finding.evidence}, and also to ${counted(slow.length, 'slow viewer')}`);
}

async function gapsOf(rowWatcher: RowWatcher, { stage, hosts, from }: Facts): Promise<Finding> {
  const expected = hosts.map(({ name, rows }) => ({ name, acked: rows.filter(isAcked) }));
  const total = expected.reduce((sum, { acked }) => sum + acked.length, 0);
  if (total === 0) return missed('no sample was acknowledged');
  const missing = () =>
    expected.flatMap(({ name, acked }) => {
      const seen = new Set(rowWatcher.rows.get(name));
      return acked.filter(({ timestamp }) => !seen.has(timestamp)).map((row) => ({ name, row }));
    });
  await eventually(stage.clock, TIMEOUT_MS, () => missing().length === 0);
  const [first, ...others] = missing();
  if (first !== undefined)
    return missed(
      `${counted(others.length + 1, 'sample')} never came, such as ${first.name} at ${timeText(first.row, from)}`,
    );
  if (rowWatcher.gaps.length > 0) return missed(`the dashboard reported a gap or an error: ${rowWatcher.gaps[0]}`);
  const twice = [...rowWatcher.rows].find(([, rows]) => new Set(rows).size < rows.length);
  if (twice !== undefined) return missed(`a sample of ${twice[0]} came twice`);
  return met(`all ${counted(total, 'sample')} came once, over ${counted(rowWatcher.connections, 'connection')}`);
}

const averageOf = (number: number, rows: readonly Row[], series: number): number => {
  const values = rows.flatMap(({ timestamp }) =>
    Array.from({ length: series }, (_, at) => valueOf(number, at, timestamp)),
  );
  return values.reduce((sum, value) => sum + value, 0) / values.length;
};

export async function topKExact({ stage, hosts, scenario }: Facts): Promise<Finding> {
  const acked = hosts.map(({ rows }: ScenarioHost) => rows.filter(isAcked));
  const times = acked.flat().map(({ timestamp }) => timestamp);
  const from = times.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
  const to = times.reduce((a, b) => Math.max(a, b), 0);
  const expected = hosts
    .map(({ name }, number) => ({ name, value: averageOf(number, acked[number] ?? [], scenario.workload.metrics) }))
    .filter(({ value }) => !Number.isNaN(value))
    .sort((a, b) => b.value - a.value)
    .slice(0, TOP);
  const { rows } = await ask(stage, async (client) => {
    const answer = await client.topK({
      metric: METRIC,
      hostIds: ['host-*'],
      k: TOP,
      by: 'avg',
      startTime: toTimestamp(from),
      endTime: toTimestamp(to),
      consistency: vedette.v1.Consistency.LINEARIZABLE,
    });
    if (!answer.complete) throw new Error(answer.incompleteReason);
    return answer;
  });
  const text = (list: readonly { readonly name: string; readonly value: number }[]) =>
    list.map(({ name, value }) => `${name} ${value.toFixed(3)}`).join(', ');
  const answered = rows.map(({ hostId, value }) => ({ name: hostId ?? '', value: value ?? Number.NaN }));
  const isExact =
    answered.length === expected.length &&
    expected.every(({ name, value }, place) => {
      const got = answered[place];
      return got?.name === name && Math.abs(got.value - value) < 1e-9 * Math.abs(value);
    });
  return isExact ? met(text(answered)) : missed(`the samples give ${text(expected)}; the answer is ${text(answered)}`);
}
