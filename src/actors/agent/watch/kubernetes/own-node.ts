// Follows the node of `--kubernetes-node`, and says whether it is leaving its cluster on purpose. A machine may go without a signal, so the
// brokers learn that in advance, as a label of the host.
//
// Invariant: only an answer of the API server makes a node leave. A node that the agent has never seen is not deleted: its name may be wrong.
import { LEAVING_LABEL } from '../../../../core/host/kubernetes/leaving.ts';
import { controllerOf, type Kind } from '../../../../core/host/kubernetes/objects.ts';
import type { ServerSettings } from '../../../../core/host/kubernetes/settings.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { type Json, objectOf, objectsOf, textOf } from '../../../../core/base/text/loose-json.ts';
import { readFields } from '../../../../core/host/scrape-targets/config-fields.ts';
import { readHttpSettings } from '../../../../core/host/scrape-targets/http-settings.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import type { ConfigPorts } from '../scrape/config-ports.ts';
import type { HttpPorts } from '../scrape/http-access.ts';
import { watchObjects } from './watch.ts';

export interface OwnNode {
  /** The further labels of the host. */
  labels(): Labels;
  stop(): void;
}

/** Those of cluster-autoscaler, of Karpenter, and of Karpenter before 1.0. A node that is only a candidate has another one. */
const TAINTS = ['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted', 'karpenter.sh/disruption'];

function readNode({ metadata, spec }: Json) {
  const { taints, unschedulable } = objectOf(spec);
  const taint = TAINTS.find((name) => objectsOf(taints).some(({ key }) => key === name));
  const reason = objectOf(metadata)['deletionTimestamp'] ? 'it is being deleted' : taint && `it has the taint ${taint}`;
  return { reason, isCordoned: unschedulable === true };
}

/** True if a drain would evict this pod. */
function isWorkload(pod: Json): boolean {
  const metadata = objectOf(pod['metadata']);
  const isStatic = 'kubernetes.io/config.mirror' in objectOf(metadata['annotations']);
  const isFinished = ['Succeeded', 'Failed'].includes(textOf(objectOf(pod['status'])['phase']));
  return !isStatic && !isFinished && controllerOf(metadata)['kind'] !== 'DaemonSet';
}

/** The API server of `KUBECONFIG`, or else that of this process's pod. */
export function ownServer(environment: HttpPorts['environment']): ServerSettings {
  const http = readFields('', { content: null, lineOf: () => 1 }, [], (none) => readHttpSettings(none, String));
  return { url: '', kubeconfig: environment['KUBECONFIG'] ?? '', http };
}

export function watchOwnNode(name: string, ports: HttpPorts & Pick<ConfigPorts, 'say' | 'warn'>): OwnNode {
  const stopping = new AbortController();
  const server = ownServer(ports.environment);
  const report = createProblemLog('--kubernetes-node', ports);
  const watch = <T>(kind: Kind, field: string, keep: (object: Json) => T) =>
    watchObjects(ports, { server, kind, namespace: '', selector: { label: '', field } }, keep, judge, stopping.signal);
  const [nodes, pods] = [
    watch('node', `metadata.name=${name}`, readNode),
    watch('pod', `spec.nodeName=${name}`, isWorkload),
  ];
  let [wasSeen, reason] = [false, ''];

  function reasonOf(node: ReturnType<typeof readNode> | undefined): string {
    if (node === undefined) return wasSeen ? 'it is deleted' : '';
    const isDrained = pods.objects !== null && ![...pods.objects.values()].includes(true);
    return node.reason ?? (node.isCordoned && isDrained ? 'it is cordoned and drained' : '');
  }

  function judge(): void {
    const [node] = nodes.objects?.values() ?? [];
    wasSeen ||= node !== undefined;
    const unknown = nodes.objects !== null && !wasSeen ? `the cluster has no node ${name}` : '';
    report(nodes.problem || pods.problem || unknown);
    const before = reason;
    reason = reasonOf(node);
    if (reason === before) return;
    ports.say(reason === '' ? `node ${name} stays in its cluster` : `node ${name} is leaving its cluster: ${reason}`);
  }

  return { labels: () => (reason === '' ? {} : { [LEAVING_LABEL]: name }), stop: () => stopping.abort() };
}
