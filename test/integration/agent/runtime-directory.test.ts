// level: full
// systems: linux
// Real agents with a runtime directory, and no broker.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const WARNING = /VEDETTE_RUNTIME_DIRECTORY is \S+, which cannot be used/;
const children: ChildProcess[] = [];
test.after(() => children.forEach((child) => child.kill('SIGKILL')));

async function startAgent(runtimeDirectory: string) {
  const args = ['agent', '--brokers', '127.0.0.1:1', '--data', tempDirectory('data')];
  const env = { ...process.env, VEDETTE_RUNTIME_DIRECTORY: runtimeDirectory };
  const child = spawn(resolve('bin/vedette'), args, { env });
  children.push(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  await until('the agent looks for its broker', () => output.includes('127.0.0.1:1'));
  return { child, output };
}

test('a second agent in the same directory warns, and a killed one leaves it free', async () => {
  const directory = tempDirectory('runtime');
  const first = await startAgent(directory);
  assert.not.match(first.output, WARNING);
  assert.match((await startAgent(directory)).output, WARNING);

  first.child.kill('SIGKILL');
  await once(first.child, 'exit');
  assert.not.match((await startAgent(directory)).output, WARNING);
});

test('an agent warns if the path is no directory', async () => {
  const file = `${tempDirectory('runtime')}/file`;
  writeFileSync(file, '');
  assert.match((await startAgent(file)).output, WARNING);
});

test.run();
