// Loads all commands, and saves the bytecode of their files for code-cache.cjs. The cache fits only the Node.js that runs this script.
//
//   node scripts/setup/write-code-cache.cjs dist/bundle
const { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } = require('node:fs');
const { basename, dirname, join, resolve } = require('node:path');

const bundle = resolve(process.argv[2]);
const { folder, loadAsUsual, run } = require(join(bundle, 'code-cache.cjs'));
const HAS_HASH = /-[\w-]{8}\.cjs$/;
/** A script of node:vm has no `import()`, and its `require` is only a function. */
const NEEDS_LOADER = /\bimport\(|(?<![\w$.])require\./;
const scripts = new Map();

require.extensions['.cjs'] = (module, filename) => {
  const source = readFileSync(filename, 'utf8');
  const fits = dirname(filename) === dirname(folder) && HAS_HASH.test(filename) && !NEEDS_LOADER.test(source);
  if (fits) scripts.set(`${basename(filename)}.bin`, run(module, filename, source));
  else loadAsUsual(module, filename);
};

// Functions are compiled when they first run, so the cache is taken at the end. The folder appears only when it is complete.
process.on('exit', () => {
  const old = readdirSync(bundle).filter((name) => name.startsWith('cache-'));
  for (const name of old) rmSync(join(bundle, name), { recursive: true });
  mkdirSync(`${folder}.new`);
  for (const [name, script] of scripts) writeFileSync(join(`${folder}.new`, name), script.createCachedData());
  renameSync(`${folder}.new`, folder);
});

// The completion needs the declarations of all commands.
const main = join(bundle, 'main.cjs');
process.argv = [process.execPath, main, 'completion', 'bash'];
require(main);
