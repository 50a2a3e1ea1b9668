// The tabs of a host's page: which of them a host has, which have a problem, and which one an address opens.
import { linkMark } from '../../../../src/core/alerts/messages/link-mark.ts';
import { hostPath, query } from '../../frame/address.ts';
import { type Alert, activeAlerts, firing, isUrgent, pastAlerts } from '../../store/alerts.ts';
import { PROGRAM_METRICS } from '../../store/programs.ts';
import { may } from '../../store/session.ts';
import type { Thing, Tone } from './lists/things.ts';
import { isOfService } from './services/service-list.ts';
import type { ShownHost } from './shown-host.ts';

export const TABS = {
  charts: 'Charts',
  programs: 'Programs',
  containers: 'Containers',
  units: 'Units',
  services: 'Services',
  disks: 'Disks',
  scripts: 'Scripts',
  logs: 'Logs',
  changes: 'Changes',
} as const;

export type Tab = keyof typeof TABS;

/** All tabs share the time range. */
export function tabPath(hostId: string, tab: Tab, more: Readonly<Record<string, string>> = {}): string {
  const kept = ['window', 'from', 'to', 'mark'].flatMap((name) => (query(name) ? [[name, query(name) ?? '']] : []));
  return `${hostPath(hostId)}?${new URLSearchParams({ tab, ...Object.fromEntries(kept), ...more })}`;
}

const BY_METRIC: readonly (readonly [Tab, RegExp])[] = [
  ['containers', /\bcontainer[._]/],
  ['units', /\bsystemd[._]unit/],
  ['disks', /\b(?:system[._](?:filesystem|disk|raid)|hw[._]status|smartctl_|lvm_|disks_problem)/],
  ['scripts', /\bscript_/],
  ['programs', /\b(?:process\.|system\.network\.listen)/],
];

/** The tab that shows what an alert is about. */
function tabOf({ service, metrics, ruleNow }: Alert): Tab {
  const watched = metrics ?? [ruleNow?.metric.split('{')[0] ?? ''];
  if (service !== undefined || watched.some(isOfService)) return 'services';
  return BY_METRIC.find(([, pattern]) => watched.some((name) => pattern.test(name)))?.[0] ?? 'charts';
}

/** The alert of the message whose link has opened the page. */
export const linkedAlert = (hostId: string): Alert | undefined =>
  query('mark') === null
    ? undefined
    : [...activeAlerts(), ...pastAlerts()].find(({ id, host }) => host === hostId && linkMark(id) === query('mark'));

function thingsIn({ states }: ShownHost, tab: Tab): readonly Thing[] {
  const { stuck, units, mounts, arrays, drives, pools, scripts, kernel } = states.things();
  const byTab: Partial<Record<Tab, readonly Thing[]>> = {
    charts: kernel,
    programs: stuck,
    units,
    disks: [...mounts, ...arrays, ...drives, ...pools],
    scripts,
  };
  return byTab[tab] ?? [];
}

function tonesIn(host: ShownHost, tab: Tab): Tone[] {
  if (tab === 'services')
    return host
      .found()
      .map(({ state, down, downOnly }) => (down ? 'bad' : state === 'refused' && !downOnly ? 'warn' : undefined));
  return (tab === 'containers' ? host.containers() : thingsIn(host, tab)).map(({ tone }) => tone);
}

/** The tone of the worst problem in a tab; undefined if it has none. */
export function problemIn(host: ShownHost, tab: Tab): Tone {
  const alerts = firing().filter((alert) => alert.host === host.id && tabOf(alert) === tab);
  const tones = [...alerts.map((alert) => (isUrgent(alert) ? 'bad' : 'warn')), ...tonesIn(host, tab)];
  return (['bad', 'warn'] as const).find((tone) => tones.includes(tone));
}

export function hasContent(host: ShownHost, tab: Tab): boolean {
  if (tab === 'charts') return true;
  if (host.broker !== '') return false;
  const byTab: Record<typeof tab, () => boolean> = {
    programs: () => host.has(PROGRAM_METRICS.cpu) || host.has('vedette.agent.sockets'),
    containers: () => host.containers().length > 0 || host.has('container.disk.io'),
    units: () => host.has('systemd.unit.failed') || host.has('systemd.unit.disk.io'),
    services: () => host.found().length > 0 || [...(host.metrics()?.others ?? [])].some(isOfService),
    disks: () => host.has('system.filesystem.utilization') || host.has('system.disk.io'),
    scripts: () => host.metrics()?.hasScripts === true,
    logs: () => host.hasAgent() && may('operator'),
    changes: () => true,
  };
  return byTab[tab]() || thingsIn(host, tab).length > 0;
}

/** If the address names no tab, the rest of it chooses one. */
export function chosenTab(host: ShownHost): Tab {
  const named = query('tab') ?? '';
  if (Object.hasOwn(TABS, named)) return named as Tab;
  if (query('metric') !== null) return 'charts';
  const alert = linkedAlert(host.id);
  if (alert !== undefined && hasContent(host, tabOf(alert))) return tabOf(alert);
  const isExporter = host.metrics()?.own.size === 0 && !host.hasAgent();
  return isExporter && hasContent(host, 'services') ? 'services' : 'charts';
}
