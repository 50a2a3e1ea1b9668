// A MonitorClient over a link that may have faults.
import { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { ClockView } from '../../../streams/time/clock-view.ts';
import { METHODS } from '../api/grpc-methods.ts';
import { type CallClient, clientOf, type MonitorClient } from '../api/monitor-client.ts';
import { faultySource, faultyWire } from './faulty-wire.ts';
import type { LinkFaults } from './link-faults.ts';

/** @param from the name or address of the caller. */
export function faultyClient(links: LinkFaults, clock: ClockView, from: string, client: MonitorClient): MonitorClient {
  const calls: CallClient = client;
  const ends = [from, client.address] as const;
  const enter = (run: () => void) => clock.enter(run);

  function call<T>(ask: () => Promise<T>, deadlineMs: Millis): Promise<T> {
    return new Promise((resolve, reject) => {
      const settle = (how: () => void) => {
        timer.cancel();
        connection.closed();
        how();
      };
      const timer = clock.after(deadlineMs, () =>
        settle(() => reject(new VedetteError('DEADLINE_EXCEEDED', `${client.address} did not answer in time`))),
      );
      const connection = links.connect(...ends, (error) => settle(() => reject(error)), enter);
      connection.outbound.carry(() =>
        ask().then(
          (answer) => connection.inbound.carry(() => settle(() => resolve(answer)), answer),
          (error: unknown) => connection.inbound.carry(() => settle(() => reject(error))),
        ),
      );
    });
  }

  return {
    ...clientOf((name, request, options) =>
      call(() => calls[name](request, options), options?.deadlineMs ?? METHODS[name].deadlineMs),
    ),
    address: client.address,
    reportMetrics: (reached) => faultyWire(links, ends, client.reportMetrics(reached && (() => enter(reached))), enter),
    subscribe: (request, options) => faultySource(links, ends, () => client.subscribe(request, options), enter),
    close: () => client.close(),
  };
}
