// A broker that has lately lacked the processor gives a silent leader five seconds instead of half of one. Several brokers that start on one
// machine often do. So a live run waits for that to pass, and its report says if it happened again.
import type { NodeStatus } from '../../../src/actors/base/api/admin-service.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { inWords } from '../run/facts.ts';
import type { Report } from '../run/report.ts';
import type { RunOptions } from '../run/run-scenario.ts';
import type { Stage, StageBroker } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import { askJson } from './http.ts';

const EVERY_MS: Millis = 1_000;
const CALM_WITHIN_MS: Millis = limits.slowness.slowForMs + limits.slowness.spanMs;

async function slowOnes(brokers: readonly StageBroker[]): Promise<string[]> {
  const found = brokers.map(async ({ id, http }) => {
    const figures = await askJson<Json<'BrokerFigures'>>(http, '/api/v1/cluster/metrics').catch(() => null);
    return figures?.patienceMs ? [id] : [];
  });
  return (await Promise.all(found)).flat();
}

/** Returns when no broker is slow, or the user interrupts. On a machine that stays busy, it gives up. */
export async function untilCalm(dashboard: string, { tell, interrupted }: RunOptions): Promise<void> {
  const listed = await askJson<{ nodes: NodeStatus[] }>(dashboard, '/api/v1/cluster/nodes').catch(() => null);
  const isCalm = async () => (await slowOnes(listed?.nodes ?? [])).length === 0;
  if (await isCalm()) return;
  tell?.('waiting until the brokers have enough processor time …');
  const clock = createRealClock();
  await Promise.race([eventually(clock, CALM_WITHIN_MS, isCalm, EVERY_MS), ...(interrupted ? [interrupted] : [])]);
  clock.stop();
}

/** Watches until the stage stops. @returns a function that adds a warning to the report, if brokers were slow during its steps. */
export function watchSlowness(stage: Stage): (report: Report) => Report {
  const { clock } = stage;
  const lastSlowAt = new Map<string, Millis>();
  repeat(clock, EVERY_MS, () => {
    void slowOnes(stage.brokers).then((ids) => ids.forEach((id) => lastSlowAt.set(id, clock.now())));
  });
  return (report) => {
    const slow = [...lastSlowAt].flatMap(([id, at]) => (at >= report.startedAt ? [id] : [])).sort();
    if (slow.length === 0) return report;
    const warning =
      `the machine was overloaded: ${slow.join(', ')} lacked processor time. ` +
      `Such a broker waits ${inWords(limits.pacing.patienceMs)} before it replaces a silent leader`;
    return { ...report, warnings: [...report.warnings, warning] };
  };
}
