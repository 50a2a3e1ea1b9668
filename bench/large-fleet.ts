// What the built-in rules and the first page cost with a large fleet on one broker, also while half of its hosts are offline.
//
// A forwarder sends the hosts' heartbeats, and a row of each every 30 s. The hosts share eight sets of 120 to 250 series. The broker is
// measured without rules, and then with all built-in ones. Then half of the hosts fall silent, and a webhook must get each alert. That
// phase is measured twice, because the leader looks for the causes of up to 2,000 alerts in its first two minutes.
// The bytes of the first page are those of the lists of hosts and alerts, before compression.
//
//   vedette bench large-fleet [--hosts=10000] [--seconds=60] [--port=19400] [--peers] [--data=DIR] [--json]
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { createMonitorClients } from '../src/actors/transports/grpc/grpc-client.ts';
import { limits } from '../src/core/base/limits.ts';
import { forEachConcurrently } from '../src/streams/concurrency.ts';
import { benchFlags } from './flags.ts';
import { sleep, start, stop } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { usageOf } from './support/process-usage.ts';
import { ROW_EVERY_SECONDS, startSlowFleet } from './support/slow-fleet.ts';
import { versionsToMeasure } from './support/versions.ts';

const PATIENCE_MS = 300_000;
/** The lists that the first page asks for every five seconds. */
const FIRST_PAGE = ['hosts', 'alerts'];
const POLLS = 3;

const flags = benchFlags('large-fleet', { seconds: 60, hosts: 10_000, port: 19_400 });
const report = createReport('large-fleet', flags);
const address = (offset: number): string => `127.0.0.1:${flags.port + offset}`;

/** The hosts that the receiver knows to be offline. */
const offline = new Set<string>();
createServer(async (request, response) => {
  const { alerts } = (await json(request)) as { alerts: { rule: string; host: string; state: string }[] };
  for (const { rule, host, state } of alerts)
    if (rule === 'host-offline') offline[state === 'ended' ? 'delete' : 'add'](host);
  response.end();
}).listen(flags.port + 2, '127.0.0.1');

async function ask(path: string, method = 'GET', body?: object): Promise<string> {
  const content = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`http://${address(1)}/api/v1/${path}`, { method, ...content });
  if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
  return response.text();
}

/** @returns the seconds that it has waited. */
async function until(what: string, isDone: () => unknown): Promise<number> {
  report.progress(`waiting until ${what}`);
  const began = now();
  for (; !(await isDone()); await sleep(250))
    if (now() - began > PATIENCE_MS) throw new Error(`waited in vain until ${what}`);
  return (now() - began) / 1_000;
}

/** The first load, and the mean of the following ones. */
async function reportPage(what: string): Promise<void> {
  const first = await Promise.all(FIRST_PAGE.map((path) => ask(path)));
  let answers = first;
  let laterBytes = 0;
  for (let poll = 0; poll < POLLS; poll++) {
    await sleep(5_000);
    const cursors = answers.map((text) => (JSON.parse(text) as { cursor?: string }).cursor ?? '');
    answers = await Promise.all(FIRST_PAGE.map((path, at) => ask(`${path}?since=${cursors[at]}`)));
    laterBytes += Buffer.byteLength(answers.join('')) / POLLS;
  }
  const firstBytes = Buffer.byteLength(first.join(''));
  const text = `${(firstBytes / 1_000).toFixed(0)} KB, then ${(laterBytes / 1_000).toFixed(1)} KB every 5 s`;
  report.row(what, text, { firstBytes, laterBytes });
}

async function measure(name: string, checkout: string): Promise<void> {
  const data = `${flags.directory}/${name}`;
  const places = [`--grpc=${address(0)}`, `--http=${address(1)}`, `--peers=b1=${address(0)}`, `--data=${data}`];
  const args = ['broker', '--id=b1', '--shards=16', '--memory=4G', ...places];
  const broker = start(`${checkout}/bin/vedette`, args, `${data}.log`);
  const row = (what: string, value: number, digits = 0) => report.row(`${name}: ${what}`, value.toFixed(digits), value);
  async function cores(): Promise<number> {
    report.progress(`${name}: measuring`);
    await sleep(1_000 * ROW_EVERY_SECONDS);
    const before = usageOf([broker]).cpuSeconds;
    await sleep(1_000 * flags.seconds);
    return (usageOf([broker]).cpuSeconds - before) / flags.seconds;
  }

  const receiver = { url: `http://${address(2)}/` };
  await until('the broker is ready', () => ask('alerts/receivers/bench', 'PUT', receiver).catch(() => false));
  const { rules } = JSON.parse(await ask('alerts/rules')) as { rules: { name: string }[] };
  for (const rule of rules) await ask(`alerts/rules/${rule.name}`, 'PUT', { off: true });
  const clients = createMonitorClients();
  const fleet = startSlowFleet(clients.get(address(0)), flags.hosts);
  const without = await cores();
  row('cores without rules', without, 2);
  await forEachConcurrently(rules, 20, async (rule) => void (await ask(`alerts/rules/${rule.name}`, 'DELETE')));
  row('further cores for the rules', (await cores()) - without, 2);
  await reportPage(`${name}: first page`);

  const half = Math.floor(flags.hosts / 2);
  fleet.keep(flags.hosts - half);
  row('half offline, all told after s', await until('all are told', () => offline.size === half));
  const explained = sleep(limits.alerts.explanations.freshMs - 1_000 * ROW_EVERY_SECONDS);
  row('half offline, cores in all', await cores(), 2);
  await explained;
  row('the same after two minutes', await cores(), 2);
  await reportPage(`${name}: half offline, first page`);
  if (offline.size !== half) throw new Error(`${half} hosts are offline, but the receiver knows of ${offline.size}`);
  fleet.stop();
  clients.close();
  await stop(broker, 'SIGKILL');
  offline.clear();
}

for (const { name, directory } of await versionsToMeasure(flags.peers)) await measure(name, directory);
report.end();
process.exit(0);
