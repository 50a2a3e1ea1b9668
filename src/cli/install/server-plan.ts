// Decides with which flags `vedette install server` installs the broker, the dashboard and the agent. An installed service keeps the flags
// that the plan does not name. So the plan has only those that the user gave, and those that a new service needs.
import { isIP } from 'node:net';
import type { Identity } from '../../actors/base/stores/identity.ts';
import { parseBasePath } from '../../actors/transports/http/base-path.ts';
import { isLoopback } from '../../actors/transports/loopback.ts';
import { invalidArgument, VedetteError } from '../../core/base/errors.ts';
import { parseBrokerId } from '../../core/base/ids.ts';
import {
  localAddress,
  parseAddress,
  parseAddresses,
  parseHostNames,
  parsePeers,
  splitAddress,
} from '../../core/base/text/units.ts';
import { isCertificateName } from '../manage/access/certs.ts';
import { parseDomain } from '../manage/access/domain.ts';
import type { Values } from '../common/flags.ts';
import type { Settings } from './installed.ts';
import type { Role } from './roles.ts';

/** Flags that are passed on unchanged. */
export const PASSED_ON = {
  broker: ['data', 'memory', 'shards', 'zone', 'retention', 'retention-rollups', 'retention-bytes', 'hold-formats'],
  dashboard: [
    'quic',
    'public-host',
    'allow-origin',
    'domain',
    'acme-url',
    'acme-listen',
    'base-path',
    'login-proxy',
    'login-user-header',
    'login-groups-header',
    'login-groups-separator',
  ],
  agent: [
    'host-id',
    'label',
    'watch',
    'containers',
    'services',
    'service',
    'annotate',
    'connections',
    'certificates',
    'count-logs',
    'journal',
    'logs',
    'log-patterns',
    'scripts',
    'disks',
  ],
} as const satisfies Record<Role, readonly string[]>;

export const DEFAULT_PORTS = { grpc: 7411, http: 7511, listen: 8080 } as const;

const HTTPS_PORT = 443;

/** The share of the disk for the history of a new server. */
export const HISTORY_SHARE = '50%';

/** The shards of a new cluster. Their number cannot change, so it leaves room to grow. Idle shards cost little. */
export const SERVER_SHARDS = '16';

export interface ServerFacts {
  readonly hostname: string;
  /** The IP address at which other hosts probably reach this one. */
  readonly address: string;
  readonly certificateDirectory: string;
  /** The flags of the services that are installed already. */
  readonly installed: Readonly<Partial<Record<Role, Values>>>;
  /** Those of services that were uninstalled, or are in a restored backup. */
  readonly kept?: Readonly<Partial<Record<Role, Values>>>;
  /** The broker's data directory, and the identity in it. Both outlast `vedette uninstall`. */
  readonly data: string;
  readonly identity: Identity | null;
}

export interface ServerPlan {
  readonly flags: Readonly<Record<Role, Settings>>;
  readonly certs: string;
  /** True if the broker's cluster begins here. Then new certificates can be made. */
  readonly isFirst: boolean;
  /** The hosts that the certificates must name. */
  readonly names: readonly string[];
  /** The gRPC addresses of the broker: for this host, and for others. */
  readonly local: string;
  readonly advertised: string;
  readonly url: string;
}

const isAny = (host: string): boolean => host === '0.0.0.0' || host === '::';
const addressOf = (host: string, port: number): string => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
const hostOf = (address: string): string => splitAddress(address).host;

/** @throws VedetteError if the flags are wrong, or do not fit what is on this host. */
export function planServer(given: Values, facts: ServerFacts): ServerPlan {
  const { broker, dashboard, agent } = facts.installed;
  checkInstalled(given, facts);
  const id = brokerIdOf(given, facts);
  const { address, ...addresses } = brokerAddresses(given, facts, id);
  const { grpc, advertise } = addresses;
  const cluster = clusterFlags(given, facts, id, advertise);
  const local = localAddress(grpc);
  const ofDashboard = dashboard ?? facts.kept?.dashboard;
  const flagOf = (name: string) => given.optional(name) ?? ofDashboard?.optional(name);
  const domains = [flagOf('domain') ?? []].flat().map(parseDomain);
  const listen = listenAddress('listen', given, ofDashboard, address, domains.length > 0 ? HTTPS_PORT : undefined);
  checkPorts({ grpc, http: addresses.http, listen });
  const certs = given.optional('certs') ?? facts.certificateDirectory;

  const passed = (role: Role): Settings =>
    Object.fromEntries(
      PASSED_ON[role].flatMap((name) => {
        const value = given.optional(name);
        return value === undefined ? [] : [[name, value]];
      }),
    );
  const others = cluster['join'];
  const seeds = (installed: Values | undefined): Settings =>
    installed !== undefined && others === undefined && grpc === broker?.optional('grpc')
      ? {}
      : { brokers: others === undefined ? local : `${local},${others}` };
  const publicHosts = [...domains, ...parseHostNames(flagOf('public-host') ?? '', 'public-host')];
  // On the loopback, a public name belongs to a proxy, whose port is not known.
  const publicHost = isLoopback(hostOf(listen)) ? undefined : publicHosts[0];
  const browserHost = publicHost ?? (isAny(hostOf(listen)) ? address : hostOf(listen));
  const basePath = parseBasePath(flagOf('base-path') ?? '');
  // A limit would delete history that an existing broker, or its data directory, has been told to keep. A joining broker takes the cluster's.
  const isNew = broker === undefined && facts.kept?.broker === undefined && facts.identity === null;
  const ofNewAgent =
    agent === undefined && facts.kept?.agent === undefined ? { watch: 'all', 'run-checks': 'true' } : {};
  const limit = isNew && others === undefined ? { 'retention-bytes': HISTORY_SHARE } : {};
  return {
    flags: {
      broker: { id, ...addresses, certs, ...cluster, ...limit, ...passed('broker') },
      dashboard: { ...seeds(dashboard), listen, certs, ...passed('dashboard') },
      agent: { ...seeds(agent), certs, ...ofNewAgent, ...passed('agent') },
    },
    certs,
    isFirst: facts.identity === null && 'peers' in cluster,
    names: [...new Set([...[...Object.values(addresses), listen].map(hostOf), ...publicHosts, facts.hostname])].filter(
      (host) => !isAny(host) && isCertificateName(host),
    ),
    local,
    advertised: advertise,
    url: `https://${addressOf(browserHost, splitAddress(listen).port).replace(/:443$/, '')}${basePath}/`,
  };
}

/** Refuses to cut installed services off from their cluster. */
function checkInstalled(given: Values, { installed: { broker, dashboard, agent }, identity }: ServerFacts): void {
  if (broker !== undefined && broker.optional('certs') === undefined)
    throw new VedetteError(
      'FAILED_PRECONDITION',
      'the broker of this host has no certificates, and with them its agents could no longer report. To upgrade it, use: vedette install broker',
    );
  const [role, client] = agent === undefined ? ['dashboard', dashboard] : ['agent', agent];
  if (client === undefined || broker !== undefined || identity !== null || given.optional('join') !== undefined) return;
  const brokers = client.text('brokers');
  throw new VedetteError(
    'FAILED_PRECONDITION',
    `the ${role} of this host belongs to the cluster at ${brokers}. To add this server to it, use --join ${brokers}. For a new cluster, first run: vedette uninstall ${role}`,
  );
}

function checkPorts(addresses: Settings): void {
  const all = Object.entries(addresses).map(([flag, address]) => ({ flag, ...splitAddress(address) }));
  for (const [at, { flag, host, port }] of all.entries()) {
    const other = all
      .slice(0, at)
      .find((each) => each.port === port && (each.host === host || [each.host, host].some(isAny)));
    if (other !== undefined)
      throw invalidArgument(flag, `--${other.flag} and --${flag} both use port ${port}; change one of them`);
  }
}

function brokerIdOf(given: Values, { installed, identity, hostname, data }: ServerFacts): string {
  const known = identity?.broker ?? installed.broker?.optional('id');
  const id = parseBrokerId(given.optional('id') ?? known ?? hostname.replace(/[^\w.-]/g, '-'), 'id');
  if (identity === null || id === identity.broker) return id;
  throw invalidArgument('id', `--id ${id}: the broker in ${data} is ${identity.broker}, and cannot be renamed`);
}

function listenAddress(
  flag: keyof typeof DEFAULT_PORTS,
  given: Values,
  installed: Values | undefined,
  address: string,
  port: number = DEFAULT_PORTS[flag],
): string {
  const any = addressOf(isIP(address) === 6 ? '::' : '0.0.0.0', port);
  return parseAddress(given.optional(flag) ?? installed?.optional(flag) ?? any, flag);
}

function brokerAddresses(given: Values, facts: ServerFacts, id: string) {
  const broker = facts.installed.broker ?? facts.kept?.broker;
  const registered = facts.identity?.memberList.members[id];
  // After a restore, only the identity has the new address.
  const known = broker?.optional('advertise') ?? facts.installed.broker?.optional('grpc') ?? registered;
  const [named] = [given.optional('grpc'), known].flatMap((each) =>
    each === undefined || isAny(hostOf(parseAddress(each, 'grpc'))) ? [] : [hostOf(each)],
  );
  const address = parseHost(given.optional('address') ?? named ?? facts.address);
  const grpc = listenAddress(
    'grpc',
    given,
    broker?.optional('advertise') === undefined ? facts.installed.broker : broker,
    address,
    known === undefined ? undefined : splitAddress(known).port,
  );
  const http = listenAddress('http', given, broker, address);
  // Behind NAT, an installed broker may advertise other ports than it listens on.
  const isKept = ['address', 'grpc', 'http'].every((flag) => given.optional(flag) === undefined);
  const advertised = (flag: string, listens: string) =>
    (isKept ? broker?.optional(flag) : undefined) ??
    (isKept && facts.installed.broker !== undefined && !isAny(hostOf(listens))
      ? listens
      : addressOf(address, splitAddress(listens).port));
  return {
    address,
    grpc,
    http,
    advertise: advertised('advertise', grpc),
    'advertise-http': advertised('advertise-http', http),
  };
}

function parseHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, '$1');
  if (!isAny(host) && !host.includes('*') && isCertificateName(host)) return host;
  throw invalidArgument(
    'address',
    `--address ${JSON.stringify(text)} should be the name or the IP address at which other hosts reach this one, without a port, such as 10.0.0.1`,
  );
}

/** Returns --peers or --join, or neither if the broker needs no change. */
function clusterFlags(given: Values, facts: ServerFacts, id: string, advertised: string): Settings {
  const { identity, data, installed } = facts;
  const joinText = given.optional('join');
  const join = joinText === undefined ? undefined : parseAddresses(joinText, 'join').join();
  const peers = `${id}=${advertised}`;
  if (identity === null) {
    const wasJoining = join ?? installed.broker?.optional('join');
    if (wasJoining !== undefined) return { join: wasJoining };
    const founders = Object.keys(parsePeers(installed.broker?.optional('peers') ?? '', 'peers'));
    if (founders.length > 1) return {};
    return installed.broker === undefined ? { peers, shards: SERVER_SHARDS } : { peers };
  }
  const { memberList, founding, removed } = identity;
  const { [id]: registered, ...rest } = memberList.members;
  const others = Object.values(rest);
  if (removed || (join !== undefined && others.length === 0))
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${data} has the data of ${removed ? 'a broker that was removed' : 'a cluster with only this server'}, so it cannot join a cluster. Run "vedette uninstall server", and move that directory away`,
    );
  const shards = String(founding.shards);
  if ((given.optional('shards') ?? shards) !== shards)
    throw invalidArgument('shards', `--shards ${given.text('shards')}: the cluster has ${shards}, which cannot change`);
  // With --peers, a broker that has lost its disk could found a second cluster.
  if (advertised === registered) return others.length === 0 ? {} : { join: join ?? others.join() };
  if (others.length === 0 && Object.keys(founding.members).join() === id)
    return { peers, shards, replicas: String(founding.replicas) };
  throw invalidArgument(
    'address',
    `the cluster knows ${id} at ${registered}, not at ${advertised}. Keep that address with --address and --grpc, or add a new broker and remove this one`,
  );
}
