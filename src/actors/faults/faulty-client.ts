// A MonitorClient over a link that may have faults.
import { VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import type { ClockView } from '../../streams/clock-view.ts';
import type { CallOptions, MonitorClient } from '../api/monitor-client.ts';
import { faultySource, faultyWire } from './faulty-wire.ts';
import type { LinkFaults } from './link-faults.ts';

const DEADLINE_MS: Millis = 5_000;

/** @param from the name or address of the caller. */
export function faultyClient(links: LinkFaults, clock: ClockView, from: string, client: MonitorClient): MonitorClient {
  const ends = [from, client.address] as const;
  const enter = (run: () => void) => clock.enter(run);

  function call<T>(ask: () => Promise<T>, { deadlineMs = DEADLINE_MS }: CallOptions = {}): Promise<T> {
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
    address: client.address,
    reportMetrics: () => faultyWire(links, ends, client.reportMetrics(), enter),
    write: (request, options) => call(() => client.write(request, options), options),
    getMetrics: (request, options) => call(() => client.getMetrics(request, options), options),
    aggregate: (request, options) => call(() => client.aggregate(request, options), options),
    topK: (request, options) => call(() => client.topK(request, options), options),
    explain: (request, options) => call(() => client.explain(request, options), options),
    prometheus: (request, options) => call(() => client.prometheus(request, options), options),
    reduce: (request, options) => call(() => client.reduce(request, options), options),
    select: (request, options) => call(() => client.select(request, options), options),
    compare: (request, options) => call(() => client.compare(request, options), options),
    readHistory: (request, options) => call(() => client.readHistory(request, options), options),
    syncChecks: (request, options) => call(() => client.syncChecks(request, options), options),
    readVotes: (request, options) => call(() => client.readVotes(request, options), options),
    syncTargets: (request, options) => call(() => client.syncTargets(request, options), options),
    sendLogLines: (request, options) => call(() => client.sendLogLines(request, options), options),
    listHosts: (request, options) => call(() => client.listHosts(request, options), options),
    listBrokers: (options) => call(() => client.listBrokers(options), options),
    subscribe: (request, options) => faultySource(links, ends, () => client.subscribe(request, options), enter),
    close: () => client.close(),
  };
}
