// The options that the bundles of the program and of the tests share. Both are in a folder directly below dist.
import { readdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { root } from './commands.mjs';

/** These packages look for files beside themselves, or are large and seldom loaded. */
export const EXTERNAL =
  /^(?:@duckdb\/|@grpc\/proto-loader|@peculiar\/|acme-client|bufferutil|elkjs|ioredis|nodemailer|piscina|reflect-metadata|tsx|utf-8-validate)/;

/** A module finds other files from its own place. In the bundle, that is still the place of its compiled file. */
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
      if (lazy === code) throw new Error('gen/proto.js has a form that scripts/setup/bundle.mjs does not know');
      return { code: `${lazy}\n${LAZY}`, map: null };
    },
  },
};
const LAZY = `function lazy(space, name, define) {
  const get = () => Object.defineProperty(space, name, { value: define(), writable: true })[name];
  Object.defineProperty(space, name, { get, enumerable: true, configurable: true });
}`;

export const BUNDLE_OPTIONS = {
  cwd: root,
  platform: 'node',
  external: EXTERNAL,
  // Only this build of RxJS can be cut down to the operators in use.
  resolve: { alias: { rxjs: join(root, 'node_modules/rxjs/dist/esm/index.js') } },
  transform: { target: 'node20.12' },
  plugins: [ownPlaces, lazyMessages],
};

/** Removes the files of earlier builds. */
export function keepOnly(dir, builds, others = []) {
  const current = new Set([...others, ...builds.flatMap(({ output }) => output.map(({ fileName }) => fileName))]);
  for (const name of readdirSync(dir)) if (!current.has(name)) rmSync(join(dir, name), { recursive: true });
}
