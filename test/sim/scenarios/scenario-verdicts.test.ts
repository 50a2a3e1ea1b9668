// level: slow
// watchdog: 180s
// Scenarios that must not pass: each shows that an expectation can fail, and that the report gives the right reason.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withCauses } from '../../../scenarios/engine/batch/cause.ts';
import { type Scenario, scenario } from '../../../scenarios/engine/format/scenario.ts';
import {
  explanationOf,
  junitXml,
  type Report,
  reportText,
  troubleLines,
} from '../../../scenarios/engine/run/report.ts';
import { createTimeline } from '../../../scenarios/engine/run/timeline.ts';
import { simulate } from '../../../scenarios/engine/world/simulate.ts';

const read = (fields: object): Scenario =>
  scenario.read({ name: 'a test', for: '12s', workload: { hosts: 4, metrics: 2 }, ...fields }, []);

const run = (fields: object): Promise<Report> => simulate(read(fields));

const evidenceOf = (report: Report, expectation: string): string => {
  const found = report.expectations.find((each) => each.expectation.startsWith(expectation));
  assert.ok(found !== undefined, `${expectation} was judged`);
  assert.not(found.isMet, `${expectation}: ${found.evidence}`);
  return explanationOf(found);
};

test('a scenario cannot have more brokers than can create a cluster', () => {
  for (const brokers of [8, 9]) assert.throws(() => read({ cluster: { brokers } }), /1 to 7/);
});

test('if one shard alone has more than a fair share, the report blames the number of shards', async () => {
  const report = await run({
    cluster: { shards: 1 },
    for: '5s',
    steps: [{ at: '1s', fault: 'load', kind: 'flood', rate: 10, as: 'the-flood' }],
    expect: [{ 'balanced-within': '3s', after: 'the-flood' }],
  });
  assert.match(evidenceOf(report, 'balanced-within'), /one shard alone got 100 %.* more shards/);
});

const ALL = ['broker-1', 'broker-2', 'broker-3'];

test('if all disks are lost at once, every expectation about data fails', async () => {
  const report = await run({
    cluster: { storage: 'redis' },
    for: '8s',
    workload: { hosts: 4, metrics: 2, every: '3s' },
    steps: [
      { at: '2s', fault: 'crash', target: 'dashboard', for: '3s' },
      { at: '3500ms', fault: 'redis', kind: 'empty' },
      // Shorter than the time after which a dead broker is started again.
      { at: '3500ms', fault: 'wipe', target: ALL, for: '800ms' },
    ],
    expect: ['nothing-lost', 'no-gap', 'topk-exact', 'redis-complete', 'linearizable', 'one-leader-per-term'].map(
      (name) => ({ [name]: true }),
    ),
  });
  assert.is(report.verdict, 'failed');
  assert.match(
    evidenceOf(report, 'nothing-lost'),
    /first host-\d at 0\.0 s is missing, last host-\d at \d\.\d s is missing/,
  );
  assert.match(evidenceOf(report, 'no-gap'), /never came/);
  assert.match(evidenceOf(report, 'topk-exact'), /the samples give .*; the answer is/);
  assert.match(evidenceOf(report, 'redis-complete'), /Redis lacks \d+ of/);
  assert.match(evidenceOf(report, 'linearizable'), /^host-\d: a read at .* missed a sample/);
  assert.match(evidenceOf(report, 'one-leader-per-term'), /both led .* in term/);
});

test('without a quorum the run reports late acknowledgements and missing leaders', async () => {
  const report = await run({
    steps: [
      { at: '4s', fault: 'crash', target: ['broker-1', 'broker-2'], as: 'the-crash' },
      // A harmless step must not hide the effects of the crash.
      { at: '4010ms', fault: 'clock', target: 'agent:host-1', skew: '10ms' },
    ],
    expect: [
      { available: 0.9, within: '1s' },
      { 'leader-within': '2s', after: 'the-crash' },
      { machine: 'broker-3/broker', never: 'joining', during: 'the-crash' },
      { 'replicas-restored-within': '1s', after: 'the-crash' },
      { 'host-offline-after': 3 },
    ],
  });
  assert.match(
    evidenceOf(report, 'available'),
    /\n\d+ of the \d+ late samples waited during `crash \[broker-1,broker-2\]` on broker-1 and broker-2 \(touched 2 processes/,
  );
  assert.match(evidenceOf(report, 'leader-within'), /led after [89]\.\d+ s|had no leader/);
  assert.match(evidenceOf(report, 'machine'), /broker-3\/broker was joining after/);
  assert.match(evidenceOf(report, 'replicas-restored'), /after [89]|never/);
  assert.match(evidenceOf(report, 'host-offline'), /no host went offline/);
});

const FIVE = {
  cluster: { brokers: 5, zones: ['a', 'a', 'b', 'b', 'c'] },
  workload: { hosts: 6, metrics: 1 },
  for: '5s',
};

test('a shard without a host counts for `available`, and is in the report whatever is expected', async () => {
  const step = { at: '1s', target: ['broker-1', 'broker-3'], for: '3s' };
  const expect = [{ available: 1, within: '2s' }];
  for (const fault of [{ fault: 'crash' }, { fault: 'disk', kind: 'full' }]) {
    const report = await run({ ...FIVE, steps: [{ ...step, ...fault }], expect });
    assert.match(evidenceOf(report, 'available'), /\nthe probe of shard-0: \d late samples? from /);
  }
  const report = await run({ ...FIVE, steps: [{ ...step, fault: 'power-off' }] });
  assert.match(
    reportText(report, (text) => text),
    '! shard-0 had no majority for 3 s, from 1 s\npassed',
  );
});

test('a share that is met names the worst shard, and the JUnit file names one without a majority', async () => {
  const steps = [{ at: '1s', fault: 'crash', target: ['broker-1', 'broker-3'], for: '3s' }];
  const report = await run({ ...FIVE, steps, expect: [{ available: 0.6, within: '2s' }] });
  assert.is(report.verdict, 'passed');
  assert.match(report.expectations[0]?.evidence ?? '', /; the worst shard was shard-0, with \d+ of \d+ in time$/);
  const xml = junitXml([{ file: 'a.yaml', report, trouble: troubleLines(report) }]);
  assert.match(xml, '<system-out>! shard-0 had no majority for 3 s, from 1 s</system-out>');
});

test('a failure names the late hosts, and only the step that it needs', async () => {
  const failing = read({
    ...FIVE,
    steps: [
      { at: '1s', fault: 'power-off', target: 'zone:a' },
      { at: '2s', fault: 'disk', kind: 'slow', delay: '5ms', target: 'broker-3' },
    ],
    expect: [{ available: 1, within: '1500ms' }],
  });
  const report = await withCauses(await simulate(failing), failing, (without) => simulate(failing, { without }));
  const text = evidenceOf(report, 'available');
  assert.match(text, /\nhost-\d in shard-\d: .*first sent to broker-[12]; its agent was awaiting for 2(\.\d+)? s/);
  assert.match(text, 'the failure needs step 1 (`power-off zone:a`)');
  assert.not.match(text, 'disk');
  const [{ late, replay } = {}] = report.expectations;
  assert.is(replay?.machine, `agent/${late?.[0]?.host}`);
});

test('without `after`, times count from each fault', async () => {
  const report = await run({
    steps: [
      { at: '0s', fault: 'disk', kind: 'slow', delay: '5ms', target: 'leader', for: '1s' },
      { at: '2s', fault: 'crash', target: 'follower', for: '1s' },
      { at: '5s', fault: 'crash', target: 'majority', for: '4s' },
    ],
    expect: [{ 'leader-within': '100ms' }, { 'recovered-within': '2s' }],
  });
  assert.match(evidenceOf(report, 'leader-within'), /^after `crash majority for 4s`: .*led after 4\.\d+ s$/);
  assert.ok(report.expectations[1]?.isMet, report.expectations[1]?.evidence);
  assert.equal(report.warnings, []);
  const crash = report.faults.find(({ fault }) => fault === 'crash majority for 4s');
  assert.equal(report.noMajority, [{ atMs: crash?.atMs, lastedMs: crash?.lastedMs }]);
});

test('the report warns of a broker that never becomes ready again', async () => {
  const report = await run({
    for: '2s',
    cluster: { brokers: 2, shards: 2, replicas: 1 },
    workload: { hosts: 1, every: '2s' },
    steps: [{ at: '1s', fault: 'wipe', target: 'shard:0/leader' }],
  });
  assert.match(report.warnings.join(), /broker-\d did not become ready after the faults were healed/);
  assert.match(report.warnings.join(), /shard-0 had no leader for/);
});

test('a fault without any effect makes the run invalid', async () => {
  const report = await run({
    steps: [
      { at: '1s', fault: 'crash', target: 'broker-1' },
      { at: '2s', fault: 'pause', target: 'broker-1', for: '1s' },
    ],
    expect: [{ 'nothing-lost': true }],
  });
  assert.is(report.verdict, 'invalid');
  assert.equal(
    report.faults.map(({ touched }) => touched),
    [1, 0],
  );
  const xml = junitXml([{ file: 'a<b>.yaml', report, trouble: [] }]);
  assert.match(xml, /<testsuite name="a test" tests="3" failures="1"/);
  assert.match(
    xml,
    /classname="a&#60;b&#62;\.yaml" name="pause broker-1 for 1s"><failure message="touched nothing"\/>/,
  );
});

test('a short pause does not end a long one', async () => {
  const report = await run({
    for: '4s',
    steps: [
      { at: '500ms', fault: 'pause', target: ALL, for: '3s' },
      { at: '600ms', fault: 'pause', target: ALL, for: '100ms' },
    ],
    expect: [{ available: 1, within: '1s' }],
  });
  assert.match(evidenceOf(report, 'available'), /during `pause .* for 3s`/);
  assert.is(report.faults[1]?.touched, 0);
});

test('a condition that is never true is reported, and fails the run only if it is required', async () => {
  const step = { when: { machine: 'broker-1/broker', state: 'failed' }, fault: 'pause', target: 'broker-1', for: '1s' };
  const report = await run({ steps: [step], expect: [{ 'nothing-lost': true }] });
  assert.is(report.verdict, 'passed');
  assert.is(report.faults[0]?.state, 'not-triggered');
  const required = await run({ steps: [{ ...step, required: true }], expect: [{ 'alert-once': true }] });
  assert.is(required.verdict, 'failed');
  assert.match(evidenceOf(required, 'pause broker-1'), /its condition was never true/);
  assert.match(evidenceOf(required, 'alert-once'), /no receiver was notified of an alert/);
});

test('a broker that is never replaced leaves its shards without a replica', async () => {
  const report = await run({
    for: '6s',
    cluster: { brokers: 4, config: { 'members.replaceAfterMs': 0 } },
    steps: [{ at: '1s', fault: 'crash', target: 'broker-1', as: 'the-absence' }],
    expect: [{ 'replicas-restored-within': '5s', after: 'the-absence' }],
  });
  assert.match(evidenceOf(report, 'replicas-restored'), /after 5\.\d+ s|never/);
});

test('the run reports queries, viewers and clones that did not fare as expected', async () => {
  const report = await run({
    for: '5s',
    steps: [
      { at: '0s', fault: 'memory', target: 'broker-1', bytes: 0, as: 'the-shortage' },
      { at: '2s', fault: 'load', kind: 'queries', target: 'broker-1', for: '1s', as: 'long' },
      { at: '2s', fault: 'load', kind: 'queries', target: 'broker-1', range: '1m', for: '1s', as: 'short' },
      { at: '1s', fault: 'load', kind: 'cloned-host', for: '2s', as: 'the-clone' },
      { at: '1s', fault: 'subscriber', kind: 'herd', count: 3, for: '2s' },
      { at: '2s', fault: 'crash', target: 'dashboard', for: '2s', as: 'the-restart' },
    ],
    expect: [
      { 'queries-answered': 0.5, during: 'long' },
      { 'queries-refused': 0.5, during: 'short' },
      { 'memory-freed-within': '3s', after: 'the-shortage' },
      { 'clones-warned-within': '15s', after: 'the-clone' },
      { 'viewers-served-within': '1s', after: 'the-restart' },
    ],
  });
  assert.match(evidenceOf(report, 'queries-answered'), /0 were answered.*the memory of broker-1 is short/);
  assert.match(evidenceOf(report, 'queries-refused'), /0 were refused/);
  assert.match(evidenceOf(report, 'memory-freed'), /never fewer/);
  assert.match(evidenceOf(report, 'clones-warned'), /neither agent was warned/);
  assert.match(evidenceOf(report, 'viewers-served'), /3 of 3 viewers got no more rows/);
});

test('a broker dies of a torn write, and starts again', async () => {
  const report = await run({
    for: '5s',
    steps: [{ at: '1s', fault: 'disk', kind: 'torn-write', target: 'broker-1', as: 'the-write' }],
    expect: [{ 'recovered-within': '0s', after: 'the-write' }],
  });
  assert.match(evidenceOf(report, 'recovered-within'), /all brokers were ready after/);
});

test('the report names the brokers that a fault with a random target really hit', async () => {
  const report = await run({
    cluster: { brokers: 5, shards: 1 },
    for: '8s',
    steps: [
      { at: '0s', fault: 'partition', groups: [['minority'], ['majority']], for: '3s' },
      { at: '5s', fault: 'isolate', target: 'random', for: '3s' },
    ],
  });
  for (const { atMs, victims, fault } of report.faults) {
    const isCutOff = (id: string) =>
      report.machines[`${id}/broker`]?.findLast((change) => change.atMs < (atMs ?? 0) + 2_900)?.state === 'joining';
    assert.equal([...ALL, 'broker-4', 'broker-5'].filter(isCutOff), victims, fault);
  }
});

test('a reset counts the connections that it broke, and agents can be watched', async () => {
  const report = await run({
    for: '2s',
    steps: [{ at: '1s', fault: 'network', target: 'broker-1->broker-2', reset: true }],
    expect: [{ machine: 'agent/*', never: 'backingOff' }],
  });
  assert.is(report.verdict, 'passed');
});

test('a change that a real broker reports late is sorted into the timeline by its time', () => {
  const timeline = createTimeline();
  timeline.note({ at: 3, id: 'broker-1/broker', state: 'serving' });
  timeline.note({ at: 2, id: 'broker-2/broker', state: 'serving' });
  timeline.note({ at: 3, id: 'broker-3/broker', state: 'serving' });
  assert.equal(
    timeline.changes.map(({ id }) => id),
    ['broker-2/broker', 'broker-1/broker', 'broker-3/broker'],
  );
});

test('an alert of a rule that the scenario does not allow is named', async () => {
  const report = await run({
    cluster: { brokers: 1, shards: 1, replicas: 1 },
    for: '25s',
    steps: [{ at: '1s', fault: 'crash', target: 'agent:host-1' }],
    expect: [{ 'only-alerts': ['cpu-high'] }],
  });
  assert.is(evidenceOf(report, 'only-alerts'), 'host-offline fired: "host-1 is offline"');
});

test('told: a receiver gets another alert than the expected one', async () => {
  const report = await run({
    cluster: { brokers: 1, shards: 1, replicas: 1 },
    workload: { hosts: 1, metrics: 1 },
    rules: { always: { promql: 'up{instance="host-1"}' } },
    receivers: { ops: {} },
    for: '10s',
    expect: [{ told: 'ops', of: ['cpu-high/host-1'] }],
  });
  assert.match(evidenceOf(report, 'told'), /^ops never got cpu-high\/host-1; got always\/host-1 after/);
});

test('targets are not scraped in time if their only agent dies, and twice if an agent is cut off', async () => {
  const lonely = await run({
    workload: { hosts: 1, metrics: 1, scraped: 2 },
    steps: [{ at: '2s', fault: 'crash', target: 'agent:host-1', for: '8s' }],
    expect: [{ 'scraped-within': '5s' }],
  });
  assert.match(evidenceOf(lonely, 'scraped-within'), /^target-1:9100 had no sample for [\d.]+ s$/);
  const cut = await run({
    // The run ends between two turns, so no scrape is on its way to the brokers.
    for: '25200ms',
    workload: { hosts: 2, metrics: 1, scraped: 8 },
    steps: [{ at: '2s', fault: 'partition', groups: [['agent:host-1'], ALL], for: '18s' }],
    expect: [{ 'scraped-within': '12s', twice: 0.1 }],
  });
  assert.match(evidenceOf(cut, 'scraped-within'), /^200 samples, at most 1 s apart; \d+ scrapes added none$/);
});

test('an outage that no critical message tells fails the run, although no alert has begun', async () => {
  const report = await run({
    cluster: { brokers: 1, shards: 1, replicas: 1 },
    simulation: { heartbeat: '1s' },
    workload: { hosts: 1, metrics: 1, every: '30s' },
    for: '7m',
    // The value says that the server is up.
    steps: [{ at: '0s', fault: 'series', metric: 'pg_up{instance=db-1}', value: 1, raises: 'postgresql-down/db-1' }],
    expect: [{ 'alerts-told': true }],
  });
  assert.match(evidenceOf(report, 'alerts-told'), /untold outage: for 380 s, scenario got no critical message/);
});

test.run();
