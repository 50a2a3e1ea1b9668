// level: slow
// The units of a made-up systemd, second by second. test/machines/units.test.ts has a real one.
import { mkdirSync, rmSync, symlinkSync, utimesSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type CounterFile } from '../../../src/actors/agent/watch/host/counter-file.ts';
import { crashesInJournal } from '../../../src/actors/agent/watch/units/crashes.ts';
import { watchUnits } from '../../../src/actors/agent/watch/units/watch-units.ts';
import type { Watcher } from '../../../src/actors/agent/watch/watcher.ts';
import { tempDirectory } from '../../support/temp.ts';

type Properties = Readonly<Record<string, string | number>>;
/** The properties of a unit at a second. */
type Life = (second: number) => Properties;

const RUNS: Properties = { ActiveState: 'active', SubState: 'running', Result: 'success', InvocationID: 'a' };
const STOPPED: Properties = { ActiveState: 'inactive', SubState: 'dead', Result: 'success' };
const FAILED: Properties = { ActiveState: 'failed', SubState: 'failed', Result: 'exit-code', ExecMainStatus: 1 };
const STARTS: Properties = { ...RUNS, ActiveState: 'activating', SubState: 'start' };
const QUADLET: Properties = {
  Type: 'notify',
  UnitFileState: 'generated',
  ExecStop: '{ path=/usr/bin/podman ; argv[]=podman rm }',
};

const loop =
  (runs: number, waits: number, more: Properties = {}): Life =>
  (second) => {
    const restarts = Math.floor(second / (runs + waits));
    const start = 1 + restarts * (runs + waits);
    const common = { NRestarts: restarts, InvocationID: `r${restarts}`, InactiveExitTimestampMonotonic: start * 1e6 };
    if (second % (runs + waits) < runs) return { ...RUNS, ...more, ...common };
    const waiting = { ActiveState: 'activating', SubState: 'auto-restart', Result: 'exit-code' };
    // systemd passes through the inactive state when a run ends.
    const at = (start + runs) * 1e6;
    return {
      ...waiting,
      ...more,
      ...common,
      InactiveExitTimestampMonotonic: at,
      InactiveEnterTimestampMonotonic: at - 300,
    };
  };

const then =
  (first: Life, at: number, next: Life): Life =>
  (second) =>
    second < at ? first(second) : next(second - at);

interface More {
  readonly file?: CounterFile;
  /** What the journal says about failures. */
  readonly journal?: string;
}

/** Returns each change of a series as `SECOND NAME…=VALUE`, the last values, and the number of questions to systemd. */
async function watch(lives: Record<string, Life>, seconds: number, { file, journal }: More = {}) {
  const root = tempDirectory('units');
  const directory = `${root}/run/systemd/units`;
  let second = 0;
  let questions = 0;
  let links = '';
  const lineOf = (name: string, { ActiveState }: Properties) =>
    /failed|activating/.test(`${ActiveState}`) ? `${name} loaded ${ActiveState} x A unit\n` : '';
  const shown = (name: string) =>
    Object.entries({ Id: name, ...(lives[name]?.(second) ?? STOPPED) }).map((pair) => `${pair.join('=')}\n`);
  async function systemctl(args: readonly string[]): Promise<string> {
    questions++;
    if (args[0] === 'show')
      return args
        .slice(args.indexOf('--') + 1)
        .map((name) => shown(name).join(''))
        .join('\n');
    return Object.entries(lives)
      .map(([name, life]) => lineOf(name, life(second)))
      .join('');
  }
  function writeLinks(): void {
    const units = Object.entries(lives).map(([name, life]) => ({ name, ...life(second) }) as Properties);
    if (JSON.stringify(units) === links) return;
    links = JSON.stringify(units);
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
    for (const { name, SubState, InvocationID } of units)
      if (SubState === 'running' || SubState === 'start')
        symlinkSync(`${InvocationID}`, `${directory}/invocation:${name}`);
    utimesSync(directory, second + 1, second + 1);
  }
  const watcher = watchUnits(
    root,
    systemctl,
    crashesInJournal(async () => journal ?? ''),
    file,
  );
  const values = new Map<string, number>();
  const changes: { at: number; what: string }[] = [];
  for (; second <= seconds; second++) {
    writeLinks();
    const add: Parameters<Watcher['addTo']>[0]['add'] = (metric, labels, value) => {
      const key = [metric.replace('systemd.unit.', ''), ...Object.values(labels)].join(' ');
      if (/^(problem|state|terminated) /.test(key) && value !== values.get(key))
        changes.push({ at: second, what: `${key}=${value}` });
      values.set(key, value);
    };
    watcher.addTo({ add }, second * 1000);
    await new Promise(setImmediate);
  }
  return { changes: changes.map(({ what }) => what), times: changes.map(({ at }) => at), values, questions };
}

const ofApp = (life: Life, seconds = 600) => watch({ 'app.service': then(() => RUNS, 50, life) }, 50 + seconds);
const RESTARTING = 'problem app.service restarting';

for (const [runs, waits, within] of [
  [0, 2, 30],
  [3, 0, 30],
  [1, 10, 30],
  [0, 30, 40],
  [0, 60, 70],
  [40, 1, 130],
] as const)
  test(`runs of ${runs} s, ${waits} s apart, are one lasting loop`, async () => {
    const { changes, times } = await ofApp(loop(runs, waits));
    assert.equal(changes, [`${RESTARTING}=1`]);
    assert.ok((times[0] ?? 0) - 50 <= within, `${times[0]}`);
  });

test('a loop ends with a repair or a stop, but not when systemd gives up', async () => {
  const ended = async (how: Properties) =>
    (
      await ofApp(
        then(loop(0, 2), 100, () => how),
        300,
      )
    ).changes;
  assert.equal(await ended(RUNS), [`${RESTARTING}=1`, `${RESTARTING}=0`]);
  assert.equal(await ended(STOPPED), [`${RESTARTING}=1`, `${RESTARTING}=0`]);
  assert.equal(await ended({ ...FAILED, NRestarts: 50 }), [`${RESTARTING}=1`, 'state failed app.service=1']);
});

const HARMLESS: Record<string, Life> = {
  'one crash': then(loop(0, 20), 19, () => ({ ...RUNS, NRestarts: 1, InvocationID: 'b' })),
  'a few crashes while a database comes up': then(loop(0, 2), 9, () => ({ ...RUNS, NRestarts: 5, InvocationID: 'b' })),
  'one crash after many from before the agent': () => ({ ...RUNS, NRestarts: 68, InvocationID: 'b' }),
  'deploys with slow starts': (second) => ({ ...STARTS, InvocationID: `d${Math.floor(second / 20)}` }),
  "a timer's job": (second) => (second % 10 < 2 ? { ...STARTS, Type: 'oneshot', InvocationID: `t${second}` } : STOPPED),
  'a long backup': () => ({ ...STARTS, Type: 'oneshot' }),
  'a job that RestartSec repeats': loop(2, 200, { Result: 'success' }),
  'a start of 100 s': then(
    () => STARTS,
    100,
    () => RUNS,
  ),
};
for (const [name, life] of Object.entries(HARMLESS))
  test(`quiet: ${name}`, async () => assert.equal((await ofApp(life)).changes, []));

const ALWAYS = { Restart: 'always' };
const GOOD = { ...ALWAYS, Result: 'success' };
const FAILURE = '{"UNIT":"app.service"}';
const ofWorker = async (life: Life, more: More = {}) => (await watch({ 'app.service': life }, 1_500, more)).changes;

test('a worker that ends with 0 after a minute is quiet, and ends the loop of its broken release', async () => {
  for (const life of [loop(60, 0, GOOD), loop(60, 3, GOOD), loop(90, 20, GOOD)]) {
    assert.equal(await ofWorker(life), []);
    assert.equal(await ofWorker(life, { journal: '{"UNIT":"other.service"}' }), []);
  }
  const repaired: Life = (second) => (second < 120 ? loop(0, 2, ALWAYS) : loop(60, 0, GOOD))(second);
  assert.equal(await ofWorker(repaired), [`${RESTARTING}=1`, `${RESTARTING}=0`]);
});

test('a crash every three minutes is a loop, if the policy, the wait or the journal shows that it is one', async () => {
  assert.equal(await ofWorker(loop(180, 0, { Restart: 'on-failure' })), [`${RESTARTING}=1`]);
  assert.equal(await ofWorker(loop(180, 10, ALWAYS)), [`${RESTARTING}=1`]);
  assert.equal(await ofWorker(loop(180, 0, ALWAYS), { journal: FAILURE }), [`${RESTARTING}=1`]);
  assert.equal(await ofWorker(loop(180, 0, ALWAYS)), []);
});

test('two crashes after long runs are no loop', async () =>
  assert.equal(await ofWorker((second) => loop(250, 10, ALWAYS)(Math.min(second, 600))), []));

test('a login prompt may restart', async () =>
  assert.equal((await watch({ 'getty@tty1.service': loop(20, 0) }, 200)).changes, []));

test('a unit that never comes up, or never goes down, is stuck once', async () => {
  const timesOut = loop(90, 0, { ActiveState: 'activating', SubState: 'start' });
  for (const life of [() => STARTS, timesOut, () => ({ ...RUNS, ActiveState: 'deactivating', SubState: 'stop' })])
    assert.equal((await ofApp(life)).changes, ['problem app.service stuck=1']);
});

test('a failure is seen within seconds, and lasts while its job is tried again', async () => {
  const job: Life = (second) => ({ ...(second % 60 < 30 ? FAILED : STARTS), Type: 'oneshot' });
  const { changes, times } = await ofApp(then(job, 200, () => STOPPED));
  const states = changes.filter((one) => !one.includes('retried'));
  assert.equal(states, ['state failed app.service=1', 'state failed app.service=0']);
  assert.is(changes.filter((one) => one.endsWith('retried=1')).length, 3);
  assert.ok((times[0] ?? 0) <= 56);
});

test('a job names the way in which it has failed, also while it is tried again and for a new agent; a daemon does not', async () => {
  const exits = (status: number) => ({ ...FAILED, ExecMainCode: 1, ExecMainStatus: status });
  const partsOf = async (lives: Record<string, Life>, file: CounterFile) =>
    [...(await watch(lives, 120, { file })).values].flatMap(([key, value]) =>
      key.startsWith('state.part') && value > 0 ? key.replace(/.* failed /, '') : [],
    );
  const tries: Life = () => ({ ...STARTS, Type: 'oneshot' });
  let saved = '';
  const file: CounterFile = { load: () => saved, save: (_, text) => (saved = text) };
  const lives: Record<string, Life> = {
    'job.service': then(() => ({ ...exits(2), Type: 'oneshot' }), 50, tries),
    'timed.service': (second) => ({ ...exits(second < 50 ? 1 : 3), Type: 'simple', TriggeredBy: 'timed.timer' }),
    'daemon.service': () => ({ ...exits(1), Type: 'simple', TriggeredBy: 'daemon.socket' }),
  };
  assert.equal(await partsOf(lives, file), ['job.service exit code 2', 'timed.service exit code 3']);
  assert.equal(await partsOf({ 'job.service': tries }, file), ['job.service exit code 2']);
});

test('status 143 marks a failure as a stop', async () => {
  const { changes } = await ofApp(() => ({ ...FAILED, ExecMainStatus: 143 }));
  assert.equal(changes, ['state failed app.service=1', 'terminated app.service=1']);
});

test('so does an error that follows the request to stop, unless the service may have announced that stop itself', async () => {
  const isStop = async (more: Properties) => {
    const times = { InactiveExitTimestampMonotonic: 1, ActiveEnterTimestampMonotonic: 2 };
    const stop = { ActiveExitTimestampMonotonic: 8, ExecMainExitTimestampMonotonic: 9, Type: 'simple' };
    return (await ofApp(() => ({ ...FAILED, ...times, ...stop, ...more }), 10)).changes.length === 2;
  };
  assert.ok(await isStop({}));
  assert.not.ok(await isStop({ ExecMainExitTimestampMonotonic: 7 }), 'a crash');
  assert.not.ok(await isStop({ InactiveExitTimestampMonotonic: 8 }), 'a restart that fails');
  assert.not.ok(await isStop({ Result: 'watchdog' }));
  assert.not.ok(await isStop({ Type: 'notify' }));
  assert.ok(await isStop(QUADLET));
  assert.ok(await isStop({ Type: '' }), 'its file is removed');
});

test('a daemon that ends by itself without an error is told until it runs again; stops and jobs are not', async () => {
  const ended = (seconds: number, more: Properties = {}): Properties => ({
    ...STOPPED,
    Type: 'simple',
    UnitFileState: 'enabled',
    Restart: 'no',
    ExecMainCode: 1,
    ExecMainStatus: 0,
    ActiveEnterTimestampMonotonic: 1,
    ExecMainExitTimestampMonotonic: seconds * 1e6,
    ActiveExitTimestampMonotonic: seconds * 1e6 + 300,
    ...more,
  });
  const changesAfter = async (end: Properties) => (await ofApp((second) => (second < 200 ? end : RUNS), 300)).changes;
  const killedBy = (signal: number) => ({ ExecMainCode: 2, ExecMainStatus: signal });
  for (const end of [
    ended(7_200),
    ended(90, { Restart: 'on-failure' }),
    ended(20, killedBy(15)),
    ended(7_200, { ...QUADLET, WantedBy: 'default.target' }),
  ])
    assert.equal(await changesAfter(end), ['problem app.service exited=1', 'problem app.service exited=0']);
  const quiet = {
    'a stop': ended(7_200, { ActiveExitTimestampMonotonic: 7_199e6 }),
    'a Quadlet that is started by hand': ended(7_200, QUADLET),
    'a job': ended(900),
    'a short job that may be tried again': ended(20, { Restart: 'on-failure' }),
    'a stop between two runs': ended(7_200, { Restart: 'always' }),
    'a failure that was reset': ended(7_200, killedBy(9)),
    'a service that is not enabled': ended(7_200, { UnitFileState: 'disabled' }),
    'a service that D-Bus starts': ended(7_200, { Type: 'dbus' }),
  };
  for (const [name, end] of Object.entries(quiet)) assert.equal(await changesAfter(end), [], name);
});

test('a unit that has crashed and waits long for its restart is told at once, and as nothing else', async () => {
  const { changes, times } = await ofApp(loop(0, 600, { RestartUSec: '10min' }), 1_500);
  assert.equal(changes, ['problem app.service crashed=1']);
  assert.ok((times[0] ?? 0) - 50 <= 10);
  assert.equal((await ofApp(loop(0, 600, { RestartUSec: '1s', RestartUSecNext: '10min' }))).changes, changes);
  assert.equal((await ofApp(loop(2, 600, { RestartUSec: '10min', Result: 'success' }))).changes, []);
  assert.equal((await ofApp(loop(0, 60, { RestartUSec: '1min' }))).changes, [`${RESTARTING}=1`]);
});

test('a service stays blocked after its dependency is repaired, unless somebody had stopped it', async () => {
  const enabled = { ...STOPPED, UnitFileState: 'enabled' };
  const failed = { ...FAILED, RequiredBy: 'app.service old.service job.service', InactiveExitTimestampMonotonic: 9e9 };
  const lives: Record<string, Life> = {
    'data.mount': then(
      () => failed,
      100,
      () => RUNS,
    ),
    'app.service': then(
      () => enabled,
      200,
      () => RUNS,
    ),
    'old.service': () => ({ ...enabled, InactiveEnterTimestampMonotonic: 1e9 }),
    'job.service': () => ({ ...enabled, TriggeredBy: 'job.timer' }),
  };
  assert.equal((await watch(lives, 300)).changes, [
    'state failed data.mount=1',
    'problem data.mount app.service blocked=1',
    'state failed data.mount=0',
    'problem data.mount app.service blocked=0',
  ]);
});

test('a new agent goes on with the problems of which systemd keeps no mark, until they are over', async () => {
  const enabled = { ...STOPPED, UnitFileState: 'enabled' };
  const times = {
    ActiveEnterTimestampMonotonic: 1,
    ExecMainExitTimestampMonotonic: 9e7,
    ActiveExitTimestampMonotonic: 9e7 + 300,
  };
  const killed = { ...enabled, ...times, Type: 'simple', Restart: 'no', ExecMainCode: 2, ExecMainStatus: 15 };
  const lives: Record<string, Life> = {
    'data.mount': (second) => (second < 100 ? { ...FAILED, RequiredBy: 'app.service' } : RUNS),
    'app.service': () => enabled,
    'daemon.service': (second) => (second < 90 ? RUNS : killed),
    'job.service': (second) => ({ ...(second < 100 ? FAILED : STARTS), Type: 'oneshot' }),
    'slow.service': loop(180, 0, { Restart: 'on-failure' }),
  };
  let saved = '';
  const file: CounterFile = { load: () => saved, save: (_, text) => (saved = text) };
  await watch(lives, 600, { file });
  const later = Object.entries(lives).map(([name, life]) => [name, (second: number) => life(600 + second)] as const);
  assert.equal((await watch(Object.fromEntries(later), 600, { file })).changes.sort(), [
    'problem daemon.service exited=1',
    'problem data.mount app.service blocked=1',
    'problem job.service retried=1',
    'problem slow.service restarting=1',
    'state failed job.service=1',
  ]);
  assert.equal((await watch({}, 60, { file })).changes.sort(), [
    'problem daemon.service exited=0',
    'problem data.mount app.service blocked=0',
    'problem slow.service restarting=0',
    'state failed job.service=0',
  ]);
});

test('systemd is asked twice a minute on a calm host, and seldom even if units change all the time', async () => {
  assert.is((await watch({ 'app.service': () => RUNS }, 599)).questions, 20);
  const { questions, values } = await ofApp(loop(0, 2));
  assert.ok(questions <= 120, `${questions}`);
  assert.ok((values.get('restarts app.service') ?? 0) > 280);
});

test.run();
