// level: slow
// runs: in spare time
// The memory that a broker counts for series, against the true growth of its heap.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { compressSnappy } from '../../../../src/actors/base/stores/snappy.ts';
import { createSampleIntake } from '../../../../src/actors/storage/protocols/sample-intake.ts';
import { createSchemaCache } from '../../../../src/actors/cluster/shard/schemas.ts';
import { SeriesStore } from '../../../../src/actors/cluster/shard/series/series-store.ts';
import { shareMemory } from '../../../../src/actors/cluster/shard/share-memory.ts';
import { prometheus, vedette } from '../../../../src/core/data/proto/proto.ts';
import { ReportingHosts } from '../../../../src/core/data/protocols/reporting-hosts.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const test = suite('bytes of series');
const NOW = Date.UTC(2026, 11, 10);
const SERIES = 10_000;
const MINUTE = 60_000;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function usedBytes(): number {
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

type LabelsOf = (series: number) => Record<string, string>;

function openBroker(memoryBytes: number) {
  const clock = createVirtualClock();
  const schemas = createSchemaCache();
  const warnings: string[] = [];
  const { seriesMemory: memory } = shareMemory({
    ...{ memoryBytes: () => memoryBytes, allowed: (bytes) => bytes, schemas, clock },
    warn: (message) => warnings.push(message),
  });
  const store = new SeriesStore(memory);
  const intake = createSampleIntake({
    ...{ hosts: new ReportingHosts(), intern: schemas.intern, clock, random: createRandom(1) },
    definitions: schemas.definitions,
    sink: {
      acceptedTimes: () => ({ now: NOW, pastMaxMs: MINUTE, futureMaxMs: MINUTE }),
      store: async (samples) => (samples.forEach((record) => store.add(record)), null),
    },
  });
  memory.intake = intake.known;

  async function pass(ms: number): Promise<void> {
    clock.advance(ms);
    await new Promise((resolve) => setImmediate(resolve));
  }

  async function send(labelsOf: LabelsOf, count = SERIES): Promise<void> {
    for (let from = 0; from < count; from += 1_000) {
      const timeseries = Array.from({ length: 1_000 }, (_, at) => ({
        labels: Object.entries(labelsOf(from + at)).map(([name, value]) => ({ name, value })),
        samples: [{ value: 1, timestamp: NOW }],
      }));
      const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
      let stored: number | undefined;
      const request = { format: vedette.v1.WriteFormat.REMOTE_WRITE_1, body };
      void intake.write(request, {}).then((answer) => (stored = answer.stored ?? 0));
      while (stored === undefined) await pass(1);
      assert.is(stored, 1_000);
    }
  }

  async function fallSilent(): Promise<void> {
    for (let minute = 0; minute < 90; minute++) {
      await pass(MINUTE);
      store.sweep(minute * MINUTE, Number.POSITIVE_INFINITY);
    }
  }

  return { memory, warnings, send, pass, fallSilent };
}

const pods: LabelsOf = (series) => {
  const pod = Math.floor(series / 50);
  return {
    ...{ __name__: `kube_pod_metric_${series % 50}`, instance: 'ksm:8080', job: 'kube-state-metrics' },
    ...{ namespace: `team-${pod % 40}`, pod: `application-7d9f8b6c5-${pod}`, uid: `${pod}`.padStart(36, '0') },
  };
};

const KINDS: Readonly<Record<string, LabelsOf>> = {
  'one large instance': pods,
  'hosts with the same exporter': (series) => ({
    __name__: `node_metric_${series % 1_000}`,
    instance: `host-${Math.floor(series / 1_000)}:9100`,
    job: 'node',
  }),
  'long labels': (series) => ({ __name__: 'requests', instance: 'web', url: `${series}`.padStart(500, '/') }),
};

test.before(() => openBroker(1e9).send(pods, 2_000));

for (const [name, labelsOf] of Object.entries(KINDS))
  test(`${name}: the count is near the growth of the heap, and both fall when the series have left`, async () => {
    const { memory, send, fallSilent } = openBroker(1e9);
    const before = usedBytes();
    await send(labelsOf);
    const grown = usedBytes() - before;
    assert.ok(Math.abs(memory.bytes / grown - 1) < 0.25, `${memory.bytes} are counted, but the heap grew by ${grown}`);
    await fallSilent();
    const left = usedBytes() - before;
    assert.is(memory.fixedBytes, 0);
    assert.ok(left < grown / 4, `${left} of ${grown} bytes are left`);
  });

test('series that need more than the memory are still stored, and the broker says so once', async () => {
  const { warnings, send, pass } = openBroker(16 * 2 ** 20);
  await send(KINDS['long labels'] as LabelsOf, 20_000);
  for (let minute = 0; minute < 3; minute++) await pass(MINUTE);
  assert.is(warnings.length, 1);
  assert.match(warnings[0] ?? '', /^20000 series take .* which is more than --memory \(16 ?Mi?B?\).*Raise --memory/);
});

test.run();
