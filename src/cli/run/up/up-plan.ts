// Turns the flags of `vedette up` into its processes, with their arguments and addresses.
import { join } from 'node:path';
import type { ChildSpec } from '../../../actors/base/processes/supervisor.ts';
import { waitingFiles } from '../../../actors/storage/history/parquet/old-files.ts';
import type { Disk } from '../../../actors/base/stores/disk/disk.ts';
import { parseOrigins } from '../../../actors/transports/http/cross-origin.ts';
import { parseBasePath } from '../../../actors/transports/http/base-path.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseStorageUrl } from '../../../core/base/net/storage-url.ts';
import { parseAddress, parseCount, parseHostNames, parsePowerOfTwo } from '../../../core/base/text/units.ts';
import { isOn, parseQuicPort, type Values } from '../../common/flags.ts';
import { passHttpFlags } from '../../common/http-flags.ts';
import { checkExposure } from '../../common/process/check-exposure.ts';
import { localUsersOf } from '../../common/process/local-users.ts';
import { reportsPrograms, scrapeTargets } from '../agent/flags.ts';
import { allowedLogs } from '../agent/logs.ts';
import { passServices } from '../agent/services.ts';
import { watchChoiceOf } from '../agent/watch.ts';
import { departedFounders } from './up-members.ts';
import type { OwnRedis } from './up-redis.ts';

export interface Plan {
  readonly specs: readonly ChildSpec[];
  /** All addresses that are used, with their flags. */
  readonly addresses: readonly { readonly address: string; readonly flag: string }[];
  /** The addresses to show for each child. */
  readonly places: ReadonlyMap<string, string>;
  /** The address of the dashboard, with its base path. */
  readonly dashboard: string;
  readonly brokerHttp: ReadonlyMap<string, string>;
  readonly replicas: number;
  /** Founders that have left the cluster, and are not started. */
  readonly gone: readonly string[];
  readonly logs: string;
  readonly filesToConvert: () => number;
  readonly redis: OwnRedis | null;
  readonly allowsFaults: boolean;
}

const PORT_MAX = 65_535;
const WITHOUT_CERTIFICATES =
  'but "vedette up" has no certificates. Install the brokers and the dashboard with them: docs/install.md.';

/** These URLs may contain passwords, so they are passed in the environment. */
function passOtherSystems(values: Values): void {
  const scrape = values.optional('scrape');
  if (scrape !== undefined) {
    scrapeTargets(values);
    process.env['VEDETTE_SCRAPE'] = scrape;
  }
  passHttpFlags(values);
  passServices(values);
}

function passEnvironment(values: Values, redis: OwnRedis | null): void {
  const storage = redis === null ? values.text('storage') : `redis://${redis.address}`;
  parseStorageUrl(storage);
  // The URL may contain a password, so it is passed in the environment. Arguments are visible in process lists.
  process.env['VEDETTE_STORAGE'] = storage;
  // These variables are for commands that talk to another cluster.
  for (const name of ['CERTS', 'TOKEN', 'TOKEN_FILE']) delete process.env[`VEDETTE_${name}`];
  passOtherSystems(values);
  localUsersOf(values);
  process.env['VEDETTE_ALLOW_USER'] = values.optional('allow-user') ?? '';
  process.env['VEDETTE_PROGRAMS'] = reportsPrograms(values) ? 'on' : 'off';
  process.env['VEDETTE_LOG_FORMAT'] = values.text('log-format');
}

/** The flags that say what the agent watches besides its metrics. */
const passWatching = (values: Values): string[] => [
  ...(isOn(values, 'annotate') ? [] : ['--annotate=off']),
  ...allowedLogs(values).map((pattern) => `--logs=${pattern}`),
  ...(values.switch('journal') ? ['--journal'] : []),
  ...(values.isSet('watch') ? [`--watch=${watchChoiceOf(values)}`] : []),
  ...(values.isSet('connections') ? [`--connections=${values.switch('connections') ? 'on' : 'off'}`] : []),
];

/** @throws VedetteError INVALID_ARGUMENT that names the flag. */
export function planOf(values: Values, data: string, disk: Disk, redis: OwnRedis | null): Plan {
  const count = parseCount(values.text('brokers'), 'brokers', 1, limits.peers.foundersMax);
  const replicas = parseCount(values.text('replicas'), 'replicas', 1, 7);
  const shards = parsePowerOfTwo(values.text('shards'), 'shards', 1, 4096);
  const zones = values.optional('zones')?.split(',') ?? [];
  if (zones.length !== 0 && (zones.length !== count || zones.includes('')))
    throw invalidArgument('zones', `--zones must name a zone for each of the ${count} brokers, such as a,b,b`);
  const grpcBase = parseCount(values.text('grpc-base'), 'grpc-base', 1, PORT_MAX - count);
  const httpBase = parseCount(values.text('http-base'), 'http-base', 1, PORT_MAX - count);
  const dashboard = parseAddress(values.text('dashboard'), 'dashboard');
  checkExposure(values, { dashboard }, () => WITHOUT_CERTIFICATES);
  const publicHosts = parseHostNames(values.optional('public-host') ?? '', 'public-host');
  const basePath = parseBasePath(values.optional('base-path') ?? '');
  const quic = values.text('quic');
  parseQuicPort(quic);
  const hosts = parseCount(values.text('hosts'), 'hosts', 0, limits.fleet.hostsMax);
  passEnvironment(values, redis);
  const founders = Array.from({ length: count }, (_, at) => ({
    id: `broker-${at + 1}`,
    zone: zones[at] ?? '',
    grpc: `127.0.0.1:${grpcBase + at + 1}`,
    http: `127.0.0.1:${httpBase + at + 1}`,
  }));
  const left = departedFounders(disk, data, ids(founders));
  const brokers = founders.filter(({ id }) => !left.has(id));
  if (brokers.length === 0)
    throw invalidArgument(
      'brokers',
      `all of ${ids(founders).join(', ')} have left the cluster in ${data}. Increase --brokers, or use another --data`,
    );
  const peers = founders.map(({ id, grpc }) => `${id}=${grpc}`).join(',');
  const seeds = brokers.map(({ grpc }) => grpc).join(',');
  // The agent uses the port just below the brokers' HTTP ports, unless the dashboard or a broker uses it.
  const baseAddress = `127.0.0.1:${httpBase}`;
  const agentHttp = [dashboard, ...brokers.flatMap(({ grpc }) => grpc)].includes(baseAddress) ? null : baseAddress;
  const allowsFaults = values.switch('allow-faults');
  const shared = [
    ...['--peers', peers, '--shards', String(shards), '--replicas', String(replicas)],
    ...(allowsFaults ? ['--allow-faults'] : []),
  ];
  return {
    specs: [
      ...(redis === null ? [] : [redis.spec]),
      ...brokers.map(({ id, grpc, http, zone }) => ({
        name: id,
        args: [
          ...['broker', '--id', id, '--grpc', grpc, '--http', http, '--data', join(data, id), ...shared],
          ...(zone === '' ? [] : ['--zone', zone]),
        ],
        restartDelayMs: limits.supervisor.takeOverMs,
      })),
      {
        name: 'agent',
        args: [
          'agent',
          '--brokers',
          seeds,
          '--data',
          join(data, 'agent'),
          '--run-checks',
          ...passWatching(values),
          ...(agentHttp === null ? [] : ['--http', agentHttp]),
        ],
      },
      ...(hosts === 0 ? [] : [{ name: 'fleet', args: ['fleet', '--brokers', seeds, '--hosts', String(hosts)] }]),
      {
        name: 'dashboard',
        args: [
          ...['dashboard', '--brokers', seeds, '--listen', dashboard, '--quic', quic],
          ...(values.switch('insecure') ? ['--insecure'] : []),
          ...(publicHosts.length === 0 ? [] : ['--public-host', publicHosts.join()]),
          ...parseOrigins(values.each('allow-origin')).flatMap((origin) => ['--allow-origin', origin]),
          ...(basePath === '' ? [] : ['--base-path', basePath]),
        ],
      },
    ],
    addresses: [
      ...brokers.map(({ grpc }) => ({ address: grpc, flag: 'grpc-base' })),
      ...brokers.map(({ http }) => ({ address: http, flag: 'http-base' })),
      { address: dashboard, flag: 'dashboard' },
    ],
    places: new Map([
      ...(redis === null ? [] : [[redis.spec.name, `redis://${redis.address}`] as const]),
      ...brokers.map(({ id, grpc, http }) => [id, `gRPC ${grpc} · HTTP ${http}`] as const),
      ...(hosts === 0 ? [] : [['fleet', `${hosts} synthetic ${hosts === 1 ? 'host' : 'hosts'}`] as const]),
      ...(agentHttp === null ? [] : [['agent', `HTTP ${agentHttp}`] as const]),
      ['dashboard', `HTTP ${dashboard}`],
    ]),
    dashboard: dashboard + basePath,
    brokerHttp: new Map(brokers.map(({ id, http }) => [id, http])),
    replicas,
    gone: [...left],
    logs: join(data, 'logs'),
    filesToConvert: () => ids(founders).flatMap((id) => waitingFiles(disk, join(data, id))).length,
    redis,
    allowsFaults,
  };
}

const ids = (brokers: readonly { readonly id: string }[]): string[] => brokers.map(({ id }) => id);

/** @throws VedetteError INVALID_ARGUMENT if two processes would use the same address. */
export function checkDistinct({ addresses }: Plan): void {
  const taken = new Map<string, string>();
  for (const { address, flag } of addresses) {
    const other = taken.get(address);
    if (other !== undefined)
      throw invalidArgument(flag, `--${other} and --${flag} both use ${address}; change one of them`);
    taken.set(address, flag);
  }
}
