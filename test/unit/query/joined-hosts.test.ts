// What aggregates cost in a fleet whose agents have begun at different times, each beside an exporter (features/names/count-once.ts).
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createHotWindow } from '../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../src/actors/cluster/shard/window/window-budget.ts';
import { createInlinePool } from '../../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../../src/actors/query/reader/create-reader.ts';
import type { ReadableShard } from '../../../src/actors/query/reader/reader.ts';
import type { Files } from '../../../src/actors/query/reader/sources.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { finish } from '../../../src/core/base/work.ts';
import { decodeRequest, encodeRequest } from '../../../src/core/data/compute/codec.ts';
import { parseFunction } from '../../../src/core/data/compute/functions.ts';
import { merge } from '../../../src/core/data/compute/partial.ts';
import { reduce } from '../../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../../src/core/data/compute/request.ts';
import { type CountedOnce, countedOnce } from '../../../src/core/features/names/count-once.ts';
import { emptyStore, hostRows } from '../../support/rows.ts';

const test = suite('joined hosts');
const MEMORY = { metric: 'system.memory.utilization', labels: {}, unit: '1', kind: 'gauge' } as const;
const END_MS = 1_000 * MINUTE_MS;

/** The agent `web-N` has begun in minute N. */
const TWINS = Array.from({ length: 1_000 }, (_, at) => ({
  host: `web-${at}` as HostId,
  exporter: `web-${at}:9100` as HostId,
  fromMs: at * MINUTE_MS,
  joinedMs: at * MINUTE_MS,
}));

/** `web-N` uses N thousandths of its memory, but the last one's agent reports none. @param floorMs rows up to this time have left memory. */
function fleet(floorMs = 0) {
  const budget = createWindowBudget(() => 1e9);
  const window = createHotWindow(budget);
  if (floorMs > 0) for (const { host } of TWINS) window.begin(host, floorMs, floorMs);
  for (const [at, { host }] of TWINS.entries()) window.add(hostRows(host, [MEMORY], [END_MS], [(at % 999) / 1_000]));
  window.add(hostRows('web-999:9100', [MEMORY], [END_MS - 61_000], [0.999]));
  const hosts = new Map(TWINS.flatMap(({ host, exporter }) => [host, exporter]).map((id) => [id, { labels: {} }]));
  const shard = { id: 0, hosts, window, series: emptyStore() } as unknown as ReadableShard;
  let fileReads = 0;
  const files = {
    async reduce() {
      fileReads++;
      return { groups: [], groupsWithValue: 0, missingThroughMs: null };
    },
  } as unknown as Files;
  const reader = createReader({ budget, files, pool: createInlinePool(reduce) });
  return async (more: Partial<ReduceRequest>) => {
    const range = { startMs: END_MS - 2 * MINUTE_MS, endMs: END_MS, stepMs: null };
    const selection = { metrics: [MEMORY.metric], hosts: [], labels: {}, by: ['host'], top: null };
    const request = { fn: parseFunction('avg'), ...selection, ...range, ...more };
    const once = countedOnce(request, TWINS) as CountedOnce;
    const sent = decodeRequest(encodeRequest({ request: once.request, shards: [0], readFrom: 'any' }));
    const partial = await reader.reduce([shard], sent.request);
    const { groups, groupsWithValue } = finish(merge(request, finish(once.join([partial]))));
    const rows = groups.map(({ key, values }) => `${key} ${values[0]?.toFixed(4)}`);
    return { rows, groupsWithValue, fileReads, groupsSent: partial.groups.length };
  };
}

test('an aggregate reads the files once', async () => {
  assert.is((await fleet(END_MS - MINUTE_MS)({ startMs: 0 })).fileReads, 1);
});

test('for a top k, a broker sends its best hosts, and the parts of the one whose agent is new', async () => {
  const { rows, groupsWithValue, groupsSent } = await fleet()({ top: { k: 2, lowest: false, rest: false } });
  assert.equal([rows, groupsWithValue, groupsSent], [['web-998 0.9980', 'web-997 0.9970'], 1_000, 4]);
});

test('for a rule, it sends the hosts beyond the limit, and those parts', async () => {
  const { rows } = await fleet()({ screen: { limit: 0.9975, isBelow: false, kept: [] } });
  assert.equal(rows, ['web-998 0.9980', 'web-999 0.4995']);
});

test.run();
