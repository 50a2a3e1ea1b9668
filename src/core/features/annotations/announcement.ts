// What a host has announced: a shutdown, a boot, or an installation of packages. Its alerts then get time (machines/host-plan.ts).
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { StoredKind } from '../control/document-kind.ts';

const EVENTS = ['shutdown', 'boot', 'booted', 'installing', 'installed'] as const;
export type AnnouncedEvent = (typeof EVENTS)[number];

export const CHANGING_PACKAGES = 'was changing packages';

/** Times are by the brokers' clock. */
export interface Announcement {
  readonly host: string;
  readonly event: AnnouncedEvent;
  /** An announcement that is sent again has the same key. */
  readonly key: number;
  readonly atMs: Millis;
  readonly heardMs: Millis;
}

/** The name of each begins with `heardMs`, so the oldest are deleted at the limit. */
export const announcementKind: StoredKind<Announcement> = {
  name: 'announcement',
  key: 'id',
  read: (_, body) => body as Announcement,
  quota: { size: limits.hostChanges.announcements, evicts: true, since: 'release-0.6' },
};

/** @throws VedetteError INVALID_ARGUMENT */
export function announcedEvent(sent: string): AnnouncedEvent {
  const event = EVENTS.find((one) => one === sent);
  if (event !== undefined) return event;
  throw invalidArgument('event', `event is ${JSON.stringify(sent.slice(0, 40))}; it must be ${EVENTS.join(', ')}`);
}
