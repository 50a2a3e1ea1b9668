// Names what was changed shortly before an alert, on its host or on one that it waits for.
//
//   the alert is about                the sentence may name, besides a boot and people's annotations
//   a unit, a server or a program     its own restart and packages; those of the kernel, libc and OpenSSL
//   a container                       its own new image; the engine's packages and restart
//   a mount point or a device         packages, if they are stored there
//   a whole host, or a proxy          any change; those of the programs that the explanation names come first
//   anything else                     nothing more
import { type Annotation, annotationKind, idStartOf, isAbout } from '../annotations/annotation.ts';
import { type ChangedThing, changesOfHost, changeText, type StoredChange } from '../annotations/host-change.ts';
import type { Documents } from '../control/documents.ts';
import { quoted } from '../explain/sentences.ts';
import type { Millis } from '../ids.ts';
import { instanceName } from '../instances.ts';
import { limits } from '../limits.ts';
import { placeName } from '../programs/program.ts';
import { SERVICES } from '../services/catalog.ts';
import { BASE_PACKAGE, familyOf, isPackageOf } from '../services/families.ts';
import type { Waited } from '../waits/waited.ts';
import type { Alert, Explanation } from './alert-log.ts';
import { type HostParts, objectLabels, serverOf } from './alert-object.ts';
import { isExplainable } from './explanation.ts';
import { meansDown } from './inhibitions/ties.ts';
import type { Rule } from './rule.ts';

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
  /** Which changes without a tie may still be named. */
  readonly untied: 'all' | 'packages' | 'base' | 'none';
}

interface Candidate {
  readonly isTied: boolean;
  /** By the host's clock. */
  readonly atMs: Millis;
  readonly text: (where: string) => string;
}

const { beforeMs, lateMs } = limits.hostChanges;
const NOTES_MAX = 200;
const SYSTEM_MOUNT = /^\/(?:|boot|boot\/efi|usr|var|opt)$/;
/** Any program of the host may be behind these. */
const PROXIES = ['docker', ...SERVICES.filter(({ kind }) => kind === 'proxy').map(({ name }) => name)];
const WEB_PORTS = ['80', '443'];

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

function placeOf(
  host: string,
  units: readonly string[],
  containers: readonly string[],
  others: readonly string[],
): Place {
  if (containers.length > 0)
    return { host, names: [...containers, 'docker.service'], programs: ['docker', 'podman'], untied: 'none' };
  return { host, names: units, programs: [...units, ...others], untied: 'base' };
}

function placeOfPort(host: string, port: string, { services, portUnits }: HostParts, program = ''): Place {
  const server = services?.find((one) => `${one.port}` === port);
  const listed = (...names: (string | undefined)[]) => names.flatMap((name) => name || []);
  const units = listed(server?.unit ?? portUnits?.[port]);
  const place = placeOf(host, units, listed(server?.container), listed(server?.name, program));
  const isProxy = [server?.name ?? '', ...units].some((name) => PROXIES.includes(familyOf(name)));
  const isUnknownWeb = place.programs.length === 0 && WEB_PORTS.includes(port);
  return isProxy || isUnknownWeb ? { ...place, untied: 'all' } : place;
}

function placeOfAlert(alert: Alert, rule: Rule, found: Explanation | null, parts: HostParts): Place {
  const host = concernedHost(alert);
  if (alert.host === '')
    return placeOfPort(host, /(?<= port )\d+$/.exec(alert.ties?.needs.at(-1) ?? '')?.[0] ?? '', parts);
  const own = objectLabels(rule, alert);
  if (own.has('mountpoint') || own.has('device') || own.has('hw_id')) {
    const hasPackages = own.get('mountpoint')?.some((path) => SYSTEM_MOUNT.test(path)) === true;
    return { host, names: [], programs: [], untied: hasPackages ? 'packages' : 'none' };
  }
  const server = serverOf(rule, own, parts);
  const values = (name: string, more?: string) => [...(own.get(name) ?? []), ...(more ? [more] : [])];
  const kind = server?.name ?? (rule.service || (own.has('port') ? own.get('job')?.[0] : undefined));
  const others = [...values('program', kind), ...values('container_runtime')];
  const place = placeOf(host, values('unit', server?.unit), values('container', server?.container), others);
  if (place.programs.length > 0) return place;
  const names = [...values('job'), ...(found?.changes.map(({ labels }) => placeName(labels)) ?? [])].filter(Boolean);
  const ofHost = isExplainable(alert, rule) && rule.about !== 'clock' ? 'all' : 'none';
  return { host, names, programs: names, untied: own.has('job') ? 'base' : ofHost };
}

type IsInTime = (thing: ChangedThing, isTied: boolean) => boolean;

function candidateOf(change: StoredChange, { programs, names, untied }: Place, isInTime: IsInTime): Candidate[] {
  const { kind } = change;
  const isTied = ({ name }: ChangedThing) =>
    kind === 'packages' ? programs.some((program) => isPackageOf(name, program)) : names.includes(name);
  const isOpen = untied === 'all' || untied === kind;
  const mayMatter = ({ name }: ChangedThing) =>
    isOpen || (untied === 'base' && kind === 'packages' && BASE_PACKAGE.test(name));
  const tied = change.things.find((thing) => isTied(thing) && isInTime(thing, true));
  const things = tied ? [tied] : change.things.filter((thing) => mayMatter(thing) && isInTime(thing, false));
  if (things[0] === undefined) return [];
  const count = things.length + (isOpen && !tied ? change.count - change.things.length : 0);
  const text = (where: string) => `${changeText({ kind, things, count }, quoted)} ${where}`;
  return [{ isTied: tied !== undefined, atMs: things[0].atMs, text }];
}

/** The changes of a place, those that say most first: an upgrade says more than the restart that follows it. */
function candidatesOf(alert: Alert, rule: Rule, place: Place, sources: ChangeSources): Candidate[] {
  const skewMs = Math.round(sources.hostOf(place.host)?.clockSkewMs ?? 0);
  const beganMs = alert.beganMs + skewMs;
  const isBefore = (atMs: Millis, graceMs = 0) => atMs >= beganMs - beforeMs && atMs <= beganMs + graceMs;
  // An upgrade stops its server before it records the new version. A restart in a loop is the alert itself.
  const isInTime: IsInTime = ({ verb, atMs }, isTied) =>
    verb === 'restarted' || verb === 'looping'
      ? verb === 'restarted' && isBefore(atMs) && rule.means !== 'restarts'
      : isBefore(atMs, isTied && verb !== 'replaced' && meansDown(rule) ? lateMs : 0);
  const changes = sources.changesOf(place.host).toReversed();
  const ofKind = (kind: string) => changes.filter((change) => change.kind === kind);
  const ofThings = (kind: string) => ofKind(kind).flatMap((change) => candidateOf(change, place, isInTime));
  const boots = ofKind('boot')
    .filter(({ atMs }) => isBefore(atMs))
    .map(({ atMs }) => ({ isTied: true, atMs, text: () => `${instanceName(place.host)} booted` }));
  const isOfHost = isAbout([place.host]);
  const notes = sources
    .annotationsIn(alert.beganMs - beforeMs, alert.beganMs)
    .filter((one) => one.hosts.length > 0 && isOfHost(one))
    .map(({ atMs, text }) => ({
      isTied: true,
      atMs,
      text: () => `${quoted(text)} was noted for ${instanceName(place.host)}`,
    }));
  return [...ofThings('packages'), ...ofThings('image'), ...notes.toReversed(), ...boots, ...ofThings('restart')];
}

/**
 * Such as "`mariadb-server` was upgraded there at 03:11 UTC."; '' if nothing was changed.
 * @param waitsFor the sides that the alert waits for. The sentence follows the one about them, which ends with the last.
 */
export function recentChangeText(
  alert: Alert,
  rule: Rule,
  found: Explanation | null,
  waitsFor: readonly Waited[],
  sources: ChangeSources,
): string {
  const partsOf = (host: string): HostParts => sources.hostOf(host) ?? {};
  const places = [
    ...waitsFor
      .map(({ host, program, address }) => placeOfPort(host, address.replace(/^.*:/, ''), partsOf(host), program))
      .reverse(),
    placeOfAlert(alert, rule, found, partsOf(concernedHost(alert))),
  ].filter(({ host }) => host !== '');
  const all = places.flatMap((place) => candidatesOf(alert, rule, place, sources).map((one) => ({ ...one, place })));
  const best = all.find(({ isTied }) => isTied) ?? all[0];
  if (best === undefined) return '';
  const { host } = best.place;
  const where = host === waitsFor.at(-1)?.host ? 'there' : `on ${instanceName(host)}`;
  return `${best.text(where)} at ${new Date(best.atMs).toISOString().slice(11, 16)} UTC.`;
}
