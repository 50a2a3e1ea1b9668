// Copies one slice of time from Prometheus to the brokers.
//
//   remote read ─▶ chunks ─▶ the samples that are wanted ─▶ bodies of remote write ─▶ Import, a few at a time
//                                  └─▶ the figures of hosts ─────────────────▲
import { compressSnappy } from '../../actors/base/stores/snappy.ts';
import { COUNTER_NAMES } from '../../core/data/host-figures/derived.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { prometheus } from '../../core/data/proto/proto.ts';
import type { Chunk } from '../../core/data/protocols/chunk-bits.ts';
import type { TimedHistogram } from '../../core/data/protocols/encode-histograms.ts';
import { visitSamples } from '../../core/data/protocols/float-chunks.ts';
import { readHistograms } from '../../core/data/protocols/histogram-chunks.ts';
import { MalformedMessage } from '../../core/data/protocols/wire-reader.ts';
import { Body } from './import-body.ts';
import { ImportFigures } from './import-figures.ts';
import { isWithin, LOOKBACK_MS, ownHistograms, type OwnScrapes } from './own-scrapes.ts';
import { COUNTERS, instancesToMend, readStored } from './stored-counters.ts';
import type { Api, Import, Labels, Prometheus } from './systems.ts';

/** What an import has done. A resumed one goes on with the counts of the earlier run. */
export interface Tally {
  samples: number;
  /** The native histograms among them. */
  histograms: number;
  /** Samples of times in which vedette has scraped their target itself. */
  scrapedByVedette: number;
  /** By the reason. `examples` are names of metrics, or the brokers' messages. */
  readonly leftOut: Record<string, { samples: number; readonly examples: string[] }>;
}

/** Prometheus adds its external labels to each series of a remote read. A pass reads the series from which the same ones are removed. */
export interface Pass {
  readonly patterns: Labels;
  readonly removed: Labels;
}

export interface SliceCopy {
  readonly from: Prometheus;
  readonly passes: readonly Pass[];
  readonly own: OwnScrapes;
  readonly vedette: Api;
  readonly store: Import;
  /** Notes instances whose derived counters must be checked at the end (mend-counters.ts). */
  readonly willMend: (instances: readonly string[]) => void;
  readonly tally: Tally;
  readonly skipsHistograms: boolean;
  /** A request is sent when it has this size. */
  readonly requestBytes: number;
}

export const NATIVE_HISTOGRAMS = 'they are native histograms';

/** To leave samples out is a failure, unless the user has agreed to it. */
export const exitCodeOf = (reasons: readonly string[], skipsHistograms: boolean): 0 | 1 =>
  reasons.every((reason) => skipsHistograms && reason === NATIVE_HISTOGRAMS) ? 0 : 1;

const { requestsAtOnce } = limits.imports;
const EXAMPLES_MAX = 100;
/** A chunk of large histograms would not fit into a request. */
const HISTOGRAMS_AT_ONCE = 30;

/** Where series have an external label themselves, with the same value, only a read of their own tells them from the others. */
export async function passesWithout(external: Labels, { api }: Prometheus): Promise<Pass[]> {
  let passes: Pass[] = [{ patterns: {}, removed: {} }];
  for (const [name, value] of Object.entries(external)) {
    const { data } = await api<string[]>(`label/${encodeURIComponent(name)}/values`);
    passes = passes.flatMap(({ patterns, removed }) => {
      const without = { ...removed, [name]: value };
      if (!data.includes(value)) return { patterns, removed: without };
      return [
        { patterns: { ...patterns, [name]: '' }, removed: without },
        { patterns: { ...patterns, [name]: '(?s:.+)' }, removed },
      ];
    });
  }
  return passes;
}

function leaveOut({ leftOut }: Tally, reason: string, samples: number, example: string): void {
  const entry = (leftOut[reason] ??= { samples: 0, examples: [] });
  entry.samples += samples;
  if (entry.examples.length < EXAMPLES_MAX && !entry.examples.includes(example)) entry.examples.push(example);
}

/** Both ends are inclusive. When it resolves, a quorum has all samples on disk. */
export async function copySlice(copy: SliceCopy, startMs: Millis, endMs: Millis) {
  const { own, store, tally, requestBytes } = copy;
  const isInSlice = (time: Millis) => time >= startMs && time <= endMs;
  const sending: Promise<void>[] = [];
  // The built-in rules would take newer figures for current ones.
  const figures = new ImportFigures(Date.now() - LOOKBACK_MS);
  await addLead(copy, figures, startMs);
  let body = new Body();
  async function send(waitingMax: number): Promise<void> {
    if (body.weight > 0) {
      const sent = store(body.finish()).then(({ stored, histograms, rejected, reason }) => {
        tally.samples += stored + histograms;
        tally.histograms += histograms;
        if (rejected > 0) leaveOut(tally, 'the brokers refused them', rejected, reason);
      });
      // Its failure is thrown when its turn comes.
      sent.catch(() => {});
      sending.push(sent);
      body = new Body();
    }
    while (sending.length > waitingMax) await sending.shift();
  }

  function read(labels: Labels, chunk: Chunk, decode: () => void): void {
    const reason = readChunk(chunk, decode);
    if (reason !== null) leaveOut(tally, reason, chunk.samples, labels['__name__'] ?? '');
  }

  const ownOfHistogram = ownHistograms(copy.vedette, startMs, endMs);
  async function copyHistograms(labels: Labels, encoded: Uint8Array, chunk: Chunk): Promise<void> {
    if (copy.skipsHistograms) return leaveOut(tally, NATIVE_HISTOGRAMS, chunk.samples, labels['__name__'] ?? '');
    let all: TimedHistogram[] = [];
    read(labels, chunk, () => (all = readHistograms(chunk).filter(([time]) => isInSlice(time))));
    const spans = own(labels);
    const histogramSpans = spans && (await ownOfHistogram(labels));
    const wanted = all.filter(([time]) => !isWithin(spans, time) || !isWithin(histogramSpans, time));
    tally.scrapedByVedette += all.length - wanted.length;
    for (let at = 0; at < wanted.length; at += HISTOGRAMS_AT_ONCE) {
      body.addHistograms(encoded, wanted.slice(at, at + HISTOGRAMS_AT_ONCE));
      if (body.weight >= requestBytes) await send(requestsAtOnce - 1);
    }
  }

  try {
    for await (const { labels, encoded, chunks } of seriesOf(copy, startMs, endMs)) {
      const spans = own(labels);
      const input = figures.inputOf(labels);
      const take = (time: Millis, value: number) => {
        if (!isInSlice(time)) return false;
        const isOwn = isWithin(spans, time);
        if (isOwn) tally.scrapedByVedette++;
        else input?.(time, value);
        return !isOwn;
      };
      for (const chunk of chunks) {
        if (chunk.encoding === 'histogram') await copyHistograms(labels, encoded, chunk);
        else read(labels, chunk, () => body.add(encoded, chunk, take));
        if (body.weight >= requestBytes) await send(requestsAtOnce - 1);
      }
    }
    await send(0);
    if (figures.instances.size > 0) await storeFigures(copy, figures, startMs, endMs);
  } finally {
    await Promise.allSettled(sending);
  }
}

async function* seriesOf({ from, passes }: SliceCopy, startMs: Millis, endMs: Millis, wanted: Labels = {}) {
  for (const { patterns, removed } of passes)
    for await (const series of from.read(startMs, endMs, { ...patterns, ...wanted })) {
      const all = prometheus.TimeSeries.decode(series.labels).labels;
      const kept = all.filter(({ name, value }) => removed[name ?? ''] !== value);
      const encoded =
        kept.length === all.length ? series.labels : prometheus.TimeSeries.encode({ labels: kept }).finish();
      const labels: Labels = Object.fromEntries(kept.map(({ name, value }) => [name ?? '', value ?? '']));
      yield { labels, encoded, chunks: series.chunks };
    }
}

/** The growth in the first scrape of a slice follows from the scrape before it. */
async function addLead(copy: SliceCopy, figures: ImportFigures, startMs: Millis): Promise<void> {
  const bits = new DataView(new ArrayBuffer(8));
  const counters = { __name__: COUNTER_NAMES };
  for await (const { labels, chunks } of seriesOf(copy, startMs - LOOKBACK_MS, startMs - 1, counters)) {
    const input = figures.inputOf(labels);
    if (input === null) continue;
    for (const chunk of chunks.filter(({ encoding }) => encoding !== 'histogram'))
      readChunk(chunk, () =>
        visitSamples(chunk, (time, high, low) => {
          bits.setUint32(0, high);
          bits.setUint32(4, low);
          if (time < startMs) input(time, bits.getFloat64(0));
        }),
      );
  }
}

async function storeFigures(
  { vedette, store, willMend }: SliceCopy,
  figures: ImportFigures,
  startMs: Millis,
  endMs: Millis,
): Promise<void> {
  const stored = await readStored(vedette, COUNTERS, [startMs - LOOKBACK_MS, endMs + LOOKBACK_MS]);
  const unsure = stored.warnings.length > 0 ? [...figures.instances] : instancesToMend(stored, startMs);
  if (unsure.length > 0) willMend(unsure);
  for (const body of figures.bodies(startMs, stored)) await store(compressSnappy(body));
}

/** Returns the reason why the chunk is left out; null if `read` has succeeded. */
function readChunk(chunk: Chunk, read: () => void): string | null {
  if (chunk.encoding === 'unknown') return 'their chunks have an encoding that is newer than this vedette';
  try {
    read();
    return null;
  } catch (error) {
    if (error instanceof MalformedMessage) return 'their chunks are damaged';
    throw error;
  }
}
