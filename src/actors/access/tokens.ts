// Tokens identify callers. A token is `vedette_ID_SECRET`; the cluster stores only its hash.
import { createHash, timingSafeEqual } from 'node:crypto';
import type { Observable } from 'rxjs';
import { labelsOf } from '../../core/alerts/fields.ts';
import type { ServedKind } from '../../core/control/document-kind.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { formerHostId, instanceName } from '../../core/instances.ts';
import { labelOf, matchStatedLabels } from '../../core/names.ts';
import { matchHosts, NO_HOST } from '../../core/own-hosts.ts';
import { type Role, TOKEN_HOST_LENGTH_MAX, TOKEN_NAME_LENGTH_MAX, TOKEN_ROLES } from '../api/caller.ts';
import { fieldsOf } from '../api/http-route.ts';
import type { Json } from '../api/table/json.ts';

export type Token = Json<'KnownTokens'>['tokens'][number];

/** The tokens that a process knows. */
export interface Tokens {
  /** False until the process has received the tokens from the cluster. */
  readonly areLoaded: boolean;
  /** True while a broker may lack the newest tokens: it has no leader, or has not applied its log. */
  readonly mayBeOld?: boolean;
  /** True if the brokers have refused to give this dashboard the tokens. */
  readonly areRefused?: boolean;
  readonly all: readonly Token[];
  /** Emits when a token was added or revoked. */
  readonly changes: Observable<void>;
}

export const REFUSED_DASHBOARD =
  'logins cannot be checked, because the brokers refuse this dashboard. Start it without VEDETTE_TOKEN if it has its certificate from ' +
  '"vedette certs init", or else with a token of the role dashboard';

/** The id of the text with which web/login.html explains a refusal. */
export function loginProblemOf({ code, field }: VedetteError): string {
  if (code === 'UNAUTHENTICATED') return 'wrong';
  return field === 'dashboard' ? 'refused' : field === 'Origin' ? 'origin' : 'later';
}

const FORMAT = /^vedette_([a-z0-9]+)_[\w-]{20,100}$/;

/** Returns the id in a token; undefined if the text is not a token. */
export const idIn = (text: string): string | undefined => FORMAT.exec(text)?.[1];

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Null if there is no such token, or it was revoked. */
export function findToken({ all }: Pick<Tokens, 'all'>, text: string): Token | null {
  const id = idIn(text);
  const token = all.find((candidate) => candidate.id === id);
  if (token === undefined) return null;
  return timingSafeEqual(Buffer.from(token.hash, 'hex'), Buffer.from(hashOf(text), 'hex')) ? token : null;
}

const HASH = /^[0-9a-f]{64}$/;
const isRole = (value: unknown): value is Role => TOKEN_ROLES.some((role) => role === value);
const isName = (value: unknown): value is string => typeof value === 'string' && value.length <= TOKEN_NAME_LENGTH_MAX;
const areHosts = (value: unknown): value is readonly string[] =>
  Array.isArray(value) &&
  value.every((name) => typeof name === 'string' && name !== '' && name.length <= TOKEN_HOST_LENGTH_MAX);

/** Parses a token as the control group stores it. @throws VedetteError INVALID_ARGUMENT */
export function parseToken(id: string, document: unknown): Token {
  const { role, name = '', hosts, labels, hash, createdMs } = fieldsOf(document);
  const isHash = typeof hash === 'string' && HASH.test(hash);
  if (isRole(role) && isName(name) && areHosts(hosts) && isHash && typeof createdMs === 'number')
    return { id, role, name, hosts, ...(labels !== undefined && { labels: labelsOf(labels) }), hash, createdMs };
  throw invalidArgument('token', `${id} is not a token`);
}

export const tokenKind: ServedKind<Token, '/api/v1/tokens'> = {
  name: 'token',
  plural: 'tokens',
  path: '/api/v1/tokens',
  key: 'id',
  read: parseToken,
  stored: ({ id: _, ...token }) => token,
  formats: ({ labels }) =>
    labels === undefined ? [] : [{ feature: 'token-labels', field: 'labels', what: 'a token with labels' }],
  audit: { deleted: (id) => `revoked the token ${id}` },
};

/** An agent's token that names no hosts is valid for all hosts but the brokers' own (core/own-hosts.ts). */
const ALL_HOSTS: readonly string[] = ['*', NO_HOST];

/** The hosts that the owner of a token may report for. Empty: all. */
export const hostsOf = ({ role, hosts }: Pick<Token, 'role' | 'hosts'>): readonly string[] =>
  role === 'agent' && hosts.length === 0 ? ALL_HOSTS : hosts;

/**
 * Returns a function that tells whether an agent may report for a host.
 * @param hosts the names and globs that the agent's token allows. Empty: all.
 */
export function hostAllowed(hosts: readonly string[]): (host: string) => boolean {
  const matches = matchHosts(hosts);
  // A token may name a host as its sender does, or as release 0.1.0 did.
  return (host) => hosts.length === 0 || matches(host) || matches(instanceName(host)) || matches(formerHostId(host));
}

/** Like `hostAllowed`, but the function throws VedetteError PERMISSION_DENIED. */
export function hostCheck(hosts: readonly string[]): (host: string) => void {
  const isAllowed = hostAllowed(hosts);
  return (host) => {
    if (isAllowed(host)) return;
    throw new VedetteError('PERMISSION_DENIED', `this token reports for ${hosts.join(', ')}, not for ${host}`);
  };
}

type Labels = Readonly<Record<string, string>>;

/**
 * Returns those of an agent's labels that its token is bound to. The others are dropped, because the agent could make them up.
 * @throws VedetteError PERMISSION_DENIED if it lacks one of them, or has another value.
 */
export function vouchedLabels(stated: Labels, bound: Labels): Labels {
  return Object.fromEntries(
    Object.entries(bound).map(([name, pattern]) => {
      const value = labelOf(stated, name) ?? '';
      if (matchStatedLabels({ [name]: pattern }, labelOf)(stated)) return [name, value];
      const has = value === '' ? 'no such label' : `${name}=${value}`;
      throw new VedetteError(
        'PERMISSION_DENIED',
        `this token runs checks only for agents with --label ${name}=${pattern}, and this agent has ${has}`,
        { field: 'labels' },
      );
    }),
  );
}
