// The labels of hosts without an agent, where the list of hosts lacks them: in the past, and while no host has jobs.
import { type Accessor, createMemo } from 'solid-js';
import { type Answer, fresh, mapAnswer } from '../answers/answer.ts';
import { createAnswer } from '../answers/read.ts';
import { request } from '../parts/api.ts';
import type { Host } from './host.ts';

/** By the name of the host. Several jobs may scrape a host, so a label can have several values. */
type TargetLabels = ReadonlyMap<string, readonly (readonly [key: string, value: string])[]>;

/** Each target has one of these, and they have no labels of their own. */
const SELECTOR = '{__name__=~"up|target_info|node_memory_MemTotal_bytes|node_load1"}';
const HOUR = 3600;

const NO_LABELS = fresh<TargetLabels>(new Map());

/**
 * Asks only while the search has a label.
 * @param until the labels are those of the hour before this time, in seconds since 1970; null for the present.
 */
export function useTargetLabels(
  search: Accessor<string>,
  until: Accessor<number | null>,
  hosts: Accessor<readonly Partial<Host>[]>,
): Accessor<Answer<TargetLabels>> {
  const isListed = () => until() === null && hosts().some(({ jobs = [] }) => jobs.length > 0);
  const isNeeded = createMemo(() => search().includes('=') && !isListed());
  const found = createAnswer({
    name: 'labels of targets',
    input: () => (isNeeded() ? { end: until() } : null),
    ask: ({ end }, signal) => askLabels(end, signal),
    doubt: ({ warnings }) => warnings.join('; ') || undefined,
  });
  return createMemo(() => (isNeeded() ? mapAnswer(found(), ({ labels }) => labels) : NO_LABELS));
}

async function askLabels(end: number | null, signal: AbortSignal) {
  const query = { 'match[]': SELECTOR, ...(end !== null && { start: `${end - HOUR}`, end: `${end}` }) };
  const { data, warnings = [] } = await request('GET /prometheus/api/v1/series', { query, signal });
  const labels = new Map<string, [string, string][]>();
  for (const { __name__: _, instance = '', ...others } of data)
    labels.set(instance, [...(labels.get(instance) ?? []), ...Object.entries(others)]);
  return { labels, warnings };
}
