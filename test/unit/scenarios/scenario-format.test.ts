// The format of scenario files: what is valid, the error messages, and the schema for editors.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { planText } from '../../../scenarios/engine/format/plan.ts';
import { scenario, scenarioSchema } from '../../../scenarios/engine/format/scenario.ts';
import { readYaml } from '../../../scenarios/engine/yaml-file.ts';
import type { Scenario } from '../../../scenarios/scenario.d.ts';
import { typesOf } from '../../support/schema-types.ts';

const parse = (text: string) => readYaml(text, 'x.yaml', (value, path) => scenario.read(value, path));

/** An example with all parts of the format. */
const WHOLE = `
name: the leader dies under load
cluster: { brokers: 3, shards: 4, replicas: 3, storage: embedded }
workload: { hosts: 20, metrics: 10, every: 1s }
for: 60s
steps:
  - { at: 10s, fault: crash, target: leader, for: 5s, as: the-crash }
  - { at: 20s, fault: partition, groups: [[broker-1], [broker-2, broker-3]], for: 8s }
  - { at: 30s, fault: network, target: "broker-1<->broker-2", loss: 0.3, delay: 20ms, jitter: 10ms, for: 10s }
  - { when: { machine: "broker-2/raft/control", state: candidate }, fault: pause, target: broker-2, for: 2s }
expect:
  - { nothing-lost: true }
  - { linearizable: true }
  - { one-leader-per-term: true }
  - { leader-within: 2s, after: the-crash }
  - { machine: "broker-*/raft/control", is-or-reaches: leader, within: 3s, after: the-crash }
`;

test('a plan is shown as a timeline', () => {
  const lines = planText(parse(WHOLE)).split('\n');
  assert.is(lines[1], '  3 brokers, 4 shards, embedded, 20 hosts, 60 s');
  assert.is(lines[2], '   10.000 s  ·······███······························  crash leader for 5s');
  assert.match(lines[5] ?? '', /when {2}broker-2\/raft\/control is candidate: pause broker-2 for 2s/);
  assert.is(lines.at(-2), '     expects  leader-within: 2s, after: the-crash');
});

// The compiler checks these.
test('the type takes what the manual shows, and refuses misspelt targets and functions', () => {
  const valid: Scenario = {
    name: 'x',
    seed: 7,
    cluster: { zones: ['a', 'b', 'c'] },
    for: '1m30s',
    rules: { busy: { metric: 'scenario.load', fn: 'p99', threshold: 1 } },
    steps: [
      { at: '1s', fault: 'metric', target: 'agent:host-1', metric: 'm', value: '80 %', to: '4 GiB', for: '1s' },
      { at: '1s', fault: 'power-off', target: ['zone:a', 'each:broker', 'shard:0/leader'] },
      { at: '1s', fault: 'network', target: 'broker-1<->leader', delay: '1s' },
      { at: '1s', fault: 'clock', target: 'follower', skew: '-30s' },
    ],
  };
  assert.is(scenario.read(valid, []).steps.length, 4);
  const wrong: Scenario[] = [
    // @ts-expect-error: leader
    { name: 'x', steps: [{ at: '1s', fault: 'crash', target: 'leeder' }] },
    // @ts-expect-error: broker-2
    { name: 'x', steps: [{ at: '1s', fault: 'network', target: 'broker-1->brokr-2', delay: '1s' }] },
    // @ts-expect-error: p99
    { name: 'x', rules: { busy: { metric: 'scenario.load', fn: 'p98', threshold: 1 } } },
  ];
  for (const one of wrong) assert.throws(() => scenario.read(one, []));
});

test('errors name the line and the field, and suggest a valid word', () => {
  const head = 'name: x\nsteps:\n';
  const wrong: [string, RegExp][] = [
    [
      `name: x\nexpect:\n  - { machine: "*/broker", never: servin }`,
      /x\.yaml:3: .*never "servin" is not a valid state; did you mean serving\?/,
    ],
    [
      `${head}  - { at: 1s, fault: crsh, target: leader }`,
      /^x\.yaml:3: steps\[0\]\.fault "crsh" .*did you mean crash\?/,
    ],
    [
      `${head}  - { at: 1s, fault: crash, traget: leader }`,
      /steps\[0\]\.traget is not a known field; did you mean target\?/,
    ],
    [`${head}  - { at: 1s, fault: crash, target: ledaer }`, /"ledaer" is not a valid target; did you mean leader\?/],
    [
      `${head}  - { at: 1s, fault: crash, target: broker-7 }`,
      /is broker-7, which does not exist; the last one is broker-3/,
    ],
    [`${head}  - { at: 1s, fault: crash, target: leader, for: 5 }`, /steps\[0\]\.for must be a duration such as 500ms/],
    [`${head}  - { at: 1s, fault: job, check: backup }`, /check is "backup", which is no scheduled job/],
    [`${head}  - { at: 1s, fault: series, metric: up, value: 0, raises: a/b }`, /raises needs .*alerts-told/],
    [`${head}  - { at: 1s, fault: refuse, receiver: ops }`, /receiver is "ops", which is no receiver/],
    [`${head}  - { at: 2m, fault: crash, target: leader }`, /steps\[0\]\.at is after the end of the scenario/],
    [`${head}  - { fault: crash, target: leader }`, /steps\[0\]\.at is missing: a step needs `at: 10s` or `when:/],
    [
      `${head}  - { at: 1s, fault: disk, kind: full, target: dashboard }`,
      /target cannot be dashboard for the fault disk/,
    ],
    [
      `${head}  - { at: 1s, fault: pause, target: "agent:host-11" }`,
      /is host-11, which does not exist; the last one is host-10/,
    ],
    [
      `${head}  - { at: 1s, fault: crash, target: redis }`,
      /target is redis, which needs `cluster: \{ storage: redis \}`/,
    ],
    [
      `${head}  - { at: 1s, fault: clock, target: leader }`,
      /^x\.yaml:3: steps\[0\] changes nothing; a clock needs skew/,
    ],
    [`${head}  - { at: 1s, fault: network, target: broker-1->broker-2 }`, /changes nothing; a link needs loss/],
    [`${head}  - { at: 1s, fault: partition, groups: [[broker-1]] }`, /groups must have at least two groups/],
    [
      `${head}  - { at: 1s, fault: crash, target: leader, as: a }\n  - { at: 2s, fault: crash, target: leader, as: a }`,
      /^x\.yaml:4: steps\[1\]\.as is "a", like that of another step/,
    ],
    [
      'name: x\nexpect: [{ machine: "*/broker", never: leader }]',
      /never is leader, which is not a state of \*\/broker/,
    ],
    ['name: x\nexpect: [{ machine: "*", never: serving.leader }]', /is not a state of \*/],
    ['name: x\nworkload: { untidy: [chrun] }', /untidy\[0\] "chrun" is not a valid quirk; did you mean churn\?/],
    ['name: x\nworkload: { past: 1d, past-every: 1s }', /past-every must be at least 8640ms/],
    ['name: x\nsimulation: { start: noon }', /simulation\.start "noon" is not a valid time: write 2026/],
    ['name: x\nworkload: { every: 0s }', /workload\.every must be at least 10ms/],
    [
      `${head}  - { at: 1s, fault: membership, kind: add, target: broker-4 }
  - { at: 2s, fault: membership, kind: add, target: broker-4 }
  - { at: 3s, fault: crash, target: broker-5 }`,
      /is broker-5, which does not exist; the last one is broker-4/,
    ],
    ['name: x\ncluster: { zones: [a, b] }', /cluster\.zones must name a zone for each of the 3 brokers/],
    [`${head}  - { at: 1s, fault: redis, kind: down }`, /needs `cluster: \{ storage: redis \}`/],
    [
      'name: x\nexpect:\n  - { nothing-lsot: true }',
      /^x\.yaml:3: expect\[0\]\.nothing-lsot is not an expectation; did you mean nothing-lost\?/,
    ],
    ['name: x\nexpect:\n  - { leader-within: 2s, after: it }', /expect\[0\]\.after is "it", but no step has this name/],
    ['name: x\nexpect:\n  - { redis-complete: true }', /redis-complete needs `cluster: \{ storage: redis \}`/],
    [
      `${head}  - { at: 1s, fault: crash, target: leader, as: a }\nexpect: [{ queries-refused: 1, during: a }]`,
      /needs the name of a step with `fault: load, kind: queries`/,
    ],
    [
      `${head}  - { at: 1s, fault: network, target: "agent:host-1->leader", duplicate: 1 }`,
      /duplicate works only between brokers/,
    ],
    [
      `${head}  - { at: 1s, fault: load, kind: cloned-host, target: leader }`,
      /target must be the agent whose host is cloned/,
    ],
    [
      `${head}  - { at: 1s, fault: membership, kind: add, target: broker-2 }`,
      /target must be a new broker, such as broker-4/,
    ],
    [`${head}  - { at: 1s, fault: power-off, target: zone:a }`, /target is zone:a, which needs a zone for each broker/],
    [
      `${head}  - { at: 1s, fault: power-off, target: zone:d }\ncluster: { zones: [a, a, b] }`,
      /^x\.yaml:3: .*is zone:d, which does not exist; the zones are a, b/,
    ],
    [`${head}  - { at: 1s, fault: crash, target: each:pairs }`, /did you mean each:pair\?/],
    [`${head}  - { at: 1s, fault: crash, target: [each:pair, each:broker] }`, /a scenario can have only one kind/],
    ['name: x\ncluster: { shards: 3 }', /cluster\.shards must be a power of two, not 3/],
    ['for: 5s', /^x\.yaml:1: name is missing/],
  ];
  for (const [text, message] of wrong) assert.throws(() => parse(text), message, text);
});

test('scenarios/schema.json is the schema of the format; UPDATE=1 writes it', () => {
  const text = `${JSON.stringify(scenarioSchema(), null, 2)}\n`;
  if (process.env['UPDATE'] === '1') {
    writeFileSync('scenarios/schema.json', text);
    spawnSync('node_modules/.bin/biome', ['format', '--write', 'scenarios/schema.json']);
  }
  assert.equal(JSON.parse(readFileSync('scenarios/schema.json', 'utf8')), JSON.parse(text));
});

test('scenarios/scenario.d.ts has the types of the format; UPDATE=1 writes them', () => {
  const text = typesOf(scenarioSchema());
  if (process.env['UPDATE'] === '1') {
    writeFileSync('scenarios/scenario.d.ts', text);
    spawnSync('node_modules/.bin/biome', ['format', '--write', 'scenarios/scenario.d.ts']);
  }
  // Ignore the characters that the formatter adds or moves.
  const plain = (types: string) => types.replaceAll(/[\s|;()]/g, '');
  assert.is(plain(readFileSync('scenarios/scenario.d.ts', 'utf8')), plain(text));
});

test.run();
