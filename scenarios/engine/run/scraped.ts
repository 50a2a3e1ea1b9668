// The targets that the agents of a scenario share. Agents run in this process on either stage, so the targets are always in memory.
import type { ConfigPorts } from '../../../src/actors/agent/watch/scrape/config-ports.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import { type ScraperPorts, startScraper } from '../../../src/actors/agent/watch/scrape/scraper.ts';
import { type TargetSyncPorts, withTargetSync } from '../../../src/actors/agent/watch/scrape/target-sync.ts';
import type { Workload } from '../format/workload.ts';

type AgentPorts = Omit<ScraperPorts, 'targets' | 'fetchPage' | 'intervalMs'> & Omit<TargetSyncPorts, 'group'>;

export const instancesOf = (count: number): string[] =>
  Array.from({ length: count }, (_, at) => `target-${at + 1}:9100`);

/** Starts the scraper of an agent with `--scrape-config` and `--scrape-group`. @param fetchPage gives the page of any target. */
export function startGroupScraper(
  ports: AgentPorts,
  { scraped, everyMs }: Pick<Workload, 'scraped' | 'everyMs'>,
  fetchPage: ScraperPorts['fetchPage'],
) {
  const job = { job_name: 'shared', static_configs: [{ targets: instancesOf(scraped) }] };
  const text = JSON.stringify({ global: { scrape_interval: `${everyMs}ms` }, scrape_configs: [job] });
  const config: ConfigPorts = {
    ...{ clock: ports.clock, warn: ports.warn, say() {}, path: '/prometheus.yml', version: 3, environment: {} },
    ...{ files: { read: async () => text, list: async () => [] }, resolveDns: async () => [], fetchPage },
  };
  return withTargetSync({ ...ports, group: 'scenario' }, (sharing) =>
    startScraper({
      ...{ ...ports, ...sharing, targets: [], intervalMs: everyMs, fetchPage },
      watchConfig: (changed) => watchConfig(config, changed),
    }),
  );
}
