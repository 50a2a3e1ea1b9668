// systems: linux
// PromQL must not count a container twice where an agent scrapes the cAdvisor of its own host, as those of the Helm chart do.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { findCadvisor } from '../../../src/actors/agent/watch/node-metrics/find-cadvisor.ts';
import type { ScrapedTarget } from '../../../src/actors/agent/watch/scrape/running-target.ts';
import { nameInPromql } from '../../../src/core/data/prometheus/series.ts';
import { createPace } from '../../../src/streams/run-work.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { collectorOf, fakeHost, NOW } from '../../support/fake-host.ts';

const test = suite('beside cAdvisor');
const CADVISOR = 'machine_cpu_cores 2\ncontainer_memory_usage_bytes{container="web"} 5\n';
const SHARED = ['container_memory_usage_bytes'];
const OWN = ['container_memory_in_use_bytes'];

function createHost() {
  const clock = createVirtualClock();
  const { root } = fakeHost();
  let saved = '';
  const file = { load: () => saved, save: (_: string, text: string) => void (saved = text) };

  function start() {
    const { nodeMetrics, hasCadvisor } = findCadvisor({ hostId: 'node-1', clock, file });
    const collector = collectorOf(root, () => 0, { hasCadvisor });
    return {
      async scrape(labels: Record<string, string>, page: string): Promise<void> {
        async function* read(): AsyncIterable<string> {
          yield* page;
        }
        const target = { labels, isLoopback: false, intervalMs: 30_000, read } as unknown as ScrapedTarget;
        let passed = '';
        for (const one of nodeMetrics.beside([target]))
          for await (const piece of one.read(createPace(clock), new AbortController().signal)) passed += piece;
        assert.is(passed, page);
      },
      names: () =>
        [...new Set(collector.collect(NOW).series.map(nameInPromql))].filter((name) =>
          /^container_memory_\w+_bytes/.test(name),
        ),
    };
  }
  return { clock, start };
}

test("the agent leaves the name to its own host's cAdvisor, also after a restart, and takes it back when that has gone", async () => {
  const host = createHost();
  const agent = host.start();
  assert.equal(agent.names(), SHARED);
  await agent.scrape({ instance: 'node-1' }, CADVISOR);
  assert.equal(agent.names(), OWN);
  const next = host.start();
  assert.equal(next.names(), OWN);
  host.clock.advance(6 * 60_000);
  assert.equal(next.names(), SHARED);
  await next.scrape({ instance: '10.0.0.1:10250', node: 'node-1' }, CADVISOR);
  assert.equal(next.names(), OWN);
});

test("another host's cAdvisor, and another exporter of this host, change nothing", async () => {
  const agent = createHost().start();
  await agent.scrape({ instance: 'node-2' }, CADVISOR);
  await agent.scrape({ instance: 'node-1' }, 'my_container_memory_usage_bytes{a="b"} 1\n');
  assert.equal(agent.names(), SHARED);
});

test.run();
