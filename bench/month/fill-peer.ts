// Imports a set into VictoriaMetrics, and has it merge all its parts, which is its best case.
import { HOUR_MS } from '../../src/core/base/text/units.ts';
import { sleep } from '../support/children.ts';
import { MISSING } from '../peers/programs.ts';
import { PEER, startVictoria } from '../support/exporter-client.ts';
import type { Report } from '../support/figures.ts';
import { usageOf } from '../support/process-usage.ts';
import type { Store } from '../support/store.ts';
import type { Filled } from './fill-history.ts';
import { createSpans, type HostSpan, LIVE_MS, type SampleSet, seriesIn } from './sets.ts';

/** The samples of a series in one request. */
const REQUEST_SAMPLES = 5_760;
const STORED_ROUNDS_MAX = 120;

export async function startPeerOfMonth(directory: string, port: number): Promise<Store> {
  // In months. A month that was kept must not expire.
  const more = [
    '-retentionPeriod=120',
    '-search.maxQueryDuration=5m',
    '-http.idleConnTimeout=1h',
    '-http.connTimeout=0',
  ];
  const store = await startVictoria(directory, port, more);
  if (store === null) throw new Error(`--peers needs ${PEER}, which is ${MISSING}`);
  return store;
}

async function send(url: string, set: SampleSet, span: HostSpan): Promise<void> {
  const timestamps = span.times.join();
  const lines = seriesIn(set, span).map(
    ({ labels, values }) =>
      `{"metric":${JSON.stringify(labels)},"values":[${values.join()}],"timestamps":[${timestamps}]}\n`,
  );
  const answer = await fetch(`${url}/api/v1/import`, { method: 'POST', body: lines.join('') });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${PEER} answered ${answer.status}: ${text}`);
}

/** The sum of its own metrics whose lines begin with this pattern. */
async function figureOf(url: string, pattern: string): Promise<number> {
  const page = await (await fetch(`${url}/metrics`)).text();
  return [...page.matchAll(new RegExp(`^${pattern}.* (\\S+)$`, 'gm'))].reduce((sum, line) => sum + Number(line[1]), 0);
}

export async function mergeAll(url: string, samples: number): Promise<void> {
  for (let round = 0, stored = 0; stored !== samples; round++) {
    if (round > STORED_ROUNDS_MAX) throw new Error(`${PEER} has ${stored} of ${samples} samples`);
    await sleep(500);
    await fetch(`${url}/internal/force_flush`);
    stored = await figureOf(url, 'vm_rows\\{type="storage');
  }
  await fetch(`${url}/internal/force_merge`);
  do await sleep(2_000);
  while ((await figureOf(url, 'vm_active_(?:force_)?merges')) > 0);
}

export async function fillPeer(set: SampleSet, directory: string, port: number, report: Report): Promise<Filled> {
  const store = await startPeerOfMonth(directory, port);
  const url = `http://127.0.0.1:${port}`;
  const nextSpans = createSpans(set);
  const spanMs = REQUEST_SAMPLES * set.everyMs;
  let samples = 0;
  for (let leftMs = set.hours * HOUR_MS + (set.name === 'month' ? LIVE_MS : 0); leftMs > 0; leftMs -= spanMs) {
    report.progress(`${set.name}: ${Math.ceil(leftMs / HOUR_MS)} hours are left for ${PEER}`);
    for (const span of nextSpans(Math.min(leftMs, spanMs))) {
      await send(url, set, span);
      samples += span.values.length;
    }
  }
  await mergeAll(url, samples);
  const bytes = {
    samples: await figureOf(url, 'vm_data_size_bytes\\{type="storage'),
    index: await figureOf(url, 'vm_data_size_bytes\\{type="indexdb'),
  };
  const { cpuSeconds } = usageOf(store.processes);
  await store.stop();
  return { samples, bytes, cpuSeconds };
}
