// Processes that a run starts beside its own cluster: brokers that join it, and a dashboard for viewers. The cluster's own dashboard carries out
// the faults, so steps with the target `dashboard` hit the additional one instead.
import { join } from 'node:path';
import { createSupervisor, type Fault, type Supervisor } from '../../../src/actors/base/processes/supervisor.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import { readIdentity } from '../../../src/actors/base/stores/identity.ts';
import { createChildProcesses } from '../../../src/actors/transports/host/child-processes.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { eventually } from '../run/waiting.ts';

export interface OwnProcesses {
  /** Resolves when the process is ready. @throws VedetteError UNAVAILABLE if it does not start. */
  start(name: string, args: readonly string[]): Promise<void>;
  has(name: string): boolean;
  /** @returns false if the process is unknown, starting or stopping. */
  inject(name: string, fault: Fault): boolean;
  isDown(name: string): boolean;
  stop(): Promise<void>;
}

const READY_MS: Millis = 60_000;

/** @param program the module that runs `vedette`. @param directory for the data of brokers, and logs. */
export function createOwnProcesses(program: string, directory: string, clock: Clock): OwnProcesses {
  const supervisors = new Map<string, Supervisor>();
  const processes = createChildProcesses(program, join(directory, 'logs'), () => null);
  const pidOf = (name: string) => supervisors.get(name)?.children[0]?.pid ?? null;
  return {
    async start(name, args) {
      const supervisor = createSupervisor({
        specs: [{ name, args }],
        hasLeft: () => readIdentity(createNodeDisk(), join(directory, name))?.removed === true,
        processes,
        clock,
        random: createRandom(name),
        inspector: createInspector({ clock }),
      });
      supervisors.set(name, supervisor);
      let refusal = '';
      supervisor.failed.subscribe(({ message }) => (refusal = message));
      await eventually(clock, READY_MS, () => refusal !== '' || supervisor.allReady);
      if (!supervisor.allReady)
        throw new VedetteError('UNAVAILABLE', `${name} did not start: ${refusal || 'it was not ready after a minute'}`);
    },
    has: (name) => supervisors.has(name),
    inject: (name, fault) => supervisors.get(name)?.inject(name, fault) ?? false,
    isDown: (name) => pidOf(name) === null,
    stop: async () =>
      void (await Promise.all([...supervisors.values()].map((one) => new Promise<void>((done) => one.stop(done))))),
  };
}
