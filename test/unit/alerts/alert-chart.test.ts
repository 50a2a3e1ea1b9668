// The chart of an alert as a table: events, their times in seconds, and the states that they lead to.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type AlertEvent, type AlertInput, alertMachine } from '../../../src/machines/alert.ts';
import { type EvidenceEvent, evidenceMachine } from '../../../src/machines/alert-evidence.ts';
import { createStepper } from '../../../src/streams/charts/stepper.ts';

const test = suite('the chart of an alert');

/** Returns the first state, and the state after each event. `breached@10` is the event `breached` after 10 s. */
function run(story: string, forSeconds: number, from: Partial<AlertInput> = {}): string {
  const stepper = createStepper(alertMachine, { state: 'inactive', heldMs: 0, at: 0, ...from });
  let { snapshot } = stepper.initial();
  const states = [snapshot.value];
  for (const word of story.split(' ').filter(Boolean)) {
    const [type, seconds] = word.split('@');
    const event = { type, at: Number(seconds) * 1000, forMs: forSeconds * 1000, ms: 5_000 } as AlertEvent;
    ({ snapshot } = stepper.step(snapshot, event));
    states.push(snapshot.value);
  }
  return states.join(' ');
}

const TABLE: readonly [what: string, forSeconds: number, story: string, states: string][] = [
  ['without `for`, an alert fires at once and ends at once', 0, 'breached@0 normal@3', 'inactive firing inactive'],
  [
    'an alert fires when its condition has held for long enough',
    10,
    'breached@0 breached@9 breached@10',
    'inactive pending pending firing',
  ],
  [
    'a short peak does not fire an alert',
    10,
    'breached@0 normal@5 breached@9 breached@12',
    'inactive pending inactive pending pending',
  ],
  [
    'five unobserved seconds count neither before an alert fires, nor before it ends',
    10,
    'breached@0 unobserved@9 breached@14 breached@15 normal@20 unobserved@29 normal@34 normal@35',
    'inactive pending pending pending firing recovering recovering recovering inactive',
  ],
  ['a value near the threshold ends a pending alert', 10, 'breached@0 near@5', 'inactive pending inactive'],
  [
    'a value near the threshold does not end a firing alert',
    0,
    'breached@0 near@5 near@60',
    'inactive firing firing firing',
  ],
  [
    'an alert ends when the value has been normal for as long as `for`',
    10,
    'breached@0 breached@10 normal@20 normal@29 normal@30',
    'inactive pending firing recovering recovering inactive',
  ],
  [
    'an alert fires again if the value returns during its recovery',
    10,
    'breached@0 breached@10 normal@20 near@22 normal@24 breached@26',
    'inactive pending firing recovering firing recovering firing',
  ],
  [
    'an acknowledgement can be undone',
    0,
    'breached@0 acknowledged@1 unacknowledged@2',
    'inactive firing acknowledged firing',
  ],
  ['deleting a host ends its pending alert', 10, 'breached@0 gone@1', 'inactive pending inactive'],
  ['deleting a host ends its firing alert', 0, 'breached@0 gone@1', 'inactive firing inactive'],
  [
    'deleting a host ends its recovering alert',
    5,
    'breached@0 breached@5 normal@6 gone@7',
    'inactive pending firing recovering inactive',
  ],
  [
    'a silenced alert stays quiet until the silence is over',
    0,
    'breached@0 silenced@1 breached@2 unsilenced@3',
    'inactive firing silenced silenced firing',
  ],
  [
    'a silenced alert ends when the value is normal again',
    0,
    'breached@0 silenced@1 normal@2 unsilenced@3',
    'inactive firing silenced inactive inactive',
  ],
  ['deleting a host ends its silenced alert', 0, 'breached@0 silenced@1 gone@2', 'inactive firing silenced inactive'],
  [
    'a silenced alert needs as long to end as any other',
    5,
    'breached@0 breached@5 silenced@5 normal@6 silenced@6 normal@10 normal@11',
    'inactive pending firing silenced recovering recovering recovering inactive',
  ],
  [
    'an acknowledged alert stays so while its condition holds, and the next one is not acknowledged',
    0,
    'breached@0 acknowledged@1 breached@2 near@3 unsilenced@3 normal@4 breached@5',
    'inactive firing acknowledged acknowledged acknowledged acknowledged inactive firing',
  ],
  [
    'an acknowledged alert needs as long to end as any other',
    5,
    'breached@0 breached@5 acknowledged@6 normal@7 acknowledged@7 normal@11 normal@12',
    'inactive pending firing acknowledged recovering recovering recovering inactive',
  ],
  [
    'an acknowledged alert can be silenced, and ends when its host is deleted',
    0,
    'breached@0 acknowledged@1 silenced@2 acknowledged@2 unsilenced@3 acknowledged@3 gone@4',
    'inactive firing acknowledged silenced silenced firing acknowledged inactive',
  ],
];

for (const [what, forSeconds, story, states] of TABLE) test(what, () => assert.is(run(story, forSeconds), states));

test('another broker takes over the state of an alert, and the time spent in that state', () => {
  const at = 100_000;
  assert.is(run('breached@100', 10, { state: 'pending', heldMs: 9_000, at }), 'pending pending');
  assert.is(run('breached@101', 10, { state: 'pending', heldMs: 9_000, at }), 'pending firing');
  assert.is(run('normal@101 breached@102', 10, { state: 'firing', heldMs: 0, at }), 'firing recovering firing');
  assert.is(
    run('normal@101 breached@102', 10, { state: 'recovering', heldMs: 9_000, at }),
    'recovering inactive pending',
  );
  assert.is(run('unsilenced@101', 10, { state: 'silenced', heldMs: 0, at }), 'silenced firing');
});

test('an alert that was taken over and then ends does not begin again by itself', () => {
  for (const state of ['pending', 'firing', 'recovering', 'silenced'] as const)
    assert.is(run('gone@101', 10, { state, heldMs: 0, at: 100_000 }), `${state} inactive`);
});

test('an alert remembers since when it waits for evidence, and since when its problem seems to be over', () => {
  const stepper = createStepper(evidenceMachine, undefined);
  let { snapshot } = stepper.initial();
  // One verdict in each millisecond. `value` and `rows` are what an unknown one awaits.
  const story = [
    ['rows', 'unconfirmed 1 1'],
    ['rows', 'unconfirmed 1 1'],
    ['value', 'unobserved 3 1'],
    ['value', 'unobserved 3 1'],
    ['rows', 'unconfirmed 5 5'],
    ['normal', 'normal 5 5'],
    ['rows', 'unconfirmed 7 5'],
    ['near', 'failing 7 5'],
    ['normal', 'normal 7 9'],
    ['value', 'unobserved 10 9'],
    ['normal', 'normal 10 11'],
    ['breached', 'failing 10 11'],
    ['value', 'unobserved 13 13'],
    ['breached', 'failing 13 14'],
  ];
  for (const [step, [word, expected]] of story.entries()) {
    const type = word === 'value' || word === 'rows' ? 'unknown' : word;
    ({ snapshot } = stepper.step(snapshot, { type, awaits: word, at: step + 1, forMs: 100 } as EvidenceEvent));
    const { value, context } = snapshot;
    assert.is(`${value} ${context.waitsSince} ${context.overSince}`, expected);
  }
});

test.run();
