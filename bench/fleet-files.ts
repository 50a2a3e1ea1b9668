// The history files of one of 16 shards, in a small fleet and in a large one. The broker's own code cuts, writes and merges them.
// With --peers, release 0.4.0 gets the same rows.
//
// The hosts are those of `bench agents`. The run ends with the first merge after 15 million samples. Time and memory are those of the
// history process. The samples repeat after --seconds. That is no whole minute, or rollups would take almost no room.
//
//   vedette bench fleet-files [--hosts=10000] [--seconds=307] [--peers] [--data=DIR] [--json]
import { existsSync, mkdtempSync } from 'node:fs';
import { schemaOf } from '../src/actors/cluster/shard/schemas.ts';
import type { HostRows, Schema, SeriesDefinition } from '../src/core/data/model/frame.ts';
import type { PartCutter } from '../src/core/data/history/part-cutter.ts';
import type { Millis } from '../src/core/base/ids.ts';
import { limits } from '../src/core/base/limits.ts';
import { pack } from '../src/core/data/model/series-codec.ts';
import { DAY_MS } from '../src/core/base/text/units.ts';
import { createHosts } from './agents/hosts.ts';
import { benchFlags } from './flags.ts';
import type { openStore } from './month/open-store.ts';
import { sleep } from './support/children.ts';
import { createReport } from './support/figures.ts';
import { historyFiles } from './support/history-files.ts';
import { usageOf } from './support/process-usage.ts';
import { versionsToMeasure } from './support/versions.ts';

interface Version {
  readonly openStore: typeof openStore;
  readonly PartCutter: typeof PartCutter;
}

const SHARDS = 16;
const SMALL_FLEET = 256;
/** A run ends with the first merge after so many samples. */
const SAMPLES_MIN = 15e6;
const MERGED_AT_ONCE = 8;
const START_MS = Date.UTC(2026, 11, 1);

// The samples repeat after --seconds. With a minute, all rollups of a series would be equal, and take no room.
const flags = benchFlags('fleet-files', { seconds: 307, hosts: 10_000 });
const report = createReport('fleet-files', flags);

async function load(directory: string): Promise<Version> {
  // Up to release 0.5.0, src/core has no groups.
  const data = existsSync(`${directory}/dist/src/core/data`) ? 'core/data' : 'core';
  return {
    ...((await import(`${directory}/dist/bench/month/open-store.js`)) as Pick<Version, 'openStore'>),
    ...((await import(`${directory}/dist/src/${data}/history/part-cutter.js`)) as Pick<Version, 'PartCutter'>),
  };
}

/** Returns a function that gives a row of each host. */
function createRows(count: number): (timeMs: Millis) => HostRows[] {
  const hosts = createHosts(count, 0, flags.seconds);
  const schemas = new WeakMap<readonly SeriesDefinition[], Schema>();
  return (timeMs) =>
    hosts.map((host) => {
      const { series, values } = host.collect(timeMs);
      const schema = schemas.get(series) ?? schemaOf(series);
      schemas.set(series, schema);
      return { host: host.id, schema, timestamps: [timeMs], packed: pack(values.slice()) };
    });
}

async function measure(version: Version, fleet: number) {
  const data = mkdtempSync(`${flags.directory}/data-`);
  const hosts = Math.ceil(fleet / SHARDS);
  const rowsAt = createRows(hosts);
  const store = version.openStore(data);
  const cutter = new version.PartCutter(0, limits.history.partValuesMax / SHARDS);
  const secondsBefore = usageOf([process]).childSeconds;
  const log: HostRows[][] = [];
  let samples = 0;
  let parts = 0;
  let seconds = 0;
  for (; ; seconds++) {
    const stampMs = START_MS + 1_000 * seconds;
    const live = rowsAt(stampMs);
    const values = live.reduce((sum, { schema }) => sum + schema.series.length, 0);
    const part = cutter.take({ index: seconds + 1, stampMs, values, isMove: false, live });
    if (part !== null) {
      report.progress(`${fleet} hosts: writing file ${++parts}`);
      await store.store(0, part, async () => log.shift() ?? null);
      await store.tidy(stampMs);
      if (samples >= SAMPLES_MIN && parts % MERGED_AT_ONCE === 0) break;
    }
    log.push(live);
    samples += values;
  }
  const { childSeconds, childPeakBytes } = usageOf([process]);
  store.stop();
  // Merged files are deleted in the background, and the process must have ended before the next run.
  await sleep(1_000);
  const dailyBytes = { raw: 0, minute: 0 };
  for (const { level, bytes } of historyFiles(data)) dailyBytes[level] += (bytes * DAY_MS) / 1_000 / seconds / hosts;
  const cpuSeconds = (1e6 * (childSeconds - secondsBefore)) / samples;
  return { fileSeconds: seconds / parts, cpuSeconds, peakBytes: childPeakBytes, dailyBytes };
}

const columns = (...texts: string[]): string => texts.map((text) => text.padStart(14)).join('');
const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(1);

report.heading('', columns('a new file,', 'CPU-s for a', 'process,', 'samples, MB', 'rollups, MB'));
report.heading('', columns('seconds', 'million', 'peak MB', 'a host-day', 'a host-day'));
for (const { name, directory } of await versionsToMeasure(flags.peers)) {
  const version = await load(directory);
  const costs: number[] = [];
  for (const fleet of [SMALL_FLEET, flags.hosts]) {
    const figures = await measure(version, fleet);
    const { fileSeconds, cpuSeconds, peakBytes, dailyBytes } = figures;
    const sizes = [peakBytes, dailyBytes.raw, dailyBytes.minute].map(megabytes);
    report.row(`${name}, ${fleet} hosts`, columns(fileSeconds.toFixed(0), cpuSeconds.toFixed(2), ...sizes), figures);
    costs.push(cpuSeconds);
  }
  const ratio = (costs[1] ?? 0) / (costs[0] ?? 0);
  report.row(`${name}, large / small`, columns('', ratio.toFixed(2)), ratio);
}
report.end();
