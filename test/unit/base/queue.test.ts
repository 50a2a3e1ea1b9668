// The agent's queue: order, acknowledgement, restarts, interrupted writes, limits.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { addToQueue } from '../../../src/actors/agent/recorder.ts';
import { decodeRow, openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { createWaitingDisk } from '../../../src/actors/base/stores/disk/waiting-disk.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('queue');
const NOW = 1_700_000_000_000;

function open(
  disk: MemoryDisk,
  clock = createVirtualClock(),
  limits = { queueAgeMaxMs: 86_400_000, queueBytesMax: 1e9, queueMemoryBytesMax: 4 * 1024 * 1024 },
) {
  const warnings: string[] = [];
  const queue = openQueue({ disk, directory: '/q', clock, crc32c, warn: (message) => warnings.push(message), limits });
  return { queue, warnings };
}
const record = (text: string) => new TextEncoder().encode(text);
const texts = (records: readonly { sequence: number; record: Uint8Array }[]) =>
  records.map(({ sequence, record: bytes }) => `${sequence}:${new TextDecoder().decode(bytes)}`);

test('records come out in order, until they are acknowledged', () => {
  const { queue } = open(createMemoryDisk(createVirtualClock()));
  for (const text of ['a', 'b', 'c']) queue.append(record(text), 1, NOW);
  assert.equal(texts(queue.readFrom(1, 1_000)), ['1:a', '2:b', '3:c']);
  assert.equal(texts(queue.readFrom(2, 1)), ['2:b'], 'at least one, whatever its size');
  queue.ackThrough(2);
  assert.equal([queue.firstSequence, queue.nextSequence], [3, 4]);
  assert.equal(texts(queue.readFrom(1, 1_000)), ['3:c']);
  queue.ackThrough(1);
  assert.is(queue.firstSequence, 3, 'an older acknowledgement is ignored');
});

test('a restart loses no unacknowledged record and reuses no sequence', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const first = open(disk, clock).queue;
  for (const text of ['a', 'b', 'c']) first.append(record(text), 1, NOW);
  first.ackThrough(1);
  first.close();
  const second = open(disk, clock).queue;
  assert.equal(texts(second.readFrom(1, 1_000)), ['2:b', '3:c']);
  second.ackThrough(3);
  second.close();
  const third = open(disk, clock).queue;
  assert.equal([third.firstSequence, third.nextSequence], [4, 4]);
  third.append(record('d'), 1, NOW);
  assert.equal(texts(third.readFrom(1, 1_000)), ['4:d']);
});

test('a record that was interrupted by a loss of power is removed, with a warning', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const { queue } = open(disk, clock);
  queue.append(record('kept'), 1, NOW);
  clock.advance(6_000);
  queue.append(record('torn by the crash'), 1, NOW);
  disk.crash(30);
  const again = open(disk, clock);
  assert.is(again.warnings.length, 1);
  assert.equal(texts(again.queue.readFrom(1, 1_000)), ['1:kept']);
  again.queue.append(record('next'), 1, NOW);
  assert.equal(texts(again.queue.readFrom(1, 1_000)), ['1:kept', '2:next']);
});

test('zeros left by a loss of power are not taken for records', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const { queue } = open(disk, clock);
  queue.append(record('kept'), 1, NOW);
  queue.close();
  const file = disk.open('/q/0000000000000001.q', 'readWrite');
  file.writeSync(new Uint8Array(100), file.size());
  disk.open('/q/acked', 'create').writeSync(new Uint8Array(8).fill(0xff), 0);
  const again = open(disk, clock);
  assert.equal(texts(again.queue.readFrom(1, 1_000)), ['1:kept']);
  assert.is(again.queue.nextSequence, 2);
  assert.match(again.warnings[0] ?? '', /removed 100 bytes/);
  assert.equal(disk.list('/q'), ['0000000000000001.q', 'acked.damaged']);
});

test('a damaged file is set aside when its valid records are acknowledged; only the newest such files stay', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  for (let round = 0; round < 20; round++) {
    const { queue } = open(disk, clock);
    for (const text of ['valid', 'spoilt']) queue.append(record(text), 1, NOW);
    assert.is(queue.readFrom(1, 1_000).length, round === 0 ? 2 : 3);
    queue.ackThrough(queue.nextSequence - 3);
    queue.close();
    const path = `/q/${disk.list('/q').findLast((name) => name.endsWith('.q'))}`;
    disk.damage(path, disk.size(path) - 1, (byte) => byte ^ 1);
  }
  const aside = disk.list('/q').filter((name) => name.endsWith('.damaged'));
  assert.equal([aside.length, aside.at(-1)], [17, '0000000000000019.q.damaged']);
});

test('all files that a start sets aside stay; the next start names those that it deletes', () => {
  const disk = createMemoryDisk(createVirtualClock());
  disk.makeDirectory('/q');
  for (let first = 10; first < 30; first++)
    disk.open(`/q/00000000000000${first}.q`, 'create').writeSync(record('junk'), 0);
  open(disk).queue.close();
  assert.is(disk.list('/q').length, 20);
  const { warnings } = open(disk);
  assert.equal([disk.list('/q').length, warnings.length], [16, 4]);
  assert.match(warnings.join(), 'deleted /q/0000000000000010.q.damaged');
});

test('a file that is damaged while the queue is open costs only its own rows', () => {
  const disk = createMemoryDisk(createVirtualClock());
  const { queue } = open(disk);
  queue.append(record('spoilt'), 1, NOW);
  disk.open('/q/0000000000000001.q', 'readWrite').truncateSync(3);
  assert.equal(queue.readFrom(1, 1_000), []);
  queue.append(record('next'), 1, NOW);
  assert.equal([texts(queue.readFrom(1, 1_000)), queue.droppedRows], [['2:next'], 1]);
  assert.ok(disk.exists('/q/0000000000000001.q.damaged'));
});

/** A disk whose lock cannot be written until `state.lock` changes. */
function withoutLock(disk: MemoryDisk, clock: ReturnType<typeof createVirtualClock>) {
  const state = { lock: 'read-only', failures: [] as string[] };
  const lock = () => {
    if (state.lock === 'read-only') throw Object.assign(new Error('read-only'), { code: 'EROFS' });
    if (state.lock === 'held') throw new Error('in use');
    return { release() {} };
  };
  const failed = (error: Error) => state.failures.push(error.message);
  const waiting = createWaitingDisk({ disk: { ...disk, lock }, clock, warn() {}, failed });
  return { state, queue: open({ ...disk, ...waiting }, clock).queue };
}

test('without its lock, a queue has the earlier rows and keeps new ones in memory; it changes no file until it has the lock', () => {
  for (const then of ['free', 'held', 'used meanwhile']) {
    const clock = createVirtualClock();
    const disk = createMemoryDisk(clock);
    open(disk, clock).queue.append(record('old'), 1, NOW);
    const { state, queue } = withoutLock(disk, clock);
    queue.append(record('new'), 1, NOW);
    assert.equal(texts(queue.readFrom(1, 1_000)), ['1:old', '2:new']);
    queue.ackThrough(2);
    clock.advance(5_000);
    assert.equal(disk.list('/q'), ['0000000000000001.q']);

    if (then === 'used meanwhile') open(disk, clock).queue.append(record('other'), 1, NOW);
    state.lock = then;
    clock.advance(5_000);
    queue.append(record('later'), 1, NOW);
    assert.equal(disk.list('/q'), [then === 'free' ? '0000000000000003.q' : '0000000000000001.q'], then);
    assert.is(state.failures.length, then === 'free' ? 0 : 1);
  }
});

test('a flipped bit anywhere in a record or its header makes it invalid', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const { queue } = open(disk, clock);
  queue.append(record('kept'), 1, NOW);
  const firstRecordEnd = disk.size('/q/0000000000000001.q');
  queue.append(record('spoilt'), 7, NOW);
  queue.close();
  for (let at = firstRecordEnd; at < disk.size('/q/0000000000000001.q'); at++) {
    const image = disk.copy();
    image.damage('/q/0000000000000001.q', at, (byte) => byte ^ 1);
    assert.equal(texts(open(image, clock).queue.readFrom(1, 1_000)), ['1:kept'], `byte ${at}`);
  }
});

test('at a limit the oldest records are dropped, and their rows counted', () => {
  const clock = createVirtualClock();
  const { queue, warnings } = open(createMemoryDisk(clock), clock, {
    queueAgeMaxMs: 86_400_000,
    queueBytesMax: 12 * 1024 * 1024,
    queueMemoryBytesMax: 1e9,
  });
  const large = new Uint8Array(1024 * 1024);
  for (let at = 0; at < 30; at++) queue.append(large, 10, NOW + at);
  assert.ok(queue.bytes <= 17 * 1024 * 1024, `${queue.bytes}`);
  assert.ok(queue.droppedRows > 0 && queue.droppedRows % 10 === 0);
  assert.is(queue.firstSequence, queue.droppedRows / 10 + 1);
  const reported = warnings.map((line) => Number(/^dropped (\d+) unsent rows: /.exec(line)?.[1]));
  assert.is(
    reported.reduce((sum, rows) => sum + rows, 0),
    queue.droppedRows,
    'the warnings report every dropped row',
  );

  const aged = open(createMemoryDisk(clock), clock, {
    queueAgeMaxMs: 60_000,
    queueBytesMax: 1e9,
    queueMemoryBytesMax: 1e9,
  }).queue;
  for (let at = 0; at < 6; at++) aged.append(large, 1, NOW);
  aged.append(large, 1, NOW + 120_000);
  assert.ok(aged.droppedRows > 0, 'rows that are too old are dropped');
});

test('a jump of the clock drops no rows, also if the agent restarts with the wrong clock', () => {
  const DAY = 86_400_000;
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const large = new Uint8Array(2_100_000).fill(1);
  const first = open(disk, clock).queue;
  for (const time of [NOW, NOW - 30 * DAY, NOW + 1_000, NOW + 30 * DAY]) first.append(large, 1, time);
  first.close();
  const { queue } = open(disk, clock);
  queue.append(large, 1, NOW + 30 * DAY + 1_000);
  assert.equal([first.droppedRows, queue.droppedRows, queue.firstSequence], [0, 0, 1]);
  clock.advance(DAY + 60_000);
  queue.append(large, 1, NOW + 31 * DAY + 61_000);
  assert.is(queue.droppedRows, 4, 'a day later they are too old by either time');
});

/** Wraps a disk, and lists the files that are created or synced. */
function watched(disk: MemoryDisk) {
  const work: string[] = [];
  const open: MemoryDisk['open'] = (path, mode) => {
    if (mode === 'create') work.push(`create ${path}`);
    const file = disk.open(path, mode);
    return { ...file, sync: (done) => (work.push(`sync ${path}`), file.sync(done)) };
  };
  return { disk: { ...disk, open }, work };
}
const gauges = (...metrics: string[]) =>
  metrics.map((metric) => ({ metric, labels: {}, unit: '1', kind: 'gauge' as const }));

test('rows and schemas that the brokers acknowledge soon are never synced, and leave no bytes behind', () => {
  const clock = createVirtualClock();
  const memory = createMemoryDisk(clock);
  const { disk, work } = watched(memory);
  const { queue } = open(disk, clock);
  const schemas = openSchemaTable(disk, '/agent', () => {});
  schemas.follow(queue);
  const sample = (n: number) =>
    addToQueue({ queue, schemas }, { timestamp: NOW + n, series: gauges('a', `b${n}`), values: Float64Array.of(n, n) });
  for (let n = 1; n <= 60; n++) {
    sample(n);
    clock.advance(1_000);
    if (n % 3 !== 1) queue.ackThrough(n % 3 === 0 ? n : n - 1);
  }
  assert.equal(work, ['create /agent/schemas.new', 'create /q/0000000000000001.q']);
  assert.is(memory.size('/q/0000000000000001.q'), 0);

  sample(61);
  clock.advance(5_000);
  memory.crash();
  const [row] = open(memory, clock).queue.readFrom(1, 1_000);
  const { schemaId, timestampMs } = decodeRow(row?.record ?? new Uint8Array(0));
  assert.equal(
    [timestampMs, openSchemaTable(memory, '/agent', () => {}).get(schemaId)],
    [NOW + 61, gauges('a', 'b61')],
  );
});

/** Stands in for the checksum, which would take most of the time with large records. */
const sparseSum = (bytes: Uint8Array) => crc32c(bytes.subarray(0, 200));

test('a crash of the process loses no unacknowledged record, and a loss of power none that is five seconds old', () => {
  const step = fc.constantFrom('add', 'add', 'add', 'add large', 'ack one', 'ack all', 'ack all', 'wait', 'wait');
  const end = fc.constantFrom('stop', 'kill', 'power');
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.array(step, { maxLength: 25, size: 'max' }), end), { maxLength: 4 }), (runs) => {
      const clock = createVirtualClock();
      const disk = createMemoryDisk(clock);
      let [owed, added] = [[] as { name: number; at: number }[], 0];
      for (const [steps, how] of [...runs, [[], 'stop'] as const]) {
        const view = createClockView(clock);
        const limits = { queueAgeMaxMs: 1e9, queueBytesMax: 1e9, queueMemoryBytesMax: 1e9 };
        const queue = openQueue({ disk, directory: '/q', clock: view, crc32c: sparseSum, warn() {}, limits });
        const waiting = queue.readFrom(1, 1e9).map(({ sequence, record: [name = 0] }) => ({ sequence, name }));
        const names = waiting.map(({ name }) => name);
        assert.ok(
          owed.every(({ name }) => names.includes(name)) && names.join() === names.toSorted((a, b) => a - b).join(),
        );
        for (const action of steps) {
          if (action === 'wait') clock.advance(2_600);
          else if (action.startsWith('add')) {
            owed.push({ name: ++added, at: clock.monotonic() });
            waiting.push({ name: added, sequence: queue.nextSequence });
            queue.append(new Uint8Array(action === 'add' ? added : 4 << 20).fill(added, 0, 1), 1, NOW);
          } else {
            const last = waiting.splice(0, action === 'ack one' ? 1 : waiting.length).at(-1);
            queue.ackThrough(last?.sequence ?? 0);
            owed = owed.filter(({ name }) => name > (last?.name ?? 0));
          }
        }
        if (how === 'stop') queue.close();
        view.revoke();
        if (how === 'power') disk.crash();
        // A record that an earlier process has left unsynced is only as safe as the page cache.
        owed = owed.filter(({ at }) => how !== 'power' || clock.monotonic() - at > 5_000);
        for (const left of owed) if (clock.monotonic() - left.at <= 5_000) left.at = Number.POSITIVE_INFINITY;
      }
    }),
    { numRuns: 60 },
  );
});

/** Wraps a disk so that files cannot be created or grow while `state.full` is set. */
function fillable(disk: MemoryDisk) {
  const state = { full: false };
  const noSpace = () => {
    if (state.full) throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
  };
  const limited: MemoryDisk = {
    ...disk,
    open(path, mode) {
      if (mode === 'create') noSpace();
      const file = disk.open(path, mode);
      return {
        ...file,
        writeSync(bytes, position) {
          if (position + bytes.length > file.size()) noSpace();
          file.writeSync(bytes, position);
        },
      };
    },
  };
  return { disk: limited, state };
}

test('while the disk is full, rows are kept in memory, in order; later they go to disk again', () => {
  const clock = createVirtualClock();
  const memory = createMemoryDisk(clock);
  const { disk, state } = fillable(memory);
  const { queue, warnings } = open(disk, clock);
  queue.append(record('a'), 1, NOW);
  state.full = true;
  for (const text of ['b', 'c']) queue.append(record(text), 1, NOW);
  queue.ackThrough(1);
  clock.advance(2_000);
  queue.append(record('d'), 1, NOW);
  assert.is(warnings.length, 2, `one warning for each problem: ${warnings.join(' | ')}`);
  state.full = false;
  queue.append(record('e'), 1, NOW);
  clock.advance(2_000);
  queue.append(record('f'), 1, NOW);
  assert.match(warnings.at(-1) ?? '', /accepts rows again/);
  assert.equal(texts(queue.readFrom(1, 1_000)), ['2:b', '3:c', '4:d', '5:e', '6:f']);
  queue.close();
  const again = open(memory, clock).queue;
  assert.equal(texts(again.readFrom(1, 1_000)), ['6:f'], 'rows that were only in memory are lost with the process');
  assert.is(again.nextSequence, 7);
  again.ackThrough(6);
  assert.is(again.firstSequence, 7);
});

test('the queue in memory has a limit, and dropped rows are counted', () => {
  const clock = createVirtualClock();
  const { disk, state } = fillable(createMemoryDisk(clock));
  const { queue } = open(disk, clock);
  queue.append(record('on disk'), 1, NOW);
  state.full = true;
  for (let at = 0; at < 100; at++) queue.append(new Uint8Array(100_000), 1, NOW);
  assert.ok(queue.bytes <= 6 * 1024 * 1024, `${queue.bytes}`);
  const left = queue.readFrom(1, 1e9);
  assert.is(left.length + queue.droppedRows, 101);
  assert.is(left[0]?.sequence, 1, 'the records on disk stay');
});

test('a row stays in memory while its schema is not on disk', () => {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  const { queue } = open(disk, clock);
  queue.append(record('known'), 1, NOW);
  queue.append(record('not known'), 1, NOW, false);
  queue.append(record('known again'), 1, NOW);
  assert.is(queue.readFrom(1, 1_000).length, 3);
  queue.close();
  assert.equal(texts(open(disk, clock).queue.readFrom(1, 1_000)), ['1:known', '3:known again']);
});

test('a schema that could not be saved is saved later, with the same id', () => {
  const clock = createVirtualClock();
  const memory = createMemoryDisk(clock);
  const { disk, state } = fillable(memory);
  const warnings: string[] = [];
  const series = (metric: string) => [{ metric, labels: {}, unit: '1', kind: 'gauge' as const }];
  const schemas = openSchemaTable(disk, '/agent', (message) => warnings.push(message));
  assert.ok(schemas.isDurable(schemas.idOf(series('a'))));
  state.full = true;
  const b = schemas.idOf(series('b'));
  assert.equal([schemas.isDurable(b), schemas.get(b)?.[0]?.metric, warnings.length], [false, 'b', 1]);
  assert.is(openSchemaTable(memory, '/agent', () => {}).get(b), undefined);
  state.full = false;
  assert.is(schemas.idOf(series('b')), b);
  assert.ok(schemas.isDurable(b));
  assert.is(openSchemaTable(memory, '/agent', () => {}).get(b)?.[0]?.metric, 'b');
});

test.run();
