// An outage lasts while a site or a check of a host fails. These alerts are its harms, and machines/outage.ts gives them their outage.
// The other built-in alerts of that time are its members. Both follow from the record, so every leader finds the same.
//
//   members    ├── unit-failed ──┤      ├── logs-failures ─────────┼────┤     what outlasts it is told
//   harms          ├── requests-failing ───────┤
//                          ├── check-down ─────────────────────────┤
//   messages       ▲ one beginning                                 ▲ one end
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { rankOf } from '../../base/severity.ts';
import type { AgreedAlert, AlertLog } from '../alert-log.ts';
import type { Rule } from '../rules/rule.ts';
import { type Timed, watchesOffline } from '../send/stand-ins.ts';
import { hostOfNeed, thingKeysOf } from './ties.ts';

export interface Outage {
  readonly harms: readonly AgreedAlert[];
  /** Includes the harms. */
  readonly members: readonly AgreedAlert[];
}

export interface Outages {
  readonly all: readonly Outage[];
  /** A server may be part of the outages of several hosts. */
  of(alert: Timed): readonly Outage[];
  /** The harms that last, and for which the end of this alert waits. */
  keeping(ended: AgreedAlert): AgreedAlert[];
  /** The harm that has ended last, of those for which the end of this alert has waited. */
  lastHarmOf(ended: AgreedAlert): AgreedAlert | undefined;
}

const { graceMaxMs, symptoms, outages } = limits.alerts.inhibitions;

export const hostOfAlert = ({ host, ties }: Pick<Timed, 'host' | 'ties'>): string => host || (ties?.host ?? '');

export const mayBeHarm = (rule: Rule | undefined): boolean =>
  rule?.isBuiltIn === true && (rule.about === 'site' || rule.metric === 'vedette.check.down');

/** A check counts if it asks a port of a known host. */
export const isHarm = ({ host, ties }: Pick<Timed, 'host' | 'ties'>, rule: Rule | undefined): boolean =>
  mayBeHarm(rule) && (host !== '' || ties?.needs.some((need) => need.includes(' port ')) === true);

/** Nobody knows what a user's rule means, and an offline host is always news. */
export const mayJoin = (alert: Timed, rule: Rule | undefined): boolean =>
  rule?.isBuiltIn === true && !watchesOffline(rule) && hostOfAlert(alert) !== '';

/** True if its check was paused or deleted. Nothing has recovered then, so the alerts that it has held back get no time to do so. */
export const isCalledOff = ({ host, endNote }: AgreedAlert): boolean => host === '' && Boolean(endNote);

const endOf = ({ state, sinceMs }: AgreedAlert): Millis => (state === 'ended' ? sinceMs : Number.POSITIVE_INFINITY);
const beginningOf = ({ outageMs, beganMs }: AgreedAlert): Millis => outageMs ?? beganMs;

type HasNamed = (speaker: AgreedAlert, alert: AgreedAlert) => boolean;

/** @param byKey the alerts that may join, by their host and by their things. */
function outageWith(harms: AgreedAlert[], byKey: ReadonlyMap<string, AgreedAlert[]>, hasNamed: HasNamed): Outage {
  const beganMs = Math.min(...harms.map(beginningOf));
  const closedMs = Math.min(beganMs + outages.joinMs, Math.max(...harms.map(endOf)));
  const isInTime = (alert: AgreedAlert): boolean =>
    alert.beganMs >= beganMs - symptoms.togetherMs && alert.beganMs <= closedMs;
  const keys = new Set(harms.flatMap((harm) => [hostOfAlert(harm), ...(harm.ties?.needs ?? [])]));
  const others = [...keys]
    .flatMap((key) => byKey.get(key) ?? [])
    .filter((alert) => endOf(alert) > beganMs && (isInTime(alert) || harms.some((harm) => hasNamed(alert, harm))));
  // That a server is online again says nothing about its clients. The return of their own host is news.
  const servers = [...new Set(harms.flatMap(({ ties }) => ties?.needs.map(hostOfNeed) ?? []))].filter(
    (host) => !keys.has(host),
  );
  const returned = servers
    .flatMap((host) => byKey.get(`offline ${host}`) ?? [])
    .filter((alert) => endOf(alert) > beganMs && harms.some((harm) => hasNamed(alert, harm)));
  return { harms, members: [...new Set([...harms, ...others, ...returned])] };
}

export function outagesIn(
  { active, past }: Pick<AlertLog, 'active' | 'past'>,
  rules: ReadonlyMap<string, Rule>,
  now: Millis,
  hasNamed: HasNamed,
): Outages {
  const ageOf = (alert: AgreedAlert): Millis => (alert.state === 'ended' ? Math.abs(now - alert.sinceMs) : 0);
  const recent = [...active.values(), ...past.filter((alert) => ageOf(alert) < outages.joinMs + graceMaxMs)];
  const byId = new Map<string, AgreedAlert[]>();
  for (const alert of recent)
    if (alert.state !== 'silenced' && isHarm(alert, rules.get(alert.rule)))
      cached(byId, `${hostOfAlert(alert)} ${beginningOf(alert)}`, () => []).push(alert);

  const byKey = new Map<string, AgreedAlert[]>();
  // A pending alert about a thing or a resource may be the cause, so the first message names it.
  const mayExplain = ({ ties, rule }: AgreedAlert): boolean =>
    !!ties?.things.length || rules.get(rule)?.isAboutUse === true;
  for (const alert of byId.size === 0 ? [] : recent)
    if ((alert.firedMs > 0 || mayExplain(alert)) && mayJoin(alert, rules.get(alert.rule)))
      for (const key of [hostOfAlert(alert), ...thingKeysOf(alert)]) cached(byKey, key, () => []).push(alert);
  for (const alert of byId.size === 0 ? [] : recent)
    if (alert.state === 'ended' && watchesOffline(rules.get(alert.rule)))
      cached(byKey, `offline ${alert.host}`, () => []).push(alert);
  const all = Array.from(byId.values(), (harms) => outageWith(harms, byKey, hasNamed));
  const byMember = new Map<Timed, Outage[]>();
  for (const outage of all) for (const member of outage.members) cached(byMember, member, () => []).push(outage);

  const of = (alert: Timed): readonly Outage[] => byMember.get(alert) ?? [];
  // A slow site does not put off the news that it no longer fails.
  const harmsOf = (ended: AgreedAlert): AgreedAlert[] =>
    of(ended).flatMap(({ harms }) => harms.filter(({ severity }) => rankOf(severity) <= rankOf(ended.severity)));
  return {
    all,
    of,
    keeping: (ended) =>
      ended.endNote || ageOf(ended) >= outages.joinMs ? [] : harmsOf(ended).filter(({ state }) => state !== 'ended'),
    lastHarmOf: (ended) =>
      harmsOf(ended)
        .filter(({ state, sinceMs }) => state === 'ended' && sinceMs >= ended.sinceMs)
        .sort((one, other) => other.sinceMs - one.sinceMs)[0],
  };
}
