// Reduces the objects of Kubernetes to the labels that Prometheus makes of them. Nothing else of an object stays in memory.
import { type Json, listOf, objectOf, objectsOf, textOf } from '../../base/text/loose-json.ts';
import { joinAddress, prefixed } from '../scrape-targets/found-targets.ts';
import { type FoundTarget, foundLabel, type TargetLabels } from '../scrape-targets/target-state.ts';
import type { Role } from './settings.ts';

export type Kind = Role | 'namespace' | 'replicaset' | 'job';

/** One target of an object. */
export interface Part {
  /** `__address__`, and the other labels that only the object's own role has. */
  readonly own: TargetLabels;
  /** The labels of a container, which endpoints get, too. */
  readonly shared?: TargetLabels;
  readonly port?: string;
  /** For an endpoint: its protocol, and the keys of its pod and its node. */
  readonly protocol?: string;
  readonly pod?: string;
  readonly node?: string;
}

export interface KubeObject {
  readonly namespace: string;
  /** The labels that the targets of other roles get, too. */
  readonly labels: TargetLabels;
  readonly parts: readonly Part[];
  readonly owner: { readonly kind: string; readonly name: string };
  /** The node of a pod, and the name of the service of endpoints. */
  readonly node?: string;
  readonly service?: string;
  /** The family of a slice, and the first family of a service that has two. */
  readonly family?: string;
}

export const META = '__meta_kubernetes_';
/** It repeats the whole object, with the values of its environment variables, and viewers can read discovered labels. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export const keyOf = (namespace: unknown, name: unknown): string => `${textOf(namespace)}/${textOf(name)}`;
export const meta = (prefix: string, values: unknown): TargetLabels => prefixed(META + prefix, values);
export const controllerOf = (metadata: Json): Json =>
  objectsOf(metadata['ownerReferences']).find((owner) => owner['controller'] === true) ?? {};

/** The node of a target of the roles `pod` and `endpointslice`, or ''. */
export function nodeOfTarget(found: FoundTarget): string {
  const label = (name: string) => foundLabel(found, META + name);
  if (label('endpointslice_address_target_kind') === 'Node') return label('endpointslice_address_target_name');
  return label('pod_node_name') || label('endpointslice_endpoint_node_name');
}

const withPresence = (prefix: string, presence: string, values: Json): TargetLabels => ({
  ...meta(prefix, values),
  ...meta(presence, Object.fromEntries(Object.keys(values).map((name) => [name, true]))),
});

function metadataLabels(kind: Kind, metadata: Json): TargetLabels {
  const annotations = objectOf(metadata['annotations']);
  const kept = LAST_APPLIED in annotations ? { ...annotations, [LAST_APPLIED]: '' } : annotations;
  return {
    ...(kind !== 'namespace' && meta(`${kind}_`, { name: metadata['name'] })),
    ...withPresence(`${kind}_label_`, `${kind}_labelpresent_`, objectOf(metadata['labels'])),
    ...withPresence(`${kind}_annotation_`, `${kind}_annotationpresent_`, kept),
  };
}

type Reader = (object: { all: Json; metadata: Json; spec: Json; status: Json }) => Partial<KubeObject>;

const ADDRESS_TYPES = ['InternalIP', 'InternalDNS', 'ExternalIP', 'ExternalDNS', 'LegacyHostIP', 'Hostname'];
const lower = (value: unknown): string => textOf(value).toLowerCase();

const readNode: Reader = ({ metadata, spec, status }) => {
  // The first address of each type counts.
  const pairs = objectsOf(status['addresses']).map((one) => [textOf(one['type']), one['address']] as const);
  const addresses = Object.fromEntries(pairs.reverse());
  const type = ADDRESS_TYPES.find((name) => name in addresses);
  if (type === undefined) return {};
  const port = textOf(objectOf(objectOf(status['daemonEndpoints'])['kubeletEndpoint'])['Port']);
  const conditions = objectsOf(status['conditions']).map((one) => [lower(one['type']), lower(one['status'])]);
  const own = {
    ...{ __address__: joinAddress(textOf(addresses[type]), port || 0), instance: textOf(metadata['name']) },
    ...meta('node_', { provider_id: spec['providerID'] }),
    ...meta('node_address_', addresses),
    ...meta('node_condition_', Object.fromEntries(conditions)),
  };
  return { parts: [{ own }] };
};

const readPod: Reader = ({ metadata, spec, status }) => {
  const [ip, node, owner] = [textOf(status['podIP']), textOf(spec['nodeName']), controllerOf(metadata)];
  const partsOf = (containers: unknown, statuses: unknown, init: boolean) =>
    objectsOf(containers).flatMap(({ name, image, ports }): Part[] => {
      const id = meta('pod_container_', {
        id: objectsOf(statuses).find((one) => one['name'] === name)?.['containerID'],
      });
      const shared = (more: Json) => meta('pod_container_', { name, image, init, ...more });
      if (listOf(ports).length === 0) return [{ own: { __address__: ip, ...id }, shared: shared({}) }];
      return objectsOf(ports).map(({ name: portName, containerPort: port, protocol }) => ({
        own: { __address__: joinAddress(ip, textOf(port)), ...id },
        shared: shared({ port_name: portName, port_number: port, port_protocol: protocol }),
        port: textOf(port),
      }));
    });
  const ready = objectsOf(status['conditions']).find(({ type }) => type === 'Ready')?.['status'] ?? 'unknown';
  const labels = meta('pod_', {
    ...{ ip, ready: lower(ready), phase: status['phase'], node_name: node, host_ip: status['hostIP'] },
    ...{ uid: metadata['uid'], controller_kind: owner['kind'], controller_name: owner['name'] },
  });
  const parts = [
    ...partsOf(spec['containers'], status['containerStatuses'], false),
    ...partsOf(spec['initContainers'], status['initContainerStatuses'], true),
  ];
  return { labels, parts, node };
};

const readService: Reader = ({ metadata, spec, status }) => {
  const { type, externalName, clusterIP, loadBalancerIP, ipFamilyPolicy, ipFamilies } = spec;
  const balancers = objectsOf(objectOf(status['loadBalancer'])['ingress']).flatMap(({ ip }) => textOf(ip) || []);
  const common = {
    ...(type === 'ExternalName' ? { type, external_name: externalName } : { type, cluster_ip: clusterIP }),
    ...(type === 'LoadBalancer' && { loadbalancer_ip: balancers.join() || loadBalancerIP }),
  };
  const parts = objectsOf(spec['ports']).map(({ name, port, protocol }) => ({
    own: {
      __address__: `${textOf(metadata['name'])}.${textOf(metadata['namespace'])}.svc:${textOf(port)}`,
      ...meta('service_', { ...common, port_name: name, port_number: port, port_protocol: protocol }),
    },
  }));
  return { parts, family: textOf(ipFamilyPolicy).endsWith('DualStack') ? textOf(listOf(ipFamilies)[0]) : '' };
};

function endpoint(ip: unknown, { port, protocol }: Json, target: Json, node: unknown, labels: TargetLabels): Part {
  return {
    own: { __address__: port === undefined ? textOf(ip) : joinAddress(textOf(ip), textOf(port)), ...labels },
    ...{ port: textOf(port), protocol: textOf(protocol), node: textOf(node) },
    pod: target['kind'] === 'Pod' ? keyOf(target['namespace'], target['name']) : '',
  };
}

const readEndpoints: Reader = ({ all, metadata }) => {
  const partsOf = (port: Json, addresses: unknown, ready: boolean) =>
    objectsOf(addresses).map(({ ip, nodeName, hostname, targetRef }) => {
      const target = objectOf(targetRef);
      const labels = meta('endpoint_', {
        ...{ ready, hostname, node_name: nodeName, port_name: port['name'], port_protocol: port['protocol'] },
        ...{ address_target_kind: target['kind'], address_target_name: target['name'] },
      });
      return endpoint(ip, port, target, nodeName ?? (target['kind'] === 'Node' ? target['name'] : ''), labels);
    });
  const parts = objectsOf(all['subsets']).flatMap(({ ports, addresses, notReadyAddresses }) =>
    objectsOf(ports).flatMap((port) => [...partsOf(port, addresses, true), ...partsOf(port, notReadyAddresses, false)]),
  );
  return { parts, service: textOf(metadata['name']) };
};

const readSlice: Reader = ({ all, metadata }) => {
  const parts = objectsOf(all['endpoints']).flatMap((one) => {
    const [target, { ready, serving, terminating }] = [objectOf(one['targetRef']), objectOf(one['conditions'])];
    const topology = 'endpointslice_endpoint_topology_';
    const common = {
      ...meta('endpointslice_address_', { target_kind: target['kind'], target_name: target['name'] }),
      ...meta('endpointslice_endpoint_', { hostname: one['hostname'], node_name: one['nodeName'], zone: one['zone'] }),
      ...meta('endpointslice_endpoint_conditions_', { ready, serving, terminating }),
      ...withPresence(topology, `${topology}present_`, objectOf(one['deprecatedTopology'])),
    };
    const node = target['kind'] === 'Node' ? target['name'] : one['nodeName'];
    return objectsOf(all['ports']).flatMap((port) => {
      const labels = meta('endpointslice_', {
        ...{ port: port['port'], port_name: port['name'] },
        ...{ port_protocol: port['protocol'], port_app_protocol: port['appProtocol'] },
      });
      return listOf(one['addresses']).map((ip) => endpoint(ip, port, target, node, { ...common, ...labels }));
    });
  });
  const [family, service] = [all['addressType'], objectOf(metadata['labels'])['kubernetes.io/service-name']];
  const labels = meta('endpointslice_', { address_type: family });
  return { parts, labels, family: textOf(family), service: textOf(service) };
};

const readIngress: Reader = ({ spec }) => {
  const secured = objectsOf(spec['tls']).flatMap(({ hosts }) => listOf(hosts));
  const parts = objectsOf(spec['rules']).flatMap((rule) => {
    const host = textOf(rule['host']);
    const scheme = secured.includes(host) || secured.includes(host.replace(/^[^.]*/, '*')) ? 'https' : 'http';
    return (rule['http'] ? objectsOf(objectOf(rule['http'])['paths']) : [{}]).map(({ path }: Json) => ({
      own: { __address__: host, ...meta('ingress_', { scheme, host, path: path || '/' }) },
    }));
  });
  return { parts, labels: meta('ingress_', { class_name: spec['ingressClassName'] }) };
};

const READERS: Readonly<Partial<Record<Kind, Reader>>> = {
  ...{ node: readNode, pod: readPod, service: readService, ingress: readIngress },
  ...{ endpoints: readEndpoints, endpointslice: readSlice },
};

export function readObject(kind: Kind, all: Json): KubeObject {
  const [metadata, spec, status] = [objectOf(all['metadata']), objectOf(all['spec']), objectOf(all['status'])];
  const [namespace, owner] = [textOf(metadata['namespace']), controllerOf(metadata)];
  const read = READERS[kind]?.({ all, metadata, spec, status });
  const isOwner = kind === 'replicaset' || kind === 'job';
  return {
    ...{ parts: [], ...read, namespace, owner: { kind: textOf(owner['kind']), name: textOf(owner['name']) } },
    labels: isOwner ? {} : { ...metadataLabels(kind, metadata), ...read?.labels },
  };
}
