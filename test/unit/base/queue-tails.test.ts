// A queue with a runtime directory spares the disk, and loses no more than one without: after a kill, a reboot, or with a full tmpfs.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { addToQueue } from '../../../src/actors/agent/recorder.ts';
import { decodeRow, openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { dropStaleTails, withTailOf, withTails } from '../../../src/actors/base/stores/queue/queue-tails.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('queue tails');
const FILE = '0000000000000001.q';

/** A host with a disk at /q and a tmpfs at /run. A full one takes only the first bytes of a write. */
function createHost(hasTails = true) {
  const clock = createVirtualClock();
  const memory = createMemoryDisk(clock);
  const full = new Set<string>();
  const changes: string[] = [];
  /** A nearly full disk refuses the larger writes. */
  const room = { bytes: Number.POSITIVE_INFINITY };
  const disk: Disk = {
    ...memory,
    open(path, mode) {
      const file = memory.open(path, mode);
      const place = path.startsWith('/run/') ? 'tmpfs' : 'disk';
      return {
        ...file,
        writeSync(bytes, position) {
          changes.push(place);
          const isRefused = full.has(place) || (place === 'disk' && bytes.length > room.bytes);
          file.writeSync(isRefused ? bytes.subarray(0, 7) : bytes, position);
          if (isRefused) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
        },
        truncateSync(length) {
          changes.push(place);
          file.truncateSync(length);
        },
      };
    },
  };

  function start(on = hasTails ? withTails(disk, '/run') : disk) {
    const view = createClockView(clock);
    const queue = openQueue({ disk: on, directory: '/q', clock: view, crc32c, warn() {}, limits: limits.agent });
    const unsent = () => queue.readFrom(1, 1e9).map(({ record }) => new TextDecoder().decode(record));
    const add = (...texts: string[]) => texts.forEach((text) => queue.append(new TextEncoder().encode(text), 1, 0));
    const ackAll = () => queue.ackThrough(queue.nextSequence - 1);
    function stop(): void {
      queue.close();
      view.revoke();
    }
    return { queue, unsent, add, ackAll, stop, kill: () => view.revoke() };
  }

  /** Starts an agent whose brokers have kept up so far. */
  function startCalm() {
    const agent = start();
    agent.add('sent');
    agent.ackAll();
    return agent;
  }

  /** Starts an agent on a busy host: each row has a series of its own, and so a new schema. */
  function startBusy(usesTails = hasTails) {
    if (usesTails) dropStaleTails(disk, '/data/schemas', '/run', '/run');
    const schemaDisk = withTailOf(disk, '/data/schemas', '/run');
    const agent = start(usesTails ? withTails(disk, '/run', schemaDisk.moveTail) : disk);
    memory.makeDirectory('/data');
    const schemas = openSchemaTable(usesTails ? schemaDisk : disk, '/data', () => {});
    schemas.follow(agent.queue);
    function add(...metrics: string[]): void {
      for (const metric of metrics) {
        const series = [{ metric, labels: {}, unit: '1', kind: 'gauge' as const }];
        addToQueue({ queue: agent.queue, schemas }, { timestamp: 0, series, values: Float64Array.of(1) });
      }
    }
    const unsent = () =>
      agent.queue.readFrom(1, 1e9).map(({ record }) => schemas.get(decodeRow(record).schemaId)?.[0]?.metric);
    function stop(): void {
      schemas.close();
      agent.stop();
    }
    return { ...agent, add, unsent, stop };
  }

  const reboot = () => memory.list('/run').forEach((name) => memory.remove(`/run/${name}`));
  function losePower(): void {
    memory.crash();
    reboot();
  }
  return { clock, memory, disk, full, room, changes, start, startCalm, startBusy, reboot, losePower };
}

test('while the brokers keep up, nothing on the disk changes, also after an outage', () => {
  const host = createHost();
  const agent = host.startCalm();
  for (const outageMs of [0, 60_000]) {
    agent.add('late');
    host.clock.advance(outageMs);
    agent.ackAll();
    host.changes.length = 0;
    for (let second = 0; second < 60; second++) {
      agent.add('row');
      host.clock.advance(1_000);
      if (second % 3 === 2) agent.ackAll();
    }
    assert.equal(new Set(host.changes), new Set(['tmpfs']));
  }
});

test('the next agent finds the rows of a killed one, and moves them to the disk at once', () => {
  const host = createHost();
  const first = host.startCalm();
  first.add('a', 'b');
  first.kill();
  const second = host.start();
  assert.equal(second.unsent(), ['a', 'b']);
  second.add('c');
  second.kill();
  host.reboot();
  assert.equal(host.start().unsent(), ['a', 'b', 'c']);
});

test('an orderly stop moves the rows to the disk, where an agent without a runtime directory finds them', () => {
  const host = createHost();
  const agent = host.startCalm();
  agent.add('a', 'b', 'c');
  agent.queue.ackThrough(agent.queue.firstSequence);
  agent.stop();
  assert.equal(host.memory.list('/run'), []);
  assert.equal(host.start(host.disk).unsent(), ['b', 'c']);
});

test('the queue of an agent without a runtime directory opens whole, also beside the tail of an earlier one', () => {
  const host = createHost();
  const earlier = host.startCalm();
  earlier.add('left over', 'and longer than the file');
  earlier.kill();
  const old = host.start(host.disk);
  old.add('a', 'b');
  old.kill();
  assert.equal([host.memory.list('/q'), host.memory.list('/run')], [[FILE], [FILE]]);
  assert.equal(host.start().unsent(), ['a', 'b']);
  assert.equal(host.memory.list('/run'), []);
});

test('a loss of power costs no row that is five seconds old, and no new row counts as acknowledged afterwards', () => {
  const host = createHost();
  const first = host.startCalm();
  first.add('a');
  host.clock.advance(5_000);
  first.kill();
  host.losePower();
  const second = host.start();
  assert.equal(second.unsent(), ['a']);
  second.ackAll();
  second.add('sent');
  second.ackAll();
  second.add('lost');
  second.kill();
  host.losePower();
  const third = host.start();
  third.add('b');
  assert.equal(third.unsent(), ['b']);
});

test('when the tmpfs fills up, the rows go to the disk; when it has room again, they do not', () => {
  const host = createHost();
  const first = host.startCalm();
  first.add('a');
  host.full.add('tmpfs');
  first.add('b', 'c');
  first.kill();
  host.reboot();
  assert.equal(host.start().unsent(), ['a', 'b', 'c']);

  const other = createHost();
  other.full.add('tmpfs');
  const agent = other.startCalm();
  agent.add('a');
  other.full.clear();
  agent.ackAll();
  other.changes.length = 0;
  agent.add('b');
  assert.equal(other.changes, ['tmpfs']);
});

test('a tail that the disk refuses stays, does not grow, and moves when the disk has room', () => {
  const host = createHost();
  const first = host.startCalm();
  first.add('a');
  host.full.add('disk');
  host.clock.advance(5_000);
  const tailBytes = host.memory.size(`/run/${FILE}`);
  first.add('in memory');
  assert.equal([first.unsent(), host.memory.size(`/run/${FILE}`)], [['a', 'in memory'], tailBytes]);
  first.stop();
  const second = host.start();
  assert.equal(second.unsent(), ['a']);
  host.full.clear();
  second.add('b');
  second.kill();
  host.reboot();
  assert.equal(host.start().unsent(), ['a', 'b']);
});

test('a host whose series keep changing spares its disk, too', () => {
  const host = createHost();
  const agent = host.startBusy();
  agent.add('first');
  agent.ackAll();
  host.changes.length = 0;
  for (let second = 0; second < 60; second++) {
    agent.add(`program.${second}`);
    host.clock.advance(1_000);
    agent.ackAll();
  }
  assert.equal(new Set(host.changes), new Set(['tmpfs']));

  agent.add('unsent');
  host.clock.advance(5_000);
  agent.kill();
  host.losePower();
  assert.equal(host.startBusy().unsent(), ['unsent']);
});

test('schemas that a full disk has refused follow when it has room, although no further one is added', () => {
  const host = createHost();
  const agent = host.startBusy();
  agent.add('first');
  agent.ackAll();
  agent.add('a');
  host.full.add('disk');
  host.clock.advance(5_000);
  host.full.clear();
  agent.add('a');
  host.clock.advance(5_000);
  agent.kill();
  host.losePower();
  assert.equal(host.startBusy().unsent(), ['a', 'a']);
});

/** Returns what the next agent finds, after an outage on a disk that takes only small writes, and a reboot. */
function afterOutage(roomBytes: number, last: string) {
  const host = createHost();
  const agent = host.startBusy();
  for (const metric of [...Array.from({ length: 60 }, (_, at) => `program.${at}`), last]) {
    agent.add(metric);
    agent.ackAll();
  }
  host.room.bytes = roomBytes;
  for (let second = 0; second < 20; second++) {
    agent.add(last);
    host.clock.advance(1_000);
  }
  assert.equal(agent.unsent(), Array(20).fill(last));
  agent.stop();
  host.reboot();
  host.room.bytes = Number.POSITIVE_INFINITY;
  return host.startBusy().unsent();
}

test('a disk that has no room for all schemas in the tail gets those that its rows need', () =>
  assert.equal(afterOutage(500, 'cpu'), Array(20).fill('cpu')));

test('a disk that has no room for a schema gets no row that needs it', () =>
  assert.equal(afterOutage(500, 'x'.repeat(600)), []));

test('a row in a tail never gets the schema to which an agent without a runtime directory has given its id', () => {
  const host = createHost();
  const killed = host.startBusy();
  killed.add('first');
  killed.ackAll();
  killed.add('cpu');
  killed.kill();
  const between = host.startBusy(false);
  between.add('memory');
  between.ackAll();
  between.stop();
  assert.equal(host.startBusy().unsent(), []);
});

test('whatever happens, the queue has the same unsent rows and schemas as one without a runtime directory', () => {
  const usual = ['add', 'add', 'add', 'ack one', 'ack all', 'ack all', 'wait', 'fill tmpfs', 'free tmpfs'];
  const step = fc.constantFrom(...usual, ...usual, 'kill', 'stop', 'reboot', 'lose power');
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const [withIt, without] = [createHost(), createHost(false)].map((host) => {
        let agent = host.startBusy();
        return steps.map((action, at) => {
          if (action === 'add') agent.add(`${at}`);
          else if (action === 'ack one') agent.queue.ackThrough(agent.queue.firstSequence);
          else if (action === 'ack all') agent.ackAll();
          else if (action === 'wait') host.clock.advance(2_600);
          else if (action === 'fill tmpfs') host.full.add('tmpfs');
          else if (action === 'free tmpfs') host.full.clear();
          else {
            if (action === 'stop' || action === 'reboot') agent.stop();
            else agent.kill();
            if (action === 'reboot') host.reboot();
            if (action === 'lose power') host.losePower();
            agent = host.startBusy();
          }
          return agent.unsent();
        });
      });
      assert.equal(withIt, without);
    }),
    { numRuns: 300 },
  );
});

test.run();
