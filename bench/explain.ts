// Explain through the ingest and the HTTP API of three brokers: its time for one host and for all, and how well it ranks real faults.
//
// The range is five minutes, so 25 minutes are read from memory. In the faults, each service is a host, and its series have no units.
// Avg@5 is the mean of the shares of faults whose service comes first, among the first two, and so on up to five.
//
//   vedette bench explain [--seconds=3] [--hosts=20] [--metrics=200] [--faults=DIR] [--data=DIR] [--json]
//
//   --faults   the folder `sock-shop-data` of github.com/azamikram/rcd (docs/benchmarks.md has its credit)
import type { Json } from '../src/actors/base/api/table/json.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { cpuSeconds } from './support/children.ts';
import { createReport, ms } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { fillStore, timeQueries } from './support/query-client.ts';
import { type Fault, readFaults, SOCK_SHOP_METRICS } from './support/sock-shop.ts';
import { whenStored } from './support/store.ts';

const PORT = 17_940;
const RANGE_MS = 5 * 60_000;
const FRAME_ROWS = 100;

const flags = benchFlags('explain', { seconds: 3, hosts: 20, metrics: 200, faults: '' });
const faults = flags.faults === '' ? [] : readFaults(flags.faults);
const report = createReport('explain', flags);
const brokers = await startBrokers(`${flags.directory}/brokers`, PORT, 4);
const endMs = Math.floor(Date.now() / 1_000) * 1_000;

async function get<Answer extends { readonly complete: boolean }>(path: string): Promise<Answer> {
  const answer = (await (await fetch(`http://127.0.0.1:${PORT + 1}/api/v1/${path}`)).json()) as Answer;
  if (!answer.complete) throw new Error(`${path} has no complete answer: ${JSON.stringify(answer).slice(0, 500)}`);
  return answer;
}

async function benchSpeed(): Promise<void> {
  report.progress('sending 25 minutes of samples');
  const fleet = createFleet(flags.hosts, flags.metrics);
  await whenStored(brokers, await fillStore(brokers, fleet, { startMs: endMs - 5 * RANGE_MS, endMs }));
  const range = `start=${endMs - RANGE_MS}&end=${endMs}`;
  report.heading(`five minutes of ${flags.metrics} series a host`, '   median       p99   brokers');
  for (const [what, path] of [
    ['one host', `explain?hosts=host-0&${range}`],
    ['one host, with a search for the onset', `explain?hosts=host-0&onset=find&${range}`],
    [`${flags.hosts} hosts`, `explain?${range}`],
    ['peer: the rows of one host in the range', `hosts/host-0/metrics?${range}`],
  ] as const) {
    report.progress(what);
    const usedMs = () => brokers.processes.reduce((sum, child) => sum + 1_000 * cpuSeconds(child), 0);
    const beforeMs = usedMs();
    let asked = 0;
    const latency = await timeQueries(flags.seconds, () => get(path).finally(() => asked++));
    const processorMs = (usedMs() - beforeMs) / asked;
    const columns = [latency.median, latency.p99, processorMs].map((value) => ms(value).padStart(9));
    report.row(what, columns.join(' '), { ...latency, processorMs });
  }
}

const hostOf = (fault: number, service: string): string => `fault-${fault}.${service}`;
const timeOf = ({ rows }: Fault, row: number): number => endMs - (rows - 1 - row) * 1_000;

/** Each service of each fault is a host. Its series have no units. */
async function sendFaults(): Promise<void> {
  const lanes = brokers.openLanes({ ...createFleet(0, 0), metrics: SOCK_SHOP_METRICS });
  for (const [at, fault] of faults.entries())
    for (let from = 0; from < fault.rows; from += FRAME_ROWS) {
      report.progress(`sending fault ${at + 1} of ${faults.length}`);
      const rows = Array.from({ length: Math.min(FRAME_ROWS, fault.rows - from) }, (_, row) => from + row);
      const hosts = [...fault.services].map(([service, series]) => ({
        host: hostOf(at, service),
        values: Float64Array.from(
          SOCK_SHOP_METRICS.flatMap((metric) => rows.map((row) => series.get(metric)?.[row] ?? Number.NaN)),
        ),
      }));
      await lanes[0]?.room();
      await lanes[0]?.send({ timestamps: rows.map((row) => timeOf(fault, row)), hosts });
    }
  for (const lane of lanes) lane.close();
}

/** Avg@5 is the mean of the shares of faults whose service is first, among the first two, and so on up to five. */
async function benchRanks(what: string, lateSeconds: number): Promise<void> {
  const ranks: number[] = [];
  for (const [at, fault] of faults.entries()) {
    const range = `start=${timeOf(fault, fault.onset + lateSeconds)}&end=${endMs}`;
    const { changes } = await get<Json<'Explanation'>>(`explain?hosts=${hostOf(at, '*')}&k=100&${range}`);
    const rank = [...new Set(changes.map(({ hostId }) => hostId))].indexOf(hostOf(at, fault.service));
    ranks.push(rank < 0 ? Number.POSITIVE_INFINITY : rank);
  }
  const within = (k: number) => ranks.filter((rank) => rank < k).length / ranks.length;
  const figures = { avgAt5: [1, 2, 3, 4, 5].reduce((sum, k) => sum + within(k), 0) / 5, first: within(1) };
  report.row(what, [figures.avgAt5, figures.first].map((share) => share.toFixed(2).padStart(9)).join(' '), figures);
}

await benchSpeed();
if (faults.length > 0) {
  await sendFaults();
  report.heading(`Sock Shop, ${faults.length} faults`, '    Avg@5     first');
  await benchRanks('from the onset', 0);
  await benchRanks('60 s late', 60);
}
await brokers.stop();
report.end();
process.exit(0);
