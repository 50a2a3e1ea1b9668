// The caller of a request, and its rights.
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';

export const TOKEN_ROLES = ['viewer', 'agent', 'admin', 'dashboard', 'operator', 'rules'] as const;
export type Role = (typeof TOKEN_ROLES)[number];

export { PERSON_ROLES, type PersonRole } from '../../../core/features/sign-on/roles.ts';

/** Identifies a person. A name does not, because people can change theirs. */
export interface Person {
  readonly issuer: string;
  readonly subject: string;
}

export const TOKEN_NAME_LENGTH_MAX = 100;
export const TOKEN_HOSTS_MAX = 200;
export const TOKEN_HOST_LENGTH_MAX = 128;

/** The cookie in which a browser keeps its token. */
export const SESSION_COOKIE = 'vedette-session';

/**
 * - `anyone`: no token is needed. The route says why.
 * - `any-token`: every role.
 * - `viewer`: reads. Operators and admins may do it, too.
 * - `operator`: acknowledges, silences, edits dashboards, and reads log lines and the audit log. Admins may do it, too.
 * - `annotate`: adds annotations. Agents, operators and admins may do it.
 * - `samples`: reports metrics. Agents and admins may do it, and dashboards for their callers.
 * - `agent`: runs checks, and reports jobs. Admins may do it, too, but not with a cookie.
 * - `targets`: lists targets and their problems. Agents, admins and the role `rules` may do it.
 * - `rules`: changes rules. Admins may do it, and the role `rules` for those that come from Kubernetes.
 * - `dashboard`: requests of dashboards to brokers.
 * - `broker`: requests between the brokers of a cluster.
 * - `join`: adds a broker. Admins may do it, and the new broker itself.
 * - `admin`: changes the cluster.
 */
export type Access =
  | 'anyone'
  | 'any-token'
  | 'viewer'
  | 'operator'
  | 'annotate'
  | 'samples'
  | 'agent'
  | 'targets'
  | 'rules'
  | 'dashboard'
  | 'broker'
  | 'join'
  | 'admin';

/**
 * Brokers and dashboards need no token if their certificate is from the cluster's own authority. A dashboard with any other certificate
 * needs one.
 */
export type CertificateRole = 'broker' | 'dashboard';

/**
 * The role of a caller. If no tokens are needed, the server's own user is `local`, and may do everything. Other hosts, and all that come
 * through a proxy, are guests: they may do everything that is not for operators or admins. A page of another origin without a token is a viewer.
 */
export type CallerRole = Role | CertificateRole | 'local' | 'guest';

const EVERYTHING: readonly Access[] = [
  'anyone',
  'any-token',
  'viewer',
  'operator',
  'annotate',
  'samples',
  'agent',
  'targets',
  'rules',
  'dashboard',
  'broker',
  'join',
  'admin',
];

const ALLOWED: Readonly<Record<CallerRole, readonly Access[]>> = {
  viewer: ['anyone', 'any-token', 'viewer'],
  operator: ['anyone', 'any-token', 'viewer', 'operator', 'annotate'],
  agent: ['anyone', 'any-token', 'annotate', 'samples', 'agent', 'targets'],
  rules: ['anyone', 'any-token', 'viewer', 'targets', 'rules'],
  admin: [
    'anyone',
    'any-token',
    'viewer',
    'operator',
    'annotate',
    'samples',
    'agent',
    'targets',
    'rules',
    'join',
    'admin',
  ],
  broker: EVERYTHING,
  local: EVERYTHING,
  // A dashboard reads for viewers, and passes on the samples of agents. It passes on everything else with its caller's token.
  dashboard: ['anyone', 'any-token', 'viewer', 'samples', 'dashboard'],
  guest: ['anyone', 'any-token', 'viewer', 'annotate', 'samples', 'agent', 'targets', 'dashboard', 'broker', 'join'],
};

export const mayCall = (role: CallerRole, access: Access): boolean => ALLOWED[role].includes(access);

/** Changes with such an access are written to the audit log. */
export const isPrivileged = (access: Access): boolean => ['admin', 'operator', 'rules'].includes(access);

export interface Caller {
  readonly role: CallerRole;
  /** For the audit log: the role, id and name of the token, or where the call comes from. */
  readonly name: string;
  /** The hosts that an agent may report for: names and globs. Empty: all. */
  readonly hosts: readonly string[];
  /** The labels that an agent's token is bound to; missing if the agent may state any. */
  readonly labels?: Readonly<Record<string, string>> | undefined;
  /** Set if an agent's token is bound (cluster/access/agent-rights.ts). */
  readonly runsChecks?: boolean | undefined;
  /** The id of the token; null if there was none. */
  readonly tokenId: string | null;
  /** The name of the token; missing if it has none. */
  readonly tokenName?: string;
  /** Set if the token is a login. */
  readonly person?: Person;
  /** The token itself, to pass it on. */
  readonly tokenText: string | null;
  /** Set for a guest that came through a proxy. */
  readonly isProxied?: true;
  /** Set for a guest that is another user of this host. */
  readonly otherUser?: string;
}

/** The caller for calls that do not come over the network. */
export const localCaller: Caller = { role: 'local', name: 'this process', hosts: [], tokenId: null, tokenText: null };

/** Log lines may hold secrets. This is the only place that decides who sees them. */
const maySeeLogs = ({ role }: Caller): boolean => mayCall(role, 'operator');

/**
 * True if a request for alerts asks for their log lines. Nobody gets them unasked.
 * @throws VedetteError PERMISSION_DENIED if the caller may not see them.
 */
export function asksForLogs(query: URLSearchParams, caller: Caller = localCaller): boolean {
  const text = query.get('logLines') ?? 'false';
  if (text === 'false') return false;
  if (text !== 'true')
    throw invalidArgument('logLines', `logLines is ${JSON.stringify(text)}; it must be true or false`);
  if (maySeeLogs(caller)) return true;
  throw new VedetteError(
    'PERMISSION_DENIED',
    'only admins and operators see log lines, because they may hold secrets',
    {
      field: 'logLines',
    },
  );
}

/** The role that the error message asks for, for kinds of access that are not named after a role. */
const ROLE_FOR: Partial<Record<Access, string>> = {
  operator: 'operator or admin',
  annotate: 'agent, operator or admin',
  'any-token': 'viewer',
  samples: 'agent',
  targets: 'agent',
  rules: 'admin',
  join: 'admin',
};

export const letIn = (user: string): string =>
  `To let in a colleague, start vedette with --allow-user ${user}. A program can send a token from "vedette tokens create"`;

/** @throws VedetteError PERMISSION_DENIED if the caller may not do this. */
export function checkRole({ role, name, tokenId, isProxied, otherUser }: Caller, access: Access): void {
  if (mayCall(role, access)) return;
  const needed = `this needs a token with the role ${ROLE_FOR[access] ?? access}`;
  if (access === 'broker') throw new VedetteError('PERMISSION_DENIED', "this needs a broker's certificate");
  if (role === 'dashboard' && tokenId === null)
    throw new VedetteError('PERMISSION_DENIED', `${needed}; a dashboard's certificate is not enough`);
  if (tokenId !== null) throw new VedetteError('PERMISSION_DENIED', `${needed}, and ${tokenId} has the role ${role}`);
  if (role === 'viewer')
    throw new VedetteError('PERMISSION_DENIED', `${needed}; without a token, a page of another origin may only read`);
  if (otherUser !== undefined)
    throw new VedetteError(
      'PERMISSION_DENIED',
      `changes are accepted only from the user who started vedette, and this request came ${name}. ${letIn(otherUser)}`,
    );
  throw new VedetteError(
    'PERMISSION_DENIED',
    `changes are accepted only from the server's own host, and this request came ${name}; ` +
      (isProxied
        ? 'start the brokers and the dashboard with --certs, and log in as an admin (docs/proxy.md). Or make the change on that host'
        : 'run "vedette" on a broker\'s host, and name that broker with --brokers'),
  );
}
