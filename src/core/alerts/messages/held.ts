// What the message about a cause says of the alerts that it holds back.
//
//   Holds back 22 alerts: host-offline of 20 hosts (db-1, web-1, …); Check shop is down: timeout; …
//   Held back 1 alert: …                   these have ended, and no message has named them
//   Also holds back new alerts about: check api, unit nginx.service
import { cached } from '../../cached.ts';
import { limits } from '../../limits.ts';
import { shownName } from '../../own-hosts.ts';
import { countText } from '../../units.ts';
import { alertId, hostOrSubject } from '../alert-log.ts';
import type { Naming } from '../inhibitions/naming.ts';
import type { NotifiedAlert } from '../notification.ts';
import { clip, oneLine } from './markup.ts';

type Namings = readonly Pick<NotifiedAlert, 'holds'>[];

const { foldedFrom, inhibitions } = limits.alerts;
const TEXT_LENGTH_MAX = 150;

/** As many items as fit into the length, and the number of the others. */
function listText(items: readonly string[], separator: string, length: number): string {
  let used = 0;
  const listed = items.slice(0, inhibitions.listedMax).filter((item) => (used += item.length + 2) <= length);
  const more = items.length - listed.length;
  return [...listed, ...(more === 0 ? [] : [`… and ${more} more`])].join(separator);
}

function heldItems(held: Naming['held'], length: number): string[] {
  const byRule = new Map<string, Naming['held'][number][]>();
  for (const alert of held) cached(byRule, alert.rule, () => []).push(alert);
  return [...byRule].flatMap(([rule, alerts]) => {
    const subjects = [...new Set(alerts.map((alert) => shownName(hostOrSubject(alert))))];
    if (subjects.length < foldedFrom) return alerts.map(({ text }) => clip(oneLine(text), TEXT_LENGTH_MAX));
    return oneLine(`${rule} of ${listText(subjects, ', ', length / (byRule.size + 1))}`);
  });
}

/** @param length the room for each list. */
export function heldLines(alerts: Namings, length: number): string[] {
  const all = [...new Set(alerts.flatMap(({ holds }) => holds?.held ?? []))];
  const held = all.filter(({ state }) => state !== 'ended');
  const ended = all.filter(({ state }) => state === 'ended');
  const foreseen = [...new Set(alerts.flatMap(({ holds }) => holds?.foreseen.map(oneLine) ?? []))];
  const lineOf = (verb: string, some: Naming['held']): string[] =>
    some.length === 0
      ? []
      : [`${verb} back ${countText(some.length, 'alert')}: ${listText(heldItems(some, length), '; ', length)}`];
  const ofForeseen = `${held.length === 0 ? 'Holds' : 'Also holds'} back new alerts about: ${listText(foreseen, ', ', length)}`;
  return [...lineOf('Holds', held), ...lineOf('Held', ended), ...(foreseen.length === 0 ? [] : [ofForeseen])];
}

/** A field for services that take details by name. */
export function heldDetail(alerts: Namings): { readonly holds_back?: string } {
  const lines = heldLines(alerts, limits.alerts.lineMax);
  return lines.length === 0 ? {} : { holds_back: lines.join('\n') };
}

/** The fields of a webhook's alert. */
export function heldFields({ holds }: NotifiedAlert): object {
  const { held = [], foreseen = [] } = holds ?? {};
  if (held.length + foreseen.length === 0) return {};
  const alerts = held.slice(0, inhibitions.listedMax).map((alert) => ({
    id: alertId(alert),
    rule: alert.rule,
    host: hostOrSubject(alert),
    severity: alert.severity,
    text: alert.text,
    ...(alert.state === 'ended' && { endedMs: alert.sinceMs }),
  }));
  const things = foreseen.slice(0, inhibitions.listedMax);
  return { holds: { alerts, count: held.length, things, thingCount: foreseen.length } };
}
