// Joins the objects of a role with their pods, services, nodes and namespaces, and so makes its targets.
//
// Invariant: a target stays the same array for as long as the objects behind it stay the same, so it is relabelled only once.
import { describeError } from '../../base/errors.ts';
import { withinSize } from '../scrape-targets/target-size.ts';
import type { FoundTarget, TargetLabels } from '../scrape-targets/target-state.ts';
import { mapped, type Work } from '../../base/work.ts';
import { type Kind, keyOf, type KubeObject, META, meta } from './objects.ts';
import type { KubernetesSettings } from './settings.ts';

type Find = (kind: Kind, key: string) => KubeObject | undefined;

/** Units of work (core/base/work.ts) to join one target. */
const PART_UNITS = 200;

/** Returns the kinds of objects that a source must watch. */
export function kindsOf({ role, attached }: KubernetesSettings): Kind[] {
  const isEndpoints = role === 'endpoints' || role === 'endpointslice';
  const kinds: Kind[] = isEndpoints ? [role, 'service', 'pod'] : [role];
  if (role !== 'node' && attached.includes('namespace')) kinds.push('namespace');
  if (!kinds.includes('pod')) return kinds;
  if (attached.includes('node')) kinds.push('node');
  if (attached.includes('deployment')) kinds.push('replicaset');
  if (attached.includes('cronjob')) kinds.push('job');
  return kinds;
}

function podLabels({ attached }: KubernetesSettings, { labels, owner, namespace }: KubeObject, find: Find) {
  const ownerOfOwner = (kind: Kind, wanted: string) => {
    const outer = owner.kind.toLowerCase() === kind ? find(kind, keyOf(namespace, owner.name))?.owner : undefined;
    return outer?.kind === wanted ? outer.name : '';
  };
  const names = {
    deployment_name: ownerOfOwner('replicaset', 'Deployment'),
    cronjob_name: ownerOfOwner('job', 'CronJob'),
    job_name: owner.kind === 'Job' && attached.includes('job') ? owner.name : '',
  };
  return Object.values(names).some((name) => name !== '') ? [labels, meta('pod_', names)] : [labels];
}

const hasAddress = ({ labels }: KubeObject): boolean => labels[`${META}pod_ip`] !== '';

function endpointTargets(settings: KubernetesSettings, object: KubeObject, find: Find): TargetLabels[][] {
  const service = find('service', keyOf(object.namespace, object.service));
  // The slice of the second family would repeat the pods of the first.
  if (service?.family && object.family && service.family !== object.family) return [];
  const common = [object.labels, service?.labels ?? {}];
  const servedPorts = new Map<KubeObject, Set<string | undefined>>();
  const targets = object.parts.map(({ own, port, protocol, pod: podKey = '', node }) => {
    const [pod, layers] = [find('pod', podKey), [...common, own, find('node', keyOf('', node))?.labels ?? {}]];
    if (pod === undefined) return layers;
    servedPorts.set(pod, (servedPorts.get(pod) ?? new Set()).add(port));
    layers.push(...podLabels(settings, pod, find));
    const container = pod.parts.findLast((part) => part.port === port)?.shared;
    return container ? [...layers, container, meta('pod_container_', { port_protocol: protocol })] : layers;
  });
  // The other ports of these pods are targets, too.
  for (const [pod, served] of servedPorts)
    for (const { own, shared = {}, port } of hasAddress(pod) ? pod.parts : [])
      if (port !== undefined && !served.has(port))
        targets.push([...common, { __address__: own['__address__'] ?? '' }, shared, ...podLabels(settings, pod, find)]);
  return targets;
}

function targetsOfObject(settings: KubernetesSettings, object: KubeObject, find: Find): TargetLabels[][] {
  if (object.service !== undefined) return endpointTargets(settings, object, find);
  if (settings.role !== 'pod') return object.parts.map(({ own }) => [object.labels, own]);
  const node = find('node', keyOf('', object.node));
  // A selector for nodes also selects their pods.
  if (!hasAddress(object) || (node === undefined && settings.attached.includes('node'))) return [];
  const common = [...podLabels(settings, object, find), ...(node ? [node.labels] : [])];
  return object.parts.map(({ own, shared = {} }) => [...common, own, shared]);
}

interface Joined {
  readonly targets: FoundTarget[];
  /** The reason why an object is left out, or ''. */
  readonly problem: string;
}

/** Returns a function that makes all targets. @param watched the objects of each kind in `kindsOf`, by their keys. */
export function createTargetJoin(settings: KubernetesSettings) {
  type Used = readonly [kind: Kind, key: string, found: KubeObject | undefined];
  const joined = new WeakMap<KubeObject, Joined & { readonly used: readonly Used[] }>();

  return function* (watched: ReadonlyMap<Kind, ReadonlyMap<string, KubeObject>>): Work<Joined> {
    function join(objectKey: string, object: KubeObject): Joined {
      const known = joined.get(object);
      if (known?.used.every(([kind, key, found]) => watched.get(kind)?.get(key) === found)) return known;
      const used: Used[] = [];
      const find: Find = (kind, key) => {
        const found = watched.get(kind)?.get(key);
        if (watched.has(kind)) used.push([kind, key, found]);
        return found;
      };
      const { namespace } = object;
      const common = { [`${META}namespace`]: namespace, ...find('namespace', keyOf('', namespace))?.labels };
      const targets = targetsOfObject(settings, object, find).map((layers) => layers.concat(common));
      let result: Joined;
      try {
        result = { targets: withinSize(targets), problem: '' };
      } catch (error) {
        const name = objectKey.replace(/^\//, '');
        result = { targets: [], problem: `the ${settings.role} ${name} is left out: ${describeError(error)}` };
      }
      joined.set(object, { used, ...result });
      return result;
    }
    const objects = [...(watched.get(settings.role) ?? [])];
    const cost = ([, { parts }]: (typeof objects)[number]) => PART_UNITS * (1 + parts.length);
    const all = yield* mapped(objects, cost, ([key, object]) => join(key, object));
    return {
      targets: all.flatMap(({ targets }) => targets),
      problem: all.find(({ problem }) => problem !== '')?.problem ?? '',
    };
  };
}
