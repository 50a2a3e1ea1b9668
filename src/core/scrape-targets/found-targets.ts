// Turns the answers of files, HTTP servers, DNS and Docker into the labels of targets, with Prometheus's names.
import { invalidArgument } from '../errors.ts';
import { type Json, listOf, objectOf, textOf } from '../loose-json.ts';
import { type ConfigDocument, type Finding, findingText, readFields } from './config-fields.ts';
import { type DnsType, type DockerSettings, readGroup } from './source-settings.ts';
import type { TargetLabels } from './target-state.ts';

/** Reads a list of groups, as `file_sd` and `http_sd` have it. @throws VedetteError INVALID_ARGUMENT */
export function targetsOfGroups(name: string, { content, lineOf }: ConfigDocument): TargetLabels[] {
  const findings: Finding[] = [];
  const document = {
    content: { 'the groups': content },
    lineOf: (path: readonly (string | number)[]) => lineOf(path.slice(1)),
  };
  const targets = readFields(name, document, findings, (top) => top.list('the groups').flatMap(readGroup));
  if (findings[0] !== undefined) throw invalidArgument('file', findingText(findings[0]));
  return targets;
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

/** A container has a target for each of its networks and TCP ports. @param containers the answer of Docker's `/containers/json`. */
export function targetsOfDocker(settings: DockerSettings, containers: unknown, networks: unknown): TargetLabels[] {
  if (!Array.isArray(containers)) throw invalidArgument('host', 'the answer is not a list of containers');
  const byId = (list: unknown) => new Map(listOf(list).map((item) => [objectOf(item)['Id'], objectOf(item)]));
  const [containersById, networksById] = [byId(containers), byId(networks)];
  const networksOf = (container?: Json) =>
    Object.entries(objectOf(objectOf(container?.['NetworkSettings'])['Networks']));
  return containers.map(objectOf).flatMap((container) => {
    const [[name], mode] = [listOf(container['Names']), textOf(objectOf(container['HostConfig'])['NetworkMode'])];
    if (name === undefined) return [];
    const common = {
      ...prefixed('__meta_docker_container_', { id: container['Id'], name, network_mode: mode }),
      ...prefixed('__meta_docker_container_label_', container['Labels']),
    };
    const ports = listOf(container['Ports'])
      .map(objectOf)
      .filter((port) => port['Type'] === 'tcp');
    // A container may use the networks of another one.
    const joined = networksOf(containersById.get(mode.replace(/^container:/, '')) ?? container).sort(([a], [b]) =>
      a < b ? -1 : 1,
    );
    return joined.slice(0, settings.usesFirstNetwork ? 1 : undefined).flatMap(([, value]) => {
      const { IPAddress, NetworkID } = objectOf(value);
      const [ip, network] = [textOf(IPAddress), networksById.get(NetworkID)];
      const labels = { ...common, ...(network && networkLabels(network)), __meta_docker_network_ip: ip };
      if (ports.length === 0)
        return [
          { ...labels, __address__: mode === 'host' ? settings.hostOfHostNetwork : joinAddress(ip, settings.port) },
        ];
      return ports.map(({ PrivatePort, PublicPort, IP }) => ({
        ...labels,
        ...prefixed('__meta_docker_port_', {
          private: PrivatePort,
          ...(Boolean(PublicPort) && { public: PublicPort, public_ip: IP }),
        }),
        __address__: joinAddress(ip, textOf(PrivatePort)),
      }));
    });
  });
}
