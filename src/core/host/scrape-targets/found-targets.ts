// Turns the answers of files, HTTP servers, DNS and Docker into the labels of targets, with Prometheus's names.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { type Json, listOf, objectOf, textOf } from '../../base/text/loose-json.ts';
import { type ConfigDocument, type Finding, findingText, readFields } from './config-fields.ts';
import { type DnsType, type DockerSettings, type Group, readGroup } from './source-settings.ts';
import type { TargetLabels } from './target-state.ts';

/** More groups than fit into `foundSizeMax`, if each has a target. */
const GROUPS_MAX = 250_000;

/** Go reads the fields of JSON in any case, and writes them with a capital letter unless a program says otherwise. */
function withLowerCase(group: unknown): unknown {
  if (!isObject(group)) return group;
  const lowered = (name: string) => (/^(?:targets|labels)$/i.test(name) ? name.toLowerCase() : name);
  return Object.fromEntries(Object.entries(group).map(([name, value]) => [lowered(name), value]));
}

/** Reads a list of groups, as `file_sd` and `http_sd` have it. @throws VedetteError INVALID_ARGUMENT for the first mistake. */
export function* groupsIn(name: string, { content, lineOf }: ConfigDocument, isJson: boolean): Generator<Group> {
  const refusal = (message: string) => invalidArgument('file', findingText({ file: name, line: lineOf([]), message }));
  const items = content ?? [];
  if (!Array.isArray(items)) throw refusal('the groups must be a list: begin each item with "- ", or put them in [ ]');
  if (items.length > GROUPS_MAX) throw refusal(`it has more than ${GROUPS_MAX} groups`);
  // A list of findings would look up the line of each mistake, and there may be millions.
  const findings = {
    push(finding: Finding): never {
      throw invalidArgument('file', findingText(finding));
    },
  };
  for (const [at, item] of items.entries()) {
    const document: ConfigDocument = {
      content: { 'the groups': [isJson ? withLowerCase(item) : item] },
      lineOf: (path) => lineOf([at, ...path.slice(2)]),
    };
    yield* readFields(name, document, findings, (top) => top.list('the groups').map(readGroup));
  }
}

/** Pass the result through `withinSize`. @param meta the labels of the source. */
export function* targetsOfGroups(groups: Iterable<Group>, meta: TargetLabels = {}): Generator<TargetLabels[]> {
  for (const { addresses, labels } of groups)
    for (const address of addresses) yield [labels, { __address__: address, ...meta }];
}

export const joinAddress = (host: string, port: number | string): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

export interface DnsRecord {
  /** An address, or a name without its last dot. */
  readonly host: string;
  /** Only SRV has one. */
  readonly port?: number;
}

export function targetOfRecord(name: string, type: DnsType, port: number, record: DnsRecord): TargetLabels {
  return {
    __address__: joinAddress(record.host, record.port ?? port),
    __meta_dns_name: name,
    ...(!type.startsWith('A') && { [`__meta_dns_${type.toLowerCase()}_record_target`]: `${record.host}.` }),
    ...(type === 'SRV' && { __meta_dns_srv_record_port: String(record.port) }),
  };
}

export const prefixed = (prefix: string, values: unknown): TargetLabels =>
  Object.fromEntries(
    Object.entries(objectOf(values)).map(([name, value]) => [prefix + name.replace(/\W/gu, '_'), textOf(value)]),
  );

function networkLabels({ Id, Name, Scope, Internal = false, Ingress = false, Labels }: Json): TargetLabels {
  return {
    ...prefixed('__meta_docker_network_', { id: Id, name: Name, scope: Scope, internal: Internal, ingress: Ingress }),
    ...prefixed('__meta_docker_network_label_', Labels),
  };
}

/** In the order of their names. */
const networksOf = (container: Json): Json[] =>
  Object.entries(objectOf(objectOf(container['NetworkSettings'])['Networks']))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, network]) => objectOf(network));

/**
 * A container has a target for each of its networks and TCP ports. Pass the result through `withinSize`.
 * @param containers the answer of Docker's `/containers/json`.
 */
export function* targetsOfDocker(
  settings: DockerSettings,
  containers: unknown,
  networks: unknown,
): Generator<TargetLabels[]> {
  if (!Array.isArray(containers)) throw invalidArgument('host', 'the answer is not a list of containers');
  const containersById = new Map(containers.map(objectOf).map((one) => [one['Id'], one]));
  const labelsByNetwork = new Map(listOf(networks).map((one) => [objectOf(one)['Id'], networkLabels(objectOf(one))]));
  const joined = new Map<Json, Json[]>();
  for (const container of containers.map(objectOf)) {
    const [name] = listOf(container['Names']);
    if (name === undefined) continue;
    const mode = textOf(objectOf(container['HostConfig'])['NetworkMode']);
    const image = settings.namesImages && { image: container['Image'], image_id: container['ImageID'] };
    const common = {
      ...prefixed('__meta_docker_container_', { id: container['Id'], name, network_mode: mode, ...image }),
      ...prefixed('__meta_docker_container_label_', container['Labels']),
    };
    const ports = listOf(container['Ports'])
      .map(objectOf)
      .filter((port) => port['Type'] === 'tcp');
    // A container may use the networks of another one.
    const owner = containersById.get(mode.replace(/^container:/, '')) ?? container;
    const all = cached(joined, owner, networksOf);
    for (const { IPAddress, GlobalIPv6Address, NetworkID } of settings.usesFirstNetwork ? all.slice(0, 1) : all) {
      const ip = textOf(IPAddress) || textOf(GlobalIPv6Address);
      const layers = [common, labelsByNetwork.get(NetworkID) ?? {}, { __meta_docker_network_ip: ip }];
      const address = mode === 'host' ? settings.hostOfHostNetwork : joinAddress(ip, settings.port);
      if (ports.length === 0) yield [...layers, { __address__: address }];
      for (const { PrivatePort, PublicPort, IP } of ports) {
        const port = { private: PrivatePort, ...(Boolean(PublicPort) && { public: PublicPort, public_ip: IP }) };
        yield [
          ...layers,
          { ...prefixed('__meta_docker_port_', port), __address__: joinAddress(ip, textOf(PrivatePort)) },
        ];
      }
    }
  }
}
