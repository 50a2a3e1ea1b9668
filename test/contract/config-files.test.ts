// The files of --scrape-config behave alike on disk and in memory.
import { strict as assert } from 'node:assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { test } from 'uvu';
import { findPaths } from '../../src/actors/agent/watch/scrape/load-config.ts';
import { nodeConfigFiles } from '../../src/actors/transports/scrape-world.ts';
import { describeError } from '../../src/core/base/errors.ts';
import { memoryConfigFiles } from '../support/config-files.ts';
import { tempDirectory } from '../support/temp.ts';

const root = tempDirectory('config-files');
const names = ['a/1.yml', 'a/.2.yml', 'a/3.json', 'b/x (1).yml', 'b/c/4.yml'];
const texts = Object.fromEntries(names.map((name) => [`${root}/${name}`, `name: ${name}\n`]));
for (const [path, text] of Object.entries(texts)) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

for (const [place, files] of Object.entries({ 'on disk': nodeConfigFiles, 'in memory': memoryConfigFiles(texts) }))
  test(`files are read, and found by wildcards, ${place}`, async () => {
    const found = async (pattern: string) =>
      (await findPaths(join(root, pattern), files)).map((path) => path.slice(root.length + 1).replaceAll(sep, '/'));
    assert.equal(await files.read(`${root}/a/1.yml`), 'name: a/1.yml\n');
    assert.equal(await files.read(join(root, 'none')).catch(describeError), `${join(root, 'none')} does not exist`);
    assert.deepEqual(await found('*/*.yml'), ['a/.2.yml', 'a/1.yml', 'b/x (1).yml']);
    assert.deepEqual(await found('a/[^1].????'), ['a/3.json']);
    assert.deepEqual(await found('b/x (?).yml'), ['b/x (1).yml']);
    assert.deepEqual([await found('none/*'), await found('a/1.yml/*'), await found('a/none')], [[], [], []]);
  });

test.run();
