// The services of all hosts, with their dismissals and alerts.
import { createMemo } from 'solid-js';
import { isSameJson } from '../../../../src/core/base/collections.ts';
import { type Covered, coverageOf } from '../../../../src/core/host/services/coverage.ts';
import { request } from '../../parts/api.ts';
import { createPolled } from '../../parts/polled.ts';
import { activeAlerts } from '../../store/alerts.ts';
import type { Fleet } from '../../store/fleet.ts';

const EVERY_MS = 10_000;

export type CoverageData = ReturnType<typeof createCoverage>;

/** If the dismissals cannot be read, nothing counts as dismissed. */
export function createCoverage(fleet: Fleet) {
  const stored = createPolled(
    () => request('GET /api/v1/services/dismissals'),
    () => EVERY_MS,
  );
  // Each answer is a new object, and a large fleet takes long to go through.
  const dismissals = createMemo(() => stored.answer()?.dismissals ?? [], [], {
    equals: isSameJson,
  });
  return {
    services: createMemo(() => coverageOf(fleet.hosts, dismissals(), activeAlerts())),
    isLoading: (): boolean => stored.loadedMs() === null && stored.error() === null,
    /** Why the list is incomplete; '' if it is not. */
    lacking: (): string => ((list = fleet.list()) => ('reason' in list ? list.reason : ''))(),
    async dismiss(chosen: readonly Covered[], dismissed: boolean): Promise<void> {
      const services = chosen.map(({ host, name, port }) => ({ host, name, port }));
      await request('POST /api/v1/services/dismissals', { body: { services, dismissed } });
      await stored.load();
    },
  };
}
