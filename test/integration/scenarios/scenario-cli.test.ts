// level: slow
// watchdog: 240s
// The command `vedette scenario`.
import { rejects } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import { scenarioCommand } from '../../../src/cli/scenario.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

interface CommandResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

async function vedette(...args: string[]): Promise<CommandResult> {
  const child = spawn(process.execPath, ['bin/vedette.mjs', 'scenario', ...args]);
  let out = '';
  let error = '';
  child.stdout.on('data', (chunk) => (out += String(chunk)));
  child.stderr.on('data', (chunk) => (error += String(chunk)));
  const [code] = (await once(child, 'close')) as [number];
  return { code, out, error };
}

const directory = tempDirectory('scenarios');
const file = (name: string, text: string): string => {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
};
const HEAD = 'version: 1\nname: a leader dies\nseed: 17\nfor: 2s\n';

test('wrong usage has exit code 2 and a helpful message', async () => {
  const broken = file('broken.yaml', `${HEAD}steps:\n  - { at: 1s, fault: crsh, target: leader, for: 1s }\n`);
  const valid = file('whole.yaml', `${HEAD}steps:\n  - { at: 1s, fault: crash, target: leader, for: 1s }\n`);
  const wrong: [string[], RegExp][] = [
    [[], /missing action; use vedette scenario run FILE/],
    [['fuz'], /not "fuz"; did you mean fuzz\?/],
    [['fuzz', '--dry-run'], /--dry-run works only with vedette scenario run/],
    [['run', 'x.yaml', '--world'], /--world works only with vedette scenario fuzz/],
    [['fuzz', 'x.yaml'], /unexpected argument "x\.yaml"/],
    [['run', 'x.yaml', '--mode', 'lively'], /--mode must be sim or live, not lively/],
    [['fuzz', '--mode', 'live'], /--mode live works only with vedette scenario run/],
    [['run', 'x.yaml', '--seed', 'abc'], /--seed "abc" must be a whole number/],
    [['run', 'x.yaml', '--attach', '127.0.0.1:7411', '--mode', 'sim'], /--attach .* leave out --mode sim/],
    [['run', 'x.yaml', '--attach', '127.0.0.1:7411', '--world'], /--world works only with/],
  ];
  for (const [args, pattern] of wrong)
    await rejects(scenarioCommand.run(parseFlags(scenarioCommand, args, {})), {
      code: 'INVALID_ARGUMENT',
      message: pattern,
    });
  const refused: [string[], RegExp][] = [
    [['fuzz', '--seeds', '9..3'], /seeds must be a number or a range such as 1\.\.500, not "9\.\.3"/],
    // These are checked before the first run, because this many seeds take hours.
    [
      ['fuzz', '--seeds', '1..100000', '--out', join(broken, 'runs')],
      /--out .*runs: .*broken\.yaml is not a directory/,
    ],
    [['fuzz', '--seeds', '1..100000', '--report', directory], /--report: .* is a directory/],
    [['run', valid, '--report', join(directory, 'none/r.json')], /--report: .*none\/r\.json does not exist/],
    [['run', broken], /broken\.yaml:6: steps\[0\]\.fault "crsh" is not a valid fault; did you mean crash\?/],
  ];
  for (const [args, pattern] of refused) {
    const { code, error } = await vedette(...args);
    assert.match(error, pattern, args.join(' '));
    assert.is(code, 2, args.join(' '));
  }
});

test('a scenario that passes prints a timeline; one whose fault has no effect is invalid', async () => {
  const crash = '{ at: 1s, fault: crash, target: leader, for: 500ms }';
  const good = file('good.yaml', `${HEAD}steps:\n  - ${crash}\n`);
  const passed = await vedette('run', good);
  assert.is(passed.code, 0, passed.error);
  assert.match(passed.out, /1\.000 s {2}crash leader for 500ms {2}→ broker-\d: touched 1/);
  assert.match(passed.out, /^passed: .* trace [0-9a-f]{16}$/m);

  const idle = file(
    'idle.yaml',
    `${HEAD}steps:\n  - ${crash}\n  - { at: 1.1s, fault: partition, groups: [[broker-1], []], for: 1s }\n`,
  );
  const report = join(directory, 'report.json');
  const invalid = await vedette('run', idle, '--json', '--report', report);
  assert.is(invalid.code, 1, invalid.error);
  const result = JSON.parse(invalid.out) as { verdict: string; faults: { touched: number }[]; traceHash: string };
  assert.is(result.verdict, 'invalid');
  assert.equal(
    result.faults.map(({ touched }) => touched),
    [1, 0],
  );
  assert.equal(JSON.parse(readFileSync(report, 'utf8')), result);
  assert.match((await vedette('run', good, '--dry-run')).out, /^ +1\.000 s {2}crash leader for 500ms$/m);
});

test('scenarios of whole brokers and kept runs of Raft groups can be run together', async () => {
  const [raft, junit] = [file('raft.yaml', HEAD), join(directory, 'junit.xml')];
  const ran = await vedette('run', 'scenarios/follower-crash.yaml', raft, '--junit', junit);
  assert.is(ran.code, 0, ran.error);
  assert.match(ran.out, /✔ nothing-lost: all \d+ acknowledged samples can be read/);
  assert.match(ran.out, /^passed: \d+ messages/m);
  assert.match(readFileSync(junit, 'utf8'), /<testsuite name="a follower crashes".*name="the rules of Raft"/s);
  const planned = await vedette('run', 'scenarios/follower-crash.yaml', '--dry-run');
  assert.match(planned.out, /3\.000 s {2}·+█+·+ {2}crash follower for 3s/);
});

test('a folder runs with several seeds, and the output says how to repeat a failure', async () => {
  const folder = tempDirectory('folder');
  const head = 'name: a\ncluster: { brokers: 1, shards: 1 }\nworkload: { hosts: 1 }\nfor: 1s\napply: alerts.yml\n';
  writeFileSync(join(folder, 'alerts.yml'), 'receivers: { ops: { url: $URL } }');
  writeFileSync(join(folder, 'a miss.yaml'), `${head}expect: [{ told: ops, of: [cpu-high] }]`);
  writeFileSync(join(folder, 'quiet.yaml'), `${head}expect: [{ told: ops, of: [] }]`);
  const { code, out, error } = await vedette('run', folder, '--seeds', '4..5');
  assert.is(code, 3, error);
  assert.match(error, /^\[4\/4\] .*quiet\.yaml, seed 5$/m);
  assert.match(out, `2 of 4 runs passed\nto repeat: npx vedette scenario run '${folder}/a miss.yaml' --seed 4 `);
});

test('each:pair gives a table, which is the same on one core and on two', async () => {
  const pairs = file(
    'pairs.yaml',
    `name: pairs
cluster: { brokers: 3, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1 }
for: 2s
steps: [{ at: 0s, fault: crash, target: each:pair }]
expect: [{ nothing-lost: true }, { available: 1, within: 500ms }]
`,
  );
  const { code, out, error } = await vedette('run', pairs, '--jobs', '2');
  assert.is(code, 3, error);
  assert.match(out, /✘ broker-\d,broker-\d {2}failed {3}no majority in control, shard-0/);
  assert.match(out, '2 of 3 pairs stop a shard');
  assert.match(out, 'cause: the failure needs step 1');
  assert.match(out, /to repeat: .* --case 'broker-\d,broker-\d' /);
  assert.is((await vedette('run', pairs, '--jobs', '1')).out, out);
});

test('fuzz saves the smallest run of a failing seed as a file, which fails again', async () => {
  const report = join(directory, 'fuzz.json');
  const quiet = await vedette('fuzz', '--seeds', '1..2', '--json', '--jobs', '2', '--report', report);
  assert.is(quiet.code, 0, quiet.error);
  const { seeds, failures, messagesPerSecond } = JSON.parse(quiet.out) as {
    seeds: number;
    failures: unknown[];
    messagesPerSecond: number;
  };
  assert.equal([seeds, failures], [2, []]);
  assert.ok(messagesPerSecond > 0);
  assert.is(readFileSync(report, 'utf8'), quiet.out);

  const bug = ['--bug', 'replyBeforeSync'];
  const out = join(directory, 'kept');
  const found = await vedette('fuzz', '--seeds', '1', ...bug, '--out', out, '--shrink-runs', '10');
  assert.is(found.code, 1, found.error);
  assert.match(found.out, /seed 1: .*\n {2}\d+ of \d+ faults are left after \d+ runs: /);
  const [kept = ''] = readdirSync(out);
  const again = await vedette('run', join(out, kept), ...bug);
  assert.is(again.code, 3, again.error);
  assert.match(again.out, /^failed: /m);
});

test('fuzz --world counts what it has compared, and takes only its own bugs', async () => {
  const ran = await vedette('fuzz', '--world', '--seeds', '23', '--json');
  assert.is(ran.code, 0, ran.error);
  const { seeds, counts } = JSON.parse(ran.out) as { seeds: number; counts: Record<string, number> };
  assert.is(seeds, 1);
  for (const kind of ['rows', 'aggregates', 'topk', 'promql', 'subscription']) assert.ok((counts[kind] ?? 0) > 0, kind);
  assert.match((await vedette('fuzz', '--bug', 'deletingClock')).error, '--bug deletingClock needs --world');
});

test('ending the command ends the simulator', async () => {
  const child = spawn(
    process.execPath,
    ['bin/vedette.mjs', 'scenario', 'fuzz', '--seeds', '1..100000', '--jobs', '1'],
    {
      stdio: 'ignore',
      cwd: process.cwd(),
    },
  );
  const simulator = () => Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim());
  let pid = 0;
  try {
    await until('the simulator runs', () => (pid = simulator()) > 0, 60_000);
    const ended = once(child, 'exit');
    child.kill('SIGTERM');
    assert.equal(await ended, [143, null]);
    assert.not(existsSync(`/proc/${pid}`));
  } finally {
    child.kill('SIGKILL');
    if (pid > 0 && existsSync(`/proc/${pid}`)) process.kill(pid, 'SIGKILL');
  }
});

test.run();
