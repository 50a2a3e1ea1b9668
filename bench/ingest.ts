// Sends samples to three brokers on this machine: first once a second, as agents do, and then back-dated ones as fast as possible.
// Fails if a session ends, a sample is rejected, or an acknowledged sample is missing on a broker.
//
// Each part has a new cluster, and its first five seconds do not count. One connection to each broker carries up to 100 hosts in a batch.
// Once a second, an acknowledgement counts from the full second. At full speed, a batch has five rows of each host.
// Memory is the median of one process's resident memory. The bytes on disk are those of one copy after the stop.
//
//   vedette bench ingest [--seconds=20] [--hosts=1000] [--metrics=60] [--shards=16] [--subscribers=0] [--data=DIR] [--json] [--peers]
//
//   --subscribers   subscriptions to all rows during the whole run; by default there is one, at the end of the first part
//   --peers         also sends the samples to VictoriaMetrics and Prometheus, by remote write
import { rmSync } from 'node:fs';
import { benchFlags } from './flags.ts';
import { reportPeer } from './peers/programs.ts';
import { PROMETHEUS, startPeer, VICTORIA_METRICS } from './peers/time-series.ts';
import { startBrokers } from './support/brokers.ts';
import { createReport, ms } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { type Pace, startLoad } from './support/ingest-load.ts';
import { type Measured, measure } from './support/ingest-measure.ts';
import { type Store, whenStored } from './support/store.ts';

const PORT = 17_800;
const WARM_UP = 5;

const flags = benchFlags('ingest', { seconds: 20, hosts: 1_000, metrics: 60, shards: 16, subscribers: 0 });
const report = createReport('ingest', flags);

const columns = (texts: readonly string[]): string => texts.map((text) => text.padStart(13)).join('');
const whole = (value: number): string => Math.round(value).toLocaleString('en');

function printRow(what: string, measured: Measured, bytesPerSample: number): void {
  const { samplesPerSecond, cpuPerMillion, acks, memory, memoryBesideRows, rowsReceivedPerSecond } = measured;
  const figures = [
    whole(samplesPerSecond),
    `${cpuPerMillion.toFixed(2)} s`,
    ms(acks.median),
    ms(acks.p99),
    `${whole(memory / 1e6)} MB`,
    memoryBesideRows === null ? '' : `${whole(memoryBesideRows / 1e6)} MB`,
    `${bytesPerSample.toFixed(1)} B`,
    rowsReceivedPerSecond === null ? '' : whole(rowsReceivedPerSecond * flags.metrics),
  ];
  report.row(what, columns(figures), { ...measured, bytesPerSample });
}

function giveUp(error: Error): never {
  process.stderr.write(`${error.message}\n`);
  process.exit(1);
}

/** Runs one part, with a new store. @returns false if it failed. */
async function run(name: string, start: (directory: string) => Promise<Store>, pace: Pace): Promise<boolean> {
  const what = `${name}, ${pace}`;
  report.progress(`${what}: starting`);
  const directory = `${flags.directory}/store`;
  const store = await start(directory).catch(giveUp);
  let subscribers = flags.subscribers > 0 ? (store.subscribe?.(flags.subscribers) ?? null) : null;
  const fleet = createFleet(flags.hosts, flags.metrics);
  const load = startLoad(fleet, store.openLanes(fleet), pace);
  const measureFor = async (seconds: number, title: string) => {
    await measure(store, load, subscribers, WARM_UP, () => report.progress(`${title}: warming up`));
    return measure(store, load, subscribers, seconds, (at) => report.progress(`${title}: ${at} of ${seconds} s`));
  };
  try {
    const rows = new Map([[what, await measureFor(flags.seconds, what)]]);
    if (pace === 'once a second' && subscribers === null && store.subscribe !== undefined) {
      subscribers = store.subscribe(1);
      const watched = `${what}, 1 subscriber`;
      rows.set(watched, await measureFor(Math.ceil(flags.seconds / 2), watched));
    }
    report.progress(`${what}: waiting for the last samples`);
    await load.stop();
    await whenStored(store, load.acked);
    await store.stop();
    const bytesPerSample = store.bytesOnDisk() / store.copies / load.acked;
    for (const [title, measured] of rows) printRow(title, measured, bytesPerSample);
    return true;
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    report.row(what, `failed after ${whole(load.acked)} samples: ${message}`, { acked: load.acked, error: message });
    return false;
  } finally {
    await subscribers?.stop();
    await store.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

report.heading(
  `${whole(flags.hosts)} hosts × ${flags.metrics} metrics`,
  columns(['samples/s', 'CPU/million', 'ack p50', 'ack p99', 'memory', 'without rows', 'disk/sample', 'received/s']),
);
let isGood = true;
for (const pace of ['once a second', 'full speed'] as const) {
  isGood = (await run('vedette', (directory) => startBrokers(directory, PORT, flags.shards), pace)) && isGood;
}
for (const peer of flags.peers ? [VICTORIA_METRICS, PROMETHEUS] : []) {
  if (!reportPeer(report, peer.name)) continue;
  for (const pace of ['once a second', 'full speed'] as const) {
    isGood = (await run(peer.name, (directory) => startPeer(peer, directory, PORT), pace)) && isGood;
  }
}
report.end();
process.exit(isGood ? 0 : 1);
