// level: slow
// watchdog: 600s
// systems: linux darwin
// A newcomer on macOS. On Linux, the adapters for macOS run with a stand-in for the system.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { delimiter, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { platform } from '../../../src/actors/base/stores/platform.ts';
import { endStory, tellStory, useLaptop } from '../../support/laptop.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const NIGHT_MS = 8 * 3_600_000;
/** Other alerts may be true: leaders were crashed, and the host of the tests is busy. */
const FALSE_ALARMS = /offline|down|clock|memory-high|rejected|dropped|duplicate|blind|nothing-watched/;

/** Hardly any memory is free, but 40 % are available. */
function writeVmStat(): void {
  const pages = (percent: number) => Math.round((totalmem() / 16_384) * (percent / 100));
  const text = `Mach Virtual Memory Statistics: (page size of 16384 bytes)
Pages free:                 ${pages(1)}.
Pages active:               ${pages(35)}.
Pages inactive:             ${pages(34)}.
Pages speculative:          ${pages(2)}.
Pages throttled:            0.
Pages wired down:           ${pages(15)}.
Pages purgeable:            ${pages(3)}.`;
  writeFileSync('vm_stat', `#!/bin/sh\necho '${text}'\n`, { mode: 0o755 });
}

const preloads = ['sleeping-clock', ...(platform.isMac ? [] : ['as-macos'])].map((name) =>
  resolve(`test/support/${name}.cjs`),
);
process.chdir(tempDirectory('macos'));
if (!platform.isMac) writeVmStat();
writeFileSync('slept', '0');
Object.assign(process.env, {
  NODE_OPTIONS: preloads.map((path) => `--require ${JSON.stringify(path)}`).join(' '),
  PATH: resolve('.') + delimiter + process.env['PATH'],
  // The addon of Linux syncs in a way that macOS lacks.
  ...(!platform.isMac && { VEDETTE_NATIVE: '0' }),
  SLEPT_FILE: resolve('slept'),
});

function familyOf(pid: number): number[] {
  const lines = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' }).trim().split('\n');
  const pairs = lines.map((line) => line.trim().split(/ +/).map(Number));
  const family = [pid];
  for (const parent of family) for (const [child = 0, its] of pairs) if (its === parent) family.push(child);
  return family;
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // A short program, such as vm_stat, has ended.
    }
  }
}

const laptop = useLaptop({ name: 'macOS', node: [process.execPath], pathOf: (path) => path });

tellStory(test, laptop);

test('caches do not count as used memory', async () => {
  const [used] = await laptop.query('system_memory_utilization_ratio');
  if (platform.isMac) assert.ok(Number(used?.value) < 0.95);
  else assert.is(used?.value.toFixed(2), '0.60');
});

test('after a night of sleep, rows arrive again, no process was restarted, and no false alert is left', async () => {
  const cluster = laptop.cluster();
  const family = familyOf(cluster.process.pid ?? 0);
  const printed = cluster.output().length;

  signalAll(family, 'SIGSTOP');
  // The clocks look at the file only after a gap.
  await sleep(1_000);
  writeFileSync('slept', String(NIGHT_MS));
  signalAll(family, 'SIGCONT');

  // The brokers look for a gap every five seconds, and the rules run every three.
  await laptop.untilRowAfter(Date.now() + NIGHT_MS + 10_000);
  await laptop.findLeader();
  async function isCalm(): Promise<boolean> {
    const list = (await cluster.json('/api/v1/alerts')) as Json<'AlertList'>;
    return list.complete === true && !list.alerts.some(({ rule }) => FALSE_ALARMS.test(rule));
  }
  await until('no false alert is active', isCalm, 90_000);
  assert.not.match(cluster.output().slice(printed), 'restarting');
});

endStory(test, laptop);

test.run();
