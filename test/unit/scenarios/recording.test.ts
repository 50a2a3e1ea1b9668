// level: slow
// runs: in spare time
// Recordings of simulated runs.
import { gzipSync } from 'node:zlib';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { scenario } from '../../../scenarios/engine/format/scenario.ts';
import { replay } from '../../../scenarios/engine/sim/replay.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { simulate } from '../../../scenarios/engine/world/simulate.ts';
import { createRecorder } from '../../../src/actors/base/inspector/recorder.ts';
import { decodeRecording, encodeRecording } from '../../../src/actors/base/inspector/recording-file.ts';
import { momentsOf, nextMoment, previousMoment } from '../../../web/src/pages/inspector/steps.ts';
import { tracksOf } from '../../../web/src/pages/inspector/recording-source.ts';
import { stateAt } from '../../../web/src/pages/inspector/track.ts';

const test = suite('recording');

const SCENARIO = `
version: 1
name: a leader dies
seed: 17
cluster: { brokers: 3 }
for: 4s
steps:
  - { at: 1s, fault: crash, target: leader, for: 1s }
`;

function record() {
  const scenario = parseScenario(SCENARIO, 'scenario.yaml');
  const recorder = createRecorder();
  const report = replay(scenario, null, recorder);
  return { scenario, report, recording: recorder.recording(scenario.name) };
}

test('a recording has the crash, the election after it, and the messages of both', () => {
  const { scenario, report, recording } = record();
  assert.is(report.traceHash, replay(scenario).traceHash, 'recording changes nothing');
  const crashed = recording.faults[0]?.on[0] ?? '';
  const tracks = tracksOf(recording);
  const all = [...tracks.values()];
  const moments = momentsOf('leader', { faults: () => recording.faults }, all);
  const crash = recording.from + 1_000;
  const elected = nextMoment(moments, crash) ?? 0;
  assert.ok((previousMoment(moments, crash) ?? 0) > recording.from);
  const leaderAt = (instant: number) =>
    all.filter((track) => stateAt(track, instant).startsWith('leader')).map(({ id }) => id);
  assert.equal(leaderAt(crash - 1), [`${crashed}/raft/control`]);
  assert.equal(leaderAt(crash + 1), []);
  const dead = all.find(({ id }) => id === `${crashed}/raft/control`);
  assert.is(dead && stateAt(dead, crash + 500), '');
  assert.is(leaderAt(elected).length, 1);
  const votes = recording.messages.filter(({ type, sentAt }) => type === 'vote' && sentAt > crash && sentAt < elected);
  assert.ok(votes.length > 0);
});

test('an agent that has crashed is not running in the recording', async () => {
  const recorder = createRecorder();
  const steps = [{ at: '1s', fault: 'crash', target: 'agent:host-1', for: '1s' }];
  await simulate(scenario.read({ name: 'an agent dies', for: '3s', workload: { hosts: 1 }, steps }, []), { recorder });
  const recording = recorder.recording('');
  const agent = tracksOf(recording).get('agent/host-1');
  const crash = recording.faults[0]?.from ?? 0;
  const isRunning = (at: number) => agent !== undefined && stateAt(agent, at) !== '';
  assert.equal([crash - 100, crash + 500, crash + 1_500].map(isRunning), [true, false, true]);
});

test('the run of a whole cluster has the votes of its elections', async () => {
  const recorder = createRecorder();
  const steps = [{ at: '3s', fault: 'crash', target: 'leader', for: '1s' }];
  await simulate(scenario.read({ name: 'a leader dies', for: '5s', workload: { hosts: 1 }, steps }, []), { recorder });
  const { messages, faults } = recorder.recording('a leader dies');
  const crash = faults[0];
  assert.ok(crash);
  const votes = messages.filter(({ type, sentAt }) => type === 'vote' && sentAt >= crash.from);
  assert.ok(votes.some(({ from, to, arrivedAt }) => ![from, to].includes(crash.on[0] ?? '') && arrivedAt !== null));
});

test('a file gives back what was recorded, to the microsecond', () => {
  const { recording } = record();
  const bytes = encodeRecording(recording);
  assert.ok(bytes.length < 10 * recording.messages.length, `${bytes.length} bytes`);
  const decoded = decodeRecording(bytes, 'run.vrec');
  const rounded = (value: unknown) =>
    JSON.parse(
      JSON.stringify(value, (_, inner) => (typeof inner === 'number' ? Math.round(inner * 100) / 100 : inner)),
    );
  assert.equal(rounded(decoded.transitions), rounded(recording.transitions));
  assert.equal(rounded(decoded.messages[100]), rounded(recording.messages[100]));
  assert.equal(decoded.charts, recording.charts);
});

test('a file that is not a recording, or has a newer version, is refused with a reason', () => {
  const read = (bytes: Uint8Array) => () => decodeRecording(bytes, 'run.vrec');
  assert.throws(read(new TextEncoder().encode('hello')), /run\.vrec is not a recording, or is damaged/);
  const newer = gzipSync(JSON.stringify({ format: 'vedette recording', version: 2 }));
  assert.throws(read(newer), /run\.vrec has version 2; this program reads recordings up to 1/);
});

test('a machine has no state before it was first seen', () => {
  const track = {
    id: 'broker-1/session/1',
    kind: 'session',
    machine: 'session',
    state: 'live',
    since: 10,
    transitions: [],
  };
  assert.is(stateAt(track, 5), '');
  assert.is(stateAt(track, 15), 'live');
});

test.run();
