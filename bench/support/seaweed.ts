// Starts SeaweedFS, a real store with the API of S3. It has the bucket `backups`.
import { mkdirSync, writeFileSync } from 'node:fs';
import { AwsClient } from 'aws4fetch';
import { until } from '../../scenarios/engine/live/until.ts';
import { listening, start, stop } from './children.ts';

export const SEAWEED = process.env['VEDETTE_SEAWEEDFS'] ?? 'weed';
export const STORE_KEY = {
  AWS_ACCESS_KEY_ID: 'test-key',
  AWS_SECRET_ACCESS_KEY: 'test-secret',
  AWS_REGION: 'us-east-1',
};

const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey, AWS_REGION: region } = STORE_KEY;
const START_MS = 120_000;

/** The contents of `s3.json` in its directory. */
export const SEAWEED_USERS = JSON.stringify({
  identities: [{ name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin', 'Read', 'Write', 'List'] }],
});

/** It uses eight ports. The first is that of S3. */
export const seaweedArguments = (directory: string, host: string, port: number): string[] => [
  ...['-logtostderr', 'server', `-dir=${directory}`, `-ip=${host}`, `-ip.bind=${host}`, '-master.telemetry=false'],
  ...[
    '-s3',
    `-s3.config=${directory}/s3.json`,
    '-s3.port.iceberg=0',
    '-master.volumeSizeLimitMB=512',
    '-volume.max=32',
  ],
  ...['s3', 'master', 'volume', 'filer'].flatMap((part, at) => [
    `-${part}.port=${port + 2 * at}`,
    `-${part}.port.grpc=${port + 2 * at + 1}`,
  ]),
];

export async function startSeaweed(directory: string, port: number) {
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${directory}/s3.json`, SEAWEED_USERS);
  const child = start(SEAWEED, seaweedArguments(directory, '127.0.0.1', port), `${directory}/log`);
  const url = `http://127.0.0.1:${port}`;
  const client = new AwsClient({ accessKeyId: accessKey, secretAccessKey: secretKey, region, service: 's3' });
  await listening(port, START_MS);
  await until('the bucket exists', async () => (await client.fetch(`${url}/backups`, { method: 'PUT' })).ok, START_MS);
  return { variables: { ...STORE_KEY, AWS_ENDPOINT_URL: url }, stop: () => stop(child, 'SIGKILL') };
}

/** The contents of `--credentials-file`. With it, the environment cannot name another store. */
export const credentialsText = (variables: Readonly<Record<string, string>>): string =>
  Array.from(Object.entries(variables), ([name, value]) => `${name}=${value}\n`).join('');
