// Serves one page of metrics, as an exporter does. It has no login, and answers to any host name, because a prometheus.yml may use any.
import { createServer } from 'node:http';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { serveRequests } from './http-boundary.ts';

const RETRY_MS: Millis = 5_000;
const CONNECTIONS_MAX = 100;
/** Prometheus keeps its connection open between scrapes. */
const IDLE_MS: Millis = 5 * 60_000;

export interface PagePorts {
  /** host:port */
  readonly address: string;
  readonly read: () => Promise<string>;
  readonly clock: Clock;
  /** Takes the reason why it cannot listen, or ''. */
  readonly report: (problem: string) => void;
}

/** It waits for a port that is in use, so it takes over when the exporter that has it stops. */
export function servePage({ address, read, clock, report }: PagePorts): { stop(): void } {
  /** Requests that arrive during a reading share it. */
  let reading: Promise<string> | null = null;
  let retry: Timer | null = null;
  const server = serveRequests(createServer({ keepAliveTimeout: IDLE_MS }), (request, response) => {
    const answer = (status: number, text: string) =>
      response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text);
    if (request.url?.split('?')[0] !== '/metrics') return answer(404, 'The metrics are at /metrics.\n');
    reading ??= read().finally(() => (reading = null));
    return reading.then(
      (text) => answer(200, text),
      (error: unknown) => answer(500, `${describeError(error)}\n`),
    );
  });
  const listen = () => server.listen(splitAddress(address));
  server.maxConnections = CONNECTIONS_MAX;
  server.on('listening', () => report(''));
  server.on('error', (error) => {
    report(`${describeError(error)}. The agent keeps trying`);
    if (!server.listening) retry = clock.after(RETRY_MS, listen);
  });
  listen();
  return {
    stop() {
      retry?.cancel();
      server.close();
      server.closeAllConnections();
    },
  };
}
