// The document that lets dashboards log in the people whom a proxy names. A broker cannot check what a dashboard says about a person, so
// `maxRole` is what a stolen key of a dashboard is worth.
import { checkFields } from '../../base/fields.ts';
import { documentKind } from '../control/document-kind.ts';
import { refuseDeadLines } from './role-lines.ts';
import { parseRole, parseRoles, type PersonRole, type Roles } from './roles.ts';

export interface ProxyLogin {
  readonly roles: Roles;
  readonly maxRole: PersonRole;
}

/** The issuer of these logins. That of a provider is a URL. */
export const PROXY_ISSUER = 'proxy';

function parseProxyLogin(_: string, written: unknown): ProxyLogin {
  const json = checkFields(written, ['roles', 'maxRole'], 'login by a proxy');
  return { roles: parseRoles(json['roles']), maxRole: parseRole(json['maxRole'] ?? 'operator', 'maxRole') };
}

export const proxyLoginKind = documentKind({
  name: 'login-proxy',
  noun: 'login by a proxy',
  plural: 'proxies',
  path: '/api/v1/login/proxy',
  read: parseProxyLogin,
  parse: (name, written) => refuseDeadLines(parseProxyLogin(name, written), 'proxy'),
  shown: (settings: ProxyLogin) => settings,
});
