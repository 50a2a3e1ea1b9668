// Upgrades a cluster under load from a release to this version: one broker after another, then a dashboard and an agent.
//
//   b1 with --hold-formats ─▶ b2 ─▶ b3 ─▶ b2 goes back ─▶ b1 without the flag ─▶ b2 ─▶ the switch ─▶ the release is refused
//
// No row of an agent, no sample of remote write and no document may be missing afterwards.
// The cluster has two days of history (upgrade-past.mjs), and its answers about them must stay the same.
// The formats that only this version reads decide the rest. Without any, there is no switch, and nobody refuses the release.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { recordAnswers } from './upgrade-answers.mjs';
import { PAST_HOSTS, storePast } from './upgrade-past.mjs';
import { becomes, isRunning, start, stop, THIS_VERSION, until } from './upgrade-processes.mjs';
import { INSTANCES, startSending } from './upgrade-samples.mjs';

const HOSTS = 20;
const BROKERS = ['b1', 'b2', 'b3'];
/** The cluster runs under load for this time after each step. */
const STEP_MS = 3_000;
/** The host of the agent. The others are synthetic, and their process is not upgraded. */
const AGENT = 'upgraded';

const isSameSet = (one, other) => one.toSorted().join() === other.toSorted().join();
const getJson = async (address, path) => (await fetch(`http://${address}${path}`)).json();

const formatsOf = async (program) =>
  (await import(join(program, 'dist/src/core/features/control/features.js'))).FEATURES;

async function createCluster(work, old) {
  const readByOld = await formatsOf(old);
  const newFormats = (await formatsOf(THIS_VERSION)).filter((name) => !readByOld.includes(name));
  // This module exists only after the set-up, so it cannot be imported above.
  const { freePortBase } = await import(join(THIS_VERSION, 'dist/scenarios/engine/live/ports.js'));
  const base = await freePortBase(7);
  const grpcOf = (id) => `127.0.0.1:${base + 1 + BROKERS.indexOf(id)}`;
  const httpOf = (id) => `127.0.0.1:${base + 4 + BROKERS.indexOf(id)}`;
  const dashboard = `127.0.0.1:${base + 7}`;
  const peers = BROKERS.map((id) => `${id}=${grpcOf(id)}`).join();
  const startClient = (program, command, ...flags) =>
    start(command, program, command, '--brokers', BROKERS.map(grpcOf).join(), ...flags);
  return {
    work,
    grpcOf,
    httpOf,
    dashboard,
    newFormats,
    beganMs: Date.now(),
    startBroker(id, program, ...flags) {
      const addresses = ['--grpc', grpcOf(id), '--http', httpOf(id), '--peers', peers, '--shards', '16'];
      return start(id, program, 'broker', '--id', id, '--data', join(work, id), ...addresses, ...flags);
    },
    startFleet: (program) => startClient(program, 'fleet', '--hosts', String(HOSTS)),
    startDashboard: (program) => startClient(program, 'dashboard', '--listen', dashboard, '--quic', 'off'),
    startAgent: (program) => startClient(program, 'agent', '--host-id', AGENT, '--data', join(work, 'agent')),
    ready: (id) => until(`${id} is not ready`, async () => (await getJson(httpOf(id), '/readyz')).ready),
    statusAt: (id) => getJson(httpOf(id), '/api/v1/cluster/status'),
    formatsAt: async (id) => (await getJson(httpOf(id), '/api/v1/cluster/status')).formats,
  };
}

/** Stores a document, and tries again while the cluster has no leader. Returns the message of a refusal, or ''. */
async function put(address, path, body) {
  let answer;
  await until(`${path} cannot be stored`, async () => {
    const request = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`http://${address}/api/v1/${path}`, request);
    answer = await response.json();
    return response.status < 500;
  });
  return answer.error?.message ?? '';
}

/** Stores a rule and a dashboard. Notes the paths of those that are stored. */
async function putDocuments(address, stored) {
  const name = `step-${stored.length}`;
  const refusals = [];
  for (const [path, body] of [
    [`alerts/rules/${name}`, { promql: 'unknown > 1' }],
    [`dashboards/${name}`, { panels: [{ title: name, query: 'up' }] }],
  ]) {
    const refusal = await put(address, path, body);
    if (refusal === '') stored.push(path);
    else refusals.push(refusal);
  }
  return refusals;
}

/** @returns the paths of the stored documents. */
async function upgradeBrokers(cluster, old, answers, check) {
  const { newFormats } = cluster;
  const { enabled: before } = await cluster.formatsAt('b1');
  const stored = [];
  async function restart(id, program, ...flags) {
    await stop(id);
    cluster.startBroker(id, program, ...flags);
    await cluster.ready(id);
    console.log(`  ${id} runs ${[program === old ? 'the release' : 'this version', ...flags].join(' with ')}`);
    await sleep(STEP_MS);
    return putDocuments(cluster.httpOf(id), stored);
  }
  async function checkHeld(why, refusals, obstacle) {
    const all = await Promise.all(BROKERS.map(cluster.formatsAt));
    const isUnchanged = all.every(({ enabled }) => enabled.join() === before.join());
    const { pending, obstacles } = all[0];
    const isExplained = isSameSet(pending, newFormats) && obstacles.join() === (pending.length === 0 ? '' : obstacle);
    check(`while ${why}, the formats stay as they were`, isUnchanged && isExplained, JSON.stringify(all));
    check(`while ${why}, the documents of the release are stored`, refusals.length === 0, refusals.join('\n'));
  }

  await putDocuments(cluster.httpOf('b1'), stored);
  await restart('b1', THIS_VERSION, '--hold-formats');
  await answers.checkAll('in the mixed cluster', { b1: THIS_VERSION });
  await restart('b2', THIS_VERSION);
  await checkHeld('b1 holds them', await restart('b3', THIS_VERSION), 'b1 runs with --hold-formats');
  await restart('b2', old);
  await checkHeld('b2 is back on the release', await restart('b1', THIS_VERSION), 'b2 runs an older version');
  await answers.checkAll('with b2 back on the release', { b2: old });
  await restart('b2', THIS_VERSION);
  const all = () => Promise.all(BROKERS.map(cluster.formatsAt));
  const hasAll = ({ enabled, pending }) => pending.length === 0 && isSameSet(enabled, [...before, ...newFormats]);
  const isSwitched = await becomes(async () => (await all()).every(hasAll));
  const claim = `after the last broker, all formats are on; new: ${newFormats.join(', ') || 'none'}`;
  check(claim, isSwitched, JSON.stringify(await all()));
  await answers.checkAll('right after the last broker', { b1: THIS_VERSION });
  return stored;
}

/** Counts the rows of a host, and the seconds without a row between the first and the last one. */
async function rowsOf({ dashboard, beganMs }, hostId) {
  const query = `metrics=system.cpu.utilization&start=${beganMs}&end=${Date.now()}`;
  const answer = await getJson(dashboard, `/api/v1/hosts/${hostId}/metrics?${query}`);
  const times = [...new Set(answer.timestamps)].sort((a, b) => a - b);
  if (times.length === 0) throw new Error(`${hostId} has no rows`);
  const expected = Math.round((times.at(-1) - times[0]) / 1000) + 1;
  return { rows: times.length, missing: expected - times.length, last: times.at(-1) };
}

async function upgradeClients(cluster) {
  await stop('dashboard');
  cluster.startDashboard(THIS_VERSION);
  const hasHosts = async () => (await getJson(cluster.dashboard, '/api/v1/hosts')).complete;
  await until('the dashboard does not answer', hasHosts);
  await stop('agent');
  const restarted = Date.now();
  cluster.startAgent(THIS_VERSION);
  await until('the agent has not reported', async () => (await rowsOf(cluster, AGENT)).last > restarted + 2_000);
  console.log(
    `  the dashboard and the agent run this version; the agent missed ${(await rowsOf(cluster, AGENT)).missing} s`,
  );
}

async function checkWhole(cluster, written, stored, check) {
  const { hosts } = await getJson(cluster.dashboard, '/api/v1/hosts');
  // One of the synthetic hosts fails now and then.
  const steady = hosts.filter(({ hostId }) => !['web-2', AGENT, ...INSTANCES, ...PAST_HOSTS].includes(hostId));
  const results = await Promise.all(steady.map(({ hostId }) => rowsOf(cluster, hostId)));
  const sum = (field) => results.reduce((total, result) => total + result[field], 0);
  const hasRows = steady.length === HOSTS - 1 && sum('missing') === 0;
  check(`${steady.length} hosts have ${sum('rows')} rows, and ${sum('missing')} are missing`, hasRows);

  const { sent, missing, surplus, refusals } = written;
  const hasSamples = sent > 0 && missing + surplus + refusals.length === 0;
  check(
    `remote write sent ${sent} samples; ${missing} are missing, ${surplus} too many`,
    hasSamples,
    refusals.join('\n'),
  );

  const lost = [];
  for (const id of BROKERS)
    for (const path of stored)
      if ((await getJson(cluster.httpOf(id), `/api/v1/${path}`)).name === undefined) lost.push(`${id} lacks ${path}`);
  check(`every broker has the ${stored.length} documents of all steps`, lost.length === 0, lost.join('\n'));
}

async function checkHistory(cluster, answers, check) {
  const status = await cluster.statusAt('b1');
  check('no history file is missing', !status.missingHistory, JSON.stringify(status));
  await answers.checkAll('at the end', Object.fromEntries(BROKERS.map((id) => [id, THIS_VERSION])));
}

async function checkRefused(cluster, old, check) {
  await stop('b3');
  const first = cluster.startBroker('b3', old);
  const isStopped = (await becomes(() => !isRunning('b3'))) && /written by a newer version of vedette/.test(first());
  check('the release does not open a directory that has seen the switch', isStopped, first());
  await stop('b3');
  rmSync(join(cluster.work, 'b3'), { recursive: true });
  const second = cluster.startBroker('b3', old);
  const isRefused = await becomes(() =>
    /formats of this cluster \(.+\)\. Upgrade b3 and start it again/.test(second()),
  );
  check('the cluster refuses the release, and says what to do', isRefused, second());
}

/**
 * Leaves processes running.
 * @param check gets a claim, whether it is true, and evidence for the case that it is not.
 */
export async function upgradeCluster(old, work, check) {
  const cluster = await createCluster(work, old);
  const past = await storePast(cluster, BROKERS, old);
  for (const id of BROKERS) cluster.startBroker(id, old);
  await Promise.all(BROKERS.map(cluster.ready));
  cluster.startFleet(old);
  const answers = await recordAnswers(cluster, BROKERS, old, past, check);
  cluster.startDashboard(old);
  cluster.startAgent(old);
  await until('the agent of the release has not reported', () => rowsOf(cluster, AGENT));
  const samples = startSending([...BROKERS.map(cluster.httpOf), cluster.dashboard]);
  const asking = answers.keepAsking();
  try {
    await sleep(STEP_MS);
    const stored = await upgradeBrokers(cluster, old, answers, check);
    await upgradeClients(cluster);
    await checkHistory(cluster, answers, check);
    await asking.check();
    await stop('fleet');
    await checkWhole(cluster, await samples.check(cluster.dashboard), stored, check);
    if (cluster.newFormats.length > 0) await checkRefused(cluster, old, check);
    else console.log('  the release can read all formats, so nobody refuses it');
  } finally {
    samples.stop();
    await asking.stop();
  }
}
