// VictoriaMetrics and Prometheus. Each runs as one process on loopback, and receives samples by remote write.
import { mkdirSync } from 'node:fs';
import { listening, start, stop } from '../support/children.ts';
import type { Batch } from '../support/fleet.ts';
import type { Lane } from '../support/ingest-load.ts';
import { diskUsage, readMetrics, type Store } from '../support/store.ts';
import { type PeerName, programOf } from './programs.ts';
import { createRemoteWriteEncoder } from './remote-write.ts';

/** The number of parallel requests. The benchmark of vedette has as many sessions with brokers. */
const LANES = 3;

export interface Peer {
  readonly name: PeerName;
  readonly flags: (data: string, address: string) => readonly string[];
  /** The name of the store's own metric that counts the stored samples. */
  readonly counter: string;
}

export const VICTORIA_METRICS: Peer = {
  name: 'VictoriaMetrics',
  flags: (data, address) => [`-storageDataPath=${data}`, `-httpListenAddr=${address}`, '-retentionPeriod=1'],
  counter: 'vm_rows_added_to_storage_total',
};

/** With these flags, VictoriaMetrics computes each answer anew, up to its newest samples. */
export const UNCACHED = ['-search.disableCache', '-search.latencyOffset=0s', '-search.maxUniqueTimeseries=1000000'];

export const PROMETHEUS: Peer = {
  name: 'Prometheus',
  flags: (data, address) => [
    '--config.file=/dev/null',
    `--storage.tsdb.path=${data}`,
    `--web.listen-address=${address}`,
    '--web.enable-remote-write-receiver',
  ],
  counter: 'prometheus_tsdb_head_samples_appended_total',
};

export async function startPeer(peer: Peer, directory: string, port: number): Promise<Store> {
  mkdirSync(directory, { recursive: true });
  const data = `${directory}/data`;
  const address = `127.0.0.1:${port}`;
  const child = start(programOf(peer.name), peer.flags(data, address), `${directory}/log`);
  await listening(port);

  return {
    processes: [child],
    copies: 1,
    openLanes(fleet) {
      const encode = createRemoteWriteEncoder(fleet.metrics);
      return Array.from({ length: LANES }, () => openLane(`http://${address}/api/v1/write`, encode));
    },
    async memory() {
      const figure = await readMetrics(`http://${address}/metrics`);
      return [{ resident: figure('process_resident_memory_bytes'), rows: null }];
    },
    async stored() {
      const figure = await readMetrics(`http://${address}/metrics`);
      return new Map([[peer.name, figure(peer.counter)]]);
    },
    bytesOnDisk: () => diskUsage(data),
    stop: () => stop(child),
  };
}

/** Sends one request at a time, because the samples of a series must arrive in order. */
function openLane(url: string, encode: (batch: Batch) => Buffer<ArrayBuffer>): Lane {
  let last: Promise<void> = Promise.resolve();
  async function post(body: Buffer<ArrayBuffer>): Promise<void> {
    const headers = {
      'content-type': 'application/x-protobuf',
      'content-encoding': 'snappy',
      'x-prometheus-remote-write-version': '0.1.0',
    };
    const answer = await fetch(url, { method: 'POST', headers, body });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${url} answered ${answer.status}: ${text.trim()}`);
  }
  return {
    room: () => last,
    send(batch) {
      last = post(encode(batch));
      return last;
    },
    close() {},
  };
}
