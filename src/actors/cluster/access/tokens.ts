// Tokens identify callers. A token is `vedette_ID_SECRET`; the cluster stores only its hash.
import { createHash, timingSafeEqual } from 'node:crypto';
import type { Observable } from 'rxjs';
import { labelsOf } from '../../../core/base/fields.ts';
import { cached } from '../../../core/base/cached.ts';
import type { ServedKind } from '../../../core/features/control/document-kind.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { formerHostId, instanceName } from '../../../core/base/instances.ts';
import { FOLLOWER_HOST } from '../../../core/host/kubernetes/rule-source.ts';
import { withOwnNames } from '../../../core/features/sign-on/host-token.ts';
import { matchHosts, NO_HOST } from '../../../core/data/model/own-hosts.ts';
import { durationOf, durationText } from '../../../core/base/text/units.ts';
import { type Role, TOKEN_HOST_LENGTH_MAX, TOKEN_NAME_LENGTH_MAX, TOKEN_ROLES } from '../../base/api/caller.ts';
import { fieldsOf } from '../../base/api/http-route.ts';
import type { Json } from '../../base/api/table/json.ts';

export type Token = Json<'KnownTokens'>['tokens'][number];

/** The tokens that a process knows. */
export interface Tokens {
  /** False until the process has received the tokens from the cluster. */
  readonly areLoaded: boolean;
  /** True while a broker may lack the newest tokens: it has no leader, or has not applied its log. */
  readonly mayBeOld?: boolean;
  /** On a dashboard: how often a broker has confirmed them. It does not grow while the broker that is asked hangs, or has no leader. */
  readonly answers?: number | undefined;
  /** True if the brokers have refused to give this dashboard the tokens. */
  readonly areRefused?: boolean;
  /** With the logins, and perhaps with some that have expired. A change replaces the array. */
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

/** @param newSecret creates random text that nobody can guess. */
export function mintToken(id: string, newSecret: () => string): { readonly token: string; readonly hash: string } {
  const token = `vedette_${id}_${newSecret()}`;
  return { token, hash: hashOf(token) };
}

const indexes = new WeakMap<readonly Token[], ReadonlyMap<string, Token>>();

/** Every open stream looks up its token after each login, so this must not search. */
export const tokenWithId = ({ all }: Pick<Tokens, 'all'>, id: string): Token | undefined =>
  cached(indexes, all, () => new Map(all.map((token) => [token.id, token]))).get(id);

/** Null if there is no such token, or it was revoked. It may have expired. */
export function findToken(tokens: Pick<Tokens, 'all'>, text: string): Token | null {
  const token = tokenWithId(tokens, idIn(text) ?? '');
  if (token === undefined) return null;
  return timingSafeEqual(Buffer.from(token.hash, 'hex'), Buffer.from(hashOf(text), 'hex')) ? token : null;
}

export const hasExpired = ({ expiresMs }: Pick<Token, 'expiresMs'>, now: Millis): boolean =>
  expiresMs !== undefined && expiresMs <= now;

/** Reads the field `expires`. @throws VedetteError INVALID_ARGUMENT */
export function lifetimeOf(expires: string, maxMs: Millis): Millis {
  const lifetimeMs = Math.round(durationOf(expires) ?? 0);
  if (lifetimeMs > 0 && lifetimeMs <= maxMs) return lifetimeMs;
  throw invalidArgument(
    'expires',
    `expires is ${JSON.stringify(expires)}; it must be a duration such as 12h or 30d, above 0 and at most ${durationText(maxMs)}`,
  );
}

/** Names the owner of a token in the audit log. */
export const ownerOf = ({ role, id, name }: Token): string => `${role} ${id}${name === '' ? '' : ` (${name})`}`;

const HASH = /^[0-9a-f]{64}$/;
const isRole = (value: unknown): value is Role => TOKEN_ROLES.some((role) => role === value);
const isName = (value: unknown): value is string => typeof value === 'string' && value.length <= TOKEN_NAME_LENGTH_MAX;
const areHosts = (value: unknown): value is readonly string[] =>
  Array.isArray(value) &&
  value.every((name) => typeof name === 'string' && name !== '' && name.length <= TOKEN_HOST_LENGTH_MAX);

/** Parses a token as the control group stores it. @throws VedetteError INVALID_ARGUMENT */
export function parseToken(id: string, document: unknown): Token {
  const { role, name = '', hosts, labels, runsChecks, hash, createdMs, expiresMs } = fieldsOf(document);
  const isHash = typeof hash === 'string' && HASH.test(hash);
  const isEnd = expiresMs === undefined || typeof expiresMs === 'number';
  if (isRole(role) && isEnd && isName(name) && areHosts(hosts) && isHash && typeof createdMs === 'number')
    return {
      id,
      role,
      name,
      hosts,
      ...(labels !== undefined && { labels: labelsOf(labels) }),
      ...(typeof runsChecks === 'boolean' && { runsChecks }),
      hash,
      createdMs,
      ...(expiresMs !== undefined && { expiresMs }),
    };
  throw invalidArgument('token', `${id} is not a token`);
}

export const tokenKind: ServedKind<Token, '/api/v1/tokens'> = {
  name: 'token',
  plural: 'tokens',
  path: '/api/v1/tokens',
  key: 'id',
  read: parseToken,
  stored: ({ id: _, ...token }) => token,
  audit: {
    deleted: (id, token) => (token?.person ? `ended the login ${id} of ${token.name}` : `revoked the token ${id}`),
  },
};

/** An agent's token that names no hosts is valid for all hosts but the brokers' own (core/data/model/own-hosts.ts). */
const ALL_HOSTS: readonly string[] = ['*', NO_HOST];

/** The hosts that the owner of a token may report for. Empty: all. */
export function hostsOf({ role, hosts }: Pick<Token, 'role' | 'hosts'>): readonly string[] {
  if (role === 'rules') return [FOLLOWER_HOST];
  if (role === 'agent' && hosts.length === 0) return ALL_HOSTS;
  return hosts.includes('*') ? [...hosts, NO_HOST] : withOwnNames(hosts);
}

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
