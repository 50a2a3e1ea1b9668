// Stands in for an S3 store with one bucket. Each object is a file, so that a fixture can keep them.
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { tempDirectory } from '../../support/temp.ts';

export const BUCKET = 's3://backups/vedette';
/** It opens the recorded backups, so never change it. Its accent tests that all releases encode a passphrase alike. */
const PASSPHRASE = 'no secret, größe\n';

function pageOf(directory: string, prefix: string): string {
  const keys = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((key) => key.startsWith(prefix));
  const objects = keys.sort().flatMap((key) => {
    const file = statSync(join(directory, key));
    const facts = `<Size>${file.size}</Size><LastModified>${file.mtime.toISOString()}</LastModified>`;
    return file.isFile() ? `<Contents><Key>${key}</Key>${facts}</Contents>` : [];
  });
  return `<ListBucketResult>${objects.join('')}</ListBucketResult>`;
}

/** Serves the files of a directory until this process ends. Returns the flags with which a command reaches `BUCKET`. */
export async function serveBucket(directory: string): Promise<string[]> {
  mkdirSync(directory, { recursive: true });
  const store = createServer(async (request, response) => {
    const body = await buffer(request);
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://store.invalid');
    const prefix = searchParams.get('prefix');
    if (prefix !== null) return response.end(pageOf(directory, prefix));
    const file = join(directory, pathname.replace('/backups/', ''));
    if (request.method === 'PUT') {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, body);
      return response.end();
    }
    if (!existsSync(file)) return response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
    if (request.method === 'GET') return response.end(readFileSync(file));
    rmSync(file);
    return response.end();
  });
  await once(store.listen(0, '127.0.0.1').unref(), 'listening');

  const secrets = tempDirectory('secrets');
  const passphrase = join(secrets, 'passphrase');
  const credentials = join(secrets, 'credentials');
  const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
  writeFileSync(passphrase, PASSPHRASE);
  writeFileSync(credentials, `AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\nAWS_ENDPOINT_URL=${endpoint}\n`);
  return ['--passphrase-file', passphrase, '--credentials-file', credentials];
}
