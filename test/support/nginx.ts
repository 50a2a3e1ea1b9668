// Runs nginx with a block of the docs.
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { tempDirectory } from './temp.ts';
import { until } from './until.ts';

export type Changes = readonly (readonly [from: string, to: string])[];

/** The documented block with some texts replaced. Each must be in it. */
export function documentedServer(changes: Changes, file = 'docs/proxy.md'): string {
  const documented = /```nginx\n(.*?)```/s.exec(readFileSync(file, 'utf8'))?.[1] ?? '';
  return changes.reduce((block, [from, to]) => {
    assert.ok(block.includes(from), `the block in ${file} has no "${from}"`);
    return block.replace(from, () => to);
  }, documented);
}

/** Resolves when nginx listens on `port`. It ends with the test. */
export async function startNginx(servers: readonly string[], port: number): Promise<{ stop(): void }> {
  const directory = tempDirectory('nginx');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`);
  // With a single process, a kill leaves no worker behind.
  const main = 'daemon off; master_process off; pid nginx.pid; error_log stderr; events {}';
  writeFileSync(
    join(directory, 'nginx.conf'),
    `${main}\nhttp { access_log off; ${[...temporary, ...servers].join('\n')} }`,
  );
  const program = process.env['VEDETTE_NGINX'] ?? '/usr/sbin/nginx';
  const child = spawn(program, ['-p', directory, '-c', 'nginx.conf'], { stdio: ['ignore', 'ignore', 'pipe'] });
  const stop = () => void child.kill('SIGKILL');
  process.on('exit', stop);
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => (output += chunk.toString('utf8')));
  await until('nginx listens', () => {
    assert.is(child.exitCode, null, output);
    return new Promise<boolean>((resolve) => {
      const socket = connect(port, '127.0.0.1', () => resolve(Boolean(socket.destroy())));
      socket.on('error', () => resolve(false));
    });
  });
  return { stop };
}
