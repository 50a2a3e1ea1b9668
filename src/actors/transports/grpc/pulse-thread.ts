// The thread of pulses.ts. It writes gRPC's frames itself, because grpc-js would cost each broker tens of megabytes a second time.
import { type ClientHttp2Stream, connect } from 'node:http2';
import { isIP } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { toUrl } from '../../../core/base/net/url.ts';
import type { PulseSettings, PulseTargets } from './pulses.ts';

const { path, frame } = workerData as PulseSettings;
/** A peer that has not read so many pulses gets a new connection. */
const UNREAD_MAX = 100;

const streams = new Map<string, ClientHttp2Stream>();
/** 0 until the first targets arrive. */
let intervalMs = 0;

function open(address: string, tls: PulseTargets['tls']): ClientHttp2Stream {
  const url = toUrl(`${tls === null ? 'http' : 'https'}://${address}`);
  const servername = isIP(url.hostname.replace(/^\[|\]$/g, '')) === 0 ? url.hostname : 'vedette';
  // A pulse has only this broker's id, and nothing is read. So any certificate of the cluster's authority will do.
  const session = connect(url, tls === null ? {} : { ...tls, servername, checkServerIdentity: () => undefined });
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  function end(): void {
    if (streams.get(address) === stream) streams.delete(address);
    session.destroy();
  }
  session.on('error', end).on('goaway', end);
  // A broker answers only to end the call.
  return stream.on('error', end).on('response', end).on('close', end);
}

parentPort?.on('message', ({ addresses, everyMs, tls }: PulseTargets) => {
  for (const [address, stream] of streams) if (!addresses.includes(address)) stream.destroy();
  for (const address of addresses) if (!streams.has(address)) streams.set(address, open(address, tls));
  if (intervalMs === 0) setTimeout(pulse, everyMs);
  intervalMs = everyMs;
});

function pulse(): void {
  // The pulses of all brokers leave together, so that a receiver wakes once for them.
  setTimeout(pulse, intervalMs + 1 - (Date.now() % intervalMs));
  for (const stream of streams.values())
    if (stream.writableLength > UNREAD_MAX * frame.length) stream.destroy();
    else if (!stream.pending) stream.write(frame);
}
