// Counts what is watched, by kind, and names what is not well. It goes by states and not only by alerts, because a rule may be off.
import { shownState } from '../../../../src/core/data/model/quiet-targets.ts';
import type { Covered } from '../../../../src/core/host/services/coverage.ts';
import type { Json } from '../../parts/api.ts';
import { type Host, hostName } from '../../store/host.ts';

export type Check = Json<'Check'>;
/** `none` is for what is not known, or wanted so. */
export type Tone = 'bad' | 'warn' | 'none' | 'ok';

export const WORST_FIRST: readonly Tone[] = ['bad', 'warn', 'none', 'ok'];

export interface Thing {
  readonly name: string;
  /** The `hostId` of its alerts. */
  readonly subject: string;
  /** Follows "is". */
  readonly state: string;
  readonly reason?: string;
  readonly tone: Tone;
  readonly path: string;
}

export interface Kind {
  readonly title: string;
  readonly path: string;
  /** The worst first. */
  readonly things: readonly Thing[];
}

const HOST_STATES: Readonly<Record<string, readonly [state: string, tone: Tone]>> = {
  online: ['online', 'ok'],
  suspect: ['late', 'warn'],
  stale: ['without data', 'warn'],
  offline: ['offline', 'bad'],
  quiet: ['quiet', 'ok'],
};
const GONE = new Set(['removed', 'retired']);

const pathOf = (hostId: string) => `/hosts/${encodeURIComponent(hostId)}`;

export function hostThing(host: Host): Thing {
  const { hostId, current, jobs } = host;
  const about = { name: hostName(hostId), subject: hostId, path: pathOf(hostId) };
  const [state, tone] = (current ? HOST_STATES[shownState(host)] : undefined) ?? ['unknown', 'none'];
  const isFailing = tone === 'ok' && jobs.some((job) => job.state === 'reporting' && job.isDown);
  return isFailing ? { ...about, state: 'partly down', tone: 'warn' } : { ...about, state, tone };
}

export const isJob = ({ url }: Check): boolean => url === '';

export function checkThing(check: Check): Thing {
  const about = {
    name: check.title || check.name,
    subject: check.name,
    reason: check.reason,
    path: `/checks?check=${encodeURIComponent(check.name)}`,
  };
  if (check.paused) return { ...about, state: 'paused', tone: 'none' };
  if (check.state === 'down') return { ...about, state: 'down', tone: 'bad' };
  if (check.state !== 'up') return { ...about, state: 'unknown', tone: 'none' };
  return { ...about, state: isJob(check) ? 'on time' : 'up', tone: 'ok' };
}

export const SERVICES_PATH = '/targets?kind=service';

const SERVICE_TONES: Readonly<Record<Covered['health'], Tone>> = {
  down: 'bad',
  failing: 'bad',
  'not watched': 'warn',
  unknown: 'none',
  dismissed: 'none',
  up: 'ok',
};

export const serviceThing = ({ title, host, health }: Covered): Thing => ({
  name: `${title} on ${hostName(host)}`,
  subject: host,
  // Only the list of all services can undo a dismissal.
  path: health === 'dismissed' ? SERVICES_PATH : `${pathOf(host)}?tab=services`,
  state: health,
  tone: SERVICE_TONES[health],
});

/** True if a user has said that it need not be watched, or if it need not report. */
export const isSetAside = ({ state }: Thing): boolean => ['paused', 'dismissed', 'quiet'].includes(state);

export const byTone = (a: { readonly tone: Tone }, b: { readonly tone: Tone }): number =>
  WORST_FIRST.indexOf(a.tone) - WORST_FIRST.indexOf(b.tone);

const kind = (title: string, path: string, things: Thing[]): Kind => ({ title, path, things: things.sort(byTone) });

export const isWatched = ({ state }: Host): boolean => !GONE.has(state);

export function kindsOfHosts(
  all: readonly Host[],
  services: readonly Covered[],
): Record<'hosts' | 'services' | 'targets', Kind> {
  const ofKind = (wanted: Host['kind']) => all.filter((host) => host.kind === wanted && isWatched(host));
  return {
    hosts: kind('Hosts', '/hosts', ofKind('host').map(hostThing)),
    services: kind('Services', SERVICES_PATH, services.map(serviceThing)),
    targets: kind('Targets', '/targets?kind=target', ofKind('target').map(hostThing)),
  };
}

/** Adds the sites whose requests fail or are slow. Their checks may well be up. */
export function withSuffering(sites: Kind, alerts: readonly Pick<Json<'Alert'>, 'host' | 'labels' | 'state'>[]): Kind {
  const things = alerts.flatMap(({ host, labels, state: phase }): Thing[] => {
    const { site: name = '', 'site.problem': state } = labels;
    if (state === undefined || phase === 'pending' || phase === 'recovering') return [];
    return [{ name, state, subject: host, path: pathOf(host), tone: state === 'failing' ? 'bad' : 'warn' }];
  });
  return kind(sites.title, sites.path, [...sites.things, ...things]);
}

export function kindsOfChecks(all: readonly Check[]): Record<'sites' | 'jobs', Kind> {
  return {
    sites: kind('Sites', '/checks', all.filter((check) => !isJob(check)).map(checkThing)),
    jobs: kind('Scheduled jobs', '/checks', all.filter(isJob).map(checkThing)),
  };
}
