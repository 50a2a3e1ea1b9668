// level: slow
// watchdog: 900s
// needs: registry
// One fresh clone: it starts, repairs its installation, and is packed.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { startCluster } from '../support/cluster-process.ts';
import { freshRepository, run, untilLiveData } from './install.ts';

interface Tarball {
  readonly files: readonly { readonly path: string }[];
}

const clone = freshRepository();
const isInstalled = (name: string) => existsSync(join(clone, 'node_modules', name));

test('the first start shows live data, computes with the addon, and installs no linter or test tool', async () => {
  run(clone, 'npm', 'start', '--', '--help');
  const cluster = await startCluster([], [join(clone, 'bin/vedette')]);
  try {
    await untilLiveData(cluster);
    assert.match(readFileSync(`/proc/${await cluster.pid('broker-1')}/maps`, 'utf8'), 'dist/native/vedette.node');
  } finally {
    assert.is(await cluster.stop(), 0, cluster.output());
  }
  assert.equal(['oxlint', 'typescript', 'playwright-core', 'uvu'].filter(isInstalled), []);
});

test('a binary that npm has left out for another Node.js is installed', () => {
  const binaries = () =>
    readdirSync(join(clone, 'node_modules/@rolldown')).filter((name) => name.startsWith('binding-'));
  const before = binaries();
  for (const name of before) rmSync(join(clone, 'node_modules/@rolldown', name), { recursive: true });
  writeFileSync(join(clone, 'node_modules/.cache/vedette/packages'), 'v20.12.2');

  run(clone, 'npm', 'run', 'setup', '--', 'start');

  assert.ok(before.length > 0);
  assert.equal(binaries(), before);
});

// git.test.ts installs and runs such a tarball, which npm makes from its clone.
test('npm pack adds the types of the client, and takes the addon and the pages', () => {
  const [{ files }] = Object.values(JSON.parse(run(clone, 'npm', 'pack', '--dry-run', '--json'))) as [Tarball];
  const paths = files.map(({ path }) => path);
  for (const path of ['dist/src/client/node.d.ts', 'dist/native/vedette.node', 'dist/web/index.html'])
    assert.ok(paths.includes(path), path);
});

test.run();
