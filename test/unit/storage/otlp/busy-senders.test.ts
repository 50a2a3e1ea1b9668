// level: full
// Whether the silence of a service that sends only deltas is an outage. A day is too long for a whole broker, so this has only a shard's jobs.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createJobWatcher } from '../../../../src/actors/cluster/shard/hosts/watch-jobs.ts';
import { createSchemaCache } from '../../../../src/actors/cluster/shard/schemas.ts';
import { SeriesMemory } from '../../../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../../../src/actors/cluster/shard/series/series-store.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import type { HostRecord } from '../../../../src/core/data/model/frame.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const host = 'shop' as HostId;
const series = [{ metric: 'orders_total', labels: { job: 'shop' }, unit: '', kind: 'counter' }] as const;
const sender = { name: 1, labels: {}, hasRival: false, process: 1 };
const MINUTE_MS = 60_000;

function leader() {
  const clock = createVirtualClock();
  const store = new SeriesStore(new SeriesMemory(() => 2 ** 30));
  const schema = createSchemaCache().intern(series);
  let record = { host, kind: 'target', state: 'online', labels: {} } as HostRecord;
  const hosts = new Map([[host, record]]);
  const watcher = createJobWatcher({
    series: () => store,
    hosts,
    clock,
    announce: ({ jobs = [] }) => hosts.set(host, (record = { ...record, jobs })),
  });
  watcher.begin();

  function sendFor(hours: number, everyMs = MINUTE_MS): void {
    for (let ms = 0; ms < hours * 60 * MINUTE_MS; ms += everyMs) {
      const timeMs = clock.now();
      const total = {
        host,
        schema,
        times: Float64Array.of(timeMs),
        columns: Uint16Array.of(0),
        values: Float64Array.of(timeMs),
      };
      watcher.proposed({
        deltas: [{ host, series, values: [1], startMs: timeMs - 1, timeMs, fingerprint: 1, sender }],
      });
      store.add(total);
      watcher.stored([total]);
      clock.advance(everyMs);
    }
  }

  /** `job-silent` fires for the state `silent`, and not for `ended`. */
  function stateAfter(minutes: number) {
    clock.advance(minutes * MINUTE_MS);
    return record.jobs?.[0]?.state;
  }
  return { watcher, sendFor, stateAfter };
}

test('a service that has not been idle for a day is missed, also by a new leader', () => {
  const { watcher, sendFor, stateAfter } = leader();
  sendFor(25);
  watcher.end();
  watcher.begin();
  sendFor(0.1);
  assert.is(stateAfter(10), 'silent');
  sendFor(1);
  assert.is(stateAfter(10), 'ended', 'it may have been idle');
});

test('a service that is idle each night is not missed, and neither is a script that runs every ten minutes', () => {
  const service = leader();
  for (const day of [1, 2]) {
    service.sendFor(23);
    assert.is(service.stateAfter(60), 'ended', `day ${day}`);
  }
  const script = leader();
  script.sendFor(26, 10 * MINUTE_MS);
  assert.is(script.stateAfter(30), 'ended');
});

test.run();
