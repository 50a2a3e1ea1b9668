// The services of all hosts, with their dismissals and alerts.
import { createMemo } from 'solid-js';
import { type Covered, coverageOf } from '../../../../src/core/host/services/coverage.ts';
import { combine, lastValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { request } from '../../parts/api.ts';
import { activeAlerts, alertsAnswer } from '../../store/alerts.ts';
import type { Fleet } from '../../store/fleet.ts';

const EVERY_MS = 10_000;

export type CoverageData = ReturnType<typeof createCoverage>;

/** If the dismissals cannot be read, nothing counts as dismissed. */
export function createCoverage(fleet: Fleet) {
  const stored = createRouteAnswer('GET /api/v1/services/dismissals', { everyMs: EVERY_MS });
  const dismissals = createMemo(() => lastValue(stored())?.dismissals);
  return {
    services: createMemo(() => coverageOf(fleet.hosts, dismissals() ?? [], activeAlerts())),
    /** Has the state of `services`. */
    answer: () => combine({ hosts: fleet.list(), dismissals: stored(), alerts: alertsAnswer() }),
    isLoading: (): boolean => stored().state === 'loading',
    async dismiss(chosen: readonly Covered[], dismissed: boolean): Promise<void> {
      const services = chosen.map(({ host, name, port }) => ({ host, name, port }));
      await request('POST /api/v1/services/dismissals', { body: { services, dismissed } });
    },
  };
}
