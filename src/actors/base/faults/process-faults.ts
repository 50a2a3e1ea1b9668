// The faults of one real broker that was started with --allow-faults. Wraps its connections, disk, clock and memory, and receives faults over HTTP.
//
//   scenario ──PUT /api/v1/faults/{name}──▶ links, disk, clock and memory of this broker     DELETE heals, and returns the number of affected operations
//
// Every fault has a duration, so it ends even if the program that started it has died.
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { type ClockView, createClockView } from '../../../streams/time/clock-view.ts';
import type { Random } from '../../../streams/random.ts';
import type { Wire } from '../../../streams/wire.ts';
import type { Route } from '../api/http-route.ts';
import type { MonitorClient } from '../api/monitor-client.ts';
import type { Disk } from '../stores/disk/disk.ts';
import { createDiskFaults } from './disk-faults.ts';
import { faultyClient } from './faulty-client.ts';
import { faultyWire } from './faulty-wire.ts';
import { createLinkFaults, type ActiveFault, injectOnLinks } from './link-faults.ts';
import { createMemoryFaults } from './memory-faults.ts';
import { route } from '../api/route.ts';
import type { Json } from '../api/table/json.ts';

export interface ProcessFaults {
  readonly clock: ClockView;
  readonly disk: Disk;
  readonly freeMemory: () => number;
  readonly routes: readonly Route[];
  /** Adds the faults to connections that this process opens. */
  wrapDial<In, Out>(dial: (address: string) => Wire<In, Out>): (address: string) => Wire<In, Out>;
  wrapClients(get: (address: string) => MonitorClient): (address: string) => MonitorClient;
}

/** @param die ends the process at once, like a loss of power. */
export function createProcessFaults(ports: {
  readonly address: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly freeMemory: () => number;
  readonly die: () => void;
  readonly say: (message: string) => void;
}): ProcessFaults {
  const { address, say } = ports;
  const clock = createClockView(ports.clock, { leaps: true, wholeMs: true });
  const links = createLinkFaults(clock, ports.random.fork('links'));
  const disks = createDiskFaults();
  const memory = createMemoryFaults();
  const active = new Map<string, { readonly fault: ActiveFault; readonly timer: Timer }>();

  function begin(body: Json<'BrokerFault'>): ActiveFault {
    if ('disk' in body) return disks.inject(body.disk);
    if ('clock' in body) return setClock(body.clock);
    if ('memoryBytes' in body) return memory.inject(body.memoryBytes);
    return injectOnLinks(links, body);
  }

  function setClock({ skewMs, jumpMs, drift }: { skewMs: Millis; jumpMs: Millis; drift: number }): ActiveFault {
    clock.jump(skewMs + jumpMs);
    if (drift !== 0) clock.drift(drift * 1e6);
    return {
      touched: 1,
      lift() {
        clock.jump(-skewMs);
        if (drift !== 0) clock.drift(0);
      },
    };
  }

  function end(name: string): ActiveFault | null {
    const found = active.get(name);
    if (found === undefined) return null;
    active.delete(name);
    found.timer.cancel();
    found.fault.lift();
    say(`the fault ${name} is healed`);
    return found.fault;
  }

  return {
    clock,
    disk: disks.wrap(ports.disk, clock, ports.die),
    freeMemory: memory.wrap(ports.freeMemory),
    wrapDial: (dial) => (to) => faultyWire(links, [address, to], dial(to)),
    wrapClients: (get) => (to) => faultyClient(links, clock, address, get(to)),
    routes: [
      route('GET /api/v1/faults', () => ({
        faults: [...active.keys()],
        touched: Object.fromEntries([...active].map(([name, { fault }]) => [name, fault.touched])),
      })),
      route('PUT /api/v1/faults/{name}', ({ params: { name }, body }) => {
        end(name);
        const fault = begin(body);
        // Uses the real clock, because a fault of the broker's clock must not change its own duration.
        const timer = ports.clock.after(body.forMs, () => void end(name));
        active.set(name, { fault, timer });
        say(`the fault ${name} begins: ${JSON.stringify(body)}`);
        return { name };
      }),
      route('DELETE /api/v1/faults/{name}', ({ params: { name } }) => {
        const fault = end(name);
        if (fault === null) throw new VedetteError('NOT_FOUND', `there is no fault ${JSON.stringify(name)}`);
        return { name, touched: fault.touched };
      }),
    ],
  };
}
