// The ties of an alert say what it is about, and what that needs. They come from the lists of hosts and checks. The leader records them with
// the alert, because the next one may not have those lists at first.
//
//   check shop ─┬─ needs ─▶ port 443 of web-1 ◀──────┬─ nginx-down
//               │           unit nginx.service ◀─────┴─ unit-failed
//               └─ if 502 ─▶ upstream of port 443 ◀──── nginx-upstream-down, or the failure of what listens on its port
import type { Check } from '../../features/checks/check.ts';
import { endpointOf, type FindHost, type NamedHost, ownerOf } from '../../features/checks/owner.ts';
import { lacksUpstream } from '../../features/checks/probe.ts';
import type { Verdict } from '../../features/checks/vote.ts';
import type { Millis } from '../../base/ids.ts';
import { hostIdFrom, instanceName } from '../../base/instances.ts';
import { findLabel } from '../../data/model/labels.ts';
import { limits } from '../../base/limits.ts';
import { isLoopback } from '../../base/net/loopback.ts';
import { serviceNamed } from '../../host/services/catalog.ts';
import type { HostService, PortUnits } from '../../data/model/host-service.ts';
import { serverAt } from '../../host/waits/follow.ts';
import type { Ties } from '../alert-log.ts';
import { TARGET_DOWN_METRIC } from '../rules/built-in.ts';
import { rangeOf } from '../rules/parsed-query.ts';
import type { Rule } from '../rules/rule.ts';
import type { Selectable } from '../send/selection.ts';
import { watchesOffline } from '../send/stand-ins.ts';
import { serversOf, type Traffic } from './traffic.ts';

export interface TiedHost extends NamedHost {
  readonly services: readonly HostService[];
  readonly portUnits?: PortUnits;
  readonly sameAs?: string;
}

export interface Surroundings {
  readonly hosts: ReadonlyMap<string, TiedHost>;
  /** False if some hosts may be missing. */
  readonly isComplete: boolean;
  readonly findHost: FindHost;
  readonly checkOf: (name: string) => Check | undefined;
  /** A drill has neither. */
  readonly traffic?: Traffic;
  readonly verdictOf?: (check: string) => Verdict | undefined;
}

/** A prospect has no value. */
type Tied = Omit<Selectable, 'hostLabels'> & { readonly value?: number };

export const NO_TIES: Ties = { host: '', things: [], needs: [], lagMs: 0, awaits: '' };
const ENGINE = 'the container engine';
const { lagMs: usualLagMs, fullDisk, symptoms } = limits.alerts.inhibitions;

/** True if the alerts of a rule say that their things do no work. */
export const meansDown = (rule: Rule | undefined): boolean =>
  rule !== undefined && (rule.means === 'down' || rule.stopsWork || rule.metric === 'vedette.check.down');

/** A program that accepts no connections often waits for a server of its own. */
export const isStuckPort = (rule: Rule | undefined): boolean => rule?.about === 'port' && rule.means === 'stuck';

/** Alerts that share such a thing are about the same service. */
export const isPlace = (thing: string): boolean => /^(?:unit|container|port|certificate) /.test(thing);

/** The things of an alert, as the `needs` of others name them. */
export const thingKeysOf = ({ host, ties }: Tied, test = (_: string) => true): string[] =>
  ties?.things.filter(test).map((thing) => `${host} ${thing}`) ?? [];

export const hostOfNeed = (need: string): string => need.slice(0, need.indexOf(' '));

/** The longest time until a check sees a change. */
export const checkLagMs = (check: Check): Millis =>
  check.kind === 'job' ? check.withinMs : check.everyMs + (check.retries + 1) * check.timeoutMs;

const portsOfUnit = (host: TiedHost | undefined, unit: string | undefined): string[] =>
  Object.entries(host?.portUnits ?? {}).flatMap(([port, owner]) => (owner === unit ? port : []));

/** All ports of the services that pass the test. */
const portsOfServices = (host: TiedHost | undefined, test: (service: HostService) => boolean): string[] =>
  host?.services.flatMap((service) => (test(service) ? [`${service.port}`, ...portsOfUnit(host, service.unit)] : [])) ??
  [];

const isProxy = ({ name }: HostService): boolean => serviceNamed(name)?.kind === 'proxy';

/** The servers behind the port of a check. Many sites share a proxy, so the applications on its own host say nothing about one check. */
function behindPort(host: string, port: number, isFront: boolean, around: Surroundings): string[] {
  const { program, service } = serverAt(around, host, '', port, null);
  // A database is no client of the others on its host, unless a connection says so.
  const mayBeAlone = serviceNamed(service?.name)?.kind === 'database';
  const all = serversOf(
    { host, program: program.name, isFront, ...(mayBeAlone && { mayBeAlone }) },
    around,
    around.traffic,
  );
  if (!isFront) return all;
  const backends = serversOf({ host, program: '', isFront }, around, around.traffic);
  return all.filter((need) => hostOfNeed(need) !== host || backends.includes(need));
}

function checkTies({ subject: name }: Tied, rule: Rule, before: Ties, around: Surroundings): Ties {
  const { hosts, checkOf, findHost, isComplete } = around;
  const check = checkOf(name);
  if (check === undefined) return before;
  const verdict = around.verdictOf?.(name);
  const { host: serverName, port } = endpointOf(check);
  // `localhost` is the host of the only agent that runs the check.
  const isLocal = check.host === undefined && isLoopback(serverName) && verdict?.agents.length === 1;
  const owner = isLocal ? verdict.agents[0]?.hostId : ownerOf(check, findHost);
  const host = owner || (isComplete || check.host === '' ? '' : before.host);
  const parents = check.dependsOn?.map((parent) => ` check ${parent}`) ?? [];
  const isAtProxy = portsOfServices(hosts.get(host), isProxy).includes(`${port}`);
  const server = host === '' || port === 0 ? [] : [`${host} port ${port}`];
  if (server.length > 0 && check.kind === 'service' && check.url.startsWith('https:'))
    server.push(`${host} certificate ${serverName}`);
  if (server.length > 0 && (meansDown(rule) || rule.isSymptom))
    server.push(...behindPort(host, port, isAtProxy, around));
  // While the check is not known to be down, an alert keeps what it had. A prospect may fail in any way.
  const isDown = verdict?.state === 'down';
  const isNew = before.things.length === 0;
  const upstream = `${host} upstream of port ${port}`;
  // Many sites share the port of a proxy. An upstream that is dead or hangs explains no other failure than these.
  const isBehind =
    meansDown(rule) &&
    (isDown ? verdict.agents.some(lacksUpstream) : isNew || before.needs.includes(upstream)) &&
    isAtProxy;
  const hasCalled = isDown ? verdict.hasCalled : !isNew && before.lagMs === 0;
  return {
    ...NO_TIES,
    host,
    things: [`check ${name}`],
    needs: [...parents, ...server, ...(isBehind ? [upstream] : [])],
    lagMs: hasCalled ? 0 : checkLagMs(check),
  };
}

/** The series of an exporter have its own job and port. They are taken to be about the host's only server of that kind. */
export function serviceOf(
  alert: Pick<Tied, 'labels'>,
  rule: Rule,
  services: readonly HostService[],
): HostService | undefined {
  const { job, port } = alert.labels;
  const ofKind = services.filter(({ name }) => name === (rule.service || job));
  const exported = ofKind.length === 1 ? ofKind : ofKind.filter(({ downOnly }) => !downOnly);
  const isExported = exported.length === 1 && exported[0]?.name !== job;
  return isExported ? exported[0] : ofKind.find((service) => String(service.port) === port);
}

/** The server from which a replica gets its changes, by the labels of the usual exporters. */
function primaryOf({ host, labels }: Tied, findHost: FindHost): string[] {
  const name = labels['master_host'] ?? labels['sender_host'] ?? '';
  const port = labels['master_port'] ?? labels['sender_port'];
  const primary = isLoopback(name) ? host : name && findHost(name);
  return primary === '' || port === undefined ? [] : [`${primary} port ${port}`];
}

/** A disk that still has room explains nothing. */
function diskTies({ labels, value = 0 }: Tied): Ties {
  const mountpoint = findLabel(labels, 'system.filesystem.mountpoint');
  return mountpoint && value >= fullDisk.share ? { ...NO_TIES, things: [`disk ${mountpoint}`] } : NO_TIES;
}

/** Without a unit or a container, only its name ties a program to a service. So it must be the only one of its kind. */
function portOfProgram(host: TiedHost | undefined, program = ''): number | undefined {
  const [service, other] = host?.services.filter(({ name }) => serviceNamed(name)?.programs.includes(program)) ?? [];
  return other === undefined && !service?.unit && !service?.container ? service?.port : undefined;
}

/** The kernel may name no owner of a Unix socket. Servers put their port or their name into its path. */
function serviceAtSocket(host: TiedHost | undefined, path = ''): HostService | undefined {
  const services = path.startsWith('/') ? (host?.services ?? []) : [];
  const ofName = services.filter(({ name }) => path.includes(name));
  const numbers: readonly string[] = path.match(/\d{4,5}/g) ?? [];
  return services.find(({ port }) => numbers.includes(`${port}`)) ?? (ofName.length === 1 ? ofName[0] : undefined);
}

/** A database that is listed by its port for clients has only that one. The others of its unit belong to other programs. */
function otherPortsOf(host: TiedHost | undefined, { name, port }: HostService, unit: string | undefined): string[] {
  const { kind, ports = [], pagePorts = [] } = serviceNamed(name) ?? {};
  const ofUnit = portsOfUnit(host, unit);
  if (kind === 'proxy') return ofUnit;
  if (!pagePorts.includes(port)) return [];
  return ofUnit.length > 0 ? ofUnit : ports.map(String).filter((usual) => host?.portUnits?.[usual] === undefined);
}

const named = (kind: string, ...names: (string | number | undefined)[]): string[] => [
  ...new Set(names.flatMap((name) => (name ? `${kind} ${name}` : []))),
];

/** A site is not one thing with the server that logs its requests. That one works, and may have other sites. */
function siteTies({ host, labels }: Tied, around: Surroundings): Ties {
  const unit = findLabel(labels, 'systemd.unit.name');
  const container = findLabel(labels, 'container.name');
  const program = container ?? unit ?? '';
  const listed = around.hosts.get(host);
  // Without systemd, neither the site nor its web server has a unit.
  const isOwn = (service: HostService): boolean =>
    (service.container ?? service.unit ?? '') === program && (program !== '' || isProxy(service));
  const applications = listed?.services.find(isOwn)?.upstreams?.map((port) => listed.portUnits?.[port]) ?? [];
  const own = [
    ...named('unit', unit, ...applications),
    ...named('container', container),
    ...named('upstream of port', ...portsOfServices(listed, isOwn)),
  ];
  const servers = serversOf({ host, program, isFront: container === undefined }, around, around.traffic);
  const needs = [...own.map((thing) => `${host} ${thing}`), ...servers];
  return { ...NO_TIES, things: named('site', labels['site']), needs, lagMs: symptoms.togetherMs };
}

function thingTies(alert: Tied, rule: Rule, around: Surroundings): Ties {
  const { hosts, findHost } = around;
  const label = (name: string) => findLabel(alert.labels, name);
  const host = hosts.get(alert.host);
  const server = serviceOf(alert, rule, host?.services ?? []);
  // That alert is about the application. The proxy itself works.
  const isUpstream = rule.about === 'upstream';
  const service = isUpstream ? undefined : server;
  const container = service?.container ?? label('container.name');
  const isEngine = rule.about === 'engine';
  const unit = isEngine ? `${label('container.runtime')}.service` : (service?.unit ?? label('systemd.unit.name'));
  const ports = [
    isUpstream || label('network.scope') === 'container' ? undefined : (service?.port ?? label('port')),
    ...(label(isUpstream ? 'upstream_ports' : 'container.ports')?.split(',') ?? []),
    unit || container ? undefined : serviceAtSocket(host, label('port'))?.port,
    unit || container ? undefined : portOfProgram(host, label('process.executable.name')),
    ...(service === undefined ? portsOfUnit(host, unit) : otherPortsOf(host, service, unit)),
  ];
  const isBefore = (one: HostService): boolean =>
    isUpstream ? one === server : one.upstreams?.some((port) => ports.includes(`${port}`)) === true;
  const things = [
    ...(isEngine ? [ENGINE] : named('service', service?.name)),
    ...named('unit', unit),
    ...named('container', container),
    ...named('port', ...ports),
    ...named('upstream of port', ...portsOfServices(host, isBefore)),
  ];
  const writer = service ?? host?.services.find((one) => unit !== undefined && one.unit === unit);
  const needsDisk = rule.needsDisk || rule.means === 'down' || rule.means === 'restarts';
  const own = [
    ...(container ? [ENGINE] : []),
    ...named('unit', label('systemd.unit.dependency')),
    ...named('disk', needsDisk ? writer?.mountpoint : undefined),
  ];
  const needs = [...own.map((thing) => `${alert.host} ${thing}`), ...primaryOf(alert, findHost)];
  const program = container ?? unit ?? host?.portUnits?.[label('port') ?? ''] ?? '';
  // The series of a replica may lack its primary, or the port of it.
  if (rule.isSymptom || (isStuckPort(rule) && program !== '') || rule.about === 'replica') {
    const client = { host: alert.host, program, isFront: false, mayBeAlone: true } as const;
    needs.push(...serversOf({ ...client, isStuck: isStuckPort(rule) }, around, around.traffic));
  }
  if (rule.isSymptom) return { ...NO_TIES, things, needs, lagMs: symptoms.togetherMs };
  const isLagging = things.length + needs.length > 0 || rule.metric === TARGET_DOWN_METRIC;
  const rangeMs = rule.fn === 'last' && rule.promql === '' ? 0 : rangeOf(rule);
  return isLagging ? { ...NO_TIES, things, needs, lagMs: usualLagMs + Math.round(rangeMs) } : NO_TIES;
}

/** The scrapes of an exporter fail with the host of its machine. One that has never answered is known only by node_exporter's port. */
function machineOf(target: string, { hosts, findHost }: Surroundings): string {
  const joined = hosts.get(target)?.sameAs;
  if (joined !== undefined) return joined;
  const name = /^(.+):9100$/.exec(instanceName(target))?.[1];
  return name === undefined || hosts.get(target)?.kind !== 'target' ? '' : findHost(name);
}

/** Telegraf's series have no `instance`, and name their machine in the label `host`. */
function labelTies({ labels }: Tied, before: Ties, { hosts, isComplete }: Surroundings): Ties {
  if (labels['host'] === undefined) return NO_TIES;
  const host = hostIdFrom(labels['host']);
  const isMachine = hosts.get(host)?.kind === 'host' || (!isComplete && before.host === host);
  return isMachine ? { ...NO_TIES, host } : NO_TIES;
}

/** Of users' rules, only those about checks and offline hosts have things and needs. Nobody knows what the others mean by their labels. */
function tiesNow(alert: Tied, rule: Rule | undefined, before: Ties, around: Surroundings): Ties {
  if (rule === undefined) return before;
  if (rule.metric.startsWith('vedette.check.')) return checkTies(alert, rule, before, around);
  if (alert.host === '') return rule.promql === '' ? NO_TIES : labelTies(alert, before, around);
  if (watchesOffline(rule)) return { ...NO_TIES, things: [`host ${instanceName(alert.host)}`], lagMs: usualLagMs };
  if (!rule.isBuiltIn) return NO_TIES;
  if (rule.about === 'site') return siteTies(alert, around);
  if (rule.about === 'certificate') return { ...NO_TIES, things: named('certificate', alert.labels['site']) };
  const ties = rule.about === 'disk' ? diskTies(alert) : thingTies(alert, rule, around);
  const machine = rule.metric === TARGET_DOWN_METRIC ? machineOf(alert.host, around) || before.host : '';
  if (machine !== '') return { ...ties, host: machine };
  // The agent forgets a service or a port that stays down, a crash frees some space, and a new leader may not know the host yet.
  return ties.things.length < before.things.length ? before : ties;
}

export function tiesOf(alert: Tied, rule: Rule | undefined, before: Ties, around: Surroundings): Ties {
  const ties = tiesNow(alert, rule, before, around);
  // Connections to a server that stays down are forgotten, and a new leader knows none at first.
  const isClient = rule?.isSymptom || rule?.about === 'replica' || (ties.host !== '' && ties.host === before.host);
  const forgotten = before.needs.filter((need) => /^\S+ (?:port|container) /.test(need) && !ties.needs.includes(need));
  if (!isClient || forgotten.length === 0) return ties;
  return { ...ties, needs: [...ties.needs, ...forgotten].slice(0, limits.alerts.inhibitions.needsMax) };
}
