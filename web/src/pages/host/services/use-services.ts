// Tells which metrics the tab "Services" draws. It loads the list of them only when a host has series of a service.
import { type Accessor, createMemo, createResource } from 'solid-js';
import { isOfService } from './service-list.ts';

/** Returns those of the metrics that are in no chart of a service. */
export function useUnchartedMetrics(metrics: Accessor<ReadonlySet<string> | undefined>): Accessor<Set<string>> {
  const [code] = createResource(
    createMemo(() => [...(metrics() ?? [])].some(isOfService)),
    // After an upgrade of the dashboard, the file may be gone. Then the metrics stay under "Other metrics".
    () => import('./service-charts.ts').catch(() => undefined),
  );
  const isShown = (metric: string) => (code.loading ? isOfService(metric) : code()?.SHOWN.has(metric));
  return createMemo(() => new Set([...(metrics() ?? [])].filter((metric) => !isShown(metric))));
}
