// The flag --kubernetes-node. The code for it is loaded on demand, because most agents have none.
import type { ReporterPorts } from '../../../actors/agent/link/broker-link.ts';
import type { OwnNode } from '../../../actors/agent/watch/kubernetes/own-node.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Flag, Values } from '../../common/flags.ts';

export const kubernetesNodeFlag: Flag = {
  value: 'NAME',
  help: "this host's node in Kubernetes; if that leaves its cluster on purpose, host-offline does not fire",
};

/** Returns a function that begins to follow the node; null without the flag. @throws VedetteError INVALID_ARGUMENT */
export async function ownNodeOf(values: Values): Promise<((ports: ReporterPorts) => OwnNode) | null> {
  const name = values.optional('kubernetes-node');
  if (name === undefined) return null;
  if (!/^[a-z\d.-]{1,253}$/.test(name))
    throw invalidArgument(
      'kubernetes-node',
      `--kubernetes-node must be a name that "kubectl get nodes" prints, not ${JSON.stringify(name)}`,
    );
  const { watchOwnNode } = await import('../../../actors/agent/watch/kubernetes/own-node.ts');
  const { fetchPage } = await import('../../../actors/transports/fetch-page.ts');
  const { nodeConfigFiles: files } = await import('../../../actors/transports/scrape-world.ts');
  return (ports) => watchOwnNode(name, { ...ports, files, fetchPage, environment: process.env });
}
