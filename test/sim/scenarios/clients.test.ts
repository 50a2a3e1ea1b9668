// The simulated clients must also read at members that may give wrong answers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { runSimulation } from '../../../scenarios/engine/sim/simulation.ts';

interface Line {
  readonly ms: number;
  readonly member: string;
  readonly event: string;
  readonly rest: string;
}

function parseLine(line: string): Line {
  const [ms = '', member = '', , event = '', ...rest] = line.trim().split(/\s+/);
  return { ms: Number(ms), member, event, rest: rest.join(' ') };
}

/** Counts the reads at a deposed leader: between the election of the next leader and the moment the old one steps down. */
function readsAtDeposedLeader(polls: string): number {
  const text = `version: 1
name: the leader is cut off
seed: 1
workload: { polls: ${polls} }
for: 3s
steps:
  - { at: 1s, fault: isolate, target: leader, for: 2s }
`;
  const { options, schedule } = parseScenario(text, 'cut-off.yaml');
  const lines: Line[] = [];
  const { failure } = runSimulation(options, { schedule, trace: (line) => lines.push(parseLine(line)) });
  assert.is(failure, null);
  const roles = lines.filter(({ event }) => event === 'role');
  const [first, next] = roles.filter(({ rest }) => rest.endsWith('serving 1'));
  assert.ok(first && next && first.member !== next.member, 'another member is elected');
  const end = roles.find(({ ms, member }) => member === first.member && ms > next.ms);
  assert.ok(end, 'the first leader steps down');
  return lines.filter(
    ({ ms, member, event }) => event === 'read' && member === first.member && ms > next.ms && ms < end.ms,
  ).length;
}

test('clients may send reads to a former leader that does not know yet that it was replaced', () => {
  assert.ok(readsAtDeposedLeader('5ms') > 0);
  assert.is(readsAtDeposedLeader('0ms'), 0, 'the other clients wait for a response or ask another member');
});

test.run();
