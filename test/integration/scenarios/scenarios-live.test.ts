// retry: never
// level: slow
// watchdog: 600s
// Runs scenario files on real processes. The same files also pass in simulated time.
// needs: redis-server
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  checkAttached,
  checkLive,
  type OwnServers,
  runOn,
  startServers,
} from '../../../scenarios/engine/live/run-live.ts';
import { type Scenario, scenario as scenarioFormat } from '../../../scenarios/engine/format/scenario.ts';
import type { Recording } from '../../../src/actors/base/inspector/recording.ts';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { type Report, reportText } from '../../../scenarios/engine/run/report.ts';
import { openWebhook } from '../../../scenarios/engine/live/webhook.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

/** The same scenario, without the expectations and limits that depend on the speed of the machine. */
const patient = (scenario: Scenario): Scenario => ({
  ...scenario,
  expect: scenario.expect
    .filter(({ expect }) => !expect.startsWith('queries-'))
    .map((one) => ('withinMs' in one && one.withinMs !== null ? { ...one, withinMs: 10 * 60_000 } : one)),
});

/** The same steps twice as fast, without the time before the first and after the last one. The run waits for the cluster anyway. */
function brief(scenario: Scenario): Scenario {
  const first = Math.min(...scenario.steps.map(({ atMs }) => atMs ?? 0));
  const steps = scenario.steps.map((step) => ({
    ...step,
    atMs: ((step.atMs ?? 0) - first) / 2 + MARGIN_MS,
    // Short faults keep their length, or they might affect nothing.
    forMs: Math.max((step.forMs ?? 0) / 2, Math.min(step.forMs ?? 0, 800)),
  }));
  return { ...scenario, steps, forMs: Math.max(...steps.map(({ atMs, forMs }) => atMs + forMs)) + MARGIN_MS };
}
const MARGIN_MS = 500;

const passes = (report: Report): void =>
  assert.is(
    report.verdict,
    'passed',
    reportText(report, (text) => text),
  );

async function sendsNothing(servers: OwnServers): Promise<void> {
  let calls = 0;
  const { url, close } = await openWebhook(() => {
    calls++;
    return 200;
  });
  try {
    const file = join(tempDirectory('apply'), 'told.yaml');
    writeFileSync(
      `${file}.rules`,
      `receivers: { ops: { url: "${url}" }, watchdog: { kind: heartbeat, url: "${url}" } }`,
    );
    writeFileSync(
      file,
      `name: nothing is sent
apply: told.yaml.rules
workload: { hosts: 1 }
checks: { site: { url: "${url}", every: 1s, timeout: 1s } }
for: 4s
`,
    );
    passes(await runOn(servers, await loadScenario(file, readRuleFiles)));
    assert.is(calls, 0, 'neither a receiver nor a checked service is called');
  } finally {
    close();
  }
}

// One cluster serves all files: starting one takes longer than most of them.
test('scenarios run on real processes, and can be recorded', async () => {
  const servers = await startServers(await loadScenario('scenarios/redis-down.yaml'));
  try {
    const attach = servers.cluster.dashboard;
    const scenario = brief(patient(await loadScenario('scenarios/flapping-link.yaml')));
    checkLive(scenario, 'flapping-link.yaml', false);
    await checkAttached(attach, scenario);
    const recordings: Recording[] = [];
    passes(await runOn(attach, scenario, { recorded: (recording) => recordings.push(recording) }));
    const [recording] = recordings;
    assert.ok(recording);
    assert.is(recording.faults.length, scenario.steps.length);
    const { from, transitions } = recording;
    const isLeader = ({ id, to }: { id: string; to: string }) =>
      /^broker-.*control$/.test(id) && to.startsWith('leader');
    assert.ok(transitions.find(isLeader)?.at === from, 'the leader is known from the beginning');
    assert.ok(recording.charts.some(({ machine }) => machine === 'raft'));
    assert.ok(recording.messages.length > 0);
    // No message is sent in so short a time, as in a longer one on a busy machine.
    const blink = scenario.steps.slice(0, 1).map((step) => ({ ...step, atMs: 0, forMs: 0 }));
    passes(await runOn(attach, { ...scenario, steps: blink, forMs: 1, expect: [] }));
    await sendsNothing(servers);
    const dark = scenarioFormat.read(
      {
        name: 'a broker loses power while Redis is paused',
        cluster: { storage: 'redis' },
        workload: { hosts: 1 },
        for: '3s',
        steps: [
          { at: '0s', fault: 'power-off', target: 'follower', for: '2s' },
          { at: '0s', fault: 'redis', kind: 'pause', for: '1s' },
        ],
        expect: [{ 'nothing-lost': true }, { 'redis-complete': true }, { available: 1, within: '10m' }],
      },
      [],
    );
    passes(await runOn(attach, await checkAttached(attach, dark)));
    for (const name of ['slow-disk', 'short-memory', 'redis-down', 'follower-crash', 'wiped-broker']) {
      const another = brief(patient(await loadScenario(`scenarios/${name}.yaml`)));
      checkLive(another, `${name}.yaml`, true);
      passes(await runOn(servers, another));
    }
    // At its own pace, because the brokers must have time to save what they know of the copy.
    passes(await runOn(servers, patient(await loadScenario('scenarios/old-copy.yaml'))));
  } finally {
    await servers.stop();
  }
});

test('steps that destroy data are refused on an existing cluster', async () => {
  const scenario = await loadScenario('scenarios/wiped-broker.yaml');
  assert.throws(() => checkLive(scenario, 'x.yaml', false), /steps\[0\] \(wipe leader for 2s\): it destroys data/);
  const copy = await loadScenario('scenarios/old-copy.yaml');
  assert.throws(() => checkLive(copy, 'x.yaml', false), /old-copy broker-3 for 11s\): it destroys data/);
  const redis = await loadScenario('scenarios/redis-down.yaml');
  assert.throws(() => checkLive(redis, 'x.yaml', false), /this Redis was not started for the run/);
  assert.throws(() => checkLive({ ...redis, apply: ['a.yml'] }, 'x.yaml', false), /apply cannot be used with --attach/);
});

test('after an interrupt all faults are healed and all processes stopped', async () => {
  const file = join(tempDirectory('interrupt'), 'frozen.yaml');
  writeFileSync(
    file,
    `name: a broker freezes
cluster: { brokers: 1, shards: 1 }
workload: { hosts: 1 }
steps: [{ at: 100ms, fault: pause, target: leader }]
`,
  );
  // The cluster would not start if it took the user's Redis or remote write from the environment.
  const env = { ...process.env, VEDETTE_STORAGE: 'no URL', VEDETTE_REMOTE_WRITE_FILE: `${file}.missing` };
  const child = spawn(process.execPath, ['bin/vedette.mjs', 'scenario', 'run', '--mode', 'live', file], { env });
  process.on('exit', () => child.kill('SIGTERM'));
  let error = '';
  child.stderr.on('data', (chunk) => (error += String(chunk)));
  const directory = () => /in (\S*vedette-scenario-\S+)/.exec(error)?.[1] ?? '';
  await until('the leader is frozen', () => error.includes('pause leader'), 240_000);
  child.kill('SIGINT');
  const [code] = (await once(child, 'close')) as [number];
  assert.is(code, 1, error);
  assert.match(error, /interrupted; everything is healed/);
  assert.ok(directory() !== '' && !existsSync(directory()), 'its directory is deleted');
});

test('an interrupt while the cluster is starting stops and deletes everything, too', async () => {
  const TMPDIR = tempDirectory('interrupt');
  const args = ['bin/vedette.mjs', 'scenario', 'run', '--mode', 'live', 'scenarios/leader-crash.yaml'];
  const child = spawn(process.execPath, args, { env: { ...process.env, TMPDIR } });
  process.on('exit', () => child.kill('SIGTERM'));
  let error = '';
  child.stderr.on('data', (chunk) => (error += String(chunk)));
  await until('the brokers are starting', () => readdirSync(TMPDIR).length > 0, 240_000);
  child.kill('SIGINT');
  const [code] = (await once(child, 'close')) as [number];
  assert.is(code, 1, error);
  assert.match(error, /interrupted while the cluster was starting; everything is stopped/);
  assert.equal(readdirSync(TMPDIR), []);
});

test.run();
