// Writes the Compose file that puts vedette in the place of Prometheus. Compose merges it with the service, so all that it does not name
// stays: the name, the networks, the mounts, the labels, and what depends on it.
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { Document, isNode, Scalar } from 'yaml';
import { isLoopback } from '../../actors/transports/loopback.ts';
import { filterValues } from '../../core/base/collections.ts';
import { type Json, objectOf, objectsOf, textOf } from '../../core/base/text/loose-json.ts';
import { promqlDuration } from '../../core/data/promql/literals.ts';
import { DAY_MS, sizeOf } from '../../core/base/text/units.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import { mountAt } from '../common/files/mounts.ts';
import { DASHBOARD_PORT, DATA, VOLUME } from './places.ts';
import { FIRST_LINE, flagOf, type Project, type Service, variableOf } from './project.ts';
import type { createSharing } from './sharing.ts';

export const OLD_ADDRESS = '127.0.0.1:9099';
const MEMORY_MIN = 1024 ** 3;
const ROLLUP_DAYS = 400;

const isBitnami = ({ image }: Service): boolean => image.includes('bitnami');
/** The files of a stack may be only for this user. Debian, on which our image is built, has no group `nobody`. */
export const userOf = (service: Service): string =>
  (service.user || (isBitnami(service) ? '1001' : 'nobody:nobody')).replaceAll('nobody', '65534');

/** The path that a flag of Prometheus or Alertmanager names. @param usual that in the command of its image. */
export function pathOf(service: Service, program: string, flag: string, usual: string): string {
  const home = isBitnami(service) ? `/opt/bitnami/${program}/data` : `/${program}`;
  return resolve(textOf(service.json['working_dir']) || home, flagOf(service, flag) || usual);
}

export function configOf(service: Service, program: string): string {
  const bitnami = `/opt/bitnami/${program}/conf/${program === 'prometheus' ? program : 'config'}.yml`;
  return pathOf(service, program, 'config.file', isBitnami(service) ? bitnami : `/etc/${program}/${program}.yml`);
}

/** With a command of its own, Prometheus has lost the image's flag, and uses its default. */
export const storageOf = (service: Service): string =>
  pathOf(service, 'prometheus', 'storage.tsdb.path', service.words.length > 0 ? 'data' : '.');

/** The major version of Prometheus, if its service names it. */
export const namedVersion = (service: Service): string | undefined =>
  variableOf(service, 'VEDETTE_PROMETHEUS_VERSION') || /:v?(\d+)(?:[.-]|$)/.exec(service.image)?.[1];

export const versionOf = (service: Service): 2 | 3 => (namedVersion(service) === '2' ? 2 : 3);

/** Where Prometheus's clients and the browsers will connect. */
export function addressesOf({ services }: Project, service: Service) {
  const [, host = '', port = '9090'] = /^(.*):(\d+)$/.exec(flagOf(service, 'web.listen-address') ?? '') ?? [];
  const mode = textOf(service.json['network_mode']);
  const published = objectsOf(service.json['ports']).filter(({ target }) => textOf(target) === port);
  const hasPorts = mode === '' || mode === 'bridge';
  const wasLocal = host === 'localhost' || isLoopback(host);
  // In another's network, the port may be open to the world.
  const listen =
    variableOf(service, 'VEDETTE_PROMETHEUS_LISTEN') || `${hasPorts && !wasLocal ? '0.0.0.0' : '127.0.0.1'}:${port}`;
  // There, no published port limits who reaches the dashboard.
  const staysLocal = !hasPorts && wasLocal && variableOf(service, 'VEDETTE_DASHBOARD') === '';
  const taken = services.flatMap(({ json }) => objectsOf(json['ports'])).map((one) => textOf(one['published']));
  let free = DASHBOARD_PORT;
  while (taken.includes(String(free))) free++;
  const places = published.flatMap((one) =>
    one['published'] ? { ip: textOf(one['host_ip']), port: textOf(one['published']) } : [],
  );
  if (places.length === 0)
    places.push({ ip: hasPorts || staysLocal ? '127.0.0.1' : '', port: String(hasPorts ? free : DASHBOARD_PORT) });
  const bracketed = (ip: string) => (ip.includes(':') ? `[${ip}]` : ip);
  const { ip = '', port: outer = '' } = places[0] ?? {};
  const name = ['', '0.0.0.0', '::'].includes(ip)
    ? parseUrl(flagOf(service, 'web.external-url') ?? '')?.hostname || hostname()
    : bracketed(ip);
  return {
    listen,
    isLocal: listen.startsWith('127.'),
    dashboardFlags: staysLocal ? [`--dashboard=127.0.0.1:${DASHBOARD_PORT}`] : [],
    url: variableOf(service, 'VEDETTE_DASHBOARD_URL') || `https://${name}:${outer}`,
    ports: hasPorts ? places.map((one) => `${one.ip && `${bracketed(one.ip)}:`}${one.port}:${DASHBOARD_PORT}`) : [],
  };
}

/** The import refuses what is older than the retention, and Prometheus keeps up to a tenth more than it is told. */
function retentionOf(service: Service, inFile: Json): Record<string, string> {
  const setting = (name: string) => textOf(inFile[name]) || flagOf(service, `storage.tsdb.retention.${name}`);
  const time = setting('time') ?? flagOf(service, 'storage.tsdb.retention');
  const percent = Number(setting('percentage'));
  const size = percent > 0 ? `${percent}%` : (setting('size')?.replace(/(?<=[KMGT])i?B$/, '') ?? '');
  const hasSize = percent > 0 || (sizeOf(size) ?? 0) > 0;
  const ms = promqlDuration(time ?? '') || (hasSize ? ROLLUP_DAYS : 15) * DAY_MS;
  const days = Math.ceil((1.1 * ms) / DAY_MS) + 1;
  return {
    VEDETTE_RETENTION: `${days}d`,
    ...(days > ROLLUP_DAYS && { VEDETTE_RETENTION_ROLLUPS: `${days}d` }),
    ...(hasSize && { VEDETTE_RETENTION_BYTES: size }),
  };
}

function memoryOf({ json }: Service) {
  const isLow = (limit: unknown) => Number(limit) < MEMORY_MIN;
  const { memory } = objectOf(objectOf(objectOf(json['deploy'])['resources'])['limits']);
  return {
    ...(isLow(json['mem_limit']) && { mem_limit: '1g' }),
    ...(isLow(json['memswap_limit']) && { memswap_limit: '1g' }),
    ...(isLow(memory) && { deploy: { resources: { limits: { memory: '1g' } } } }),
  };
}

/** With no configuration and no end of retention, it scrapes, sends and deletes nothing. */
const oldService = (project: Project, service: Service) => ({
  image: textOf(service.json['image']) || `${project.name}-${service.name}`,
  profiles: ['import'],
  ...(service.user !== '' && { user: service.user }),
  network_mode: `service:${service.name}`,
  volumes_from: [service.name],
  entrypoint: ['prometheus'],
  command: [
    '--config.file=/dev/null',
    `--storage.tsdb.path=${storageOf(service)}`,
    '--storage.tsdb.retention.time=100y',
    `--web.listen-address=${OLD_ADDRESS}`,
  ],
});

export interface Choices {
  readonly image: string;
  /** That of prometheus.yml, which counts before the flags. */
  readonly retention: Json;
  /** Those that name files, or open the port. */
  readonly flags: readonly string[];
  readonly shared: ReturnType<ReturnType<typeof createSharing>['fields']>;
}

export function overrideText(project: Project, service: Service, { image, retention, flags, shared }: Choices): string {
  const { name, json } = service;
  const { listen, url, ports, dashboardFlags } = addressesOf(project, service);
  // Compose hands an unnamed volume on to the new container only if that mounts the same path.
  const unnamed = mountAt(service.mounts, storageOf(service)) === undefined ? ['/prometheus'] : [];
  const variables = {
    VEDETTE_PROMETHEUS_VERSION: String(versionOf(service)),
    VEDETTE_PROMETHEUS_LISTEN: listen,
    VEDETTE_DASHBOARD_URL: url,
    ...retentionOf(service, retention),
    // These two are for the commands that people run in the container.
    VEDETTE_CERTS: `${DATA}/certs`,
    XDG_STATE_HOME: DATA,
  };
  const own = {
    image,
    // No registry has this image, and one with its name would be a stranger's.
    pull_policy: image.includes('/') ? 'missing' : 'never',
    user: userOf(service),
    working_dir: VOLUME,
    entrypoint: ['vedette', 'prometheus', 'serve'],
    command: [...flags, ...dashboardFlags, ...(name === 'prometheus' ? [] : [`--compose-service=${name}`])],
    environment: filterValues(variables, (_, key) => variableOf(service, key) === ''),
    ...(ports.length > 0 && { ports }),
    volumes: [`vedette:${VOLUME}`, ...unnamed, ...shared.volumes],
    ...(shared.configs.length > 0 && { configs: shared.configs }),
    ...(shared.secrets.length > 0 && { secrets: shared.secrets }),
    ...(json['healthcheck'] !== undefined && {
      healthcheck: { test: ['CMD', 'vedette', 'api', '/readyz'], interval: '15s', start_period: '2m' },
    }),
    ...memoryOf(service),
    stop_grace_period: '1m',
  };
  const model = { services: { [name]: own, [`${name}-old`]: oldService(project, service) }, volumes: { vedette: {} } };
  // Compose would take a $ for the start of a variable.
  const document = new Document(JSON.parse(JSON.stringify(model).replaceAll('$', '$$$$')), { version: '1.1' });
  for (const field of ['ports', 'healthcheck']) {
    const node = document.getIn(['services', name, field], true);
    if (isNode(node)) node.tag = '!override';
  }
  if (json['build'] !== undefined)
    document.setIn(['services', name, 'build'], Object.assign(new Scalar(null), { tag: '!reset' }));
  return `${FIRST_LINE}\n${document.toString({ lineWidth: 0, directives: false })}`;
}
