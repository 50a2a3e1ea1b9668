// A short run on other versions of Node.js: `npm run smoke -- PATH…`, with the path of each `node` program.
import { spawnSync } from 'node:child_process';

const programs = process.argv.slice(2);
let failed = false;
for (const node of programs.length > 0 ? programs : [process.execPath]) {
  const run = (...args) => spawnSync(node, args, { encoding: 'utf8' });
  const steps = [
    ['--version'],
    ['bin/vedette.mjs', '--version'],
    ['--import', 'tsx', 'test/unit/base/log-store.test.ts'],
    ['--import', 'tsx', 'test/unit/streams/run-machine.test.ts'],
    ['--import', 'tsx', 'test/sim/broker/brokers.test.ts'],
  ];
  for (const step of steps) {
    const result = run(...step);
    const good = result.status === 0;
    failed ||= !good;
    process.stdout.write(
      `${good ? '✔' : '✘'} ${node} ${step.join(' ')} ${good && step[0] === '--version' ? result.stdout.trim() : ''}\n`,
    );
    if (!good) process.stdout.write(`${result.error?.message ?? result.stdout + result.stderr}\n`);
  }
}
process.exit(failed ? 1 : 0);
