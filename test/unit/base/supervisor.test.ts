// Processes that die, refuse to start, or do not stop, on a virtual clock.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import {
  type ChildExit,
  type ChildProcesses,
  createSupervisor,
} from '../../../src/actors/base/processes/supervisor.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('supervisor');

interface Fake {
  readonly name: string;
  readonly asked: string[];
  ready(): void;
  exit(exit: Partial<ChildExit>): void;
}

type Signals = [() => void, () => void, () => void, () => void];

function setUp(names: readonly string[]) {
  const clock = createVirtualClock();
  const spawned: Fake[] = [];
  const processes: ChildProcesses = {
    spawn({ name }, on) {
      const asked: string[] = [];
      spawned.push({
        name,
        asked,
        ready: on.ready,
        exit: (exit) => on.exited({ code: null, signal: null, stderrTail: '', ...exit }),
      });
      const note = (what: string) => () => void asked.push(what);
      const [terminate, kill, suspend, resume] = ['terminate', 'kill', 'suspend', 'resume'].map(note) as Signals;
      return { pid: spawned.length, terminate, kill, suspend, resume };
    },
  };
  const supervisor = createSupervisor({
    specs: names.map((name) => ({ name, args: [], ...(name.startsWith('rests') && { restartDelayMs: 1_000 }) })),
    hasLeft: (name) => name !== 'stays',
    processes,
    clock,
    random: createRandom('supervisor'),
    inspector: createInspector({ clock }),
  });
  const messages: string[] = [];
  const failed: string[] = [];
  supervisor.messages.subscribe((line) => messages.push(line));
  supervisor.failed.subscribe(({ name, message }) => failed.push(`${name}: ${message}`));
  const finished: string[] = [];
  supervisor.finished.subscribe((name) => finished.push(name));
  const newest = (): Fake => {
    const child = spawned.at(-1);
    if (child === undefined) throw new Error('nothing was spawned');
    return child;
  };
  return { clock, supervisor, spawned, messages, finished, failed, newest };
}

test('the cluster is ready when each process has reported that it is', () => {
  const { supervisor, spawned } = setUp(['a', 'b']);
  assert.not(supervisor.allReady);
  spawned[0]?.ready();
  assert.not(supervisor.allReady);
  spawned[1]?.ready();
  assert.ok(supervisor.allReady);
});

test('a process that dies is restarted, with growing backoff and a message', () => {
  const { clock, supervisor, spawned, messages, newest } = setUp(['a']);
  newest().ready();
  newest().exit({ signal: 'SIGKILL' });
  assert.match(messages[0] ?? '', /a was killed by SIGKILL; restarting in \d+ ms/);
  clock.advance(100);
  assert.is(spawned.length, 2);
  for (let deaths = 2; deaths <= 5; deaths++) {
    newest().exit({ code: 1, stderrTail: 'it broke' });
    assert.match(messages.at(-1) ?? '', /exited with code 1 \(it broke\)/);
    clock.advance(100 * 2 ** (deaths - 1));
    assert.is(spawned.length, deaths + 1);
  }
  assert.is(supervisor.children[0]?.restarts, 5);
});

test('a crashed broker is restarted only after the others had time to take over', () => {
  const { clock, spawned, newest } = setUp(['rests']);
  newest().ready();
  newest().exit({ signal: 'SIGKILL' });
  clock.advance(999);
  assert.is(spawned.length, 1);
  clock.advance(101);
  assert.is(spawned.length, 2);
});

test('after a process has run for a while, its backoff starts again from the minimum', () => {
  const { clock, spawned, newest } = setUp(['a']);
  for (let death = 0; death < 6; death++) {
    newest().exit({ code: 1 });
    clock.advance(10_000);
  }
  newest().ready();
  clock.advance(10_000);
  const before = spawned.length;
  newest().exit({ code: 1 });
  clock.advance(100);
  assert.is(spawned.length, before + 1, 'the backoff starts again from its minimum');
});

test('a process that exits with code 0 is not restarted, and a message reports it', () => {
  const { clock, supervisor, spawned, finished, failed, messages } = setUp(['early', 'late', 'stays']);
  spawned[0]?.exit({ code: 0 });
  spawned[1]?.ready();
  spawned[2]?.ready();
  assert.ok(supervisor.allReady);
  spawned[1]?.exit({ code: 0, stderrTail: 'it has left' });
  clock.advance(60_000);
  assert.equal([spawned.length, finished, failed, messages], [3, ['early', 'late'], [], []]);
  assert.equal(
    supervisor.children.map(({ state, restarts }) => [state, restarts]),
    [
      ['stopped', 0],
      ['stopped', 0],
      ['ready', 0],
    ],
  );
  let done = 0;
  supervisor.stop(() => done++);
  spawned[2]?.exit({ code: 0 });
  assert.is(done, 1);
  assert.equal(finished, ['early', 'late'], 'a requested exit is not reported');
});

test('a broker that exits with code 0 without being asked to is restarted', () => {
  const { clock, spawned, finished, messages, newest } = setUp(['stays']);
  newest().ready();
  newest().exit({ code: 0 });
  clock.advance(60_000);
  assert.equal([spawned.length, finished], [2, []]);
  assert.match(messages[0] ?? '', /^stays exited with code 0; restarting in \d+ ms$/);
});

test('after wrong usage a process is not restarted, and its last output is shown', () => {
  const { clock, supervisor, spawned, failed, newest } = setUp(['a']);
  newest().exit({ code: 2, stderrTail: 'port 7411 is in use' });
  clock.advance(60_000);
  assert.is(spawned.length, 1);
  assert.equal(failed, ['a: port 7411 is in use']);
  assert.is(supervisor.children[0]?.state, 'failed');
});

test('if a process was ready before, it is restarted even after an error that looks permanent', () => {
  const { clock, spawned, failed, messages, newest } = setUp(['a']);
  newest().ready();
  newest().exit({ code: 2, stderrTail: 'port 7411 is in use' });
  assert.match(messages[0] ?? '', /exited with code 2 \(port 7411 is in use\); restarting/);
  clock.advance(100);
  newest().exit({ code: 2 });
  clock.advance(200);
  assert.is(spawned.length, 3);
  assert.equal(failed, []);
});

test('a process that could not be started is retried', () => {
  const { clock, spawned, messages, newest } = setUp(['a']);
  newest().exit({ stderrTail: 'spawn ENOENT' });
  assert.match(messages[0] ?? '', /a could not be started \(spawn ENOENT\)/);
  clock.advance(100);
  assert.is(spawned.length, 2);
});

test('the backoff is random, up to a maximum that doubles until 10 s', () => {
  const { clock, messages, newest } = setUp(['a']);
  const waits: number[] = [];
  for (let deaths = 1; deaths <= 40; deaths++) {
    newest().exit({ code: 1 });
    waits.push(Number(/in (\d+) ms/.exec(messages.at(-1) ?? '')?.[1]));
    clock.advance(10_000);
  }
  for (const [at, wait] of waits.entries()) assert.ok(wait <= Math.min(10_000, 100 * 2 ** at), `${at}: ${wait}`);
  assert.ok(Math.max(...waits) > 5_000, 'the last delays are long');
  assert.ok(Math.min(...waits.slice(10)) < 5_000, 'the delays are different');
});

test('a process that was ready only briefly keeps its backoff', () => {
  const { clock, spawned, messages, newest } = setUp(['a']);
  for (let deaths = 1; deaths <= 8; deaths++) {
    newest().ready();
    clock.advance(9_999);
    newest().exit({ code: 1 });
    clock.advance(10_000);
  }
  assert.is(spawned.length, 9);
  const waits = messages.map((line) => Number(/in (\d+) ms/.exec(line)?.[1]));
  assert.ok(
    waits.some((wait) => wait > 100),
    `delays must grow: ${waits.join()}`,
  );
});

test('late messages of a process that has exited are ignored', () => {
  const { clock, supervisor, spawned } = setUp(['a']);
  spawned[0]?.exit({ code: 1 });
  clock.advance(100);
  spawned[0]?.ready();
  spawned[0]?.exit({ code: 2 });
  assert.is(supervisor.children[0]?.state, 'starting');
  assert.not(supervisor.allReady);
});

test('the supervisor reports states, process ids, restarts and start times', () => {
  const { clock, supervisor, spawned } = setUp(['a', 'b']);
  const since = clock.now();
  spawned[0]?.ready();
  clock.advance(50);
  spawned[1]?.exit({ code: 1 });
  assert.equal(supervisor.children, [
    { name: 'a', state: 'ready', pid: 1, restarts: 0, since },
    { name: 'b', state: 'backingOff', pid: null, restarts: 1, since },
  ]);
  clock.advance(100);
  const { state, pid, since: again } = supervisor.children[1] ?? {};
  assert.equal({ state, pid }, { state: 'starting', pid: 3 });
  assert.ok((again ?? 0) > since);
});

test('the supervisor can stop in any state of its children', () => {
  const { clock, supervisor, spawned, messages } = setUp(['dead', 'refused', 'ready', 'starting']);
  spawned[0]?.exit({ code: 1 });
  spawned[1]?.exit({ code: 2 });
  spawned[2]?.ready();
  let done = 0;
  supervisor.stop(() => done++);
  assert.equal(
    spawned.map(({ asked }) => asked.length),
    [0, 0, 1, 1],
  );
  spawned[3]?.exit({ signal: 'SIGTERM' });
  // The process exits with the code for wrong usage, but this no longer matters.
  spawned[2]?.exit({ code: 2 });
  assert.is(done, 1);
  clock.advance(60_000);
  assert.is(spawned.length, 4);
  assert.is(done, 1);
  assert.is(messages.length, 1, 'a requested exit is not reported');
  assert.equal(
    supervisor.children.map(({ state }) => state),
    ['stopped', 'failed', 'stopped', 'stopped'],
  );
});

test('stop() asks the children to exit, kills them after a timeout, and resolves when all have exited', () => {
  const { clock, supervisor, spawned } = setUp(['a', 'b', 'c']);
  spawned[0]?.ready();
  spawned[2]?.exit({ code: 1 });
  let done = false;
  supervisor.stop(() => {
    done = true;
  });
  assert.equal(spawned[0]?.asked, ['terminate']);
  assert.equal(spawned[1]?.asked, ['terminate']);
  spawned[0]?.exit({ code: 0 });
  assert.not(done);
  clock.advance(5_000);
  assert.equal(spawned[1]?.asked, ['terminate', 'kill']);
  spawned[1]?.exit({ signal: 'SIGKILL' });
  assert.ok(done);
  clock.advance(60_000);
  assert.is(spawned.length, 3, 'nothing is started again');
});

test('a process that a user crashed stays down until it is healed', () => {
  const { clock, supervisor, spawned, newest } = setUp(['a']);
  assert.not(supervisor.inject('a', 'crash'), 'it is just starting');
  newest().ready();
  assert.ok(supervisor.inject('a', 'crash'));
  assert.equal(newest().asked, ['kill']);
  assert.not(supervisor.inject('a', 'heal'), 'it has not ended yet');
  newest().exit({ signal: 'SIGKILL' });
  clock.advance(60_000);
  assert.is(spawned.length, 1);
  assert.ok(supervisor.inject('a', 'heal'));
  assert.is(spawned.length, 2);
  assert.not(supervisor.inject('nobody', 'crash'));
});

test('a process that a user crashed or froze is healed automatically after a while', () => {
  const { clock, supervisor, spawned } = setUp(['crashed', 'frozen']);
  for (const child of spawned) child.ready();
  supervisor.inject('crashed', 'crash');
  spawned[0]?.exit({ signal: 'SIGKILL' });
  assert.ok(supervisor.inject('frozen', 'freeze'));
  clock.advance(600_000);
  assert.is(spawned.length, 3);
  assert.equal(spawned[1]?.asked, ['suspend', 'resume']);
  assert.is(supervisor.children[1]?.state, 'ready');
});

test('a process that a user halted ends its work first, and then stays down until it is healed', () => {
  const { clock, supervisor, spawned, newest } = setUp(['a']);
  newest().ready();
  assert.ok(supervisor.inject('a', 'halt'));
  clock.advance(5_000);
  assert.equal(newest().asked, ['terminate', 'kill'], 'it took too long');
  newest().exit({ signal: 'SIGKILL' });
  clock.advance(60_000);
  assert.is(spawned.length, 1);
  assert.ok(supervisor.inject('a', 'heal'));
  assert.is(spawned.length, 2);
});

test('however a process ends after a fault, it stays down; but one that has left the cluster needs no healing', () => {
  const exits = { killed: { signal: 'SIGKILL' }, refused: { code: 2 }, left: { code: 0 } };
  const expected = {
    crash: { killed: 'crashed', refused: 'crashed', left: 'crashed' },
    halt: { killed: 'crashed', refused: 'crashed', left: 'stopped' },
  };
  for (const fault of ['crash', 'halt'] as const)
    for (const how of ['killed', 'refused', 'left'] as const) {
      const { supervisor, newest } = setUp(['a']);
      newest().ready();
      supervisor.inject('a', fault);
      newest().exit(exits[how]);
      assert.is(supervisor.children[0]?.state, expected[fault][how], `${fault}, ${how}`);
    }
});

test('a frozen process can be woken, crashed, or die', () => {
  const after = (act: (world: ReturnType<typeof setUp>) => unknown): string | undefined => {
    const world = setUp(['a']);
    world.newest().ready();
    world.supervisor.inject('a', 'freeze');
    act(world);
    return world.supervisor.children[0]?.state;
  };
  assert.is(
    after(({ supervisor }) => supervisor.inject('a', 'heal')),
    'ready',
  );
  assert.is(
    after(({ supervisor }) => supervisor.inject('a', 'crash')),
    'crashing',
  );
  assert.is(
    after(({ newest }) => newest().exit({ signal: 'SIGKILL' })),
    'backingOff',
  );
});

test('stop() also ends processes that a user has crashed or halted', () => {
  const { supervisor, spawned } = setUp(['crashed', 'crashing', 'halting']);
  for (const child of spawned) child.ready();
  supervisor.inject('crashed', 'crash');
  spawned[0]?.exit({ signal: 'SIGKILL' });
  supervisor.inject('crashing', 'crash');
  supervisor.inject('halting', 'halt');
  let done = 0;
  supervisor.stop(() => done++);
  spawned[1]?.exit({ signal: 'SIGKILL' });
  spawned[2]?.exit({ code: 1 });
  assert.is(done, 1);
  assert.equal(
    supervisor.children.map(({ state }) => state),
    ['stopped', 'stopped', 'stopped'],
  );
});

test('stop() wakes frozen processes so that they can exit', () => {
  const { supervisor, newest } = setUp(['a']);
  newest().ready();
  supervisor.inject('a', 'freeze');
  let done = 0;
  supervisor.stop(() => done++);
  assert.equal(newest().asked, ['suspend', 'resume', 'terminate']);
  newest().exit({ code: 0 });
  assert.is(done, 1);
});

test('a process that exits just before it is frozen is not healed to ready', () => {
  for (const [code, state] of [
    [0, 'stopped'],
    [2, 'backingOff'],
  ] as const) {
    const { supervisor, finished, newest } = setUp(['a']);
    newest().ready();
    supervisor.inject('a', 'freeze');
    newest().exit({ code });
    assert.equal(finished, code === 0 ? ['a'] : []);
    supervisor.inject('a', 'heal');
    assert.is(supervisor.children[0]?.state, state);
  }
});

test.run();
