// level: full
// The output of `vedette statechart`, run by xstate's own actors.
import { strict as assert } from 'node:assert';
import { mock } from 'node:test';
import { test } from 'uvu';
import { type AnyStateMachine, createActor, createMachine } from 'xstate';
import { boxesIn } from '../../../src/actors/base/inspector/chart.ts';
import { describeChart } from '../../../src/actors/base/inspector/describe-chart.ts';
import { statechartCommand } from '../../../src/cli/ask/statechart.ts';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { ALL_CHARTS } from '../../../src/actors/base/inspector/all-charts.ts';
import { createInspector, type Inspector } from '../../../src/streams/charts/inspector.ts';
import { statePaths, type Transition } from '../../../src/streams/charts/transition.ts';
import { allReady, startAgent, startSubscriber } from '../../support/scenes.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';

async function statechart(...words: string[]): Promise<string> {
  const write = mock.method(process.stdout, 'write', () => true);
  try {
    await statechartCommand.run(parseFlags(statechartCommand, words, {}));
    return write.mock.calls.map((call) => call.arguments[0]).join('');
  } finally {
    mock.reset();
  }
}

const exported = async (kind: string) => JSON.parse(await statechart(kind, '--format', 'xstate'));

test('the list has every chart, with its name first', async () => {
  const lines = (await statechart()).trimEnd().split('\n');
  assert.deepEqual(
    lines.map((line) => line.split(' ')[0]),
    ALL_CHARTS.map(({ id }) => id).sort(),
  );
  await assert.rejects(statechart('rafft'), /unknown kind "rafft"; did you mean raft\?/);
  await assert.rejects(statechart('raft', '--format', 'dot'), /there are xstate, stately, mermaid/);
});

test('xstate starts each exported chart without any implementation, and it waits for an event', async () => {
  for (const { id } of ALL_CHARTS) {
    const events: string[] = [];
    const actor = createActor(createMachine(await exported(id)), {
      inspect: (seen) => seen.type === '@xstate.microstep' && events.push(seen.event.type),
    }).start();
    assert.equal(actor.getSnapshot().status, 'active', id);
    assert.deepEqual(
      events.filter((type) => type !== 'xstate.init'),
      [],
      id,
    );
    actor.stop();
  }
});

test("the code for Stately's editor has the states, arrows and timers of each chart", async () => {
  for (const chart of ALL_CHARTS) {
    const [, config = ''] = /createMachine\((.*)\);\n$/s.exec(await statechart(chart.id, '--format', 'stately')) ?? [];
    assert.deepEqual(describeChart(createMachine(JSON.parse(config))), describeChart(chart));
  }
});

test('a diagram for Mermaid declares each state once, and its arrows join declared states', async () => {
  for (const chart of ALL_CHARTS) {
    const diagram = await statechart(chart.id, '--format', 'mermaid');
    const { root, arrows } = describeChart(chart);
    const declared = [...diagram.matchAll(/^ *state "[^"]+" as (\w+)$/gm)].map(([, id]) => id);
    const boxes = boxesIn(root).filter(({ id, kind }) => (id === '' ? kind === 'parallel' : kind !== 'start'));
    assert.equal(new Set(declared).size, boxes.length, chart.id);
    const drawn = [...diagram.matchAll(/^ *(\S+) --> (\w+)/gm)];
    assert.equal(drawn.length, arrows.length, chart.id);
    for (const [line, from, to] of drawn)
      assert.ok((from === '[*]' || declared.includes(from)) && declared.includes(to), line);
  }
});

interface Run {
  readonly id: string;
  readonly chart: AnyStateMachine;
  readonly steps: Transition[];
}

/** Records every step of the charts of a process from now on. */
function record(inspector: Inspector, runs: Run[]): void {
  const followed = new Set<string>();
  inspector.stream.subscribe((seen) => {
    if (seen.type !== '@xstate.actor' || followed.has(seen.id)) return;
    followed.add(seen.id);
    const chart = inspector.definition(seen.machine) as AnyStateMachine;
    let steps: Transition[] = [];
    inspector.follow(seen.id).transitions.subscribe((step) => {
      // The same id may run again.
      if (step.before !== steps.at(-1)?.after) runs.push({ id: seen.id, chart, steps: (steps = []) });
      steps.push(step);
    });
  });
}

/** An election, a host that goes offline, a subscriber, and a broker that stops. */
async function recordedRuns(): Promise<Run[]> {
  const runs: Run[] = [];
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1 });
  for (const id of cluster.ids) {
    cluster.start(id);
    record(cluster.inspector(id), runs);
  }
  await cluster.until('all brokers are ready', allReady(cluster));
  const inspector = createInspector({ clock: cluster.clock });
  record(inspector, runs);
  const { agent } = startAgent(cluster, 'web-1', 1, 1_000, { inspector });
  const { rows, events } = startSubscriber(cluster, vedette.v1.Delivery.EVERY);
  await cluster.until('rows arrive', () => rows.length > 2);
  agent.stop();
  await cluster.until('the host is offline', () => events.some((event) => event.includes('offline')));
  for (const id of cluster.ids) {
    cluster.stop(id, () => {});
    await cluster.until('the broker has stopped', () => !cluster.isRunning(id));
  }
  return runs;
}

test("with the chart's guards and actions, xstate takes the same steps as a recorded cluster", async () => {
  const visited = new Set<string>();
  for (const { id, chart, steps } of await recordedRuns()) {
    const [{ before }] = steps as [Transition];
    const machine = createMachine(await exported(chart.id)).provide(chart.implementations as never);
    const snapshot = machine.resolveState({ value: before.value, context: before.context });
    const actor = createActor(machine, { snapshot }).start();
    for (const { event, after } of steps) {
      actor.send(event);
      const { value, context, status } = actor.getSnapshot();
      assert.deepEqual([value, context, status], [after.value, after.context, after.status], `${id} on ${event.type}`);
      visited.add(`${chart.id} ${statePaths(value)}`);
    }
  }
  const expected = [
    'raft preCandidate',
    'raft candidate',
    'raft leader.serving',
    'raft leader.transferring',
    'broker serving',
    'broker stopped',
    'host-session online',
    'host-session offline',
    'broker-subscription live',
    'broker-subscription closed',
    'agent stopped',
  ];
  assert.deepEqual(
    expected.filter((state) => !visited.has(state)),
    [],
  );
});

test('the event `started` takes the guarded transitions of the start', async () => {
  for (const [kind, guard, first, then] of [
    ['raft', 'isUncertain', 'follower', 'storageUncertain'],
    ['host-session', 'wasOffline', 'unseen', 'offline'],
  ] as const) {
    const names = Object.keys(ALL_CHARTS.find(({ id }) => id === kind)?.implementations.guards ?? {});
    const guards = Object.fromEntries(names.map((name) => [name, () => name === guard]));
    const actor = createActor(createMachine(await exported(kind)).provide({ guards })).start();
    assert.equal(actor.getSnapshot().value, first);
    actor.send({ type: 'started' });
    assert.equal(actor.getSnapshot().value, then);
  }
});

test.run();
