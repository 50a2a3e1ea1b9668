// Reports rows over gRPC, as a program with only the published proto file does.
import { join } from 'node:path';
import { credentials, makeGenericClientConstructor, type ServiceDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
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

/** Sends one batch, and no heartbeat. Resolves when all of it is acknowledged. */
export function report(address: string, frames: readonly Frame[], labels?: Record<string, string>): Promise<void> {
  const definition = loadSync(join(THIS_CHECKOUT, 'proto/vedette/v1/monitor.proto'), { longs: Number });
  const service = definition['vedette.v1.MonitorService'] as ServiceDefinition;
  const { path, requestSerialize, responseDeserialize } = service['ReportMetrics'] as ServiceDefinition[string];
  const client = new (makeGenericClientConstructor(service, ''))(address, credentials.createInsecure());
  const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  stream.write({ hello: { agentId: 'compatibility' } });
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
