import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  type ContainerEngineEffect,
  type ContainerEngineEvent,
  containerEngineMachine,
} from '../../../src/machines/container-engine.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine, type Untimed } from '../../../src/streams/charts/run-machine.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

/** An event, or milliseconds that pass; then the effects. */
type Row = readonly [Untimed<ContainerEngineEvent> | number, ...string[]];

function textOf(effect: ContainerEngineEffect): string {
  if (effect.type === 'report') return `${effect.params.status} ${effect.params.problem}`.trim();
  return effect.type === 'list' && effect.params.isAfterGap ? 'list after a gap' : effect.type;
}

function play(...rows: Row[]): void {
  const clock = createVirtualClock();
  const effects: string[] = [];
  const chart = runMachine(containerEngineMachine, {
    id: 'docker',
    kind: 'containers',
    input: undefined,
    clock,
    inspector: createInspector({ clock }),
    onEffect: (effect: ContainerEngineEffect) => void effects.push(textOf(effect)),
  });
  assert.equal(effects.splice(0), ['ping']);
  for (const [index, [step, ...expected]] of rows.entries()) {
    if (typeof step === 'number') clock.advance(step);
    else chart.send({ ...step, at: clock.monotonic() });
    assert.equal(effects.splice(0), expected, `row ${index}`);
  }
}

const PING: Row = [{ type: 'due' }, 'ping'];
const OPEN: Row = [{ type: 'engine.runs' }, 'openEvents', 'list after a gap'];
const DONE: Row = [{ type: 'inspected' }, 'running'];
const firstRound = (count = 1): Row[] => [OPEN, [{ type: 'listed', count }, 'inspect'], DONE];

test('a stopped engine is only pinged, and is followed when it runs', () => {
  play([{ type: 'engine.stopped' }, 'stopped'], PING, ...firstRound());
});

test('many containers are listed less often', () => {
  play(...firstRound(), [30_000], PING, [{ type: 'engine.runs' }, 'list']);
  play(...firstRound(1_000), [30_000], PING, [{ type: 'engine.runs' }, 'inspect']);
});

test('a gap stays until a list has succeeded', () => {
  play(OPEN, [{ type: 'failed', problem: 'slowly' }, 'failing slowly'], PING, [
    { type: 'engine.runs' },
    'list after a gap',
  ]);
});

test('changes share one round, which waits for the present one', () => {
  play(
    [{ type: 'changed' }],
    [{ type: 'due' }],
    [2_500],
    [{ type: 'changed' }],
    ...firstRound(),
    [500, 'ping'],
    [{ type: 'engine.runs' }, 'inspect'],
    DONE,
    [5_000],
  );
});

test('the end of the events causes a round, unless they have only just been opened', () => {
  play(
    ...firstRound(),
    [11_000],
    [{ type: 'events.ended' }],
    [1_000, 'ping'],
    ...firstRound(),
    [{ type: 'events.ended' }],
    [5_000],
  );
});

test.run();
