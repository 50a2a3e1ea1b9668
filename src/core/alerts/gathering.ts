// Decides how long a message waits for more alerts. A lone alert waits for a moment. If alerts keep arriving, the first message leaves early,
// and the rest follow together. The hosts behind a broken switch miss their third heartbeat at different times, and their message waits for
// the last of them.
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { type AgreedAlert, alertId, isFromPrometheus } from './alert-log.ts';
import { cleaned, labelsText, managerLabels } from './alertmanager/labels.ts';
import type { GroupName } from './alertmanager/routed.ts';
import type { Dispatch } from './dispatch.ts';
import { valuesOf } from './selection.ts';

/** Times are monotonic. */
export interface Gathering {
  readonly beganAt: Millis;
  /** The last time at which an alert was added. */
  readonly grewAt: Millis;
  readonly ids: ReadonlySet<string>;
  /** The hosts whose fate changes the message: it will name them as offline, or leave out their other alerts. */
  readonly awaited: readonly string[];
  /** False if the receiver has just had a message. */
  readonly isFirst: boolean;
}

export interface Situation extends Pick<Dispatch, 'isAboutOffline'> {
  /** The hosts that have missed heartbeats, but have no alert about that yet. */
  readonly fading: ReadonlySet<string>;
  /** The last time at which the receiver was told of a new alert. */
  readonly toldAt: Millis;
}

const { groupMs, groupQuietMs, groupFirstMs, groupMaxMs } = limits.alerts;

/** The group of an alert at a receiver with `groupBy`. The labels are those that its `match` sees; `...` stands for the alert's own. */
export function groupOf(groupBy: readonly string[], alert: AgreedAlert): GroupName {
  const named = groupBy.map((name) => [name, valuesOf(alert, name, true).join()] as const);
  const labels = cleaned(groupBy.includes('...') ? managerLabels(alert) : Object.fromEntries(named));
  return { key: labelsText(labels), labels };
}

export function gather(
  before: Gathering | null,
  news: readonly AgreedAlert[],
  { fading, isAboutOffline, toldAt }: Situation,
  at: Millis,
): Gathering {
  const ids = new Set(news.map(alertId));
  if (before !== null && [...ids].every((id) => before.ids.has(id)))
    return { ...before, ids, awaited: before.awaited.filter((host) => fading.has(host)) };
  const { beganAt = at, isFirst = at - toldAt >= groupQuietMs } = before ?? {};
  const holdable = news.filter((alert) => alert.state !== 'ended' || isFromPrometheus(alert));
  const hosts = holdable.some(isAboutOffline) ? [...fading] : holdable.map(({ host }) => host);
  return { beganAt, grewAt: at, ids, awaited: hosts.filter((host) => fading.has(host)), isFirst };
}

export function isGathered({ beganAt, grewAt, ids, awaited, isFirst }: Gathering, at: Millis): boolean {
  const isQuiet = at - grewAt >= (isFirst && ids.size === 1 ? groupMs : groupQuietMs);
  return at - beganAt >= groupMaxMs || (awaited.length === 0 && (isQuiet || (isFirst && at - beganAt >= groupFirstMs)));
}
