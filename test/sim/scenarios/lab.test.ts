// watchdog: 120s
// The lab: a cluster in which a visitor acts while it runs.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type ActKind, createLab, endings, type LabFault } from '../../../scenarios/engine/sim/lab.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { runSimulation } from '../../../scenarios/engine/sim/simulation.ts';
import { createRecorder } from '../../../src/actors/base/inspector/recorder.ts';
import { createRandom } from '../../../src/streams/random.ts';

const test = suite('lab');

/** Plays a visitor who applies each kind of fault to a random broker, at random times. */
function play(seed: string, line: (text: string) => void) {
  const random = createRandom(seed).fork('visitor');
  const lab = createLab({ seed, recorder: createRecorder(), trace: line });
  for (const fault of Object.keys(endings) as LabFault[]) {
    const member = random.integer(0, 2);
    lab.advance(200 + 1200 * random.next());
    lab.act(fault as ActKind, member);
    lab.advance(100 + 900 * random.next());
    lab.act(endings[fault], member);
  }
  lab.advance(500);
  return lab;
}

test('a session that was saved as a scenario gives the same run, event by event', () => {
  for (const seed of ['1', '2', '3']) {
    const original: string[] = [];
    const file = play(seed, (line) => original.push(line)).save();
    const repeated: string[] = [];
    const { options, schedule } = parseScenario(file, 'lab.yaml');
    const { failure } = runSimulation(options, { schedule, trace: (line) => repeated.push(line) });
    assert.is(failure, null);
    const firstDifference = original.findIndex((line, at) => line !== repeated[at]);
    assert.is(
      firstDifference,
      -1,
      `seed ${seed}: ${original[firstDifference]} | ${repeated[firstDifference]}\n${file}`,
    );
    assert.ok(original.length > 1_000);
  }
});

test('the same acts give the same recording again', () => {
  const first = createRecorder();
  const lab = createLab({ seed: '7', recorder: first });
  lab.advance(1_500);
  lab.act('crash', 0);
  lab.advance(1_500);
  const second = createRecorder();
  const again = createLab({ seed: '7', acts: lab.acts(), recorder: second });
  again.advance(lab.now());
  assert.equal(second.recording('lab').transitions, first.recording('lab').transitions);
});

test.run();
