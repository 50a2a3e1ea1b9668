// The checks of a scenario, and their services. Agents run in this process on either stage, so the services are always in memory.
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { boundsOf } from '../../../src/core/features/checks/expect.ts';
import type { Probe } from '../../../src/core/features/checks/probe.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import type { Scenario } from '../format/scenario.ts';
import type { StepOf } from '../format/steps.ts';
import { createMemoryProbe, type MemoryService } from '../world/memory-probes.ts';
import { createSeriesSender } from './sent-series.ts';
import type { Effect, Stage } from './stage.ts';

type Kind = StepOf<'service'>['kind'];

export interface Services {
  /** Null if the scenario has no checks of services. Then its agents run none. */
  readonly probeOf: ((host: string, clock: Clock) => Probe) | null;
  /** @param hosts the agents that see the fault; empty for all. */
  disturb(check: string, kind: Kind, hosts: readonly string[]): Effect;
  /** Begins a step in which a program reports to the brokers itself. */
  report(step: StepOf<'series' | 'job'>): Effect | Promise<Effect>;
}

/** As `JOB_CURL`, the command that users are given, a job repeats its call for five minutes. */
const JOB_TRIES = 300;

/** A scheduled job calls with a failure. If the step has a duration, it then calls with a success. @throws Error if no broker takes a call. */
async function failJob({ brokers, fetchJson, clock }: Stage, { check, forMs }: StepOf<'job'>): Promise<Effect> {
  async function call(code: number): Promise<void> {
    for (let tries = 0; tries < JOB_TRIES; tries++) {
      for (const { http } of brokers) {
        const answer = await fetchJson(http, `/api/v1/checks/${check}/ping/${code}`).catch(() => null);
        if (answer === null || answer.status >= 500) continue;
        if (answer.status < 300) return;
        throw new Error(`the call of ${check} is refused with status ${answer.status}`);
      }
      await sleep(clock, 1_000);
    }
    throw new Error(`no broker takes the call of ${check}`);
  }
  await call(1);
  return { touched: () => 1, heal: () => (forMs === null ? undefined : call(0)) };
}

export function createServices(stage: Stage, { checks, workload }: Scenario): Services {
  const sendSeries = createSeriesSender(stage, workload.everyMs);
  const faults = new Set<{ url: string; kind: Kind; hosts: readonly string[]; touched: number }>();

  const probeOf = (host: string, clock: Clock): Probe =>
    createMemoryProbe(clock, ({ url, expect }): MemoryService => {
      const hit = [...faults].filter((one) => one.url === url && (one.hosts.length === 0 || one.hosts.includes(host)));
      for (const fault of hit) fault.touched++;
      const has = (kind: Kind) => hit.some((fault) => fault.kind === kind);
      return {
        answers: has('unreachable') ? 'never' : has('down') ? 'refusal' : 'yes',
        status: has('error') ? 502 : boundsOf(expect.status[0] ?? 200)[0],
        body: expect.text,
        ...(has('slow') && { phaseMs: 500 }),
        certificateEndMs: (Math.floor(clock.now() / DAY_MS) + (has('expiring') ? 6 : 90)) * DAY_MS,
      };
    });

  return {
    probeOf: Object.values(checks).some((check) => 'url' in check) ? probeOf : null,
    report: (step) => (step.fault === 'job' ? failJob(stage, step) : sendSeries(step)),
    disturb(check, kind, hosts) {
      const { url = '' } = checks[check] as Json<'NewCheck'>;
      const fault = { url: url.trim(), kind, hosts, touched: 0 };
      faults.add(fault);
      return { touched: () => fault.touched, heal: () => void faults.delete(fault) };
    },
  };
}

/** A real cluster has a real agent, which would call the URL of a check. So checks run only on hosts with these labels. */
export const checkerLabels = ({ mode }: Stage) => (mode === 'live' ? { scenario: 'true' } : {});

/** @param atEnd takes the function that deletes a check again. @throws VedetteError if the cluster does not accept a check. */
export async function saveChecks(stage: Stage, { checks }: Scenario, atEnd: (stop: () => void) => void): Promise<void> {
  const { brokers, fetchJson } = stage;
  const http = brokers[0]?.http ?? '';
  for (const [name, written] of Object.entries<Json<'NewCheck'>>(checks)) {
    const check = 'url' in written ? { ...written, from: { ...written.from, ...checkerLabels(stage) } } : written;
    const path = `/api/v1/checks/${name}`;
    // With version 0, nothing of a cluster that is in use is replaced.
    const { status, body } = await fetchJson(http, path, { method: 'PUT', body: { ...check, version: 0 } });
    if (status >= 300)
      throw new VedetteError('FAILED_PRECONDITION', `the check ${name} is refused: ${JSON.stringify(body)}`);
    atEnd(() => void fetchJson(http, path, { method: 'DELETE', body: undefined }).catch(() => {}));
  }
}
