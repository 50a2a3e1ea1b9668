// The label by which an agent tells the brokers that its node is leaving its cluster on purpose (actors/agent/watch/kubernetes/own-node.ts).

/** Its value is the name of the node. Stored data depends on this name. */
export const LEAVING_LABEL = 'k8s.node.leaving';

export const isLeaving = (host: { readonly labels: Readonly<Record<string, string>> } | undefined): boolean =>
  host?.labels[LEAVING_LABEL] !== undefined;
