// Draws samples as real senders have them: resets, gaps, stale markers, churn, NaN, odd labels, and samples that come late or twice.
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { cached } from '../../src/core/base/cached.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { createRandom } from '../../src/streams/random.ts';

const MINUTE = 60_000;
const EVERY_MS = 15_000;
/** Such series get rollups. */
const DENSE_MS = 2_000;
/** Stands for the NaN of a stale marker until a request is encoded. */
const MARKER = -1.2345e300;
const MARKER_BYTES = Buffer.from(Float64Array.of(MARKER).buffer);
const STALE_BYTES = Buffer.from(BigUint64Array.of(0x7ff0000000000002n).buffer);
const ODD = ['it\'s "x"', 'a\\b\nc', 'größe 温度', '100%_*?', '{a=b,c}'];

interface Sample {
  readonly labels: readonly { readonly name: string; readonly value: string }[];
  readonly timestamp: number;
  readonly value: number;
  readonly arrivesMs: number;
}

/** The same samples twice, as remote writes: `tidy` has each once and in order, `untidy` as they arrive. */
export function drawRequests(seed: number, startMs: number, endMs: number, hosts: number) {
  const random = createRandom(seed);
  const chance = (share: number) => random.next() < share;
  const [samples, replaced]: [Sample[], Sample[]] = [[], []];

  function draw(named: Record<string, string>, next: () => number, fromMs = startMs, toMs = endMs): void {
    const labels = Object.entries(named).map(([name, value]) => ({ name, value }));
    labels.sort((a, b) => (a.name < b.name ? -1 : 1));
    const add = (second: number, value: number) => {
      // Samples on a whole second can lie on the edge of a range.
      const timestamp = second + Math.max(0, random.integer(-999, 999));
      const arrivesMs = timestamp + (chance(0.002) ? random.integer(0, 90 * MINUTE) : 0);
      const isReplaced = chance(0.001);
      if (isReplaced) replaced.push({ labels, timestamp, value: value >= 0 ? value + 1 : 1_000, arrivesMs });
      samples.push({
        labels,
        timestamp,
        value,
        arrivesMs: arrivesMs + (isReplaced ? random.integer(20, 90) * MINUTE : 0),
      });
    };
    const everyMs = named['job'] === 'dense' ? DENSE_MS : EVERY_MS;
    let time = fromMs + 1_000 * random.integer(0, 14);
    for (; time < toMs; time += everyMs) {
      add(time, next());
      if (!chance(0.004) || time + everyMs >= toMs) continue;
      if (chance(0.5)) add((time += everyMs), MARKER);
      time += everyMs * random.integer(0, 40);
    }
    if (toMs < endMs - 20 * MINUTE && chance(0.5)) add(time + everyMs, MARKER);
  }

  const counter =
    (count = 0) =>
    () =>
      (count = count > 200 && chance(0.01) ? 0 : count + random.integer(5, 30));
  for (let host = 0; host < hosts; host++) {
    const named = (name: string, labels = {}) => ({
      __name__: name,
      instance: `web-${host}:9100`,
      job: 'shop',
      ...labels,
    });
    // All series of the first host end early.
    const toMs = host === 0 ? startMs + (endMs - startMs) / 3 : endMs;
    for (const queue of ODD) {
      let length = 5;
      draw(named('jobs_total', { queue }), counter(), startMs, toMs);
      draw(
        named('queue_length', { queue }),
        () => (length = chance(0.3) ? random.integer(0, 50) : length),
        startMs,
        toMs,
      );
      for (const quantile of ['0.5', '0.9', '0.99'])
        draw(
          named('wait_seconds', { queue, quantile }),
          () => (quantile === '0.99' && chance(0.005) ? Number.NaN : random.next()),
          startMs,
          toMs,
        );
    }
    draw(named('ticks_total', { job: 'dense' }), counter(), startMs, toMs);
    draw(named('pressure', { job: 'dense' }), () => random.integer(0, 5_000) / 100, startMs, toMs);
    for (let fromMs = startMs; fromMs < toMs - 30 * MINUTE; fromMs += 20 * MINUTE)
      draw(named('pod_cpu_seconds_total', { pod: `pod-${fromMs}` }), counter(), fromMs, fromMs + 30 * MINUTE);
  }
  return { tidy: requestsOf(samples, 'timestamp'), untidy: requestsOf([...replaced, ...samples], 'arrivesMs') };
}

/** A request for every ten minutes. */
function requestsOf(samples: readonly Sample[], time: 'timestamp' | 'arrivesMs'): Uint8Array<ArrayBuffer>[] {
  const sorted = samples.toSorted((a, b) => a.timestamp - b.timestamp);
  const requests = [...grouped(sorted, (sample) => Math.floor(sample[time] / (10 * MINUTE)))];
  return requests
    .sort(([a], [b]) => a - b)
    .map(([, own]) => {
      const timeseries = Array.from(
        grouped(own, ({ labels }) => labels),
        ([labels, samples]) => ({ labels: [...labels], samples }),
      );
      const bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
      for (let at = bytes.indexOf(MARKER_BYTES); at >= 0; at = bytes.indexOf(MARKER_BYTES, at))
        bytes.set(STALE_BYTES, at);
      return new Uint8Array(compressSnappy(bytes));
    });
}

function grouped<Key>(samples: readonly Sample[], keyOf: (sample: Sample) => Key): Map<Key, Sample[]> {
  const groups = new Map<Key, Sample[]>();
  for (const sample of samples) cached(groups, keyOf(sample), () => []).push(sample);
  return groups;
}
