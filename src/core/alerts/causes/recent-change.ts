// Names the change that has likely caused an alert. It must have touched the alert's thing, or one that this needs or waits for. And the alert
// must have begun soon after it: otherwise the thing has worked in between.
//
// Anything on a host can break its sites and checks. So their alerts state its last change as a fact, and do not call it the cause.
import { type Annotation, annotationKind, idStartOf, isAbout } from '../../features/annotations/annotation.ts';
import { CHANGING_PACKAGES } from '../../features/annotations/announcement.ts';
import {
  type ChangedThing,
  changesOfHost,
  changeText,
  type StoredChange,
} from '../../features/annotations/host-change.ts';
import type { Documents } from '../../features/control/documents.ts';
import { quoted } from '../../features/explain/sentences.ts';
import type { Millis } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { ageText } from '../../base/text/units.ts';
import { placeName } from '../../data/model/program.ts';
import { isPackageOf } from '../../host/services/families.ts';
import type { Waited } from '../../host/waits/waited.ts';
import type { Alert, Explanation } from '../alert-log.ts';
import { isAboutRequests } from './excerpts.ts';
import { type HostParts, objectLabels, serverOf } from './alert-object.ts';
import { meansDown, thingKeysOf } from '../inhibitions/ties.ts';
import { nameAt } from '../messages/markup.ts';
import type { Rule } from '../rules/rule.ts';

export interface ChangeSources {
  readonly changesOf: (host: string) => readonly StoredChange[];
  readonly annotationsIn: (startMs: Millis, endMs: Millis) => readonly Annotation[];
  readonly hostOf: (host: string) => (HostParts & { readonly clockSkewMs: Millis }) | undefined;
}

/** An object on a host that is concerned. */
interface Place {
  readonly host: string;
  /** Units and containers. */
  readonly names: readonly string[];
  /** Units, servers and programs, whose packages are tied to it. */
  readonly programs: readonly string[];
}

interface Candidate {
  /** By the host's clock. */
  readonly atMs: Millis;
  readonly text: string;
}

const { beforeMs, startMs: afterStartMs, lateMs, stoppedMs } = limits.hostChanges;
const NOTES_MAX = 200;
const OWN_NAME = /^vedette(?:$|[-.])/;
export const LAST_CHANGE = 'Last change: ';

/** The id of an annotation begins with its time, so only those in the range are parsed. */
export const changeSourcesOf = (documents: Pick<Documents, 'all'>, hostOf: ChangeSources['hostOf']): ChangeSources => ({
  hostOf,
  changesOf: (host) => changesOfHost(documents, host).map(([, change]) => change),
  annotationsIn(startMs, endMs) {
    const first = idStartOf(startMs);
    const beyond = idStartOf(endMs + 1);
    return documents
      .all(annotationKind.name)
      .filter(({ name }) => name >= first && name < beyond)
      .slice(-NOTES_MAX)
      .map(({ body }) => JSON.parse(body) as Annotation);
  },
});

/** The host of an alert or of its check; '' if it has none. */
export const concernedHost = ({ host, ties }: Alert): string => host || (ties?.host ?? '');

const listed = (...names: (string | undefined)[]): string[] => names.flatMap((name) => name || []);

const placeOf = (host: string, units: string[], containers: string[], others: string[]): Place =>
  containers.length > 0
    ? { host, names: [...containers, 'docker.service'], programs: ['docker', 'podman'] }
    : { host, names: units, programs: [...units, ...others] };

function placeOfPort(host: string, port: string, { services, portUnits }: HostParts, program = ''): Place {
  const server = services?.find((one) => `${one.port}` === port);
  const units = listed(server?.unit ?? portUnits?.[port]);
  return placeOf(host, units, listed(server?.container), listed(server?.name, program));
}

/** @param key such as `db-1 port 5432`. */
function placesOfKey(key: string, sources: ChangeSources): Place[] {
  const [, host = '', kind, name = ''] = /^(\S+) (unit|container|port) (.+)/.exec(key) ?? [];
  if (kind === 'port') return [placeOfPort(host, name, sources.hostOf(host) ?? {})];
  return kind === undefined ? [] : [placeOf(host, [name], kind === 'container' ? [name] : [], [])];
}

function placeOfAlert(alert: Alert, rule: Rule, found: Explanation | null, parts: HostParts): Place {
  const host = concernedHost(alert);
  // The proxy itself works.
  if (rule.about === 'upstream') return placeOf(host, [], [], []);
  const own = objectLabels(rule, alert);
  const server = serverOf(rule, own, parts);
  const values = (name: string, more?: string) => listed(...(own.get(name) ?? []), more);
  const users = found?.cause === 'use' ? listed(placeName(found.changes[0]?.labels ?? {})) : [];
  const others = [...values('program', server?.name ?? rule.service), ...values('job'), ...values('container_runtime')];
  return placeOf(host, [...values('unit', server?.unit), ...users], values('container', server?.container), others);
}

/** The changes of a place, those that say most first: an upgrade says more than the restart that follows it. */
function candidatesOf(alert: Alert, rule: Rule, place: Place, sources: ChangeSources): Candidate[] {
  const { host, names, programs } = place;
  const beganMs = alert.beganMs + Math.round(sources.hostOf(host)?.clockSkewMs ?? 0);
  const lagMs = alert.host === '' ? (alert.ties?.lagMs ?? 0) : 0;
  const isWithin = (atMs: Millis, spanMs: Millis, graceMs = 0) =>
    atMs >= beganMs - Math.max(spanMs, lagMs) && atMs <= beganMs + graceMs;
  const changes = sources.changesOf(host).toReversed();
  const touching = (kind: StoredChange['kind']): (ChangedThing & Candidate)[] =>
    changes
      .flatMap((change) => (change.kind === kind ? change.things : []))
      .filter(({ name }) =>
        kind === 'packages' ? programs.some((one) => isPackageOf(name, one)) : names.includes(name),
      )
      .filter(({ name, verb }) => verb === 'stopped' || !OWN_NAME.test(name))
      .map((one) => ({
        ...one,
        text: `${changeText({ kind, things: [one], count: 1 }, quoted)} on ${instanceName(host)}`,
      }));
  const [run, earlier] = touching('restart').filter(({ verb }) => verb !== 'reloaded' && verb !== 'started');
  // The agent notices a stop a little later. Several restarts are those of systemd, after crashes.
  const stops = run?.verb === 'stopped' && isWithin(run.atMs, beforeMs, stoppedMs) ? [run] : [];
  const isCrash = rule.means === 'restarts' || rule.about === 'unit' || isWithin(earlier?.atMs ?? 0, beforeMs);
  const restarts = run?.verb === 'restarted' && !isCrash && isWithin(run.atMs, afterStartMs) ? [run] : [];
  // An upgrade stops its server before it records the new version.
  const upgrades = [
    ...touching('packages').filter(({ atMs }) => isWithin(atMs, beforeMs, meansDown(rule) ? lateMs : 0)),
    ...touching('image').filter(({ atMs }) => isWithin(atMs, beforeMs)),
  ].filter(({ atMs }) => stops.every((stop) => atMs > stop.atMs - afterStartMs));
  const words = listed(...names, ...programs, alert.labels['check']).map((name) => name.replace(/\.service$/, ''));
  const notes = sources
    .annotationsIn(alert.beganMs - beforeMs, alert.beganMs)
    .filter((one) => isAbout([host])(one) && words.some((word) => nameAt(one.text.toLowerCase(), word) >= 0))
    .map(({ atMs, text }) => ({ atMs, text: `${quoted(text)} was noted for ${instanceName(host)}` }));
  const boots = changes
    .filter(({ kind, atMs }) => kind === 'boot' && meansDown(rule) && isWithin(atMs, afterStartMs))
    .map(({ atMs }) => ({ atMs, text: `${instanceName(host)} booted` }));
  return [...upgrades, ...stops, ...notes.toReversed(), ...boots, ...restarts];
}

/** Such as "`mariadb-server` was upgraded on db-1 at 03:11 UTC."; '' if no change is a likely cause. */
export function recentChangeText(
  alert: Alert,
  rule: Rule,
  found: Explanation | null,
  waitsFor: readonly Waited[],
  sources: ChangeSources,
): string {
  const partsOf = (host: string): HostParts => sources.hostOf(host) ?? {};
  const places = [
    ...waitsFor.map(({ host, program, address }) =>
      placeOfPort(host, address.replace(/^.*:/, ''), partsOf(host), program),
    ),
    ...[
      ...(rule.about === 'upstream' || rule.about === 'port' ? thingKeysOf(alert) : []),
      ...(alert.ties?.needs ?? []),
    ].flatMap((key) => placesOfKey(key, sources)),
    placeOfAlert(alert, rule, found, partsOf(concernedHost(alert))),
  ].filter(({ host }) => host !== '' && !(isAboutRequests(alert) && host === concernedHost(alert)));
  // Everything worked until the last of them.
  const [best] = places
    .flatMap((place) => candidatesOf(alert, rule, place, sources)[0] ?? [])
    .sort((a, b) => b.atMs - a.atMs);
  return best === undefined ? '' : `${best.text} at ${new Date(best.atMs).toISOString().slice(11, 16)} UTC.`;
}

function lastChangeOf(alert: Alert, sources: ChangeSources): (Candidate & { kind: string; agoMs: Millis }) | undefined {
  const host = concernedHost(alert);
  if (!isAboutRequests(alert) || host === '') return undefined;
  const onsetMs = alert.onsetMs || alert.beganMs;
  const skewMs = sources.hostOf(host)?.clockSkewMs ?? 0;
  const changes = sources.changesOf(host).flatMap((change) => {
    // A restart is dated by its end, and the agent notices other changes a little later.
    const untilMs = onsetMs + (change.things[0]?.verb === 'restarted' ? afterStartMs : stoppedMs);
    const times = [change, ...change.things].map(({ atMs }) => atMs - skewMs).filter((ms) => ms <= untilMs);
    const isOwn = change.kind !== 'boot' && change.things.every(({ name }) => OWN_NAME.test(name));
    return isOwn || times.length === 0 ? [] : { ...change, atMs: Math.max(...times), text: changeText(change, quoted) };
  });
  const notes = sources
    .annotationsIn(0, onsetMs)
    .filter((one) => one.hosts.length > 0 && isAbout([host])(one))
    .map(({ atMs, text }) => ({ kind: 'note', atMs, text: `${quoted(text)} was noted` }));
  // An upgrade or a deploy says more than the restart that follows it.
  const orderOf = ({ kind, atMs }: (typeof notes)[number]) => atMs - (kind === 'restart' ? afterStartMs : 0);
  const [last] = [...changes, ...notes].sort((a, b) => orderOf(b) - orderOf(a));
  return last && { ...last, agoMs: onsetMs - last.atMs };
}

/** Such as "Last change: `shop.service` was reloaded on web-1, 40 s before this began."; '' unless the alert is about a site or a check. */
export function lastChangeText(alert: Alert, sources: ChangeSources): string {
  const last = lastChangeOf(alert, sources);
  if (last === undefined) return '';
  const name = instanceName(concernedHost(alert));
  const when = last.agoMs < stoppedMs ? 'as' : `${ageText(last.agoMs)} before`;
  const what = last.kind === 'boot' ? `${name} booted` : `${last.text} on ${name},`;
  return `${LAST_CHANGE}${what} ${when} this began.`;
}

/** The planned change that has held the alert; '' if the last change says the same, with the names of the packages. */
export function announcedText(alert: Alert, sources: ChangeSources, tellsLastChange: boolean): string {
  if (alert.hold?.kind !== 'planned') return '';
  const last =
    tellsLastChange && alert.hold.text.includes(CHANGING_PACKAGES) ? lastChangeOf(alert, sources) : undefined;
  return last?.kind === 'packages' && last.agoMs < beforeMs ? '' : `${alert.hold.text}.`;
}
