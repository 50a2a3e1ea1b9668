// Reports rows and makes other calls over gRPC, as a program with only the proto files does.
import { join } from 'node:path';
import { credentials, makeGenericClientConstructor, type ServiceDefinition } from '@grpc/grpc-js';
import { loadSync, type PackageDefinition } from '@grpc/proto-loader';
import { cached } from '../../src/core/base/cached.ts';
import { THIS_CHECKOUT } from './program.ts';

export interface Frame {
  readonly hostId: string;
  readonly timestampsMs: readonly number[];
  readonly columns: readonly {
    readonly metric: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly unit?: string;
    readonly kind?: 'GAUGE' | 'COUNTER';
    readonly values: readonly number[];
  }[];
}

const METHODS = {
  ReportMetrics: ['monitor.proto', 'MonitorService'],
  Import: ['monitor.proto', 'MonitorService'],
  SendLogLines: ['log-lines.proto', 'LogLineService'],
  SendHostChange: ['host-changes.proto', 'HostChangeService'],
  AnnounceChange: ['host-changes.proto', 'HostChangeService'],
} as const;

const definitions = new Map<string, PackageDefinition>();

function open(address: string, method: keyof typeof METHODS) {
  const [file, name] = METHODS[method];
  const load = () => loadSync(join(THIS_CHECKOUT, 'proto/vedette/v1', file), { longs: Number });
  const definition = cached(definitions, file, load);
  const service = definition[`vedette.v1.${name}`] as ServiceDefinition;
  const client = new (makeGenericClientConstructor(service, ''))(address, credentials.createInsecure());
  return { client, ...(service[method] as ServiceDefinition[string]) };
}

export function callOnce<Answer>(
  address: string,
  method: Exclude<keyof typeof METHODS, 'ReportMetrics'>,
  message: object,
): Promise<Answer> {
  const { client, path, requestSerialize, responseDeserialize } = open(address, method);
  return new Promise<Answer>((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, message, (error, answer) =>
      error ? reject(error) : resolve(answer as Answer),
    );
  }).finally(() => client.close());
}

interface AboutHosts {
  readonly labels?: Readonly<Record<string, string>>;
  /** Those of the first host. */
  readonly services?: readonly object[];
  /** The other fields of its list of services. */
  readonly system?: object;
}

/** Sends one batch, and a heartbeat only for `services`. Resolves when all of the batch is acknowledged. */
export function report(
  address: string,
  frames: readonly Frame[],
  { labels, services, system }: AboutHosts = {},
): Promise<void> {
  const { client, path, requestSerialize, responseDeserialize } = open(address, 'ReportMetrics');
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  stream.write({ hello: { agentId: 'compatibility', ...(services && { hostId: frames[0]?.hostId }) } });
  if (services) stream.write({ heartbeat: { services: { services, ...system } } });
  const hosts = labels === undefined ? [] : frames.map(({ hostId }) => ({ hostId, labels }));
  stream.write({ batch: { sequence: 1, frames, hosts } });
  return new Promise<void>((resolve, reject) => {
    stream.on('error', reject);
    stream.on('data', ({ ackedSequence, rejections = [] }: { ackedSequence?: number; rejections?: unknown[] }) => {
      if (rejections.length > 0) reject(new Error(JSON.stringify(rejections)));
      if (ackedSequence === 1) resolve();
    });
  }).finally(() => {
    stream.cancel();
    client.close();
  });
}

/** Stays connected as the agent of a host with these services, and says yes when it is asked to forget one. */
export function connectAgent(address: string, hostId: string, services: readonly object[]) {
  const { client, path, requestSerialize, responseDeserialize } = open(address, 'ReportMetrics');
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  // The end of the stream is an error, too.
  stream.on('error', () => {});
  stream.on('data', ({ forget }: { forget?: { number: number } }) => {
    if (forget) stream.write({ forget: { number: forget.number } });
  });
  const frame = { hostId, timestampsMs: [Date.now()], columns: [{ metric: 'jobs', values: [1] }] };
  stream.write({ hello: { agentId: 'compatibility', hostId, forgets: true } });
  stream.write({ batch: { sequence: 1, frames: [frame] } });
  const heartbeats = setInterval(() => stream.write({ heartbeat: { services: { services } } }), 200);
  return function disconnect(): void {
    clearInterval(heartbeats);
    stream.cancel();
    client.close();
  };
}
