// `npm run deadcode` runs knip twice: over everything, and over production code alone, where a test does not count as a use.

const ships = [
  'src/cli/main.ts',
  'src/client/{node,browser}.ts',
  'src/actors/compute/worker.ts',
  'src/actors/inspector/drawing-worker.ts',
  'src/actors/history/engine/main.ts',
  'bench/*.ts',
  'bench/support/*-process.ts',
  'bench/support/quick-history.ts',
  'scenarios/engine/sim/main.ts',
  'scenarios/engine/scenario-main.ts',
  'web/src/main.tsx',
  'web/src/inspect.tsx',
];

export default ({ production = false }) => ({
  entry: [
    ...ships.map((path) => `${path}!`),
    'scripts/*.mjs',
    'test/run.ts',
    'test/compatibility/record-*.ts',
    'test/support/open-handles.ts',
    'test/mutation/main.ts',
    'test/mutation/worker.ts',
    'test/fuzz/{main,worker}.ts',
    'test/**/*.test.ts',
    'web/vite.config.ts',
    'lab/virtual.d.ts',
  ],
  project: [
    'src/**/*.ts!',
    'bench/**/*.ts!',
    'scenarios/**/*.ts!',
    'test/**/*.ts',
    'scripts/reference/*.ts',
    'web/src/**/*.{ts,tsx}!',
    'lab/*.{ts,tsx}!',
  ],
  ignoreDependencies: ['node-api-headers', 'protobufjs-cli'],
  ignoreBinaries: [
    'cc',
    'ip',
    'journalctl',
    'mkfifo',
    'systemd-analyze',
    'timedatectl',
    'etcd',
    'setpriv',
    'openssl',
    'prometheus-node-exporter',
  ],
  // A test may import what its own file also uses.
  ignoreExportsUsedInFile: production,
  exclude: ['types'],
  rules: { exports: 'error' },
});
