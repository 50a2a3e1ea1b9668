// The step `program`: compiles the sources into dist, and bundles the command line into dist/bundle, which bin/vedette runs. A process
// loads a few small files instead of a thousand modules, so it starts sooner and holds less code.
//
// Each `import()` begins a file of its own, so a process loads only what it uses, and no module twice. Functions keep their names, and
// src/actors/base/stores/source-maps.ts reads the source maps when there is a stack trace to print. Commands, brokers and dashboards load
// their bytecode from a cache (code-cache.cjs).
//
// The history process and the simulator are in dist/bundle, too. Benchmarks and the threads of a broker run from dist/src.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { BUNDLE_OPTIONS, keepOnly } from './bundle.mjs';
import { root, runNode, update } from './commands.mjs';
import { compileFolder, removeOrphans } from './compile.mjs';

const dir = join(root, 'dist/bundle');

// The generated messages are copied without comments and indentation, which saves 3 MB in each process.
const messages = readFileSync(join(root, 'gen/proto.js'), 'utf8');
mkdirSync(join(root, 'dist/gen'), { recursive: true });
writeFileSync(join(root, 'dist/gen/proto.js'), messages.replace(/^\s*\/\*\*[\s\S]*?\*\/\n/gm, '').replace(/^ +/gm, ''));
const FOLDERS = ['src', 'gen/services', 'scenarios/engine', 'bench'];
for (const folder of FOLDERS) compileFolder(folder);
for (const folder of FOLDERS) removeOrphans(folder);

/** The program calls neither method of vedette's own messages. */
const withoutUnusedMethods = {
  name: 'without-unused-methods',
  transform: {
    filter: { id: /gen\/proto\.js$/ },
    handler(code) {
      const own = /^export const vedette =.*?^\}\)\(\);$/ms;
      const unused = /^( +)\w+\.(?:fromObject|getTypeUrl) = function.*?^\1\};$/gms;
      // No line moves, so the source map stays right.
      const blank = (method) => method.replace(/[^\n]/g, '');
      return { code: code.replace(own, (messages) => messages.replace(unused, blank)), map: null };
    },
  },
};

/**
 * Rolldown gives each export of a shared file a getter. V8 then keeps the exports in a hash table, and cannot inline a call of one. So an
 * export that has its value from the start, and never gets another, becomes a plain property.
 */
const withPlainExports = {
  name: 'with-plain-exports',
  renderChunk(code) {
    const getter =
      /^Object\.defineProperty\(exports, (.[\w$]+.), \{\s+enumerable: true,\s+get: function ?\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);$/gm;
    const declaration = /^(?:const|class|(?:async )?function\*?|var(?= \S+ = class )) (\[.*?\]|[\w$]+)/gm;
    const fixed = new Set([...code.matchAll(declaration)].flatMap(([, names]) => names.match(/[\w$]+/g)));
    const plain = (whole, key, value) =>
      fixed.has(value) || /^\d/.test(value) ? `exports[${key}] = ${value};` : whole;
    // The exports are the end of a file, so the source map stays right.
    return { code: code.replace(getter, plain), map: null };
  },
};

/** code-cache.cjs runs the files as scripts. These have no `import()`, and their `require` is only a function. */
const asScripts = {
  name: 'as-scripts',
  renderChunk(code, { fileName }) {
    // No line moves, so the source map stays right.
    const script = code.replaceAll('await import(', `await require('./code-cache.cjs').importModule(`);
    const [needsLoader] = /(?<![\w$.`])(?:import\(|require\.).*/.exec(script) ?? [];
    if (needsLoader !== undefined) throw new Error(`${fileName} cannot run as a script: ${needsLoader}`);
    return { code: script, map: null };
  },
};

const options = {
  ...BUNDLE_OPTIONS,
  plugins: [withoutUnusedMethods, withPlainExports, ...BUNDLE_OPTIONS.plugins],
  input: {
    main: 'src/cli/main.ts',
    history: 'src/actors/storage/history/engine/main.ts',
    // Tests and benchmarks change limits before the program starts.
    limits: 'src/core/base/limits.ts',
  },
  output: {
    dir,
    // CommonJS loads faster than modules, and an `import` of one of Node's own modules loads all of its optional parts.
    format: 'cjs',
    entryFileNames: '[name].cjs',
    // A process that outlives its build must not load a file of the next one, in which the short names mean something else.
    chunkFileNames: '[name]-[hash].cjs',
    sourcemap: 'hidden',
    sourcemapExcludeSources: true,
    comments: false,
    banner: ({ name, isEntry }) =>
      isEntry && ['main', 'history'].includes(name) ? `require('./code-cache.cjs');` : '',
    // V8 keeps the text of a file. With one character beyond Latin-1, each takes two bytes.
    minify: {
      mangle: { keepNames: true },
      compress: { keepNames: { function: true, class: true } },
      codegen: { asciiOnly: true },
    },
  },
};
update(join(dir, 'code-cache.cjs'), readFileSync(join(root, 'scripts/setup/code-cache.cjs'), 'utf8'));
const program = await build({ ...options, plugins: [asScripts, ...options.plugins] });
// A thread holds this file in memory, and runs it when the disk hangs (notifications/alarm-thread.ts). So it must load no other.
const alarm = await build({
  ...options,
  input: 'src/actors/transports/notifications/blocked-alarm.ts',
  external: [],
  treeshake: { moduleSideEffects: false },
  output: { ...options.output, codeSplitting: false, sourcemap: false },
});
// The simulator consists of modules, because it waits at the top level, and imports the user's scenario files.
const simulator = await build({
  ...BUNDLE_OPTIONS,
  plugins: [withoutUnusedMethods, ...BUNDLE_OPTIONS.plugins],
  input: {
    simulator: 'src/cli/scenario-main.ts',
    'task-worker': 'scenarios/engine/batch/task-worker.ts',
    'fuzz-worker': 'scenarios/engine/sim/fuzz/fuzz-worker.ts',
  },
  output: { ...options.output, format: 'esm', entryFileNames: '[name].js', chunkFileNames: '[name]-[hash].js' },
});
keepOnly(dir, [program, alarm, simulator], ['code-cache.cjs']);
await runNode('scripts/setup/write-code-cache.cjs', dir);
