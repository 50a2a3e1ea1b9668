// Calls the routes and commands that release 0.5.0 added, as routes.ts does.
import { join } from 'node:path';
import { json, type Server } from '../program.ts';
import { connectAgent } from '../report.ts';
import { BUCKET, serveBucket } from '../stored/bucket.ts';
import { type Call, FIRING, HOST } from './routes.ts';
import type { Commands } from './survey.ts';

const SERVICE = { host: 'cache-1', name: 'redis', port: 6379 };

export async function surveyMeaning(call: Call, own: string): Promise<void> {
  const rule = `/api/v1/alerts/rules/{name=${own}}`;
  await call(`PUT ${rule}#meaning`, {
    ...FIRING,
    off: true,
    each: 'series',
    service: 'redis',
    means: 'full',
    replaces: ['redis-connections-full'],
    holdsBack: ['redis-saving-fails'],
    usedUpAt: 1,
    needsSeenUp: true,
    words: 'more than {share} is used',
  });
  await call(`DELETE ${rule}`);
}

/** @param id that of an alert that was sent and acknowledged. */
export async function surveyFate(call: Call, id: string): Promise<void> {
  await call(`GET /api/v1/alerts/explain?id=${encodeURIComponent(id)}`);
  await call('POST /api/v1/alerts/acknowledge#also', { id, also: ['absent'], by: 'ops', note: 'a note' });
  await call('GET /api/v1/alerts?since=unknown#since');
  await call('GET /api/v1/hosts?since=unknown#since');
}

export async function surveyMap(call: Call): Promise<void> {
  await call('GET /api/v1/cluster/map');
  await call('GET /api/v1/lanes');
  await call(`GET /api/v1/batch-steps?host=${HOST}`);
}

/** Adds a host whose Redis has stopped, and whose agent forgets what it is asked to. */
export async function withStoppedService(up: Server, grpc: string, broker: string, use: () => Promise<void>) {
  const { host, name, port } = SERVICE;
  const service = { name, port, state: 'refused', down: true, downOnly: true, reason: 'a reason', remedy: 'a remedy' };
  const disconnect = connectAgent(grpc, host, [{ ...service, unit: 'redis.service' }]);
  try {
    await up.until('the host has its service', async () => {
      return (await json<{ services: unknown[] }>(`${broker}/api/v1/hosts/${host}`)).services.length > 0;
    });
    await use();
  } finally {
    disconnect();
  }
}

export async function surveyServices(call: Call): Promise<void> {
  await call('POST /api/v1/services/dismissals', { services: [SERVICE], dismissed: true });
  await call('GET /api/v1/services/dismissals');
  await call('POST /api/v1/services/forget', SERVICE);
}

export const SERVICE_COMMANDS: Commands = {
  'services dismiss': [SERVICE.host, SERVICE.name],
  'services list': [SERVICE.host],
  'services forget': [SERVICE.host, `${SERVICE.name}:${SERVICE.port}`],
};

export async function bucketCommands(work: string): Promise<Commands> {
  const flags = await serveBucket(join(work, 'bucket'));
  return {
    'backup #bucket': ['--to', BUCKET, ...flags, '--data', join(work, 'data/broker-1')],
    'restore #list': [BUCKET, '--list', ...flags],
  };
}
