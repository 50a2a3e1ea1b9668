// Decides the role of a person, by a table from groups to roles.
import type { Fields } from '../control/document-kind.ts';
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';

/** Each may do all that the one before it may do. */
export const PERSON_ROLES = ['viewer', 'operator', 'admin'] as const;
export type PersonRole = (typeof PERSON_ROLES)[number];
export type Roles = Readonly<Record<string, PersonRole>>;

/** web/login.html has a text for each, with the id `sso-NAME`. */
export type Problem = 'off' | 'down' | 'client' | 'answer' | 'denied' | 'group' | 'state';

/** The message is for the log. The person gets only the text of the problem. */
export const refusal = (problem: Problem, message: string): VedetteError =>
  new VedetteError(problem === 'down' ? 'UNAVAILABLE' : 'UNAUTHENTICATED', message, { field: `sso-${problem}` });

export const problemOf = (error: unknown): string | null =>
  error instanceof VedetteError && error.field?.startsWith('sso-') === true ? error.field : null;

export function parseRole(value: unknown, field: string, what = field): PersonRole {
  const rank = PERSON_ROLES.find((each) => each === value);
  if (rank !== undefined) return rank;
  throw invalidArgument(field, `${what} is ${JSON.stringify(value)}; it must be one of ${PERSON_ROLES.join(', ')}`);
}

export function parseRoles(value: unknown): Roles {
  const entries = isObject(value) ? Object.entries(value) : [];
  if (entries.length === 0 || entries.some(([group]) => group.trim() === ''))
    throw invalidArgument(
      'roles',
      `roles is ${JSON.stringify(value) ?? 'missing'}; it must give groups their roles, such as {"ops": "operator"}`,
    );
  return Object.fromEntries(
    entries.map(([group, role]) => [group.trim(), parseRole(role, 'roles', `the role of ${JSON.stringify(group)}`)]),
  );
}

/** Reads `GROUP=ROLE`, as people write it. A group from LDAP has `=` in its name. */
export function rolesIn(pairs: readonly string[]): Roles {
  const roles = new Map<string, string>();
  for (const pair of pairs) {
    const [, group, role = ''] = /^(.+)=([^=]*)$/.exec(pair.trim())?.map((part) => part.trim()) ?? [];
    if (group === undefined)
      throw invalidArgument('roles', `${JSON.stringify(pair)} has no role: write GROUP=ROLE, such as ops=operator`);
    if ((roles.get(group) ?? role) !== role)
      throw invalidArgument(
        'roles',
        `${JSON.stringify(group)} has two roles, ${roles.get(group)} and ${role}: keep one`,
      );
    roles.set(group, role);
  }
  return parseRoles(Object.fromEntries(roles));
}

export const lowerOf = (a: PersonRole, b: PersonRole): PersonRole =>
  PERSON_ROLES.indexOf(a) < PERSON_ROLES.indexOf(b) ? a : b;

/** These keys of the table never match a group, because some providers let everybody create and name groups. */
const NO_GROUP = /^(?:(?:email|domain|user):|\*$)/;

/** `toLowerCase` would also turn the Kelvin sign into k, and so give one address the role of another. */
const foldAscii = (text: string): string => text.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

export interface Member {
  readonly name: string;
  readonly groups: readonly string[];
  /** Further keys that match, such as `email:ADDRESS`. The ASCII letters of addresses and domains are in lower case. */
  readonly keys: readonly string[];
}

/** Returns the highest role that matches. Keycloak may write a group as a path, with a slash before it. */
export function roleOf(roles: Roles, { groups, keys }: Member): PersonRole | undefined {
  const matches = (key: string): boolean =>
    NO_GROUP.test(key)
      ? keys.includes(key.startsWith('user:') ? key : foldAscii(key))
      : groups.includes(key) || groups.includes(`/${key}`);
  return PERSON_ROLES.findLast((rank) => Object.entries(roles).some(([key, role]) => role === rank && matches(key)));
}

/** Dots lead into nested objects, but may also be part of a name: Auth0 names claims by URLs. */
export function claimAt(claims: unknown, path: string): unknown {
  if (!isObject(claims)) return undefined;
  if (Object.hasOwn(claims, path)) return claims[path];
  return Object.keys(claims)
    .filter((name) => path.startsWith(`${name}.`))
    .map((name) => claimAt(claims[name], path.slice(name.length + 1)))
    .find((found) => found !== undefined);
}

const NAME_LENGTH_MAX = 40;

const textsIn = (value: unknown): string[] =>
  [value].flat().filter((item): item is string => typeof item === 'string' && item !== '');

/** @param sources the claims of the ID token, and those of UserInfo. */
export function memberOf(sources: readonly Fields[], groupsClaim: string): Member {
  const all = (claim: string, from = sources) => from.flatMap((claims) => textsIn(claims[claim]));
  const verified = sources.filter((claims) => claims['email_verified'] === true || claims['email_verified'] === 'true');
  const [name] = all('name');
  const [account] = [...all('email'), ...all('preferred_username')];
  // People choose their names. A name must neither look like an account, nor push it out.
  const short = name?.replace(/[<>]/g, '').slice(0, NAME_LENGTH_MAX);
  // Zitadel lists roles as the keys of an object.
  const groups = sources
    .map((claims) => claimAt(claims, groupsClaim))
    .flatMap((found) => (isObject(found) ? Object.keys(found) : textsIn(found)));
  // Only Google's `hd` proves that a company manages the account. An address in its domain does not.
  const keys = [...all('email', verified).map((email) => `email:${email}`), ...all('hd').map((hd) => `domain:${hd}`)];
  return {
    name: name && account && name !== account ? `${short} <${account}>` : (account ?? short ?? all('sub')[0] ?? ''),
    groups: [...new Set(groups)],
    keys: keys.map(foldAscii),
  };
}

/** Names what the provider has held back, if it may have given the person a higher role than `role`. */
export function withheld(sources: readonly Fields[], roles: Roles, groupsClaim: string, role?: PersonRole): string[] {
  const isHigher = (other?: PersonRole) =>
    other !== undefined && (role === undefined || lowerOf(other, role) !== other);
  const reasons: string[] = [];
  for (const address of new Set(sources.flatMap((claims) => textsIn(claims['email']).map(foldAscii)))) {
    const listed = roleOf(roles, { name: '', groups: [], keys: [`email:${address}`] });
    if (isHigher(listed))
      reasons.push(
        `${address} is listed as ${listed}, but the provider has not verified it: the claim email_verified is not true`,
      );
  }
  const isOverage = sources.some((claims) => claimAt(claims['_claim_names'], groupsClaim) !== undefined);
  if (isOverage && isHigher('admin'))
    reasons.push(
      `the provider has sent _claim_names in place of ${groupsClaim}, as Entra does for a person with too many groups. Let it send only the groups that are assigned to the application, or use app roles`,
    );
  return reasons;
}
