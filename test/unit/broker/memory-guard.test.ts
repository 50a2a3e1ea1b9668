// A broker reacts when memory runs short, and when there is enough again.
import { throws } from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemoryGuard } from '../../../src/actors/broker/memory-guard.ts';
import { createFreeMemory } from '../../../src/actors/base/stores/free-memory.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('memory guard');
const MIB = 1024 * 1024;
const FULL = 512 * MIB;
const { tightBytes, shortBytes, checkEveryMs, lightQueryMs, rowShareMin } = limits.memory;

function world() {
  const clock = createVirtualClock();
  const state = { free: 1_000 * MIB, used: 400 * MIB };
  const warnings: string[] = [];
  const guard = createMemoryGuard({
    self: 'b1',
    freeBytes: () => state.free,
    usedBytes: () => state.used,
    clock,
    inspector: createInspector({ clock }),
    warn: (message) => void warnings.push(message),
  });
  const after = (free: number): number => {
    state.free = free;
    clock.advance(2 * checkEveryMs);
    return guard.rowBytes(FULL);
  };
  return { clock, guard, state, warnings, after };
}

test('rows leave memory before queries are refused, and both end when there is enough again', () => {
  const { guard, state, warnings, after } = world();
  const long = { startMs: 0, endMs: lightQueryMs + 1 };
  assert.is(after(tightBytes), FULL, 'there is enough');

  const left = after(tightBytes - MIB);
  assert.ok(left < state.used && left > state.used - tightBytes, 'as much leaves as is missing');
  guard.admit(long);

  assert.is(after(0), Math.max(state.used - 1.5 * tightBytes, rowShareMin * FULL));
  throws(() => guard.admit(long), { code: 'RESOURCE_EXHAUSTED', message: /the memory of b1 is short/ });
  guard.admit({ startMs: 0, endMs: lightQueryMs });

  after(shortBytes + MIB);
  throws(() => guard.admit(long), 'a little more does not change that');
  after(tightBytes);
  guard.admit(long);
  assert.is(after(2 * tightBytes), FULL);
  assert.is(warnings.length, 2);
  guard.stop();
});

test('when memory is suddenly used up, long queries are refused at once', () => {
  const { guard, state, clock } = world();
  state.free = 0;
  clock.advance(checkEveryMs);
  throws(() => guard.admit({ startMs: 0, endMs: lightQueryMs + 1 }), { code: 'RESOURCE_EXHAUSTED' });
  guard.stop();
});

test('free memory is that of the machine, or less if a cgroup has a limit', () => {
  const root = tempDirectory('memory');
  const file = (path: string, text: string) => {
    mkdirSync(join(root, path, '..'), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  file('proc/meminfo', 'MemTotal: 9000 kB\nMemAvailable:    4000 kB\n');
  assert.is(createFreeMemory(root)(), 4_000 * 1024);
  file('proc/self/cgroup', '0::/a/b\n');
  file('sys/fs/cgroup/a/b/memory.max', 'max\n');
  file('sys/fs/cgroup/a/memory.max', '1000000\n');
  file('sys/fs/cgroup/a/memory.current', '900000\n');
  file('sys/fs/cgroup/a/memory.stat', 'anon 700000\ninactive_file 150000\n');
  assert.is(createFreeMemory(root)(), 250_000, 'the page cache can be dropped');
});

test.run();
