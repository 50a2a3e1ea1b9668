// A host in a simulated world whose agent scrapes one service.
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import type { World } from '../../scenarios/engine/world/world.ts';
import { type ScraperPorts, startScraper } from '../../src/actors/agent/watch/scrape/scraper.ts';
import { withTargetSync } from '../../src/actors/agent/watch/scrape/target-sync.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { AgentId, HostId } from '../../src/core/base/ids.ts';
import { limits } from '../../src/core/base/limits.ts';
import { createRandom } from '../../src/streams/random.ts';
import { answerOf, startAgent } from './scenes.ts';

/** A host whose agent can be started several times, with the same disk. */
export function hostOf(cluster: World, page: string) {
  const { clock } = cluster;
  const disk = createMemoryDisk(clock);
  const warnings: string[] = [];
  const warn = (message: string) => void warnings.push(message);
  const service = { page };
  const identity = { hostId: 'web-1' as HostId, agentId: 'agent-web-1-1' as AgentId };
  const start = (more: Partial<ScraperPorts> = {}) =>
    startAgent(cluster, 'web-1', 1, 1_000, {
      warn,
      startScraper: (broker) =>
        withTargetSync(
          { ...identity, clock, warn, broker, clients: cluster.client, brokers: cluster.addresses, group: '' },
          () =>
            startScraper({
              clock,
              warn,
              broker,
              clients: cluster.client,
              random: createRandom('scraper'),
              ...identity,
              intervalMs: 5_000,
              targets: [{ job: 'shop', url: 'http://me:secret@shop/metrics' }],
              async *fetchPage() {
                if (service.page === '') throw new Error('connection refused');
                yield await Promise.resolve(service.page);
              },
              queue: openQueue({ disk, directory: '/scrapes', clock, crc32c, warn, limits: limits.agent }),
              ...more,
            }),
        ),
    }).agent;
  const failingWith = (error: Error): Partial<ScraperPorts> => ({
    clients: (address) => ({ ...cluster.client(address), write: () => Promise.reject(error) }),
  });
  return { start, failingWith, service, warnings };
}

export async function valuesOf(cluster: World, query: string): Promise<string[]> {
  const path = `/prometheus/api/v1/query?query=${encodeURIComponent(query)}`;
  const { body } = await answerOf(cluster, query, cluster.fetchJson(`http-${cluster.ids[0]}:1`, path));
  const json: unknown = body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(body)) : body;
  return (json as { data: { result: { value: [number, string] }[] } }).data.result.map(({ value }) => value[1]);
}
