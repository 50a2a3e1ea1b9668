// The router for tests that run the evaluator of alerts without a broker.
import type { Evidence } from '../../src/actors/alerts/judge/evidence.ts';
import { createRouter, type Router } from '../../src/actors/alerts/judge/routing-fields.ts';
import { createAlertLog } from '../../src/core/alerts/alert-log.ts';
import { createDispatch } from '../../src/core/alerts/send/dispatch.ts';
import type { Silence } from '../../src/core/alerts/send/silence.ts';
import type { Clock } from '../../src/streams/time/clock.ts';

export function routerWithoutReceivers(clock: Clock, silences: readonly Silence[] = []): Router {
  const dispatch = createDispatch({
    alerts: createAlertLog(),
    rules: new Map(),
    receivers: new Map(),
    silences: new Map(silences.map((silence, at) => [String(at), silence])),
    versionOf: () => 0,
    now: clock.now(),
  });
  return createRouter(dispatch, { labelsOf: () => undefined });
}

/** For an evaluator whose readings do not come from stored samples. */
export const NO_SAMPLES: Evidence = { appliesTo: () => false, async *confirm() {} };
