// Finds the faults during which late samples waited. They are only suspects: an experiment (batch/cause.ts) knows better.
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Row } from '../run/agents.ts';
import { andList, counted, type Facts, inWords } from '../run/facts.ts';
import { touchedText } from '../run/report.ts';
import type { Timeline } from '../run/timeline.ts';

/** The first time, not before `from`, at which the broker was ready. */
function readyAfter({ changes }: Timeline, broker: string, from: Millis): Millis {
  const own = changes.filter(({ id }) => id === `${broker}/broker`);
  if (own.findLast(({ at }) => at <= from)?.state === 'serving') return from;
  return own.find(({ at, state }) => at > from && state === 'serving')?.at ?? Number.POSITIVE_INFINITY;
}

/** Describes the faults that were active while late samples waited. A fault counts as active until its brokers are ready again. */
export function activeFaults(late: readonly Row[], { faults, timeline, stage, hosts, from }: Facts): string[] {
  let unexplained = late;
  const brokers = stage.brokers.map(({ id }) => id);
  const found = faults.flatMap((fault) => {
    const { atMs, lastedMs, victims } = fault;
    if (atMs === null || fault.touched === 0 || fault.fault.startsWith('metric')) return [];
    // A fault of some agents delays only their samples.
    const hit = hosts.filter(({ name }) => victims.includes(`agent:${name}`));
    const own = hit.length > 0 && hit.length === victims.length ? new Set(hit.flatMap(({ rows }) => rows)) : null;
    const begin = from + atMs;
    const healed = lastedMs === null ? Number.POSITIVE_INFINITY : begin + lastedMs;
    const ready = victims.filter((id) => brokers.includes(id)).map((id) => readyAfter(timeline, id, healed));
    const end = Math.max(healed, ...ready);
    const isDuring = (row: Row) =>
      own?.has(row) !== false && row.sampledAt < end && (row.ackedAt ?? Number.POSITIVE_INFINITY) > begin;
    const count = late.filter(isDuring).length;
    if (count === 0) return [];
    unexplained = unexplained.filter((row) => !isDuring(row));
    const whom = victims.length === 0 ? '' : ` on ${andList(victims)}`;
    const later =
      end > healed && end < Number.POSITIVE_INFINITY ? `, ready ${inWords(end - healed)} after its end` : '';
    return [{ count, text: `during \`${fault.fault}\`${whom} (${touchedText(fault)}${later})` }];
  });
  if (unexplained.length > 0) found.push({ count: unexplained.length, text: 'while no fault was active' });
  return found
    .sort((one, other) => other.count - one.count)
    .map(({ count, text }) => `${count} of the ${counted(late.length, 'late sample')} waited ${text}`);
}
