// Loads the sections of services when a host turns out to have their series.
import { type Accessor, createMemo, createResource } from 'solid-js';
import { SERVICES } from './service-list.ts';

const isOfService = (metric: string): boolean => SERVICES.some(({ prefix }) => metric.startsWith(prefix));

/** @param metrics those that the page shows nowhere else. */
export function useServices(metrics: Accessor<ReadonlySet<string> | undefined>) {
  const [code] = createResource(
    createMemo(() => [...(metrics() ?? [])].some(isOfService)),
    // After an upgrade of the dashboard, the file may be gone. Then the metrics stay under "Other metrics".
    () => import('./service-sections.tsx').catch(() => undefined),
  );
  const isShown = (metric: string) => (code.loading ? isOfService(metric) : code()?.SHOWN.has(metric));
  return {
    /** Undefined until it is loaded. */
    sections: () => (code.loading ? undefined : code()?.ServiceSections),
    /** The metrics that are not in a section. */
    rest: createMemo(() => new Set([...(metrics() ?? [])].filter((metric) => !isShown(metric)))),
  };
}
