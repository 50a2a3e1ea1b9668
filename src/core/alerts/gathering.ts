// Decides how long a message waits for more alerts. A lone alert waits for a moment. The hosts behind a broken switch miss their third
// heartbeat at different times, and their message waits for the last of them.
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { type AgreedAlert, alertId, isFromPrometheus } from './alert-log.ts';
import type { Dispatch } from './dispatch.ts';

/** Times are monotonic. */
export interface Gathering {
  readonly beganAt: Millis;
  /** The last time at which an alert was added. */
  readonly grewAt: Millis;
  readonly ids: ReadonlySet<string>;
  /** The hosts whose fate changes the message: it will name them as offline, or leave out their other alerts. */
  readonly awaited: readonly string[];
}

const { groupMs, groupQuietMs, groupMaxMs } = limits.alerts;

/** @param fading the hosts that have missed heartbeats, but have no alert about that yet. */
export function gather(
  before: Gathering | null,
  news: readonly AgreedAlert[],
  { fading, isAboutOffline }: Pick<Dispatch, 'isAboutOffline'> & { readonly fading: ReadonlySet<string> },
  at: Millis,
): Gathering {
  const ids = new Set(news.map(alertId));
  if (before !== null && [...ids].every((id) => before.ids.has(id)))
    return { ...before, ids, awaited: before.awaited.filter((host) => fading.has(host)) };
  const holdable = news.filter((alert) => alert.state !== 'ended' || isFromPrometheus(alert));
  const hosts = holdable.some(isAboutOffline) ? [...fading] : holdable.map(({ host }) => host);
  return { beganAt: before?.beganAt ?? at, grewAt: at, ids, awaited: hosts.filter((host) => fading.has(host)) };
}

export const isGathered = ({ beganAt, grewAt, ids, awaited }: Gathering, at: Millis): boolean =>
  at - beganAt >= groupMaxMs || (awaited.length === 0 && at - grewAt >= (ids.size > 1 ? groupQuietMs : groupMs));
