// Loads all commands, and saves the bytecode of their files for code-cache.cjs. The cache fits only the Node.js that runs this script.
// V8 refuses bytecode that was made with other flags, so brokers and dashboards get a cache of their own.
//
//   node scripts/setup/write-code-cache.cjs dist/bundle
const { execFileSync } = require('node:child_process');
const { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } = require('node:fs');
const { join, resolve } = require('node:path');

/** The same as in bin/vedette. */
const SERVER_FLAGS = ['--max-semi-space-size=32'];
const bundle = resolve(process.argv[2]);

if (process.execArgv.length === 0) {
  const old = readdirSync(bundle).filter((name) => name.startsWith('cache-'));
  for (const name of old) rmSync(join(bundle, name), { recursive: true });
  execFileSync(process.execPath, [...SERVER_FLAGS, __filename, bundle]);
}

const { folder, collectScripts } = require(join(bundle, 'code-cache.cjs'));
const scripts = collectScripts();

// Functions are compiled when they first run, so the cache is taken at the end. The folder appears only when it is complete.
process.on('exit', () => {
  mkdirSync(`${folder}.new`);
  for (const [name, script] of scripts) writeFileSync(join(`${folder}.new`, name), script.createCachedData());
  renameSync(`${folder}.new`, folder);
});

// The completion needs the declarations of all commands.
const main = join(bundle, 'main.cjs');
process.argv = [process.execPath, main, 'completion', 'bash'];
require(main);
