// Limits of an agent's requests to the API server of Kubernetes.

export const kubernetes = {
  /** The objects in one page of a list, and the time for that page. */
  pageObjects: 200,
  listMs: 60_000,
  /** The objects of one kind, such as pods, that one discovery of targets watches. With more, it fails. */
  objectsMax: 200_000,
  /** The server ends each watch after `watchMs`, before load balancers close a quiet connection. One that lasts `graceMs` longer is dead. */
  watchMs: 50_000,
  graceMs: 10_000,
  /** The pause after a failure. It doubles with each further one. */
  pauseMs: 1_000,
  pauseMaxMs: 15_000,
  /** Changes are gathered for this time before the targets follow them. */
  gatherMs: 1_000,
  /** The endpoints of one ServiceMonitor or PodMonitor, and of all together. The page Targets names those that are left out. */
  endpointsMax: 100,
  monitorJobsMax: 5_000,
  /** The Secrets and ConfigMaps that all monitors name. Each has a connection of its own. */
  secretsMax: 500,
  /** A node keeps its targets for this time after its agent's pod has gone, so that an upgrade moves none. */
  agentGoneMs: 120_000,
  /** `vedette alerts follow` compares the stored rules with their objects after each change, and after this time. */
  rulesCompareMs: 60_000,
} as const;
