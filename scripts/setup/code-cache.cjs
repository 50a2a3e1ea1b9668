// Loads the files of dist/bundle with the bytecode that write-code-cache.cjs has saved, so that a command need not parse them. The build
// copies this file there, and main.cjs begins with it. Node.js 20 has no such cache, and later versions need a folder that they may write to.
//
// V8 checks only the length of the source, its own version and its flags. So a file with a cache has a hash in its name, and the name of
// the folder stands for one binary of Node.js. Without a cache, a file is loaded as usual.
const { existsSync, readFileSync, statSync } = require('node:fs');
const { basename, dirname, join } = require('node:path');
const { Script } = require('node:vm');

const folder = join(__dirname, `cache-${process.version}-${process.arch}-${statSync(process.execPath).size}`);
const loadAsUsual = require.extensions['.cjs'] ?? require.extensions['.js'];

/** Runs a file as Node.js would. The cache keeps the name for stack traces, so that must be the same wherever the program is. */
function run(module, filename, source, cachedData) {
  const wrapped = `(function (exports, require, module, __filename, __dirname) {\n${source}\n})`;
  const script = new Script(wrapped, { filename: `dist/bundle/${basename(filename)}`, lineOffset: -1, cachedData });
  const require = (id) => module.require(id);
  script.runInThisContext().call(module.exports, module.exports, require, module, filename, __dirname);
  return script;
}

function loadWithCache(module, filename) {
  const cache = join(folder, `${basename(filename)}.bin`);
  if (dirname(filename) !== __dirname || !existsSync(cache)) return loadAsUsual(module, filename);
  run(module, filename, readFileSync(filename, 'utf8'), readFileSync(cache));
}

// A server sets flags of V8, so V8 would refuse the cache.
if (process.execArgv.length === 0 && existsSync(folder)) require.extensions['.cjs'] = loadWithCache;

module.exports = { folder, loadAsUsual, run };
