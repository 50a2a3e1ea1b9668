// Finds the services of a stack that use Prometheus's port. They have no token, so the port is opened for them, and only if there are any.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { listOf, objectOf, textOf } from '../../core/base/text/loose-json.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import { environmentName } from '../common/flags.ts';
import { isWithin, type Mount, mountedNames } from '../common/files/mounts.ts';
import { provisioned, provisioningOf } from './grafana-files.ts';
import { addressesOf } from './override.ts';
import { flagOf, isOff, networksOf, type Project, type Service, servicesOf, variableOf } from './project.ts';

export interface Stack {
  readonly project: Project;
  readonly prometheus: Service;
  /** Where a service's files are on this host. */
  viewOf(service: Service): Mount[];
  remark(kind: 'note' | 'unsupported' | 'unchecked', service: Service, message: string): void;
}

const SETTINGS_FILE = /\.(?:ya?ml|json|toml|ini|conf|properties|alloy|river|cfg|template)$|Caddyfile$/;
const SETTINGS_BYTES_MAX = 1024 ** 2;
const ADDRESS = /(\/\/)?(?<![\w.-])([\w.-]{1,253}):(\d+)(\/[\w/-]*)?/g;
const WRITE_PATH = /\/api\/v1\/(?:write|otlp)/;
/** These answer in any case. */
const FREE_PATH = /\/(?:metrics$|-\/)/;

const portOf = ({ project, prometheus }: Stack): string => addressesOf(project, prometheus).listen.replace(/.*:/, '');

/** The names by which this service reaches a server. */
export function hostsFor({ project, prometheus }: Stack, service: Service, server = prometheus): string[] {
  const own = [`service:${server.name}`, ...networksOf(server)];
  const shared = [`service:${service.name}`, ...networksOf(service)].filter((name) => own.includes(name));
  if (shared.some((name) => name === 'host' || name.includes(':'))) return ['localhost', '127.0.0.1'];
  if (shared.length === 0 || (server === prometheus && addressesOf(project, prometheus).isLocal)) return [];
  const aliases = Object.values(objectOf(server.json['networks'])).flatMap((one) => listOf(objectOf(one)['aliases']));
  const links = listOf(service.json['links']).flatMap((link) => {
    const [name, alias] = textOf(link).split(':');
    return name === server.name ? alias : [];
  });
  return [
    server.name,
    `${project.name}-${server.name}-1`,
    server.json['container_name'],
    server.json['hostname'],
    ...aliases,
    ...links,
  ]
    .map(textOf)
    .filter((name) => name !== '');
}

/** The files that a service mounts, alone or at the top of a folder of the project. */
function settingsOf({ directory }: Project, { mounts }: Service): string[] {
  return mounts.flatMap(({ kind, source, text }) => {
    if ((kind !== 'bind' && kind !== 'copy') || !(isWithin(directory, source) || SETTINGS_FILE.test(source)))
      return text ?? [];
    try {
      return [source, ...mountedNames([], source).map((name) => join(source, name))]
        .filter((path) => SETTINGS_FILE.test(path))
        .filter((path) => statSync(path).isFile() && statSync(path).size <= SETTINGS_BYTES_MAX)
        .map((path) => readFileSync(path, 'utf8'));
    } catch {
      // The folder of a database is often only for its own user.
      return [];
    }
  });
}

/**
 * The paths at a port that a service names, by default at that of Prometheus.
 * @param bare fits the files in which an address needs no scheme. In others, that is usually a target of scrapes.
 */
export function pathsNamedBy(
  stack: Stack,
  service: Service,
  hosts = hostsFor(stack, service),
  port = portOf(stack),
  bare?: RegExp,
): string[] {
  const pathsIn = (text: string, needsScheme: boolean) =>
    [...text.matchAll(ADDRESS)].flatMap(([, slashes, host = '', named, path = '']) =>
      hosts.includes(host) && named === port && (slashes !== undefined || !needsScheme) ? path : [],
    );
  const variables = Object.values(objectOf(service.json['environment'])).map(textOf);
  return [
    ...[...service.words, ...variables].flatMap((text) => pathsIn(text, false)),
    ...settingsOf(stack.project, service).flatMap((text) => pathsIn(text, !bare?.test(text))),
  ].filter((path) => !FREE_PATH.test(path));
}

export function dataSourcesOf({ viewOf }: Stack, grafana: Service, wanted = 'prometheus') {
  try {
    const all = provisioned(viewOf(grafana), join(provisioningOf(grafana), 'datasources'), 'datasources');
    return all.filter(({ type }) => type === wanted);
  } catch {
    return [];
  }
}

/** Returns this Grafana's name if it queries the port. Makes a note about each data source that points elsewhere. */
function grafanaAsReader(stack: Stack, grafana: Service): string[] {
  const hosts = hostsFor(stack, grafana);
  const sources = dataSourcesOf(stack, grafana);
  const elsewhere = sources.filter(({ name, url, access }) => {
    const host = parseUrl(textOf(url).replace(/^(?!\w+:\/\/)/, 'http://'))?.hostname ?? '';
    if (textOf(url).includes('$') || (access !== 'direct' && hosts.includes(host))) return false;
    const advice = "If it is this Prometheus, give it the dashboard's address and a token (docs/grafana.md)";
    const message = `the data source ${textOf(name)} points to ${host}, where vedette needs a login. ${advice}`;
    stack.remark('note', grafana, message);
    return true;
  });
  if (hosts.length === 0) return [];
  // Its data sources are then in its database, and a Grafana beside Prometheus nearly always has that one.
  if (sources.length === 0) return [`${grafana.name} (probably: no file has its data source)`];
  return elsewhere.length < sources.length ? [grafana.name] : [];
}

function clientsOf(stack: Stack) {
  const { project, prometheus } = stack;
  const grafanas = servicesOf(project, 'grafana');
  // Alertmanager has the address only for links.
  const skipped = [prometheus, ...servicesOf(project, 'alertmanager')];
  const readers: string[] = [];
  const writers: string[] = [];
  for (const service of project.services) {
    if (skipped.includes(service) || isOff(service)) continue;
    if (grafanas.includes(service)) {
      readers.push(...grafanaAsReader(stack, service));
      continue;
    }
    const paths = pathsNamedBy(stack, service);
    if (paths.some((path) => !WRITE_PATH.test(path))) readers.push(service.name);
    if (paths.some((path) => WRITE_PATH.test(path))) writers.push(service.name);
  }
  return { readers, writers };
}

const OPENINGS = {
  'open-queries': { allows: 'read all series at', refuses: 'answers no query' },
  'accept-writes': { allows: 'send samples to', refuses: 'takes no samples' },
};

/** Returns the flag if these services need it, and says what follows. The user's own variable decides instead, if there is one. */
function opening(stack: Stack, flag: keyof typeof OPENINGS, clients: readonly string[]): string[] {
  const { project, prometheus, remark } = stack;
  const { allows, refuses } = OPENINGS[flag];
  const { listen, isLocal } = addressesOf(project, prometheus);
  const variable = environmentName(flag);
  const own = variableOf(prometheus, variable);
  // A login that Prometheus had must not be lost.
  const isAdded = own === '' && clients.length > 0 && flagOf(prometheus, 'web.config.file') === undefined;
  const who = isLocal
    ? `every program that reaches ${listen} can ${allows} that address`
    : `this host and every container in its networks can ${allows} ${prometheus.name}:${portOf(stack)}`;
  const set = (value: boolean) => `put ${variable}=${value} into the environment of ${prometheus.name}`;
  const token = 'a token (docs/grafana.md)';
  if (isAdded) {
    const close = `To close the port, give each client ${token}, ${set(false)}, and run this again`;
    remark(
      'note',
      prometheus,
      `${who} without a login. The override has --${flag} for ${clients.join(', ')}. ${close}`,
    );
  } else if (/^(?:true|1|yes|on)$/i.test(own))
    remark('note', prometheus, `${who} without a login, because of ${variable}`);
  else {
    const named = clients.length > 0 ? clients.join(', ') : 'a client';
    remark('note', prometheus, `${refuses} without a login. Give ${named} ${token}, or ${set(true)}`);
  }
  return isAdded ? [`--${flag}`] : [];
}

/** Returns the flags that open the port. */
export function portFlags(stack: Stack): string[] {
  const { readers, writers } = clientsOf(stack);
  const tookSamples = /remote-write-receiver|otlp-(?:write-)?receiver/.test(stack.prometheus.words.join(' '));
  return [...opening(stack, 'open-queries', readers), ...(tookSamples ? opening(stack, 'accept-writes', writers) : [])];
}
