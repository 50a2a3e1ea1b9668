// Bundles the command line into dist/bundle, which bin/vedette runs. A process loads a few small files instead of a thousand modules, so it
// starts sooner and holds less code.
//
// Each `import()` begins a file of its own, so a process loads only what it uses, and no module twice. Functions keep their names, and
// src/actors/stores/source-maps.ts reads the source maps when there is a stack trace to print.
//
// Worker threads, the history process, benchmarks and the simulator run from dist/src.
import { readdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';

const root = fileURLToPath(new URL('..', import.meta.url));
const dir = join(root, 'dist/bundle');

/** These packages look for files beside themselves, or are large and seldom loaded. */
const EXTERNAL =
  /^(?:@duckdb\/|@grpc\/proto-loader|@peculiar\/|acme-client|bufferutil|elkjs|ioredis|nodemailer|piscina|reflect-metadata|tsx|utf-8-validate|yaml)/;

/** A module finds other files from its own place. In the bundle, that is still its place in dist/src. */
const ownPlaces = {
  name: 'own-places',
  transform: {
    filter: { id: /\.ts$/, code: 'import.meta.url' },
    handler(code, id) {
      const path = JSON.stringify(`../${relative(root, id).replace(/\.ts$/, '.js')}`);
      // No line moves, so the source map stays right.
      return { code: code.replaceAll('import.meta.url', `new URL(${path}, import.meta.url).href`), map: null };
    },
  },
};

/** The generated code defines hundreds of messages, of which a process uses a few. Each is defined when it is first used. */
const lazyMessages = {
  name: 'lazy-messages',
  transform: {
    filter: { id: /gen\/proto\.js$/ },
    handler(code) {
      const lazy = code.replace(
        /^( +)(v1)\.([A-Z]\w*) = \(function\(\) \{$(.*?)^\1\}\)\(\);$/gms,
        '$1lazy($2, "$3", function() {$4$1});',
      );
      if (lazy === code) throw new Error('gen/proto.js has a form that scripts/bundle.mjs does not know');
      return { code: `${lazy}\n${LAZY}`, map: null };
    },
  },
};
const LAZY = `function lazy(space, name, define) {
  const get = () => Object.defineProperty(space, name, { value: define(), writable: true })[name];
  Object.defineProperty(space, name, { get, enumerable: true, configurable: true });
}`;

const options = {
  cwd: root,
  // Tests and benchmarks change limits before the program starts.
  input: { main: 'src/cli/main.ts', limits: 'src/core/limits.ts' },
  platform: 'node',
  external: EXTERNAL,
  // Only this build of RxJS can be cut down to the operators in use.
  resolve: { alias: { rxjs: join(root, 'node_modules/rxjs/dist/esm/index.js') } },
  transform: { target: 'node20.12' },
  plugins: [ownPlaces, lazyMessages],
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
    // V8 keeps the text of a file. With one character beyond Latin-1, each takes two bytes.
    minify: { mangle: false, compress: { keepNames: { function: true, class: true } }, codegen: { asciiOnly: true } },
  },
};
const program = await build(options);
// A thread holds this file in memory, and runs it when the disk hangs (notifications/alarm-thread.ts). So it must load no other.
const alarm = await build({
  ...options,
  input: 'src/actors/transports/notifications/blocked-alarm.ts',
  external: [],
  treeshake: { moduleSideEffects: false },
  output: { ...options.output, codeSplitting: false, sourcemap: false },
});
const current = new Set([...program.output, ...alarm.output].map(({ fileName }) => fileName));
for (const name of readdirSync(dir)) if (!current.has(name)) rmSync(join(dir, name));
