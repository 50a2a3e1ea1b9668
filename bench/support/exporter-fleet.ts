// A fleet of node_exporters as a Prometheus sends it: about 1,000 series a host, divided among queues, 2,000 samples in a request.
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { writeVarint } from '../../src/core/base/varint.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { createRandom } from '../../src/streams/random.ts';
import { listening, sleep, start, stop } from './children.ts';

const CORES = 32;
const QUEUES = 4;
const REQUEST_SAMPLES = 2_000;
const CHURN_EVERY_MS = 10 * 60_000;
/** An encoded series ends with its value, a tag, and its time as a varint. */
const TIME_BYTES = 6;
const VALUE_FROM_END = 8 + 1 + TIME_BYTES;

/** A series that every host has. */
export interface Template {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
  /** The average change in a second. */
  readonly change: number;
}

/** Changes that an idle machine would not show. */
const BUSY_CPU: Readonly<Record<string, number>> = { idle: 0.6, user: 0.25, system: 0.1, iowait: 0.03, softirq: 0.02 };
const BUSY: Readonly<Record<string, number>> = {
  node_network_receive_bytes_total: 1e6,
  node_network_transmit_bytes_total: 1e6,
  node_memory_MemAvailable_bytes: 1e6,
  node_load1: 0.02,
};

/** The values of an exporter on loopback. The key of each is the text before it. */
export async function scrapeValues(port: number): Promise<Map<string, number>> {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return new Map(
    Array.from(page.matchAll(/^([a-z]\S*?(?:\{.*\})?) (\S+)$/gim), ([, key = '', value]) => [key, Number(value)]),
  );
}

export function labelsOfKey(key: string): Record<string, string> {
  const pairs = Array.from(key.matchAll(/(\w+)="([^"]+)"/g), ([, label = '', text = '']) => [label, text] as const);
  return { __name__: key.replace(/\{.*/, ''), ...Object.fromEntries(pairs) };
}

/** The series of this machine's node_exporter, as a busy server with 32 cores would have them. */
export async function scrapeTemplates(directory: string, port: number): Promise<Template[]> {
  const exporter = start(
    'prometheus-node-exporter',
    [`--web.listen-address=127.0.0.1:${port}`],
    `${directory}/exporter.log`,
  );
  await listening(port);
  const first = await scrapeValues(port);
  await sleep(3_000);
  const second = await scrapeValues(port);
  await stop(exporter);
  return [...second].flatMap(([key, value]) => {
    const labels = labelsOfKey(key);
    const name = labels['__name__'] ?? '';
    if (!Number.isFinite(value) || (labels['cpu'] ?? '0') !== '0') return [];
    const measured = Math.abs(value - (first.get(key) ?? value)) / 3;
    const change = name === 'node_cpu_seconds_total' ? (BUSY_CPU[labels['mode'] ?? ''] ?? 0) : (BUSY[name] ?? measured);
    if (labels['cpu'] === undefined) return [{ labels, value, change }];
    return Array.from({ length: CORES }, (_, cpu) => ({ labels: { ...labels, cpu: `${cpu}` }, value, change }));
  });
}

export interface ExporterFleet {
  readonly templates: readonly Template[];
  readonly hosts: number;
  /** The share of the series that get a new label every ten minutes. */
  readonly churn: number;
  /** The time between two samples of a series. */
  readonly scrapeMs: number;
}

export interface Request {
  readonly body: Uint8Array<ArrayBuffer>;
  readonly samples: number;
}

interface Series {
  readonly template: Template;
  readonly host: number;
  readonly churns: boolean;
  readonly isCounter: boolean;
  /** Values keep the decimals that the exporter gave them. */
  readonly power: number;
  value: number;
  generation: number;
  bytes: Buffer;
}

const powerOf = ({ value, change }: Template): number =>
  change >= 10 ? 1 : ([1e2, 1e3, 1e6].find((power) => Math.round(value * power) / power === value) ?? 1e9);

/** Returns a function for each queue, which gives the requests of one scrape. The same fleet always gives the same samples. */
export function createQueues({
  templates,
  hosts,
  churn,
  scrapeMs,
}: ExporterFleet): ((time: number) => Iterable<Request>)[] {
  const random = createRandom('exporters');
  const queues = Array.from({ length: QUEUES }, (): Series[] => []);
  for (let host = 0; host < hosts; host++)
    // V8 would give objects that are built by spreading many shapes, and sending would take longer than a broker needs.
    for (const template of templates)
      queues[random.integer(0, QUEUES - 1)]?.push({
        template,
        host,
        churns: random.next() < churn,
        power: powerOf(template),
        value: template.value,
        isCounter: /_(total|count|sum)$/.test(template.labels['__name__'] ?? ''),
        generation: -1,
        bytes: Buffer.alloc(0),
      });
  return queues.map((all, queue) => {
    const own = random.fork(`${queue}`);
    return function* (time) {
      for (let from = 0; from < all.length; from += REQUEST_SAMPLES) {
        const parts = all
          .slice(from, from + REQUEST_SAMPLES)
          .map((series) => nextSample(series, time, scrapeMs, own.next()));
        yield { body: compressSnappy(Buffer.concat(parts)), samples: parts.length };
      }
    };
  });
}

/** Overwrites the last sample, because encoding the labels each time would take longer than the servers need to read them. */
function nextSample(series: Series, time: number, scrapeMs: number, chance: number): Buffer {
  const { template, host, churns, power } = series;
  const generation = churns ? Math.floor(time / CHURN_EVERY_MS) : 0;
  if (series.generation !== generation) {
    const all = {
      ...template.labels,
      instance: `host-${host}:9100`,
      job: 'node',
      ...(churns ? { pod: `p-${generation}` } : {}),
    };
    const labels = Object.entries(all)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => ({ name, value }));
    const timeseries = [{ labels, samples: [{ value: 1, timestamp: time }] }];
    series.bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
    series.generation = generation;
  }
  if (template.change > 0) {
    const change = template.change * (scrapeMs / 1000) * (series.isCounter ? 2 * chance : chance - 0.5);
    series.value = Math.max(0, Math.round((series.value + change) * power) / power);
  }
  const { bytes } = series;
  bytes.writeDoubleLE(series.value, bytes.length - VALUE_FROM_END);
  // Each host is scraped at its own moment, and none at a step of a query, where Prometheus 2 and 3 differ.
  writeVarint(bytes, bytes.length - TIME_BYTES, time + 1 + ((host * 137) % (scrapeMs - 1)), TIME_BYTES);
  return bytes;
}
