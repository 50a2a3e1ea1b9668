// An agent sends the scrapes of many targets in one call, and each still gets its own answer.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { startScrapeSender } from '../../../src/actors/agent/watch/scrape/scrape-sender.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { schemaOf } from '../../../src/actors/cluster/shard/schemas.ts';
import { createSampleIntake } from '../../../src/actors/storage/protocols/sample-intake.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { finish } from '../../../src/core/base/work.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { ReportingHosts } from '../../../src/core/data/protocols/reporting-hosts.ts';
import { KnownSeries } from '../../../src/core/data/protocols/scrape/known-series.ts';
import { Scrape } from '../../../src/core/data/protocols/scrape/scrape.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const HOSTS = ['db-1', 'web-1', 'web-2'];

function scrapeOf(host: string, at: number): Uint8Array {
  const bodies: Uint8Array[] = [];
  const known = new KnownSeries({ instance: host });
  const scrape = new Scrape({ known, at, number: 1, limits: limits.scrape });
  finish(scrape.read('jobs 1\n'));
  finish(scrape.finish(0, (request) => bodies.push(compressSnappy(request))));
  return vedette.v1.QueuedScrape.encode({ job: 'app', target: host, bodies, showsLife: true }).finish();
}

/** @param allowed the hosts of the agent's token. */
function startAgent({ allowed = ['*'] } = {}) {
  const clock = createVirtualClock();
  const random = createRandom('joint');
  const seen = { calls: 0, stored: new Set<string>(), problems: {} as Record<string, string> };
  const intake = createSampleIntake({
    sink: {
      acceptedTimes: () => ({ now: clock.now(), pastMaxMs: 60_000, futureMaxMs: 60_000 }),
      async store(records) {
        for (const { host } of records) seen.stored.add(host);
        return null;
      },
    },
    hosts: new ReportingHosts(),
    intern: schemaOf,
    clock,
    random,
  });
  async function write(request: vedette.v1.IWriteRequest) {
    seen.calls++;
    const answer = await intake.write(request, { hosts: allowed });
    return vedette.v1.WriteResponse.create(answer);
  }
  const disk = createMemoryDisk(clock);
  const queue = openQueue({ disk, directory: '/q', clock, crc32c, warn() {}, limits: limits.agent });
  const sender = startScrapeSender({
    agentId: 'agent' as AgentId,
    hostId: 'scraper' as HostId,
    queue,
    broker: () => 'broker',
    clients: () => ({ write }),
    answered(target, problem) {
      if (problem !== '') seen.problems[target] = problem;
      return true;
    },
    clock,
    random,
    warn() {},
    signal: new AbortController().signal,
  });

  return async function scrapeAll({ hosts = HOSTS, ageMsOf = (_host: string): number => 0 } = {}) {
    seen.calls = 0;
    seen.stored.clear();
    for (const host of hosts) queue.append(scrapeOf(host, clock.now() - ageMsOf(host)), 1, clock.now());
    sender.recorded();
    const wanted = sender.counts.ackedRows + hosts.length;
    for (let turn = 0; turn < 100 && sender.counts.ackedRows < wanted; turn++) {
      await new Promise(setImmediate);
      clock.advance(10);
    }
    assert.is(sender.counts.ackedRows, wanted, 'all are answered within a simulated second');
    return { calls: seen.calls, stored: [...seen.stored].sort(), problems: seen.problems };
  };
}

test('three targets are stored with one call', async () => {
  assert.equal(await startAgent()(), { calls: 1, stored: HOSTS, problems: {} });
});

test('a target that the token does not allow costs only itself', async () => {
  const { stored, problems } = await startAgent({ allowed: ['web-*'] })();
  assert.equal(stored, ['web-1', 'web-2']);
  assert.equal(Object.keys(problems), ['db-1']);
});

test('refused samples are reported for their own target', async () => {
  const { problems } = await startAgent()({ ageMsOf: (host) => (host === 'web-1' ? 3_600_000 : 0) });
  assert.equal(Object.keys(problems), ['web-1']);
});

test('the queued scrapes of one target do not wait for others', async () => {
  const { calls } = await startAgent()({ hosts: Array(20).fill('db-1') });
  assert.is(calls, 20);
});

test('a thousand targets share their calls without waiting', async () => {
  const { calls, stored } = await startAgent()({ hosts: Array.from({ length: 1_000 }, (_, n) => `web-${n}`) });
  assert.is(stored.length, 1_000);
  assert.ok(calls < 50, `${calls} calls`);
});

test.run();
