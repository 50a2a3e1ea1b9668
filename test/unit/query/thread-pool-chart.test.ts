// The life cycle of the Top-K pool. test/contract/reduce-pools has its real threads.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/core/base/limits.ts';
import { type ThreadPoolEvent, threadPoolMachine } from '../../../src/machines/thread-pool.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import { runMachine } from '../../../src/streams/charts/run-machine.ts';
import { statePaths } from '../../../src/streams/charts/transition.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

type Step = ThreadPoolEvent['type'] | 'wait';

const stories: readonly (readonly [name: string, running: number, steps: Step[], outcome: string])[] = [
  ['small jobs start nothing', 0, ['quiet'], 'asleep'],
  ['two large jobs start one pool', 2, ['needed', 'needed', 'ready', 'wait'], 'start awake.working'],
  ['the last job leaves it idle', 1, ['needed', 'ready', 'quiet'], 'start awake.idle'],
  ['threads that were ready too late end', 0, ['needed', 'quiet', 'ready', 'wait'], 'start destroy asleep'],
  ['a large job keeps the threads', 0, ['needed', 'ready', 'needed', 'wait'], 'start awake.working'],
  ['a small job on a thread may finish', 1, ['needed', 'ready', 'quiet', 'wait'], 'start awake.working'],
  ['the job after a failure tries again', 1, ['needed', 'failed', 'needed'], 'start destroy start awake.starting'],
  ['closing ends the threads', 1, ['needed', 'close'], 'start destroy closed'],
  ['a closed pool starts nothing', 1, ['close', 'needed'], 'closed'],
];

for (const [name, running, steps, outcome] of stories)
  test(name, () => {
    const clock = createVirtualClock();
    const effects: string[] = [];
    const chart = runMachine(threadPoolMachine, {
      id: 'b1/pool',
      kind: 'pool',
      input: undefined,
      clock,
      inspector: createInspector({ clock }),
      timerFields: () => ({ running }),
      onEffect: ({ type }) => void effects.push(type),
    });
    for (const type of steps) {
      if (type === 'wait') clock.advance(limits.compute.idleMs);
      else chart.send({ type, running, at: 0 });
    }
    assert.is([...effects, statePaths(chart.snapshot.value)].join(' '), outcome);
  });

test.run();
