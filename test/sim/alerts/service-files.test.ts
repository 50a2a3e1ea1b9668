// level: slow
// watchdog: 180s
// The files in services/. `SERVICE=redis npm test -- service-files` plays the examples of only one, and prints its messages.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { SERVICE_METRICS } from '../../../gen/services/metrics.ts';
import { parseService, readServices } from '../../../scripts/services/read.ts';
import { builtInWords } from '../../../src/core/alerts/rules/built-in-words.ts';
import { builtInRules } from '../../../src/core/alerts/rules/built-in.ts';
import { parsePromql } from '../../../src/core/data/promql/parse.ts';
import { type Play, playExamples } from '../../support/play-examples.ts';

const test = suite('files of services');
const only = process.env['SERVICE'];
const services = readServices().filter(({ name }) => !only || name === only);

function* faultsOf(name: string, plays: readonly Play[]): Generator<string> {
  const rule = builtInRules.get(name);
  if (!rule?.service) return yield 'another built-in rule has this name';
  for (const { kind, example, fired } of plays)
    if ((kind === 'fires') !== fired.size > 0)
      yield `${kind === 'fires' ? 'stays quiet' : 'fires'} with ${JSON.stringify(example)}`;
  const alerts = plays.flatMap(({ fired }) => [...fired]);
  for (const text of [builtInWords(rule), ...alerts.map(([said]) => said)])
    if (/[{}]|NaN|Infinity| {2}|:$/.test(text)) yield `has an unfilled place: ${text}`;
  for (const [place, label = ''] of rule.message.matchAll(/\{labels\.(\w+)\}/g))
    if (label !== 'port' && !alerts.some(([, labels]) => labels[label])) yield `no example fills ${place}`;
}

test('each rule fires and stays quiet as its examples say, with a whole message', async () => {
  assert.ok(services.length > 0, `there is no services/${only}.yaml`);
  const { plays, errors } = await playExamples(services);
  if (only) for (const { rule, fired } of plays) for (const text of fired.keys()) console.log(`${rule}: ${text}`);
  const faults = [...errors].map(([name, error]) => `${name} fails: ${error}`);
  for (const { name } of services.flatMap(({ rules }) => rules)) {
    const own = plays.filter(({ rule }) => rule === name);
    for (const fault of faultsOf(name, own)) faults.push(`${name}: ${fault}`);
  }
  assert.ok(faults.length === 0, faults.join('\n'));
});

test('each query of a chart selects its host, and parses', () => {
  for (const query of services.flatMap(({ charts }) => charts.flatMap(({ lines }) => Object.values(lines)))) {
    assert.match(query, '{$host');
    parsePromql(query.replaceAll('$host', 'instance="db-1"').replaceAll('$__rate_interval', '1m'));
  }
});

test('the patterns of all counters fit into the one matcher of "What changed?"', () => {
  parsePromql(`{__name__=~${JSON.stringify(SERVICE_METRICS.counters)}}`);
});

const FILE = `title: Queue
tried: false
programs: [queued]
ports: [7000]
prefix: queue_
up: queue_up
define: { JOBS: queue_jobs }
rules:
  down: { since: release-0.8 }
  long:
    since: release-0.8
    promql: \${JOBS} > 9
    words: The queue is long
    message: '{service} has {value} jobs'
    why: Jobs wait.
    fires: { queue_jobs: 10 }
    quiet: { queue_jobs: 0+1x5 }
charts:
  Jobs: { lines: { done: 'sum by (kind) (rate(queue_done_total{ok="1"})) / max(queue_workers)' }, rules: [long] }
`;

test('a chart keeps the servers of its host apart', () => {
  assert.is(
    parseService('queue.yaml', FILE).services[0]?.charts[0]?.lines['done'],
    'sum by (job, server, port, kind) (rate(queue_done_total{$host, ok="1"}[$__rate_interval])) / max by (job, server, port) (queue_workers{$host})',
  );
});

test('each service gets a rule about clients that are turned away', () => {
  const [queue] = parseService('queue.yaml', FILE).services;
  assert.is(queue?.rules.map(({ name }) => name).join(), 'queue-down,queue-long,queue-turns-clients-away');
});

test('a mistake is reported with its file, its line and what would be right', () => {
  const problemWith = (right: string, wrong: string) =>
    parseService('queue.yaml', FILE.replace(right, wrong)).problems.join('\n');
  assert.match(problemWith('release-0.8\n', 'release-0.5\n'), /^queue.yaml:1\d: rules.long.since.*no release has/);
  assert.match(problemWith('why:', 'whi:'), 'queue.yaml:11: rules.long: whi is unknown; did you mean why?');
  assert.match(problemWith('[7000]', '[70000]'), /^queue.yaml:4: ports.0 is 70000: .*65535/);
  assert.match(problemWith('{JOBS}', '{JOB}'), 'is not in define; did you mean JOBS?');
  assert.match(problemWith(' > 9', '{job="queue"}'), 'rules.long: promql names a job');
  assert.match(problemWith('{value}', '{valu}'), 'did you mean {value}?');
  assert.match(problemWith('0+1x5', 'rising'), /rules.long.quiet.*samples such as/);
  assert.match(problemWith('    quiet: { queue_jobs: 0+1x5 }\n', ''), 'rules.long: quiet is missing');
  assert.match(problemWith('[long]', '[lung]'), /^queue.yaml:19: charts.Jobs: .*did you mean long/);
  assert.match(problemWith('max(', 'most('), /charts.Jobs: .*most/);
  assert.match(problemWith('tried: false', 'title: Again'), /^queue.yaml:2: .*unique/);
});

test.run();
