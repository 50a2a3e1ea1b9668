// The document that names the cluster's provider of OpenID Connect.
import { checkFields, listOf, spanOf, textOf } from '../../base/fields.ts';
import { maskedUrl, parseConnection } from '../../alerts/receivers/parse-receiver.ts';
import { documentKind, type Fields, HIDDEN, refuseChangedHidden } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { quotedAddress } from '../../base/net/secrets.ts';
import { durationText } from '../../base/text/units.ts';
import { refuseDeadLines } from './role-lines.ts';
import { parseRoles, PERSON_ROLES, type PersonRole, type Roles } from './roles.ts';
import { isUrl, toUrl } from '../../base/net/url.ts';

export const CLIENT_AUTHS = ['post', 'basic'] as const;
export type ClientAuth = (typeof CLIENT_AUTHS)[number];

/** base/api/table/schemas/sign-on-schemas.ts describes the fields. */
export interface Provider {
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly roles: Roles;
  readonly groupsClaim: string;
  readonly scopes?: readonly string[];
  readonly clientAuth?: ClientAuth;
  readonly expires?: string;
  readonly ca?: string;
  readonly proxy?: string;
}

const FIELDS = 'issuer clientId clientSecret roles groupsClaim scopes clientAuth expires ca proxy'.split(' ');
const ISSUER_LENGTH_MAX = 500;
export const DISCOVERY_PATH = '/.well-known/openid-configuration';

/** True if nobody on the network can read or change a request to this URL. */
export const isProtected = ({ protocol, hostname }: URL): boolean =>
  protocol === 'https:' || (protocol === 'http:' && /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(hostname));

/** People also paste the address of the discovery document. */
function parseIssuer(json: Fields): string {
  const issuer = textOf(json, 'issuer').trim().replace(DISCOVERY_PATH, '');
  const isPlain = isUrl(issuer) && !/[?#@\s]/.test(issuer) && issuer.length <= ISSUER_LENGTH_MAX;
  if (isPlain && isProtected(toUrl(issuer))) return issuer;
  throw invalidArgument(
    'issuer',
    `issuer is ${issuer === '' ? 'missing' : quotedAddress(issuer)}; it must be a URL such as https://id.example.com/realms/main. Only localhost may have http://`,
  );
}

/** The usual error would quote the value. */
function secretOf(json: Fields, field: string): string {
  const value = json[field] ?? '';
  if (typeof value === 'string') return value.trim();
  throw invalidArgument(field, `${field} must be a string: put it in quotes`);
}

function parseExpires(json: Fields): Pick<Provider, 'expires'> {
  if ((json['expires'] ?? '') === '') return {};
  const [ms, { loginMaxMs }] = [spanOf(json, 'expires', 0), limits.access];
  if (ms >= 1_000 && ms <= loginMaxMs) return { expires: textOf(json, 'expires') };
  const given = JSON.stringify(json['expires']);
  throw invalidArgument('expires', `expires is ${given}; it must be from 1s to ${durationText(loginMaxMs)}`);
}

function parseProvider(_: string, written: unknown): Provider {
  const json = checkFields(written, FIELDS, 'provider');
  const issuer = parseIssuer(json);
  const clientId = textOf(json, 'clientId').trim();
  if (clientId === '') throw invalidArgument('clientId', 'clientId is missing: give the id of vedette at the provider');
  const roles = parseRoles(json['roles']);
  const ofProxy = Object.keys(roles).find((key) => key === '*' || key.startsWith('user:'));
  if (ofProxy !== undefined)
    throw invalidArgument(
      'roles',
      `roles has ${JSON.stringify(ofProxy)}, which only a proxy may use: write a group, email:ADDRESS or domain:NAME`,
    );
  const scopes = listOf(json, 'scopes').flatMap((text) => text.match(/[^\s,]+/g) ?? []);
  const method = textOf(json, 'clientAuth');
  const clientAuth = CLIENT_AUTHS.find((each) => each === method);
  if (method !== '' && clientAuth === undefined)
    throw invalidArgument('clientAuth', `clientAuth is ${JSON.stringify(method)}; it must be post or basic`);
  if ((json['clientSecret'] ?? HIDDEN) === HIDDEN)
    throw invalidArgument(
      'clientSecret',
      'clientSecret is missing: write it in full, or "" if the client has none. A stored secret is kept only while issuer, clientId, ca and proxy stay the same',
    );
  return {
    ...{ issuer, clientId, clientSecret: secretOf(json, 'clientSecret'), roles },
    groupsClaim: textOf(json, 'groupsClaim').trim() || 'groups',
    ...(scopes.length > 0 && { scopes }),
    ...(clientAuth !== undefined && { clientAuth }),
    ...parseExpires(json),
    ...parseConnection(secretOf(json, 'proxy'), textOf(json, 'ca').trim()),
  };
}

/** A change of one of these could send the stored secret to somebody else. */
const DESTINATION = ['issuer', 'clientId', 'ca', 'proxy'] as const;

function restore(written: Fields, before: Provider | undefined): Fields {
  const keepsProxy = before?.proxy !== undefined && written['proxy'] === maskedUrl(before.proxy);
  const whole: Fields = { ...written, ...(keepsProxy && { proxy: before.proxy }) };
  for (const field of ['clientSecret', 'proxy']) refuseChangedHidden(field, whole[field]);
  if (secretOf(whole, 'proxy').includes(HIDDEN))
    throw invalidArgument('proxy', `proxy has ${HIDDEN}, but no such proxy is stored: write it in full`);
  const isSame = before !== undefined && DESTINATION.every((field) => secretOf(whole, field) === (before[field] ?? ''));
  const keepsSecret = isSame && (whole['clientSecret'] ?? HIDDEN) === HIDDEN;
  return keepsSecret ? { ...whole, clientSecret: before.clientSecret } : whole;
}

/** Returns the roles that somebody may lose by a change. A login does not keep its groups, so all logins with these roles must end. */
export function withdrawnRoles(before: Provider, after: Provider): readonly PersonRole[] {
  if (before.issuer !== after.issuer || before.groupsClaim !== after.groupsClaim) return PERSON_ROLES;
  const rankOf = (roles: Roles, group: string) => PERSON_ROLES.findIndex((role) => role === roles[group]);
  return Object.entries(before.roles)
    .filter(([group]) => rankOf(after.roles, group) < rankOf(before.roles, group))
    .map(([, role]) => role);
}

export const providerKind = documentKind({
  name: 'login-provider',
  noun: 'provider for single sign-on',
  plural: 'providers',
  path: '/api/v1/login/provider',
  read: parseProvider,
  parse: (name, written) => refuseDeadLines(parseProvider(name, written), 'provider'),
  shown: (provider: Provider): Provider => ({
    ...provider,
    clientSecret: provider.clientSecret === '' ? '' : HIDDEN,
    ...(provider.proxy !== undefined && { proxy: maskedUrl(provider.proxy) }),
  }),
  secrets: { restore, standIn: (written) => ({ ...written, clientSecret: '' }) },
  audit: {
    saved: (_, { issuer, clientId, groupsClaim, roles }) =>
      `saved the provider for single sign-on ${JSON.stringify({ issuer, clientId, groupsClaim, roles })}`,
  },
});
