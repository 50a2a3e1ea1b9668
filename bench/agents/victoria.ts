// VictoriaMetrics as the peer of `bench agents`. Each host has a TLS connection, and sends each row as one request of remote write.
import { readFileSync } from 'node:fs';
import { connect, createSecureContext, type SecureContext } from 'node:tls';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { createRequest, fillRequest, type Request } from '../peers/remote-write.ts';
import type { Peer } from '../peers/time-series.ts';
import { listening, start, stop } from '../support/children.ts';
import type { BenchHost } from './hosts.ts';
import { INTERVAL_MS, type Tally, type Target } from './target.ts';
import { freePorts, type Tls } from './tls.ts';

export async function startVictoria(peer: Peer, directory: string, tls: Tls): Promise<Target> {
  const [port = 0] = await freePorts(1);
  const flags = [
    ...peer.flags(`${directory}/victoria`, `127.0.0.1:${port}`),
    ...['-tls', `-tlsCertFile=${tls.directory}/broker.crt`, `-tlsKeyFile=${tls.directory}/broker.key`],
    // By default it closes each connection after two minutes.
    '-http.connTimeout=24h',
  ];
  const child = start(peer.program, flags, `${directory}/victoria.log`);
  await listening(port);
  const context = createSecureContext({ ca: readFileSync(`${tls.directory}/ca.crt`) });
  return {
    processes: [child],
    connect: (host, clock, tally) => startSender(host, clock, tally, port, context),
    counts: async () => null,
    async missing({ ackedSamples }) {
      const stored = Number(new RegExp(`^${peer.counter} (\\d+)`, 'm').exec(await tls.ask(port, '/metrics'))?.[1]);
      return stored >= ackedSamples ? '' : `it has ${stored} of ${ackedSamples} samples`;
    },
    stop: () => stop(child),
  };
}

const plain = (name: string): string => name.replaceAll('.', '_');

function requestOf(host: BenchHost, series: readonly SeriesDefinition[]): Request {
  const labelSets = series.map(({ metric, labels }) =>
    Object.entries({ __name__: plain(metric), ...labels, instance: host.id }).map(
      ([name, value]) => [plain(name), value] as const,
    ),
  );
  return createRequest(labelSets, 1);
}

/** Writes HTTP itself, because the client of Node.js would need more of the processor than the server. */
function startSender(host: BenchHost, clock: Clock, tally: Tally, port: number, secureContext: SecureContext) {
  const socket = connect({ host: '127.0.0.1', port, secureContext }).setNoDelay().setEncoding('latin1');
  const unanswered: Millis[] = [];
  let known: { readonly series: readonly SeriesDefinition[]; readonly request: Request } | null = null;
  // The rows of a broken connection, or of a refused request, stay unacknowledged, and the run fails.
  socket.on('error', () => {});
  socket.once('secureConnect', () => tally.connected++);
  socket.on('data', (answers: string) => {
    for (const _ of answers.matchAll(/^HTTP\/1\.1 204/gm)) tally.acked(host, unanswered.shift() ?? 0, clock.now());
  });

  function send(timestamp: Millis): void {
    if (!tally.isSampling) return;
    const { series, values } = host.collect(timestamp);
    if (known?.series !== series) known = { series, request: requestOf(host, series) };
    const body = fillRequest(known.request, [timestamp], [{ values }]);
    const head = `POST /api/v1/write HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Encoding: snappy\r\nContent-Length: ${body.length}\r\n\r\n`;
    socket.write(Buffer.concat([Buffer.from(head), body]));
    unanswered.push(timestamp);
    tally.sampledRows++;
    sendAt(timestamp + INTERVAL_MS);
  }

  const sendAt = (timestamp: Millis) => void clock.after(timestamp - clock.now(), () => send(timestamp));
  sendAt(Math.ceil(clock.now() / INTERVAL_MS) * INTERVAL_MS);
  return { stop: () => void socket.destroy() };
}
