// The services that have charts on the page of a host. The charts themselves are loaded on demand.
import { CHARTED } from '../../../../../gen/services/charted.ts';

export { SERVICES } from '../../../../../src/core/host/services/catalog.ts';

const SHOWN: ReadonlySet<string> = new Set(Object.values(CHARTED).flat());

/** True if the tab "Services" shows the metric. A prefix would not tell: the API server of Kubernetes has `etcd_*`, too. */
export const isOfService = (metric: string): boolean => SHOWN.has(metric);
