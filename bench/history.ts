// Queries over history files, as a client of a broker sees them: from the HTTP request to the parsed answer. One broker has all shards, and
// hardly any memory for rows. Its clock begins a day behind, and advances by an hour at a time, so that it writes and merges its usual files.
//
//   vedette bench history [--seconds=5] [--hosts=1000] [--metrics=10] [--shards=16] [--data=DIR] [--json]
//
//   first hour      ten synthetic hosts with all metrics of an agent, every second: for the size of files, and for the rows of one series
//   next 24 hours   all hosts, every minute. Steps of 5 minutes are read from rollups, and those have one row a minute at any rate of samples.
import { createRoster } from '../src/actors/agent/fleet/roster.ts';
import { createMonitorClients } from '../src/actors/transports/grpc/grpc-client.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createReport, ms } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { historyFiles, QUICK_HISTORY, whenWritten } from './support/history-files.ts';
import { ask, fillStore, timeQueries, uncachedRange } from './support/query-client.ts';
import { sendSyntheticRows } from './support/synthetic-rows.ts';

const PORT = 17_850;
const HTTP = `127.0.0.1:${PORT + 1}`;
const HOUR_MS = 3_600_000;
const HOURS_BACK = 26;
/** Merging is over when the files have not changed for this time. */
const SETTLED_MS = 5_000;

const flags = benchFlags('history', { seconds: 5, hosts: 1_000, metrics: 10, shards: 16 });
const report = createReport('history', flags);
const fleet = createFleet(flags.hosts, flags.metrics);
const synthetic = createRoster(10);
const env = { ...QUICK_HISTORY, BENCH_HOURS_BACK: String(HOURS_BACK) };
const store = await startBrokers(flags.directory, PORT, flags.shards, { count: 1, memory: '1M', env });
/** The start of the first hour. The broker's clock is in the hour after it. */
const firstMs = (Math.floor(Date.now() / HOUR_MS) - HOURS_BACK - 1) * HOUR_MS;

/** A file is written when the first row of the next hour arrives, so each host sends one. */
async function endHour(nextMs: number): Promise<void> {
  store.processes[0]?.kill('SIGUSR2');
  await sleep(50);
  await fillStore(store, fleet, { startMs: nextMs, endMs: nextMs });
  await whenWritten(HTTP);
}

interface Answer {
  readonly complete: boolean;
  readonly timestamps?: readonly number[];
  readonly series?: readonly { readonly counts: readonly number[] }[];
}

/** Times a query. Each answer must be complete, and have this many samples. */
async function measure(what: string, samples: number, path: (at: number) => string): Promise<void> {
  report.progress(what);
  const spread = await timeQueries(flags.seconds, async (at) => {
    const { complete, timestamps = [], series = [] } = (await ask(`http://${HTTP}/api/v1/${path(at)}`)) as Answer;
    const found = series.reduce(
      (all, { counts }) => all + counts.reduce((sum, count) => sum + count),
      timestamps.length,
    );
    if (!complete || found !== samples) throw new Error(`${what}: the answer has ${found} of ${samples} samples`);
  });
  report.row(what, `${ms(spread.median).padStart(9)} ${ms(spread.p99).padStart(9)}`, spread);
}

report.progress('sending an hour of synthetic hosts');
const clients = createMonitorClients();
for (const host of synthetic)
  await sendSyntheticRows(clients.get(`127.0.0.1:${PORT}`), host, firstMs / 1000, (firstMs + HOUR_MS) / 1000);
clients.close();
const [samples = 0] = (await store.stored()).values();
const day = { startMs: firstMs + HOUR_MS, endMs: firstMs + 25 * HOUR_MS - 1 };
await endHour(day.startMs);
const firstFiles = historyFiles(flags.directory);

for (let hour = 0; hour < 24; hour++) {
  report.progress(`sending hour ${hour + 1} of 24`);
  const startMs = day.startMs + hour * HOUR_MS;
  await fillStore(store, fleet, { startMs: startMs + 60_000, endMs: startMs + HOUR_MS - 1 }, 60_000);
  await endHour(startMs + HOUR_MS);
}
report.progress('merging');
const names = () =>
  historyFiles(flags.directory)
    .map(({ path }) => path)
    .join();
for (let before = ''; before !== names(); await sleep(SETTLED_MS)) before = names();

report.heading('', '   median       p99');
const hourOfOne = `metrics=system.cpu.utilization&start=${firstMs}&end=${day.startMs - 1}`;
await measure('one series, 3,600 rows', 3_600, () => `hosts/${synthetic[0]?.id}/metrics?${hourOfOne}`);
const dayOfAll = (at: number) => {
  const { startMs, endMs } = uncachedRange(day, at);
  return `aggregate?metric=${fleet.metrics[at % flags.metrics]}&step=5m&start=${startMs}&end=${endMs}`;
};
const inDay = flags.hosts * 24 * 60;
await measure(`one metric, ${flags.hosts} hosts, 24 h by 5 min`, inDay, dayOfAll);
await measure('the same with a line for each host', inDay, (at) => `${dayOfAll(at)}&by=host`);

const [raw = 0, minute = 0] = ['raw', 'minute'].map((level) =>
  firstFiles.reduce((sum, file) => sum + (file.level === level ? file.bytes / samples : 0), 0),
);
const parts = `${raw.toFixed(2)} in samples, ${minute.toFixed(2)} in rollups`;
report.row('bytes a sample', `${(raw + minute).toFixed(2)}: ${parts}`, { raw, minute });
report.end();
await store.stop();
