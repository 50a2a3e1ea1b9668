// The flags with which a dashboard trusts the headers of a proxy.
import { type LoginProxy, parseNetworks } from '../../../actors/transports/sign-on/proxy-gate.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Flags, Values } from '../../common/flags.ts';

export const loginProxyFlags: Flags = {
  'login-proxy': {
    value: 'IP,…',
    help: 'addresses or networks of a proxy that logs people in, and names them in a header; default: off',
  },
  'login-user-header': { value: 'NAME', help: 'header in which that proxy names the person; default: Remote-User' },
  // A default would let people choose their groups behind a proxy that does not set this header.
  'login-groups-header': { value: 'NAME', help: 'header in which that proxy lists the groups; default: none' },
  'login-groups-separator': {
    value: 'CHARACTER',
    help: 'character between those groups; default: a comma, or | in X-authentik-groups',
  },
};

function headerOf(values: Values, flag: string): string | undefined {
  const name = values.optional(flag);
  if (name === undefined || /^[\w-]+$/.test(name)) return name?.toLowerCase();
  throw invalidArgument(flag, `--${flag} is ${JSON.stringify(name)}; write the name of a header, such as Remote-User`);
}

function separatorOf(values: Values): string {
  const flag = 'login-groups-separator';
  const usual = headerOf(values, 'login-groups-header') === 'x-authentik-groups' ? '|' : ',';
  const separator = values.optional(flag) ?? usual;
  if (/^[,|;]$/.test(separator)) return separator;
  throw invalidArgument(flag, `--${flag} is ${JSON.stringify(separator)}; it must be one of , | ;`);
}

/** Returns null if it is off. @throws VedetteError INVALID_ARGUMENT */
export function loginProxyOf(values: Values, hasCertificates: boolean): LoginProxy | null {
  const addresses = values.optional('login-proxy') ?? 'off';
  if (addresses === 'off') return null;
  if (!hasCertificates)
    throw invalidArgument('login-proxy', '--login-proxy needs --certs, because a dashboard without them has no logins');
  return {
    addresses: parseNetworks(addresses, 'login-proxy'),
    userHeader: headerOf(values, 'login-user-header') ?? 'remote-user',
    groupsHeader: headerOf(values, 'login-groups-header'),
    groupsSeparator: separatorOf(values),
  };
}
