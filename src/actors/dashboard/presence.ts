// An installed dashboard tells the brokers that it runs, and the state of its certificate. They alert when no dashboard does.
import { limits } from '../../core/base/limits.ts';
import type { DashboardReport } from '../../core/features/upkeep/reports.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { fillPath } from '../base/api/http-path.ts';
import type { AskBrokers } from './cluster-routes.ts';

export interface PresencePorts {
  /** The name of this host. */
  readonly name: string;
  readonly report: () => DashboardReport;
  readonly ask: AskBrokers;
  readonly clock: Clock;
}

/** The list of brokers arrives shortly after the start. */
const FIRST_MS = 2_000;

export function reportPresence({ name, report, ask, clock }: PresencePorts): { stop(): void } {
  const path = fillPath('/api/v1/upkeep/dashboards/{name}', { name });
  let timer = clock.after(FIRST_MS, send);
  function send(): void {
    timer = clock.after(limits.upkeep.reportEveryMs, send);
    // The pool logs it if no broker answers, and brokers that lack the format raise no such alert.
    ask('PUT /api/v1/upkeep/dashboards/{name}', path, { method: 'PUT', body: report() }).catch(() => {});
  }
  return { stop: () => timer.cancel() };
}
