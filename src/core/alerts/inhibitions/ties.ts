// The ties of an alert say what it is about, and what that needs. They come from the lists of hosts and checks. The leader records them with
// the alert, because the next one may not have those lists at first.
//
//   check shop ── needs ─▶ port 443 of web-1 ◀─┬─ nginx-down
//                          unit nginx.service ◀┴─ unit-failed
import type { Check } from '../../checks/check.ts';
import { endpointOf, type FindHost, isLoopback, type NamedHost, ownerOf } from '../../checks/owner.ts';
import type { Millis } from '../../ids.ts';
import { instanceName } from '../../instances.ts';
import { findLabel } from '../../labels.ts';
import { limits } from '../../limits.ts';
import type { HostService } from '../../services/host-service.ts';
import type { Ties } from '../alert-log.ts';
import { builtInRules, TARGET_DOWN_METRIC } from '../built-in.ts';
import type { Rule } from '../rule.ts';
import type { Selectable } from '../selection.ts';
import { asServiceRule } from '../service-rules.ts';
import { rangeOf, watchesOffline } from '../stand-ins.ts';

export interface TiedHost extends NamedHost {
  readonly services: readonly HostService[];
}

export interface Surroundings {
  readonly hosts: ReadonlyMap<string, TiedHost>;
  /** False if some hosts may be missing. */
  readonly isComplete: boolean;
  readonly findHost: FindHost;
  readonly checkOf: (name: string) => Check | undefined;
}

type Tied = Omit<Selectable, 'hostLabels'>;

export const NO_TIES: Ties = { host: '', things: [], needs: [], lagMs: 0, awaits: '' };
const ENGINE = 'the container engine';
const ENGINE_METRIC = 'container.engine.ok';
const DOWN_METRICS = [
  'vedette.check.down',
  TARGET_DOWN_METRIC,
  ENGINE_METRIC,
  'container.problem',
  'systemd.unit.failed',
  'system.network.listen.wait',
];
const { lagMs: usualLagMs } = limits.alerts.inhibitions;

/** True if the alerts of a rule say that their things do no work. */
export const meansDown = (rule: Rule | undefined): boolean =>
  rule !== undefined &&
  (DOWN_METRICS.includes(rule.metric.replace(/\{.*/s, '')) || asServiceRule(rule)?.up === rule.metric);

/** Alerts that share such a thing are about the same service. */
export const isPlace = (thing: string): boolean => /^(?:unit|container|port) /.test(thing);

/** The things of an alert, as the `needs` of others name them. */
export const thingKeysOf = ({ host, ties }: Tied, test = (_: string) => true): string[] =>
  ties?.things.filter(test).map((thing) => `${host} ${thing}`) ?? [];

/** The longest time until a check sees a change. */
export const checkLagMs = (check: Check): Millis =>
  check.kind === 'job' ? check.withinMs : check.everyMs + (check.retries + 1) * check.timeoutMs;

function checkTies(name: string, before: Ties, { checkOf, findHost, isComplete }: Surroundings): Ties {
  const check = checkOf(name);
  if (check === undefined) return before;
  const host = ownerOf(check, findHost) || (isComplete || check.host === '' ? '' : before.host);
  const { port } = endpointOf(check);
  const parents = check.dependsOn?.map((parent) => ` check ${parent}`) ?? [];
  const server = host === '' || port === 0 ? [] : [`${host} port ${port}`];
  return { ...NO_TIES, host, things: [`check ${name}`], needs: [...parents, ...server], lagMs: checkLagMs(check) };
}

/** The series of an exporter have its own job and port. They are taken to be about the host's only server of that kind. */
export function serviceOf(
  alert: Pick<Tied, 'labels'>,
  rule: Rule,
  services: readonly HostService[],
): HostService | undefined {
  const { job, port } = alert.labels;
  const isOfService = asServiceRule(rule) !== undefined;
  const ofKind = services.filter(({ name }) => (isOfService ? rule.name.startsWith(`${name}-`) : name === job));
  const isExported = isOfService && ofKind.length === 1 && ofKind[0]?.name !== job;
  return isExported ? ofKind[0] : ofKind.find((service) => String(service.port) === port);
}

/** The server from which a replica gets its changes, by the labels of the usual exporters. */
function primaryOf({ host, labels }: Tied, findHost: FindHost): string[] {
  const name = labels['master_host'] ?? labels['sender_host'] ?? '';
  const port = labels['master_port'] ?? labels['sender_port'];
  const primary = isLoopback(name) ? host : name && findHost(name);
  return primary === '' || port === undefined ? [] : [`${primary} port ${port}`];
}

function thingTies(alert: Tied, rule: Rule, { hosts, findHost }: Surroundings): Ties {
  const label = (name: string) => findLabel(alert.labels, name);
  const named = (kind: string, name: string | number | undefined) => (name ? [`${kind} ${name}`] : []);
  const service = serviceOf(alert, rule, hosts.get(alert.host)?.services ?? []);
  const container = service?.container ?? label('container.name');
  const isEngine = rule.metric === ENGINE_METRIC;
  const unit = isEngine ? `${label('container.runtime')}.service` : (service?.unit ?? label('systemd.unit.name'));
  const things = [
    ...(isEngine ? [ENGINE] : named('service', service?.name)),
    ...named('unit', unit),
    ...named('container', container),
    ...named('port', service?.port ?? label('port')),
    ...(label('container.ports')?.split(',') ?? []).flatMap((port) => named('port', port)),
  ];
  const own = [...(container ? [ENGINE] : []), ...named('unit', label('systemd.unit.dependency'))];
  const needs = [...own.map((thing) => `${alert.host} ${thing}`), ...primaryOf(alert, findHost)];
  const isLagging = things.length + needs.length > 0 || rule.metric === TARGET_DOWN_METRIC;
  const rangeMs = rule.fn === 'last' && rule.promql === '' ? 0 : rangeOf(rule);
  return isLagging ? { ...NO_TIES, things, needs, lagMs: usualLagMs + Math.round(rangeMs) } : NO_TIES;
}

/** Of users' rules, only those about checks and offline hosts have ties. Nobody knows what the others mean by their labels. */
export function tiesOf(alert: Tied, rule: Rule | undefined, before: Ties, around: Surroundings): Ties {
  if (rule === undefined) return before;
  if (rule.metric.startsWith('vedette.check.')) return checkTies(alert.subject, before, around);
  if (alert.host === '') return NO_TIES;
  if (watchesOffline(rule)) return { ...NO_TIES, things: [`host ${instanceName(alert.host)}`], lagMs: usualLagMs };
  const builtIn = builtInRules.get(rule.name);
  if (builtIn?.metric !== rule.metric || builtIn.promql !== rule.promql) return NO_TIES;
  const ties = thingTies(alert, rule, around);
  // The agent forgets a service that stays down, and a new leader may not know the host yet.
  return ties.things.length < before.things.length ? before : ties;
}
