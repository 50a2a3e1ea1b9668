// `npm run test:upgrade`: upgrades a cluster under load from release 0.1.0 to this version: one broker after another, then a dashboard and an
// agent. On the way, one broker returns to the release while the new formats are held back. It checks that no row of an agent and no sample
// of remote write is missing, and that the release is refused afterwards.
//
//   npm run test:upgrade -- COMMIT      starts from this tag or commit
//   npm run test:upgrade -- DIRECTORY   starts from this built checkout
import './setup.mjs';
import { spawn, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { INSTANCES, startSending } from './upgrade-samples.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const work = mkdtempSync(join(tmpdir(), 'vedette-upgrade-'));
/** Release 0.1.0. Only a whole hash can be fetched. */
const RELEASE = '394a52f3408a3fae983c5a176e1e29e84dc4d7fe';
const HOSTS = 20;
const BROKERS = ['b1', 'b2', 'b3'];
const LOAD_SECONDS = 15;
// This module exists only after the set-up, so it cannot be imported above.
const { freePortBase } = await import(join(root, 'dist/scenarios/engine/live/ports.js'));
const base = await freePortBase(7);
const portOf = (id, first) => base + first + BROKERS.indexOf(id);
const grpcOf = (id) => `127.0.0.1:${portOf(id, 1)}`;
const httpOf = (id) => `127.0.0.1:${portOf(id, 4)}`;
const all = BROKERS.map(grpcOf).join();
const DASHBOARD = `127.0.0.1:${base + 7}`;
/** The host of the agent. The others are synthetic, and their process is not upgraded. */
const AGENT = 'upgraded';

const running = new Map();
process.on('exit', () => {
  for (const child of running.values()) child.kill('SIGKILL');
  rmSync(work, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));

const sleep = (seconds) => new Promise((done) => setTimeout(done, seconds * 1000));
const say = (text) => process.stdout.write(`${text}\n`);

const git = (...args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' });

function start(name, program, ...args) {
  const child = spawn(process.execPath, [join(program, 'bin/vedette.mjs'), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  child.once('exit', (code) => {
    running.delete(name);
    if (code !== 0 && code !== null) say(`${name} ended with ${code}:\n${output}`);
  });
  running.set(name, child);
}

const stop = (name) =>
  new Promise((done) => {
    running.get(name).once('exit', done);
    running.get(name).kill('SIGTERM');
  });

const getJson = async (address, path) => (await fetch(`http://${address}${path}`)).json();

async function until(what, isDone) {
  for (let tries = 0; tries < 300; tries++) {
    if (await isDone().catch(() => false)) return;
    await sleep(0.2);
  }
  throw new Error(`after a minute, ${what}`);
}

const ready = (id) => until(`${id} is not ready`, async () => (await getJson(httpOf(id), '/readyz')).ready);

function brokerArguments(id) {
  const peers = BROKERS.map((each) => `${each}=${grpcOf(each)}`).join();
  return ['broker', '--id', id, '--grpc', grpcOf(id), '--http', httpOf(id), '--data', join(work, id), '--peers', peers];
}

async function restart(id, program, ...flags) {
  const at = Date.now();
  await stop(id);
  start(id, program, ...brokerArguments(id), ...flags);
  await ready(id);
  const version = [program === root ? 'this version' : 'the release', ...flags].join(' ');
  say(`restarted ${id} with ${version} in ${((Date.now() - at) / 1000).toFixed(1)} s`);
  await sleep(LOAD_SECONDS / 3);
}

const problems = [];
async function expectFormats(id, isOn) {
  const { formats } = await getJson(httpOf(id), '/api/v1/cluster/status');
  if (formats.enabled.includes('samples') !== isOn) problems.push(`${id} has the formats ${JSON.stringify(formats)}`);
}

/** Runs a broker of the release, which must end with this message. */
async function expectRefusal(args, message) {
  const child = spawn(process.execPath, [join(old, 'bin/vedette.mjs'), ...args], { timeout: 60_000 });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
      if (message.test(output)) child.kill();
    });
  await new Promise((done) => child.once('close', done));
  if (!message.test(output)) problems.push(`the release was not refused with ${message}:\n${output}`);
}

const startDashboard = (program) =>
  start('dashboard', program, 'dashboard', '--brokers', all, '--listen', DASHBOARD, '--quic', 'off');
const startAgent = (program) =>
  start('agent', program, 'agent', '--brokers', all, '--host-id', AGENT, '--data', join(work, 'agent'));

/** Counts the rows of a host, and the seconds without a row between the first and the last one. */
async function missing(hostId) {
  const query = `metrics=system.cpu.utilization&start=${began}&end=${Date.now()}`;
  const answer = await getJson(DASHBOARD, `/api/v1/hosts/${hostId}/metrics?${query}`);
  const times = [...new Set(answer.timestamps)].sort((a, b) => a - b);
  if (times.length === 0) throw new Error(`${hostId} has no rows`);
  const expected = Math.round((times.at(-1) - times[0]) / 1000) + 1;
  return { rows: times.length, missing: expected - times.length, last: times.at(-1) };
}

/** A shallow clone lacks old commits, so they are fetched. */
function findCommit(name) {
  const has = () => git('cat-file', '-e', `${name}^{commit}`).status === 0;
  if (has()) return name;
  say(`fetching ${name}`);
  // In a complete clone, --depth would cut off the history.
  const depth = git('rev-parse', '--is-shallow-repository').stdout?.trim() === 'true' ? ['--depth=1'] : [];
  const fetched = git('fetch', ...depth, 'origin', name);
  if (fetched.status === 0) return 'FETCH_HEAD';
  say(`This clone lacks ${name}, and cannot fetch it: ${fetched.error?.message ?? fetched.stderr.trim()}`);
  say('Run `git fetch --unshallow`, or name a built checkout of the release: npm run test:upgrade -- DIRECTORY');
  return process.exit(2);
}

/** @returns the directory of the built program. */
function build(name) {
  const commit = findCommit(name);
  say(`building ${git('log', '-1', '--format=%h %s', commit).stdout.trim()}`);
  const [directory, archive] = [join(work, 'old'), join(work, 'old.tar')];
  const must = (command, args, cwd) => {
    if (spawnSync(command, args, { cwd, stdio: 'inherit' }).status !== 0) process.exit(1);
  };
  must('git', ['archive', '--prefix=old/', '--output', archive, commit], root);
  must('tar', ['-xf', archive], work);
  const lockOf = (checkout) => readFileSync(join(checkout, 'package-lock.json'), 'utf8');
  // If the packages are the same, copy them instead of installing them again.
  if (lockOf(root) === lockOf(directory))
    cpSync(join(root, 'node_modules'), join(directory, 'node_modules'), { recursive: true, verbatimSymlinks: true });
  must(process.execPath, ['scripts/setup.mjs'], directory);
  return directory;
}

const release = process.argv[2] ?? RELEASE;
// npm runs scripts in the root of the repository; INIT_CWD is the directory of the user.
const given = resolve(process.env.INIT_CWD ?? '.', release);
const old = existsSync(join(given, 'bin/vedette.mjs')) ? given : build(release);

const began = Date.now();
for (const id of BROKERS) start(id, old, ...brokerArguments(id));
await Promise.all(BROKERS.map(ready));
start('fleet', old, 'fleet', '--hosts', String(HOSTS), '--brokers', all);
startDashboard(old);
startAgent(old);
const samples = startSending([...BROKERS.map(httpOf), DASHBOARD]);
await sleep(LOAD_SECONDS);
await restart('b1', root, '--hold-formats');
await restart('b2', root);
await restart('b3', root);
await restart('b2', old);
await restart('b2', root);
for (const id of BROKERS) await expectFormats(id, false);
await restart('b1', root);
for (const id of BROKERS) await expectFormats(id, true);
await stop('dashboard');
startDashboard(root);
await until('the dashboard does not answer', async () => (await getJson(DASHBOARD, '/api/v1/hosts')).complete);
say('upgraded the dashboard');
const restarted = Date.now();
await stop('agent');
startAgent(root);
await until('the agent has not reported', async () => (await missing(AGENT)).last > restarted + 5_000);
say(`upgraded the agent, which missed ${(await missing(AGENT)).missing} s`);
await stop('fleet');
const written = await samples.check(DASHBOARD);

const { hosts } = await getJson(DASHBOARD, '/api/v1/hosts');
// One of the synthetic hosts fails now and then.
const steady = hosts.filter(({ hostId }) => hostId !== 'web-2' && hostId !== AGENT && !INSTANCES.includes(hostId));
const results = await Promise.all(steady.map(({ hostId }) => missing(hostId)));
const rows = results.reduce((sum, result) => sum + result.rows, 0);
const lost = results.reduce((sum, result) => sum + result.missing, 0);
say(`${steady.length} hosts, ${rows} rows, ${lost} missing`);
say(`remote write: ${written.sent} samples, ${written.missing} missing, ${written.surplus} too many`);
problems.push(...written.refusals);

await stop('b3');
await expectRefusal(brokerArguments('b3'), /written by a newer version of vedette/);
rmSync(join(work, 'b3'), { recursive: true });
await expectRefusal(brokerArguments('b3'), /Upgrade b3 and start it again/);
for (const problem of problems) say(problem);
for (const name of [...running.keys()]) await stop(name);
const isWhole = lost + written.missing + written.surplus === 0 && steady.length === HOSTS - 1 && written.sent > 0;
process.exit(isWhole && problems.length === 0 ? 0 : 1);
