// The memory of the server of `bench idle` after it has watched ten agents for two days. The past is sent at full speed, and the server's
// clock advances with it. Then the agents of `bench agents` report in real time.
//
// The last six hours have a row each second, and the others one every four. The run fails unless a query finds every row.
// The memory is measured late, because a broker holds more after a load, until V8 shrinks its heap some two minutes later.
//
//   vedette bench small-fleet [--agents=10] [--days=2] [--seconds=210] [--data=DIR] [--json]
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { freePortBase } from '../scenarios/engine/live/ports.ts';
import type { Millis } from '../src/core/base/ids.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../src/core/base/text/units.ts';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { startAgent } from './agents/agent.ts';
import { createHosts } from './agents/hosts.ts';
import { createLightClients } from './agents/light-client.ts';
import { openPastSession } from './agents/past-session.ts';
import { Tally } from './agents/target.ts';
import { openTls } from './agents/tls.ts';
import { benchFlags, median } from './flags.ts';
import { sleep } from './support/children.ts';
import { createReport } from './support/figures.ts';
import { QUICK_HISTORY } from './support/history-files.ts';
import { startServer } from './support/one-server.ts';
import { footprintOf, startCpuWatch } from './support/process-usage.ts';

const STEP_MS = 10 * MINUTE_MS;
/** The default `--memory` holds less than this of ten agents. Earlier rows are fewer, to save time, but still enough to get rollups. */
const EACH_SECOND_MS = 6 * HOUR_MS;
const EARLIER_EVERY_MS = 4_000;
const LOOKS = 9;
const QUERY_ROUNDS = 9;

const flags = benchFlags('small-fleet', { seconds: 210, agents: 10, days: 2 });
const report = createReport('small-fleet', flags);
const port = (await freePortBase(5)) + 1;
const clockFile = `${flags.directory}/clock`;
const firstMs = STEP_MS * Math.floor((Date.now() - flags.days * DAY_MS) / STEP_MS);

function setClock(behindMs: Millis): void {
  writeFileSync(`${clockFile}.new`, String(behindMs));
  renameSync(`${clockFile}.new`, clockFile);
}

setClock(Date.now() - firstMs);
const env = { ...QUICK_HISTORY, BENCH_CLOCK_FILE: clockFile, BENCH_QUICK_MEMORY: '1' };
const { processes } = await startServer(flags.directory, port, [], { broker: env, agent: env });
const tls = openTls(`${flags.directory}/certs`);
const ask = (path: string, posted?: object) => tls.ask(port + 1, path, posted);
const { token } = JSON.parse(await ask('/api/v1/tokens', { role: 'agent', hosts: [] })) as { token: string };
const trust = createSecureContext({ ca: readFileSync(`${tls.directory}/ca.crt`) });
const address = `127.0.0.1:${port}`;
const hosts = createHosts(flags.agents, 0);

const metric = async (name: string) => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(await ask('/metrics'))?.[1]);
const megabytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(0).padStart(6);

/** @returns the number of rows. */
async function sendPast(): Promise<number> {
  const senders = hosts.map((host) => ({ host, clients: createLightClients(trust, token) }));
  const sessions = senders.map(({ host, clients }) => openPastSession(clients.get(address), host));
  let rows = 0;
  for (let startMs = firstMs, behindMs = 1; behindMs > 0; startMs += STEP_MS) {
    const endMs = Math.min(startMs + STEP_MS, Date.now());
    behindMs = endMs < startMs + STEP_MS ? 0 : Date.now() - endMs;
    setClock(behindMs);
    for (const role of ['broker', 'agent'] as const) processes.get(role)?.kill('SIGUSR2');
    const everyMs = behindMs < EACH_SECOND_MS ? 1_000 : EARLIER_EVERY_MS;
    const times = Array.from({ length: Math.ceil((endMs - startMs) / everyMs) }, (_, row) => startMs + row * everyMs);
    // The signal must arrive before the rows.
    await sleep(20);
    await Promise.all(sessions.map((session) => session.send(times)));
    rows += times.length * hosts.length;
    // In real time, a file is written long before the next one is due.
    while ((await metric('vedette_history_unwritten_files')) > 4) await sleep(100);
    report.progress(`${(behindMs / HOUR_MS).toFixed(0)} hours are left`);
  }
  for (const { clients } of senders) clients.close();
  return rows;
}

async function printMemory(title: string): Promise<void> {
  const looks = [...processes].map(([role, { pid }]) => ({ role, pid, bytes: [] as number[] }));
  for (let look = 0; look < LOOKS; look++) {
    await sleep((1_000 * flags.seconds) / 3 / LOOKS);
    for (const { pid, bytes } of looks) bytes.push(footprintOf(pid).pssBytes);
  }
  const pssBytes = looks.reduce((sum, { bytes }) => sum + median(bytes), 0);
  report.row(title, megabytes(pssBytes), { pssBytes });
  for (const { role, bytes } of looks) report.row(`  ${role}`, megabytes(median(bytes)), { pssBytes: median(bytes) });
  for (const [what, name] of [
    ['rows', 'vedette_window_bytes'],
    ['heap', 'vedette_heap_bytes'],
  ] as const) {
    const bytes = await metric(name);
    report.row(`  the broker's ${what}`, megabytes(bytes), { bytes });
  }
}

/** Each round asks for another range, so that no cache answers. */
async function printQuery(title: string, pathOf: (startMs: Millis, endMs: Millis) => string): Promise<void> {
  const times: number[] = [];
  for (const hours of [1, 4, 24]) {
    const cpuMs = startCpuWatch([...processes].flatMap(([role, child]) => (role === 'broker' ? [child] : [])));
    for (let round = 0; round < QUERY_ROUNDS; round++) {
      const endMs = Date.now() - 1_001 * round;
      const answer = JSON.parse(await ask(pathOf(endMs - hours * HOUR_MS, endMs))) as { complete?: boolean };
      if (answer.complete === false) throw new Error(`${title}: the answer is not complete`);
    }
    times.push(cpuMs() / QUERY_ROUNDS);
  }
  report.row(title, times.map((ms) => ms.toFixed(0).padStart(6)).join(''), { cpuMs: times });
}

const instant = (query: string, timeMs: Millis): string =>
  `/prometheus/api/v1/query?query=${encodeURIComponent(query)}&time=${timeMs / 1_000}`;

const rows = await sendPast();
const sentMs = Date.now();
await sleep(1_000);
const clock = createRealClock();
const tally = new Tally();
for (const host of hosts) startAgent(host, clock, tally, { brokers: [address], trust, token, warn: () => {} });
// V8 takes two minutes to shrink its heap after a load.
report.progress('the agents report in real time');
await sleep((2_000 * flags.seconds) / 3);
report.heading('', 'PSS, MB');
await printMemory(`server with ${flags.agents} agents`);

report.heading("the broker's CPU-ms for", '   1 h   4 h  24 h');
const range = (startMs: Millis, endMs: Millis) => `metric=system.cpu.utilization&start=${startMs}&end=${endMs}`;
await printQuery('  the maximum of each host', (...times) => `/api/v1/aggregate?fn=max&by=host&${range(...times)}`);
await printQuery(
  '  a chart of one host',
  (startMs, endMs) => `/api/v1/aggregate?hosts=host-0&step=${(endMs - startMs) / 240_000}s&${range(startMs, endMs)}`,
);
await printQuery('  avg_over_time of each host', (startMs, endMs) =>
  instant(`avg_over_time(system_uptime_seconds[${endMs - startMs}ms])`, endMs),
);
const all = `sum(count_over_time(system_uptime_seconds{instance=~"host-.*"}[${sentMs - firstMs + 1_000}ms]))`;
const { data } = JSON.parse(await ask(instant(all, sentMs))) as { data: { result: { value: [number, string] }[] } };
const found = Number(data.result[0]?.value[1]);
if (found !== rows) report.row('FAILED', `a query finds ${found} of ${rows} rows`, null);
report.end();
process.exit(found === rows ? 0 : 1);
