// What an agent's token may do with checks. A token that names hosts is bound: it runs checks only if it was made for that, and only its
// own labels count. Tokens of releases before 0.7.0 have no `runsChecks`, and keep the rights that they had.
import { VedetteError } from '../../../core/base/errors.ts';
import { hostIdFrom } from '../../../core/base/instances.ts';
import type { Labels } from '../../../core/data/model/labels.ts';
import { labelOf, matchStatedLabels } from '../../../core/data/model/names.ts';
import { withoutTargets } from '../../../core/features/sign-on/host-token.ts';
import type { Caller } from '../../base/api/caller.ts';
import type { Json } from '../../base/api/table/json.ts';
import { hostAllowed } from './tokens.ts';

type Rights = Partial<Pick<Caller, 'hosts' | 'labels' | 'runsChecks'>>;

const denied = (field: string, message: string) => new VedetteError('PERMISSION_DENIED', message, { field });

const isAmong = (hosts: readonly string[], host: string): boolean => hosts.length > 0 && hostAllowed(hosts)(host);

/** The fields to store for a new token. A bound one always has `labels`, because a token without that field vouches for any label. */
export function storedRights({ hosts = [], labels = {}, runsChecks }: Json<'NewToken'>) {
  const hasLabels = Object.keys(labels).length > 0;
  if (hosts.length === 0 && runsChecks === undefined) return { hosts, ...(hasLabels && { labels }) };
  return { hosts, labels, runsChecks: runsChecks ?? hasLabels };
}

/** Says what a stolen copy of a token could do beyond the hosts that it is for. Empty for the other roles. */
export function excessOf({ role, hosts, labels }: Pick<Json<'Token'>, 'role' | 'hosts' | 'labels'>): string[] {
  if (role !== 'agent') return [];
  return [
    ...(hosts.length === 0 ? ['report for every host'] : []),
    ...(labels === undefined ? ['get the secrets of every check'] : []),
  ];
}

/** @throws VedetteError PERMISSION_DENIED */
export function checkRunsChecks({ runsChecks }: Rights): void {
  if (runsChecks !== false) return;
  throw denied(
    'token',
    'this token was not made for running checks. Make another with "vedette tokens create --role agent --hosts NAME --run-checks", or tick Checks in "Add a host"',
  );
}

/**
 * Returns the labels by which an agent gets checks. Those that its token does not vouch for are dropped, because the agent could make them up.
 * A token vouches for its labels, and for a `host.name` that it names as a host.
 * @throws VedetteError PERMISSION_DENIED if it is not the token's agent, or lacks one of its labels.
 */
export function labelsForChecks(hostId: string, stated: Labels, { hosts = [], labels, runsChecks }: Rights): Labels {
  const own = runsChecks ? withoutTargets(hosts) : hosts;
  if (hosts.length > 0 && !isAmong(own, hostId))
    throw denied('host_id', `this token runs checks for ${own.join(', ') || 'no host'}, not for ${hostId}`);
  if (labels === undefined) return stated;
  const name = labelOf(stated, 'host.name') ?? '';
  const named = own.filter((host) => host !== '*');
  const isNamed = name !== '' && isAmong(named, hostIdFrom(name));
  return { ...(isNamed && { 'host.name': name }), ...vouchedLabels(stated, labels) };
}

function vouchedLabels(stated: Labels, bound: Labels): Labels {
  return Object.fromEntries(
    Object.entries(bound).map(([name, pattern]) => {
      const value = labelOf(stated, name) ?? '';
      if (matchStatedLabels({ [name]: pattern }, labelOf)(stated)) return [name, value];
      const has = value === '' ? 'no such label' : `${name}=${value}`;
      throw denied(
        'labels',
        `this token runs checks only for agents with --label ${name}=${pattern}, and this agent has ${has}`,
      );
    }),
  );
}

/** A false call would hide that a job has not run. @throws VedetteError PERMISSION_DENIED if a bound token is not for the job's host. */
export function checkJobHost(job: string, host: string | undefined, { hosts = [], runsChecks }: Rights): void {
  if (runsChecks === undefined || isAmong(hosts, hostIdFrom(host ?? ''))) return;
  throw denied(
    'token',
    `this token reports for ${hosts.join(', ')}, and the scheduled job ${job} belongs to none of these. Call its secret URL, or set its host`,
  );
}
