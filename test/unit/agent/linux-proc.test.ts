import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { roundTo } from '../../../src/core/base/text/decimals.ts';
import { cpuUtilization, parseStat } from '../../../src/core/data/linux/linux-proc.ts';

const test = suite('linux /proc');

const STAT = `cpu  6026 12 3390 296307 349 3 62 18 100 50
cpu0 2363 0 1343 149265 32 0 9 7 0 0
cpu1 3662 0 2046 147041 317 0 53 10 0 0
intr 323451 0 0
ctxt 758553
btime 1795521843
processes 7030
procs_running 2
procs_blocked 1
`;

test('the CPU line is converted to seconds per mode, without counting guest time twice', () => {
  const stat = parseStat(STAT);
  assert.ok(stat);
  assert.equal(stat.cpu, {
    user: 60.26,
    nice: 0.12,
    system: 33.9,
    idle: 2963.07,
    iowait: 3.49,
    interrupt: 0.03,
    softirq: 0.62,
    steal: 0.18,
  });
  assert.equal(stat.cores.size, 2);
  assert.equal([stat.processesCreated, stat.processesRunning, stat.processesBlocked], [7030, 2, 1]);
});

test('without a CPU line in /proc/stat there are no values, instead of zeros', () => {
  assert.is(parseStat(''), null);
  assert.is(parseStat('intr 1 2 3\n'), null);
});

test('utilization excludes idle time and time waiting for I/O', () => {
  const before = { user: 0, nice: 0, system: 0, idle: 0, iowait: 0, interrupt: 0, softirq: 0, steal: 0 };
  assert.is(cpuUtilization(before, { ...before, user: 0.5, idle: 1.2, iowait: 0.3 }), 0.25);
  assert.is(cpuUtilization(before, { ...before, idle: 2 }), 0);
  assert.ok(Number.isNaN(cpuUtilization(before, before)), 'utilization is unknown if no time has passed');
  assert.is(
    cpuUtilization({ ...before, idle: 0.01 }, { ...before, user: 2 }),
    1,
    'the idle counter may go back by one tick',
  );
});

test('numbers are rounded to a few decimals', () => {
  assert.is(roundTo(0.123456, 4), 0.1235);
  assert.is(roundTo(1534.4849, 2), 1534.48);
  assert.is(roundTo(2 ** 60, 4), 2 ** 60, 'large numbers have no digits to round');
  assert.ok(Number.isNaN(roundTo(Number.NaN, 2)));
});

test.run();
