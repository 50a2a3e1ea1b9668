// The login by a proxy's headers. The dashboard gets a login for each person whom the proxy names, and adds it to their requests.
//
// 1. Headers count only on a connection from a listed address. X-Forwarded-For plays no part.
// 2. The browser never gets the login. So it cannot use it past the proxy, or after somebody else has logged in there.
// 3. A valid token of the caller's own counts first, so an admin can still log in with one.
// 4. A page of another origin gets no login, because the proxy may know its browser by a cookie.
import { BlockList, isIP } from 'node:net';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { withBudget } from '../../../streams/warning-budget.ts';
import { bearerIn, tokenIn } from '../../cluster/access/token-header.ts';
import { findToken, hasExpired, type Tokens } from '../../cluster/access/tokens.ts';
import { SESSION_COOKIE } from '../../base/api/caller.ts';
import type { Json } from '../../base/api/table/json.ts';
import type { SignOnClient } from '../../dashboard/sign-on/sign-on-client.ts';
import type { Call, Gate } from '../access.ts';

export interface LoginProxy {
  readonly addresses: BlockList;
  /** In lower case. */
  readonly userHeader: string;
  readonly groupsHeader: string | undefined;
  /** Only one character may separate groups. With two, whoever can name a group `x|ops` would be in `ops`. */
  readonly groupsSeparator: string;
}

/** If nobody has logged in, Apache sends `(null)`, and Caddy may send its placeholder. */
const NOBODY = /^(?:|\(null\)|\{http\..*\})$/;

/** `trim` would also remove spaces of Unicode, which are a part of the name. */
const withoutBlanks = (text: string): string => /[^ \t](?:.*[^ \t])?/s.exec(text)?.[0] ?? '';

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

/** @throws VedetteError INVALID_ARGUMENT */
export function parseNetworks(text: string, flag: string): BlockList {
  const list = new BlockList();
  for (const entry of text.split(',')) {
    const [, address = '', bits] = /^([^/]+)(?:\/([1-9]\d*))?$/.exec(entry.trim()) ?? [];
    const bitsMax = isIP(address) === 6 ? 128 : 32;
    if (isIP(address) === 0 || Number(bits) > bitsMax)
      throw invalidArgument(
        flag,
        `--${flag} has ${JSON.stringify(entry)}; write the IP address or the network of the proxy, such as 127.0.0.1 or 10.0.5.0/24`,
      );
    list.addSubnet(address, Number(bits ?? bitsMax), familyOf(address));
  }
  return list;
}

export interface ProxyGatePorts {
  readonly gate: Gate;
  readonly tokens: Tokens;
  readonly brokers: SignOnClient;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

export function createProxyGate(proxy: LoginProxy, { gate, tokens, brokers, clock, warn }: ProxyGatePorts): Gate {
  const logins = new BoundedMap<string, Promise<string>>(limits.signOn.proxyUsersMax);
  const warnOfStranger = withBudget(warn, clock);

  function isValid(text = ''): boolean {
    const token = findToken(tokens, text);
    return token !== null && !hasExpired(token, clock.now());
  }

  function personOf({ headers, remoteAddress = '' }: Call): Json<'ProxyUser'> | null {
    // Node.js reads headers as Latin-1, and proxies send UTF-8.
    const textOf = (name = '') => {
      const sent = String(headers[name] ?? '');
      const decoded = Buffer.from(sent, 'latin1').toString();
      return decoded.includes('\uFFFD') ? sent : decoded;
    };
    const user = textOf(proxy.userHeader);
    if (NOBODY.test(user) || bearerIn(headers)?.startsWith('vedette_') === true) return null;
    if (isValid(tokenIn(headers))) return null;
    if (!proxy.addresses.check(remoteAddress, familyOf(remoteAddress))) {
      warnOfStranger(`ignored the header ${proxy.userHeader} from ${remoteAddress}, which is not in --login-proxy`);
      return null;
    }
    const groups = textOf(proxy.groupsHeader).split(proxy.groupsSeparator).map(withoutBlanks);
    return { user, groups: groups.filter((group) => group !== '').sort() };
  }

  async function issue(key: string, person: Json<'ProxyUser'>): Promise<string> {
    try {
      return await brokers.logIn('headers', person);
    } catch (error) {
      logins.delete(key);
      warn(`the login by a proxy failed: ${describeError(error)}`);
      throw error;
    }
  }

  async function loginOf(person: Json<'ProxyUser'>): Promise<string> {
    const key = JSON.stringify(person);
    const kept = logins.get(key);
    if (kept !== undefined && !isValid(await kept) && logins.get(key) === kept) logins.delete(key);
    return cached(logins, key, () => issue(key, person));
  }

  return {
    ...gate,
    async admit(access, call) {
      const person = access === 'anyone' || call.isOtherOrigin === true ? null : personOf(call);
      if (person === null) return gate.admit(access, call);
      // The login is a cookie, because other sites can cause such a request, too.
      const login = { cookie: `${SESSION_COOKIE}=${await loginOf(person)}` };
      return gate.admit(access, { ...call, headers: { ...call.headers, ...login } });
    },
  };
}
