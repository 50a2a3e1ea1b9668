// VictoriaMetrics as the peer of `bench agents`. Each host has a TLS connection, and sends each row as one request of remote write.
import { readFileSync } from 'node:fs';
import { connect, createSecureContext, type SecureContext } from 'node:tls';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { promqlLabel, promqlName } from '../../src/core/data/prometheus/names.ts';
import type { Millis } from '../../src/core/base/ids.ts';
import type { Clock } from '../../src/streams/time/clock.ts';
import { programOf } from '../peers/programs.ts';
import { createRequest, fillRequest, type Request } from '../peers/remote-write.ts';
import type { Peer } from '../peers/time-series.ts';
import { listening, start, stop } from '../support/children.ts';
import type { BenchHost } from './hosts.ts';
import type { Tally, Target } from './target.ts';
import { freePorts, type Tls } from './tls.ts';

export async function startVictoria(
  peer: Peer,
  directory: string,
  tls: Tls,
  options: { readonly port?: number; readonly more?: readonly string[] } = {},
): Promise<Target> {
  const port = options.port ?? (await freePorts(1))[0] ?? 0;
  const flags = [
    ...peer.flags(`${directory}/victoria`, `127.0.0.1:${port}`),
    ...['-tls', `-tlsCertFile=${tls.directory}/broker.crt`, `-tlsKeyFile=${tls.directory}/broker.key`],
    // By default it closes each connection after two minutes.
    '-http.connTimeout=24h',
    ...(options.more ?? []),
  ];
  const boot = () => start(programOf(peer.name), flags, `${directory}/victoria.log`);
  const processes = [boot()];
  await listening(port);
  const context = createSecureContext({ ca: readFileSync(`${tls.directory}/ca.crt`) });
  return {
    processes,
    connect: (host, clock, tally) => startSender(host, clock, tally, port, context),
    counts: async () => null,
    async missing({ ackedSamples }) {
      const stored = Number(new RegExp(`^${peer.counter} (\\d+)`, 'm').exec(await tls.ask(port, '/metrics'))?.[1]);
      return stored >= ackedSamples ? '' : `it has ${stored} of ${ackedSamples} samples`;
    },
    stop: async () => void (await Promise.all(processes.map((child) => stop(child)))),
    startAgain: () => void processes.splice(0, 1, boot()),
  };
}

type Label = readonly [name: string, value: string];

/** Hosts share most of their series, and translating the names each time would slow the generator. */
const translated = new WeakMap<SeriesDefinition, readonly Label[]>();

/** The names are those that the series has in vedette's PromQL. */
function labelsOf(series: SeriesDefinition): readonly Label[] {
  const labels = translated.get(series) ?? [
    ['__name__', promqlName(series)],
    ...Object.entries(series.labels).map(([name, value]): Label => [promqlLabel(name), value]),
  ];
  translated.set(series, labels);
  return labels;
}

export function requestOf(host: BenchHost, series: readonly SeriesDefinition[], rows: number): Request {
  return createRequest(
    series.map((one) => [...labelsOf(one), ['instance', host.id]]),
    rows,
  );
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
    if (known?.series !== series) known = { series, request: requestOf(host, series, 1) };
    const body = fillRequest(known.request, [timestamp], [{ values }]);
    const head = `POST /api/v1/write HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Encoding: snappy\r\nContent-Length: ${body.length}\r\n\r\n`;
    socket.write(Buffer.concat([Buffer.from(head), body]));
    unanswered.push(timestamp);
    tally.sampledRows++;
    sendAt(timestamp + host.intervalMs);
  }

  const sendAt = (timestamp: Millis) => void clock.after(timestamp - clock.now(), () => send(timestamp));
  sendAt(Math.ceil(clock.now() / host.intervalMs) * host.intervalMs);
  return { stop: () => void socket.destroy() };
}
