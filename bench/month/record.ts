// Records this machine's node_exporter and the agent's collector once a second, while a shell loop gives the machine some work.
import { createProcCollector } from '../../src/actors/agent/proc-collector.ts';
import { cached } from '../../src/core/base/cached.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { seriesKey } from '../../src/core/data/model/names.ts';
import { fromPromqlLabels } from '../../src/core/data/prometheus/series.ts';
import { listening, sleep, start, stop } from '../support/children.ts';
import { labelsOfKey, scrapeValues } from '../support/exporter-fleet.ts';
import type { Report } from '../support/figures.ts';

export interface RecordedSeries {
  readonly series: SeriesDefinition;
  /** One for each second. */
  readonly values: number[];
}

export interface Recording {
  readonly exporter: readonly RecordedSeries[];
  readonly agent: readonly RecordedSeries[];
}

/** Uses the processor, memory and the disk in bursts of changing size. It ends with the benchmark, whose process id is `$2`. */
const WORK = `while kill -0 "$2"; do
  for megabytes in 1 20 3 60 2 8; do
    head -c "$megabytes"000000 /dev/urandom | tee "$1" | sha256sum >/dev/null; sync "$1"; sleep 1
  done
done`;

export async function record(directory: string, port: number, seconds: number, report: Report): Promise<Recording> {
  const log = `${directory}/record.log`;
  const exporter = start('prometheus-node-exporter', [`--web.listen-address=127.0.0.1:${port}`], log);
  const work = start('sh', ['-c', WORK, 'sh', `${directory}/work`, `${process.pid}`], log);
  await listening(port);
  const collector = createProcCollector({ clock: { monotonic: () => performance.now() }, warn() {} });
  const ofExporter = new Map<string, RecordedSeries>();
  const ofAgent = new Map<string, RecordedSeries>();
  for (let second = 0; second < seconds; second++) {
    report.progress(`recording this machine: ${seconds - second} s are left`);
    await sleep(1001 - (Date.now() % 1000));
    const sample = collector.collect(Date.now());
    for (const [at, series] of sample.series.entries())
      cached(ofAgent, seriesKey(series), () => ({ series, values: [] })).values.push(sample.values[at] ?? Number.NaN);
    for (const [key, value] of await scrapeValues(port))
      cached(ofExporter, key, () => ({ series: seriesOfKey(key), values: [] })).values.push(value);
  }
  collector.stop?.();
  await Promise.all([stop(exporter), stop(work)]);
  const lasting = (all: Map<string, RecordedSeries>) =>
    [...all.values()]
      .map(({ series, values }) => ({ series, values: values.filter(Number.isFinite) }))
      .filter(({ values }) => values.length > 0.8 * seconds);
  return { exporter: lasting(ofExporter), agent: lasting(ofAgent) };
}

const seriesOfKey = (key: string): SeriesDefinition => fromPromqlLabels({ ...labelsOfKey(key), job: 'node' }).series;
