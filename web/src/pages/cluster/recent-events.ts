// Derives recent events from the state of the cluster, in which every state has a start time.
import type { Json } from '../../parts/api.ts';
import { isElection } from '../../parts/elections.ts';
import type { Host } from '../../store/host.ts';
import type { Link, Status } from './cluster-data.ts';

interface Known {
  readonly links: readonly Link[];
  readonly hosts: readonly Host[];
  readonly status: Status | undefined;
  readonly members: readonly Json<'MapBroker'>[];
}

export interface RecentEvent {
  readonly at: number;
  readonly text: string;
  readonly tone: 'ok' | 'warn' | 'bad';
  /** Set if the event is a change of a host's state. */
  readonly host?: { readonly id: string; readonly state: string };
}

const KEPT = 500;

const HOST_WORDS: Readonly<Record<string, readonly [one: string, many: string, tone: RecentEvent['tone']]>> = {
  online: ['is online', 'are online', 'ok'],
  stale: ['sends no rows', 'send no rows', 'warn'],
  suspect: ['missed a heartbeat', 'missed a heartbeat', 'warn'],
  offline: ['is offline', 'are offline', 'bad'],
};
/** If more than NAMED_MAX hosts change to the same state within this time, they are one event. */
const TOGETHER_MS = 20_000;
const NAMED_MAX = 3;

function leaderChanges(members: Known['members']): RecentEvent[] {
  return members.flatMap(({ id, transitions }) =>
    transitions
      .filter(isElection)
      .map(({ at }) => ({ at, text: `${id} was elected leader of the cluster`, tone: 'ok' as const })),
  );
}

/** The latest change of a broker's state, as reported by the others. */
function brokerChanges(links: readonly Link[]): RecentEvent[] {
  return [...new Set(links.map(({ to }) => to))].flatMap((id) => {
    const about = links.filter((link) => link.to === id && (link.state === 'up' || link.state === 'down'));
    const latest = about.sort((a, b) => b.since - a.since)[0];
    if (latest === undefined) return [];
    const isUp = latest.state === 'up';
    return [
      { at: latest.since, text: `${id} ${isUp ? 'is connected' : 'does not answer'}`, tone: isUp ? 'ok' : 'bad' },
    ];
  });
}

/** Only shard events are taken from the cluster's log. The page derives the others itself, which is faster and needs no quorum. */
function shardChanges(status: Known['status']): RecentEvent[] {
  const texts = new Map<number, string[]>();
  for (const { atMs, state, message } of status?.events ?? [])
    if (state === 'shards') texts.set(atMs, [...(texts.get(atMs) ?? []), message]);
  return [...texts].map(([at, all]) => ({ at, text: all.join('; '), tone: 'ok' }));
}

/** Returns the events, newest first. `before` has the earlier result, which is the only record of states that have since ended. */
export function recentEvents(before: readonly RecentEvent[], { links, hosts, status, members }: Known): RecentEvent[] {
  const ofHosts = hosts.flatMap(({ hostId: id, state, stateSince: at }): RecentEvent[] => {
    const [words, , tone] = HOST_WORDS[state] ?? [];
    return words === undefined || tone === undefined || at === null
      ? []
      : [{ at, text: `${id} ${words}`, tone, host: { id, state } }];
  });
  const all = [...before, ...leaderChanges(members), ...brokerChanges(links), ...shardChanges(status), ...ofHosts];
  const distinct = new Map(all.map((event) => [`${event.at} ${event.text}`, event]));
  return [...distinct.values()].sort((a, b) => b.at - a.at).slice(0, KEPT);
}

/** Combines the events of many hosts that changed to the same state at about the same time. @param events newest first. */
export function gathered(events: readonly RecentEvent[]): RecentEvent[] {
  const groups: RecentEvent[][] = [];
  for (const event of events) {
    const group = groups.findLast((candidate) => candidate[0]?.host?.state === event.host?.state);
    const isTogether = event.host !== undefined && group !== undefined && (group[0]?.at ?? 0) - event.at < TOGETHER_MS;
    if (isTogether) group.push(event);
    else groups.push([event]);
  }
  return groups.flatMap((group) => {
    const [first] = group;
    if (first?.host === undefined || group.length <= NAMED_MAX) return group;
    const names = group.flatMap(({ host }) => host?.id ?? []).slice(0, NAMED_MAX);
    const text = `${group.length} hosts ${HOST_WORDS[first.host.state]?.[1]}: ${names.join(', ')} …`;
    return [{ at: first.at, text, tone: first.tone }];
  });
}
