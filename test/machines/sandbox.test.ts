// level: slow
// needs: ip
// The machines of bench/machines reach only each other, and leave nothing behind.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createCommands } from '../../bench/machines/commands.ts';
import { createNetwork } from '../../bench/machines/network.ts';
import { mountedHierarchies, openSandbox } from '../../bench/machines/sandbox.ts';
import { until } from '../support/until.ts';

const test = suite('sandbox');
const hierarchies = mountedHierarchies(['.', 'pids']);
const IDLE = 'exec sleep infinity';
const placesOf = (name: string) => [tmpdir(), ...hierarchies].map((place) => join(place, name));

test('two machines at a switch reach each other, and have no other route', async () => {
  const network = await createNetwork();
  const one = await openSandbox({
    script: `exec "$1" -e "net.createServer((s) => s.end('hello')).listen(7)"`,
    args: [process.execPath],
  });
  const two = await openSandbox({ script: IDLE });
  try {
    const address = await network.connect(one);
    await network.connect(two);
    const inside = createCommands(() => [`--target=${two.pid}`, '--all']);
    await two.until('an answer', () => inside.succeeds(`bash -c 'grep hello </dev/tcp/${address}/7'`));
    assert.match(await inside.run('ip route'), /^10\.77\.0\.0\/24 dev eth0 [^\n]*\n$/);
  } finally {
    await Promise.all([one.stop(), two.stop(), network.stop()]);
  }
});

test('SIGKILL for the process group of a test ends its machine, and removes its files and control groups', async () => {
  const program = `
    const { openSandbox } = await import(${JSON.stringify(resolve('dist/bench/machines/sandbox.js'))});
    console.log(JSON.stringify(await openSandbox(${JSON.stringify({ script: `setsid sleep infinity`, hierarchies })})));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const { name, pid } = JSON.parse(String(await once(child.stdout, 'data'))) as { name: string; pid: number };
  const own = [`/proc/${pid}`, ...placesOf(name)];
  assert.equal(own.filter(existsSync), own);
  assert.match(readFileSync(`/proc/${pid}/cgroup`, 'utf8'), name);
  process.kill(-(child.pid as number), 'SIGKILL');
  await until('all is gone', () => !own.some(existsSync));
});

test('the next start removes what a dead process has left, and nothing of a living one', async () => {
  const living = await openSandbox({ script: IDLE, hierarchies });
  const left = placesOf(`vedette-machine-${spawnSync('true').pid}-abcdef`);
  for (const path of left) mkdirSync(join(path, 'inner'), { recursive: true });
  await (await openSandbox({ script: IDLE })).stop();
  const kept = placesOf(living.name).every(existsSync);
  await living.stop();
  assert.equal([left.filter(existsSync), kept], [[], true]);
});

test.run();
