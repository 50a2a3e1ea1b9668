// Trouble that the report mentions even if no expectation asks for it.
import type { Millis } from '../../../src/core/base/ids.ts';
import { counted, type Facts, inWords } from './facts.ts';
import { brokerOf } from './timeline.ts';

/** Real brokers are polled, so their end is seen a little later. */
const NOTICED_MS: Millis = 2_000;

export function surprisesOf({ timeline, disruptions, stage, hosts, from }: Facts): string[] {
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
  return [...deaths, ...unready, ...(waiting === 0 ? [] : [`${counted(waiting, 'sample')} got no acknowledgement`])];
}
