// The lists of hosts and alerts. Of a long one, only the changes are fetched (`since` in docs/protocol.md).
import { type Json, request } from '../parts/api.ts';

/** @param join returns the whole list, from an earlier one and the changes since. */
function follow<List extends { readonly cursor?: string; readonly removed?: readonly string[] }>(
  ask: (query: { since?: string }) => Promise<List>,
  join: (before: List, changes: List) => List,
): () => Promise<List> {
  let last: List | undefined;
  return async () => {
    // Requests may overlap, and each answer fits only the list for which it was asked.
    const before = last;
    const answer = await ask(before?.cursor === undefined ? {} : { since: before.cursor });
    last = before === undefined || answer.removed === undefined ? answer : join(before, answer);
    return last;
  };
}

export const fetchHosts = follow<Json<'HostList'>>(
  (query) => request('GET /api/v1/hosts', { query }),
  (before, { removed = [], ...changes }) => {
    const outdated = new Set([...removed, ...changes.hosts.map(({ hostId }) => hostId)]);
    const hosts = [...before.hosts.filter(({ hostId }) => !outdated.has(hostId)), ...changes.hosts];
    return { ...changes, hosts: hosts.sort((a, b) => (a.hostId < b.hostId ? -1 : 1)) };
  },
);

export const fetchAlerts = follow<Json<'AlertList'>>(
  (query) => request('GET /api/v1/alerts', { query }),
  (before, { removed = [], ...changes }) => {
    const outdated = new Set([...removed, ...[...changes.alerts, ...changes.past].map(({ id }) => id)]);
    const joined = (part: 'alerts' | 'past') =>
      [...before[part].filter(({ id }) => !outdated.has(id)), ...changes[part]].sort((a, b) => b.sinceMs - a.sinceMs);
    return { ...changes, alerts: joined('alerts'), past: joined('past') };
  },
);
