// Loads the files of dist/bundle with the bytecode that write-code-cache.cjs has saved, so that a process need not parse them. The build
// copies this file there, and each program begins with it. Node.js 20 has no such cache, and later versions need a folder that they may write to.
//
// V8 checks only the length of the source, its own version and its flags. So only a file with a hash in its name has a cache, and the name of
// the folder stands for one binary of Node.js and its flags. A file without a cache is parsed.
const { existsSync, readdirSync, readFileSync, statSync } = require('node:fs');
const Module = require('node:module');
const { basename, dirname, join, sep } = require('node:path');
const { Script } = require('node:vm');

const HAS_HASH = /^\.\/[^/]+-[\w-]{8}\.cjs$/;
const binary = `${process.version}-${process.arch}-${statSync(process.execPath).size}`;
const folder = join(__dirname, `cache-${binary}${process.execArgv.join('').replace(/\W+/g, '-')}`);
const saved = new Set(existsSync(folder) ? readdirSync(folder) : []);
const loadAsUsual = require.extensions['.cjs'] ?? require.extensions['.js'];
/** Null unless write-code-cache.cjs is running. */
let scripts = null;

/** Runs a file as Node.js would. The cache keeps the name for stack traces, so that must be the same wherever the program is. */
function run(module, name) {
  const source = readFileSync(module.filename, 'utf8');
  const wrapped = `(function (exports, require, module, __filename, __dirname) {\n${source}\n})`;
  const cachedData = saved.has(`${name}.bin`) ? readFileSync(`${folder}${sep}${name}.bin`) : undefined;
  const script = new Script(wrapped, { filename: `dist/bundle/${name}`, lineOffset: -1, cachedData });
  scripts?.set(`${name}.bin`, script);
  const require = (id) => requireFrom(module, id);
  script.runInThisContext().call(module.exports, module.exports, require, module, module.filename, __dirname);
}

/** A command loads up to 200 files. Node.js would take longer to resolve their paths than V8 takes to read their bytecode. */
function requireFrom(parent, id) {
  if (!HAS_HASH.test(id)) return parent.require(id);
  const name = id.slice('./'.length);
  const filename = `${__dirname}${sep}${name}`;
  const known = require.cache[filename];
  if (known !== undefined) return known.exports;
  const module = Object.assign(new Module(filename, parent), { filename, paths: parent.paths });
  require.cache[filename] = module;
  try {
    run(module, name);
    module.loaded = true;
  } finally {
    if (!module.loaded) delete require.cache[filename];
  }
  return module.exports;
}

require.extensions['.cjs'] = (module, filename) => {
  const name = basename(filename);
  if (dirname(filename) === __dirname && HAS_HASH.test(`./${name}`)) run(module, name);
  else loadAsUsual(module, filename);
};

module.exports = {
  folder,
  /** A script of node:vm has no `import()`, so the build makes it call this. */
  importModule: (id) => import(id),
  /** Returns a map that gets the script of each file that is loaded from now on, by the name of its cache. */
  collectScripts: () => (scripts = new Map()),
};
