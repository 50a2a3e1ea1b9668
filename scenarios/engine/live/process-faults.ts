// Crashes, stops and freezes the real processes of a run: through the dashboard of `vedette up`, or directly if the run has started them.
import type { Fault } from '../../../src/actors/base/processes/supervisor.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { Effect } from '../run/stage.ts';
import { eventually } from '../run/waiting.ts';
import { askJson } from './http.ts';
import type { OwnCluster } from './own-cluster.ts';

const TIMEOUT_MS: Millis = 10_000;

export function createProcessFaults(clock: Clock, dashboard: string, own: OwnCluster | null) {
  const frozen = new Set<string>();

  /** Crashes, stops, freezes or heals a process. Retries for a while, because this fails while the process is starting. */
  async function signal(id: string, fault: Fault): Promise<boolean> {
    const isDone = await eventually(clock, TIMEOUT_MS, () => {
      if (own?.processes.has(id) === true) return own.processes.inject(id, fault);
      return askJson(dashboard, `/api/v1/faults/${id}`, { method: 'PUT', body: { fault } }).then(
        () => true,
        () => false,
      );
    });
    if (isDone && fault === 'freeze') frozen.add(id);
    else frozen.delete(id);
    return isDone;
  }

  /** @param whileDown is called for each process that was hit, and returns whether the fault had an effect on it. */
  async function applyToProcesses(
    ids: readonly string[],
    how: 'crash' | 'halt' | 'freeze',
    whileDown: (id: string) => boolean = () => true,
  ): Promise<Effect> {
    const done = await Promise.all(ids.map(async (id) => (how === 'freeze' && frozen.has(id)) || signal(id, how)));
    const hit = ids.filter((_, at) => done[at]);
    if (how !== 'freeze') await untilDown(hit);
    const touched = hit.filter(whileDown).length;
    return {
      touched: () => touched,
      async heal() {
        const healed = await Promise.all(hit.map((id) => signal(id, 'heal')));
        const left = hit.filter((_, at) => !healed[at]);
        if (left.length > 0) throw new Error(`${left.join(', ')} did not start again`);
      },
    };
  }

  /** Waits until these processes have ended. A failed request is repeated, because an error here would leave the brokers down. */
  const untilDown = (ids: readonly string[]): Promise<boolean> =>
    eventually(clock, TIMEOUT_MS, () =>
      askJson<{ brokers: { id: string; pid: number | null }[] }>(dashboard, '/api/v1/faults').then(
        ({ brokers: processes }) =>
          ids.every((id) =>
            own?.processes.has(id) === true
              ? own.processes.isDown(id)
              : processes.every((broker) => broker.id !== id || broker.pid === null),
          ),
        () => false,
      ),
    );

  /**
   * A killed process closes its connections. So it stays frozen while the power is off, and is killed only when that ends.
   * @param died is called for each process that was hit.
   */
  async function powerOff(ids: readonly string[], died: (id: string) => void): Promise<Effect> {
    const { touched } = await applyToProcesses(ids, 'freeze');
    const hit = ids.filter((id) => frozen.has(id));
    hit.forEach(died);
    return { touched, heal: async () => (await applyToProcesses(hit, 'crash')).heal() };
  }

  return { applyToProcesses, powerOff };
}
