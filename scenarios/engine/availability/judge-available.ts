// The expectation `available`: were the samples acknowledged in time, and if not, who waited for what?
import { present } from '../../../src/core/base/assert.ts';
import { cached } from '../../../src/core/base/cached.ts';
import type { HostId, Millis } from '../../../src/core/base/ids.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import type { ExpectationOf } from '../format/expectations.ts';
import type { Row } from '../run/agents.ts';
import { andList, counted, type Facts, type Finding, inWords, met, missed } from '../run/facts.ts';
import type { LateHost } from '../run/report.ts';
import { leaderlessSpans, overlapMs, type Span } from '../run/timeline.ts';
import { activeFaults } from './active-faults.ts';

/** The late hosts that get a line of their own. */
const LINES_MAX = 6;
/** Shorter stays in a state are not worth a mention. */
const STAY_MIN_MS: Millis = 50;

const waitOf = ({ sampledAt, ackedAt }: Row): Millis => (ackedAt ?? Number.POSITIVE_INFINITY) - sampledAt;

/** The times in which at least one of these rows waited. */
function waitingSpans(rows: readonly Row[], end: Millis): Span[] {
  const spans: { from: Millis; to: Millis }[] = [];
  for (const { sampledAt, ackedAt } of rows) {
    const last = spans.at(-1);
    if (last !== undefined && sampledAt <= last.to) last.to = ackedAt ?? end;
    else spans.push({ from: sampledAt, to: ackedAt ?? end });
  }
  return spans;
}

const sharedMs = (span: Span, others: readonly Span[]): Millis =>
  others.reduce((sum, other) => sum + overlapMs(span, other), 0);

/** An agent that streams is in two states at once. The first one, of its delivery, is the one that matters here. */
const stateName = (paths: string | null): string => paths?.split(',')[0]?.split('.').at(-1) ?? 'down';

function statesDuring({ timeline, stage }: Facts, host: string, spans: readonly Span[]): Record<string, Millis> {
  const changes = timeline.changes.filter(({ id }) => id === `agent/${host}`);
  const statesMs: Record<string, Millis> = {};
  changes.forEach(({ at, state }, index) => {
    const ms = sharedMs({ from: at, to: changes[index + 1]?.at ?? stage.clock.monotonic() }, spans);
    if (ms > 0) statesMs[stateName(state)] = (statesMs[stateName(state)] ?? 0) + ms;
  });
  return statesMs;
}

function lateHost(facts: Facts, host: string, rows: readonly Row[]): LateHost {
  const { stage, shards, from } = facts;
  return {
    host,
    shard: `shard-${shardOf(host as HostId, shards)}`,
    samples: rows.length,
    atMs: (rows[0]?.sampledAt ?? from) - from,
    broker: stage.brokers.find(({ grpc }) => grpc === rows[0]?.broker)?.id ?? null,
    statesMs: statesDuring(facts, host, waitingSpans(rows, stage.clock.monotonic())),
  };
}

function hostLine({ host, shard, samples, atMs, broker, statesMs }: LateHost, isProbe: boolean): string {
  const stays = Object.entries(statesMs).filter(([, ms]) => ms >= STAY_MIN_MS);
  return [
    `${isProbe ? 'the probe of' : `${host} in`} ${shard}: ${counted(samples, 'late sample')} from ${inWords(atMs)}`,
    broker === null ? '' : `, first sent to ${broker}`,
    stays.length === 0 ? '' : `; its agent was ${andList(stays.map(([state, ms]) => `${state} for ${inWords(ms)}`))}`,
  ].join('');
}

/** Names the shards that had no leader while their late samples waited. */
function shardLines({ timeline, stage }: Facts, waiting: readonly (readonly [string, readonly Row[]])[]): string[] {
  const end = stage.clock.monotonic();
  return [...leaderlessSpans(timeline, end)].flatMap(([group, spans]) => {
    const rows = waiting.flatMap(([shard, late]) => (shard === group ? late : []));
    const waits = waitingSpans(
      rows.sort((one, other) => one.sampledAt - other.sampledAt),
      end,
    );
    const ms = spans.reduce((sum, span) => sum + sharedMs(span, waits), 0);
    return ms < STAY_MIN_MS ? [] : [`${group} had no leader for ${inWords(ms)} of that time`];
  });
}

/** The statechart that shows why a sender waits: that of its agent, or for a probe, that of a replica of its shard that runs. */
function machineOf({ timeline, from }: Facts, { host, shard }: LateHost, isProbe: boolean, atMs: Millis): string {
  if (!isProbe) return `agent/${host}`;
  const changes = timeline.changes.filter(({ id, at }) => id.endsWith(`/raft/${shard}`) && at <= from + atMs);
  const states = new Map(changes.map(({ id, state }) => [id, state]));
  return [...states].find(([, state]) => state !== null)?.[0] ?? changes[0]?.id ?? '';
}

/** The share is of all samples together, so it can be met while one shard acknowledges nothing. */
function worstShardText(
  { hosts, probes, shards }: Facts,
  counts: (row: Row) => boolean,
  isLate: (row: Row) => boolean,
) {
  const byShard = new Map<number, { all: number; inTime: number }>();
  for (const { name, rows } of [...hosts, ...probes])
    for (const row of rows.filter(counts)) {
      const tally = cached(byShard, shardOf(name as HostId, shards), () => ({ all: 0, inTime: 0 }));
      tally.all++;
      if (!isLate(row)) tally.inTime++;
    }
  const [worst] = [...byShard].sort(([, one], [, other]) => one.inTime / one.all - other.inTime / other.all);
  const [shard, { all, inTime }] = present(worst, 'something was sampled');
  return inTime === all ? '' : `; the worst shard was shard-${shard}, with ${inTime} of ${all} in time`;
}

export function available(facts: Facts, { share, withinMs, during }: ExpectationOf<'available'>): Finding {
  const window = facts.marks.get(during) ?? facts;
  const isInWindow = ({ sampledAt }: Row) => sampledAt >= window.from && sampledAt < window.to;
  const isLate = (row: Row) => waitOf(row) > withinMs;
  const shareOf = (rows: readonly Row[]) => rows.filter((row) => !isLate(row)).length / rows.length;
  const ofHosts = facts.hosts.flatMap((host) => host.rows).filter(isInWindow);
  const all = [...ofHosts, ...facts.probes.flatMap((probe) => probe.rows).filter(isInWindow)];
  if (ofHosts.length === 0) return missed('nothing was sampled');
  // Probes that are in time must not make up for hosts that are late.
  const rows = shareOf(ofHosts) < shareOf(all) ? ofHosts : all;
  const slowest = all.reduce((longest, row) => Math.max(longest, waitOf(row)), 0);
  const probed = rows.length > ofHosts.length ? `, with probes in ${counted(facts.probes.length, 'shard')}` : '';
  const evidence =
    `${rows.filter((row) => !isLate(row)).length} of ${counted(rows.length, 'sample')} (${(100 * shareOf(rows)).toFixed(1)} %${probed}) ` +
    `were acknowledged within ${inWords(withinMs)}; ` +
    (slowest === Number.POSITIVE_INFINITY ? 'some never were' : `the slowest after ${inWords(slowest)}`);
  if (shareOf(rows) >= share) return met(evidence + worstShardText(facts, isInWindow, isLate));

  const senders = [...facts.hosts, ...facts.probes]
    .map(({ name, rows: own }, at) => ({
      name,
      isProbe: at >= facts.hosts.length,
      rows: own.filter(isInWindow).filter(isLate),
    }))
    .filter((sender) => sender.rows.length > 0)
    .map((sender) => ({ ...sender, late: lateHost(facts, sender.name, sender.rows) }))
    .sort((one, other) => one.late.atMs - other.late.atMs);
  const first = present(senders[0], 'a sample must be late');
  const others = senders.slice(LINES_MAX);
  const otherShards = andList([...new Set(others.map(({ late }) => late.shard))].sort());
  const lines = [
    evidence,
    ...senders.slice(0, LINES_MAX).map(({ late, isProbe }) => hostLine(late, isProbe)),
    ...(others.length === 0 ? [] : [`${others.length} more in ${otherShards}; --json lists them all`]),
    ...shardLines(
      facts,
      senders.map(({ late, rows: own }) => [late.shard, own]),
    ),
  ];
  // Half-way to its deadline, the first late sample is surely waiting.
  const atMs = first.late.atMs + withinMs / 2;
  return {
    ...missed(lines.join('\n'), facts.from + first.late.atMs + withinMs),
    late: senders.map(({ late }) => late),
    suspects: activeFaults(all.filter(isLate), facts),
    replay: { machine: machineOf(facts, first.late, first.isProbe, atMs), atMs },
  };
}
