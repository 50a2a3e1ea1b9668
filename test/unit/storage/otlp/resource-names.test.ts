// Resources of OTLP with the same name get further labels, but all series of one export get the same.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ResourceNames } from '../../../../src/actors/cluster/shard/senders/resource-names.ts';
import { SeriesMemory } from '../../../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../../../src/actors/cluster/shard/series/series-store.ts';
import type { HostId } from '../../../../src/core/base/ids.ts';
import { RESOURCE_LABEL } from '../../../../src/core/data/protocols/otlp-sender.ts';

test('the target_info of an export has the labels of its deltas, although a second resource has come between them', () => {
  const store = new SeriesStore(new SeriesMemory(() => 0));
  const names = new ResourceNames();
  function hashOf(hash: string, timeMs: number): string | undefined {
    const sender = { name: 1, labels: { [RESOURCE_LABEL]: hash }, hasRival: false, process: 1 };
    return names.labelsOf(store, 'web-0' as HostId, sender, timeMs)?.[RESOURCE_LABEL];
  }
  assert.is(hashOf('staging', 1_000), undefined);
  assert.is(hashOf('production', 1_000), 'production');
  assert.is(hashOf('staging', 1_000), undefined);
  assert.is(hashOf('staging', 2_000), 'staging');
});

test.run();
