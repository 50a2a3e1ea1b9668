// The steps of the set-up. Each begins when those that it `needs` have ended, so independent ones run side by side.
//
//   packages ─┬─ generate ─┬─ program        what `npm start` waits for
//             └─ services ─┴─ pages
//   headers ──── native
//
// A step either installs `packages`, or runs `act` if its `inputs` have changed or one of its `outputs` is missing. A step with neither is a goal.
// A step that fails ends the set-up, unless it says what happens `withoutIt`.
import fs from 'node:fs';
import { join } from 'node:path';
import { SHARED_WITH_PAGES } from '../shared-with-pages.mjs';
import { root, runNode } from './commands.mjs';
import { compileAddon, findCompiler } from './native.mjs';
import { ALL_PACKAGES } from './packages.mjs';

const TEST_TOOLS = ['uvu', 'fast-check'];
/** Running and `npm test` need none of these. They are two thirds of the packages. */
const OTHER_TOOLS =
  /^(?:@biomejs\/|@modelcontextprotocol\/|@types\/|axe-core|c8|knip|oidc-provider|oxlint|playwright-core|typescript)/;
const HEADERS = 'node-api-headers';
const isForRunning = (name) => !OTHER_TOOLS.test(name) && !TEST_TOOLS.includes(name) && name !== HEADERS;

const PROTO_FOLDERS = ['proto/grpc/health/v1', 'proto/opentelemetry', 'proto/prometheus', 'proto/vedette/v1'];
const ADDON = 'dist/native/vedette.node';
const SOURCES = ['src', 'gen/proto.js', 'gen/services', 'scenarios/engine', 'bench'];

function generate() {
  fs.mkdirSync(join(root, 'gen'), { recursive: true });
  const files = PROTO_FOLDERS.flatMap((folder) =>
    fs.readdirSync(join(root, folder)).map((name) => `${folder}/${name}`),
  );
  const flags = '-t static-module -w es6 --es6 --force-number --no-service --no-verify --no-delimited'.split(' ');
  return runNode(
    'node_modules/protobufjs-cli/bin/pbjs',
    ...flags,
    '-p',
    'proto',
    '-o',
    'gen/proto.js',
    ...files.sort(),
  );
}

async function writeTypes() {
  // The types of a module that is gone must not be packed.
  const folder = join(root, 'dist/src');
  const names = fs.existsSync(folder) ? fs.readdirSync(folder, { recursive: true }) : [];
  for (const name of names) if (name.endsWith('.d.ts')) fs.rmSync(join(folder, name));
  // Each further thread would infer the types of the schemas again.
  await runNode('node_modules/typescript/bin/tsc', '-p', 'tsconfig.client.json', '--singleThreaded');
}

/** The step `types` may read the file meanwhile, so it must appear whole. */
async function writeMessageTypes() {
  await runNode('node_modules/protobufjs-cli/bin/pbts', '-o', 'gen/proto.new', 'gen/proto.js');
  fs.renameSync(join(root, 'gen/proto.new'), join(root, 'gen/proto.d.ts'));
}

const WITHOUT_ADDON =
  'checksums and aggregates run in TypeScript, several times slower, and writes are synced in two steps';

function whyNoAddon() {
  if (process.platform === 'win32') return `Windows has no native addon: ${WITHOUT_ADDON}.`;
  return findCompiler() === undefined
    ? `No C++ compiler: ${WITHOUT_ADDON}. Install g++ and run this again.`
    : undefined;
}

export const STEPS = {
  start: { needs: ['native', 'pages', 'program'] },
  package: { needs: ['start', 'types'] },
  checks: { needs: ['tools', 'services', 'message-types'] },
  all: { needs: ['package', 'checks'] },

  packages: { what: 'installing dependencies', packages: ALL_PACKAGES.filter(isForRunning) },
  // The headers are installed separately, so that the compiler works while the other packages arrive.
  headers: { what: 'installing the headers of Node.js', packages: [HEADERS] },
  'test-tools': { what: 'installing the test runner', needs: ['packages'], packages: TEST_TOOLS },
  typescript: {
    what: 'installing TypeScript',
    needs: ['packages'],
    packages: ALL_PACKAGES.filter((name) => /^(?:typescript|@types\/)/.test(name)),
  },
  tools: {
    what: 'installing linters and test tools',
    needs: ['headers', 'test-tools', 'typescript'],
    packages: ALL_PACKAGES,
  },

  generate: {
    what: 'generating messages',
    needs: ['packages'],
    inputs: ['proto'],
    outputs: ['gen/proto.js'],
    act: generate,
  },
  services: {
    what: 'checking the services',
    needs: ['packages'],
    inputs: ['services', 'scripts/services'],
    outputs: ['gen/services/charts.ts'],
    act: () => runNode('--import', 'tsx', 'scripts/services/main.ts'),
  },
  native: {
    what: 'building the native addon',
    needs: ['headers'],
    inputs: ['native'],
    outputs: [ADDON],
    obstacle: whyNoAddon,
    act: () => compileAddon(findCompiler(), ADDON, ['-O3']),
    // The addon is tested only on Linux.
    withoutIt: process.platform === 'linux' ? undefined : WITHOUT_ADDON,
  },
  program: {
    what: 'compiling',
    needs: ['generate', 'services'],
    inputs: SOURCES,
    outputs: ['dist/src/cli/main.js', 'dist/bundle/main.cjs'],
    act: () => runNode('scripts/setup/build-program.mjs'),
  },
  pages: {
    what: 'building the pages',
    needs: ['services'],
    inputs: [
      'web',
      'docs',
      'CHANGELOG.md',
      'gen/services',
      'src/client',
      'src/core/base/varint.ts',
      'src/core/data/protocols/wire-reader.ts',
      ...SHARED_WITH_PAGES,
    ],
    outputs: ['dist/web/index.html'],
    act: () =>
      runNode('node_modules/vite/bin/vite.js', 'build', '--config', 'web/vite.config.ts', '--logLevel', 'warn'),
  },
  tests: {
    what: 'bundling the tests',
    needs: ['test-tools', 'generate', 'services'],
    inputs: [...SOURCES, 'test', 'web/src', 'lab', 'scripts'],
    outputs: ['dist/tests/run.js', 'dist/test/fuzz/main.js'],
    act: () => runNode('scripts/setup/build-tests.mjs'),
  },
  'message-types': {
    what: 'writing the types of messages',
    needs: ['generate'],
    inputs: ['proto'],
    outputs: ['gen/proto.d.ts'],
    act: writeMessageTypes,
  },
  types: {
    what: "writing the client's types",
    needs: ['typescript', 'services'],
    inputs: ['src', 'tsconfig.json', 'tsconfig.client.json'],
    outputs: ['dist/src/client/node.d.ts'],
    act: writeTypes,
  },
};
