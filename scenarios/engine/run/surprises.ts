// Trouble that the report mentions even if no expectation asks for it.
import type { Millis } from '../../../src/core/base/ids.ts';
import { andList, counted, type Facts, inWords } from './facts.ts';
import { brokerOf, leaderlessSpans, overlapMs, type Span } from './timeline.ts';

/** Real brokers are polled, so their end is seen a little later. */
const NOTICED_MS: Millis = 2_000;

/** Longer than an election, and than the start of a broker after a fault. */
const LEADERLESS_MS: Millis = 3_000;

/** Finds groups that stood still although the faults left them a majority, such as one whose replicas have lost their disks. */
function leaderless({ timeline, gaps, stage, from, to }: Facts): string[] {
  if (timeline.isFull()) return [];
  const found = [...leaderlessSpans(timeline, stage.clock.monotonic())].flatMap(([group, spans]) => {
    const known = gaps.filter((gap) => gap.group === group).map((gap) => ({ from: gap.from, to: gap.to ?? to }));
    const unexplainedMs = (span: Span) => known.reduce((ms, gap) => ms - overlapMs(span, gap), span.to - span.from);
    return spans
      .filter((span) => span.to > from && unexplainedMs(span) > LEADERLESS_MS)
      .map((span) => ({ group, ...span }));
  });
  if (found.length === 0) return [];
  const groups = andList([...new Set(found.map(({ group }) => group))].sort());
  const longest = inWords(Math.max(...found.map((span) => span.to - span.from)));
  const first = inWords(Math.max(0, Math.min(...found.map((span) => span.from)) - from));
  return [`${groups} had no leader for ${found.length > 1 ? 'up to ' : ''}${longest}, from ${first}`];
}

/** Real brokers share this machine's processor. If they lack it, the times in the report may not be due to the faults. */
function overloaded({ timeline, stage, from }: Facts): string[] {
  const isOverloaded = (state?: string | null) => state === 'overloaded' || state === 'recovering';
  const brokers = stage.brokers.flatMap(({ id: broker }) => {
    const own = timeline.changes.filter(({ id }) => id === `${broker}/overload`);
    const states = [own.findLast(({ at }) => at <= from), ...own.filter(({ at }) => at > from)];
    return states.some((change) => isOverloaded(change?.state)) ? [broker] : [];
  });
  if (brokers.length === 0) return [];
  return [
    `the brokers were overloaded (${brokers.join(', ')}): their work waited for the processor, which adds to the times above`,
  ];
}

export function surprisesOf(facts: Facts): string[] {
  const { timeline, disruptions, stage, hosts, from } = facts;
  const members = stage.brokers.map(({ id }) => id);
  const isExpected = (broker: string, at: Millis) =>
    disruptions.some((mark) => mark.victims.includes(broker) && mark.from <= at && at <= mark.to + NOTICED_MS);
  const deaths = timeline.changes
    .filter(({ id, state, at }) => state === null && at >= from && members.some((member) => id === `${member}/broker`))
    .filter(({ id, at }) => !isExpected(brokerOf(id), at))
    .map(({ id, at }) => `${brokerOf(id)} died at ${inWords(at - from)}, and no step killed it`);
  const unready = members
    .map((id) => ({ id, state: timeline.states.get(`${id}/broker`)?.state ?? 'down' }))
    .filter(({ state }) => state !== 'serving')
    .map(({ id, state }) => `${id} did not become ready after the faults were healed; it is ${state}`);
  const waiting = hosts.flatMap(({ rows }) => rows).filter(({ ackedAt }) => ackedAt === null).length;
  const unanswered = waiting === 0 ? [] : [`${counted(waiting, 'sample')} got no acknowledgement`];
  return [...leaderless(facts), ...deaths, ...unready, ...unanswered, ...overloaded(facts)];
}
