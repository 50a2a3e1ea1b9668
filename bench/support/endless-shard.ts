// A fake shard with an endless log. Each entry has the next second of some hosts. The first row is sampled from this machine; each later row
// differs a little from the one before.
import { NO_DELETIONS } from '../../src/core/data/model/deletions.ts';
import { BehaviorSubject, NEVER, Subject } from 'rxjs';
import type { RaftGroup, RaftStatus } from '../../src/actors/cluster/raft/raft-group.ts';
import { createProcCollector } from '../../src/actors/agent/proc-collector.ts';
import { LogContents } from '../../src/actors/cluster/shard/log-contents.ts';
import { SeriesMemory } from '../../src/actors/cluster/shard/series/series-memory.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import { SeriesStore } from '../../src/actors/cluster/shard/series/series-store.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import type { Shard } from '../../src/actors/cluster/shard/shard.ts';
import type { AppliedEntry, HostRecord, HostRows, Schema } from '../../src/core/data/model/frame.ts';
import { type BrokerId, type HostId, type ShardId, shardGroup } from '../../src/core/base/ids.ts';
import { pack } from '../../src/core/data/model/series-codec.ts';
import { foundedBy, inForce } from '../../src/machines/raft/membership.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { createRandom } from '../../src/streams/random.ts';

export interface SampleSource {
  readonly schema: Schema;
  /** The values of one host in one second, one for each series. */
  values(host: number, second: number): Float64Array;
}

/** The number of precomputed rows. It is prime, so that hosts do not repeat each other's values. */
const ROW_COUNT = 1_999;

/** The rows keep their size when agents learn to measure more. */
const METRICS =
  /^system\.(?:cpu\.|process\.|uptime|memory\.(?:u|li)|paging\.u|disk\.(?:io|operations)|network\.(?:io|packet|errors))/;

export function createSampleSource(): SampleSource {
  const sample = createProcCollector({
    clock: createRealClock(),
    warn() {},
  }).collect(Date.now());
  const series = sample.series.filter(({ metric }) => METRICS.test(metric));
  const first = sample.values.filter((_, at) => METRICS.test(sample.series[at]?.metric ?? ''));
  const random = createRandom('samples');
  // The first row has no rates yet.
  const walk = Float64Array.from(first, (value) => (Number.isNaN(value) ? 0.25 : value));
  const precomputed = Array.from({ length: ROW_COUNT }, () => {
    walk.forEach((value, at) => {
      // Integers stay integers, and other values are rounded to two decimals.
      if (Number.isInteger(value)) walk[at] = value + random.integer(0, 1_000);
      else walk[at] = Math.round((value + random.next()) * 100) / 100;
    });
    return walk.slice();
  });
  return {
    schema: schemaOf(series),
    values: (host, second) => precomputed[(host * 7 + second) % ROW_COUNT] ?? walk,
  };
}

const ENDLESS = 1e9;

export function createEndlessShard(
  id: ShardId,
  hosts: readonly number[],
  { schema, values }: SampleSource,
  startSecond: number,
): Shard {
  const self = 'bench' as BrokerId;
  const startMs = startSecond * 1000;
  const nameOf = (host: number): HostId => `host-${1_000 + host}` as HostId;
  const times = { firstSeenMs: startMs, lastSeenMs: startMs, clockSkewMs: 0 };
  const records = hosts.map((host): [HostId, HostRecord] => {
    const name = nameOf(host);
    return [name, { host: name, state: 'online', labels: { 'host.name': name }, ...times }];
  });
  const status: RaftStatus = {
    role: 'leader',
    term: 1,
    leader: self,
    serving: true,
    commit: ENDLESS,
    applied: ENDLESS,
    firstIndex: 1,
    lastIndex: ENDLESS,
    configuration: inForce(foundedBy([self])),
  };

  function entryAt(index: number): AppliedEntry {
    const timestamps = [startMs + index * 1000];
    const rows = hosts.map(
      (host): HostRows => ({ host: nameOf(host), schema, timestamps, packed: pack(values(host, index)) }),
    );
    return { index, stampMs: startMs + index * 1000, rows, samples: [], hosts: [] };
  }

  const unsupported = (): never => {
    throw new Error('cannot write to this shard: it is read-only');
  };
  return {
    id,
    raft: { id: shardGroup(id), status, statusChanges: new BehaviorSubject(status) } as unknown as RaftGroup,
    changes: { mark: () => 0, changedFromMs: () => Number.NEGATIVE_INFINITY },
    contents: new LogContents(NEVER, NEVER, () => 1),
    series: new SeriesStore(new SeriesMemory(() => 0)),
    window: { ...createHotWindow(createWindowBudget(() => 0)), newest: () => startMs },
    hosts: new Map(records),
    applied: new Subject(),
    restored: new Subject(),
    appliedIndex: ENDLESS,
    firstReadable: 1,
    indexAt: () => 1,
    readEntries(from, maxBytes, done) {
      const count = Math.ceil(maxBytes / (hosts.length * schema.series.length * 8));
      setImmediate(() =>
        done(
          null,
          Array.from({ length: count }, (_, at) => entryAt(from + at)),
        ),
      );
    },
    propose: unsupported,
    release: () => {},
    load: () => 0,
    findSchema: () => undefined,
    deletions: () => NO_DELETIONS,
    hideDeleted: (entry) => entry,
    stampMs: 0,
    markTime() {},
    forget: unsupported,
    counters: { rowsApplied: 0, samplesApplied: 0, duplicates: 0, conflicts: 0, refusedSamples: 0, repeatedDeltas: 0 },
    stop: () => {},
  };
}
