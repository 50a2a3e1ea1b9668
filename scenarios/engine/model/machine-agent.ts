// A real agent with a directory and a prometheus.yml, on a machine that is made up.
import { type Agent, type AgentPorts, createAgent } from '../../../src/actors/agent/agent.ts';
import type { Collector } from '../../../src/actors/agent/collector.ts';
import { keepOwnName, type OwnNamePorts } from '../../../src/actors/agent/own-name.ts';
import { openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import { watchConfig } from '../../../src/actors/agent/watch/scrape/config-targets.ts';
import { type ScraperPorts, startScraper } from '../../../src/actors/agent/watch/scrape/scraper.ts';
import { withTargetSync } from '../../../src/actors/agent/watch/scrape/target-sync.ts';
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { AgentId, HostId, Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';

export interface MachineAgentPorts
  extends Pick<AgentPorts, 'brokers' | 'clock' | 'random'>,
    Pick<OwnNamePorts, 'file' | 'lastUsedMs' | 'machineId'>,
    Pick<ScraperPorts, 'isNear'>,
    Pick<Collector, 'collect'> {
  readonly hostId: string;
  readonly hostname: string;
  readonly clients: (address: string) => MonitorClient;
  readonly disk: Disk;
  readonly log: (line: string) => void;
  /** The interval of rows and of scrapes. */
  readonly everyMs: Millis;
  /** The `scrape_configs` of its file. */
  readonly jobs: readonly object[];
  /** Throws if the target is down. */
  readonly pageAt: (url: string) => string;
}

export function startMachineAgent(machine: MachineAgentPorts): Agent {
  const { clock, disk, random, log, everyMs, jobs } = machine;
  const newKey = () => `${random.integer(0, 1e9)}`;
  const ports = {
    ...machine,
    hostId: machine.hostId as HostId,
    agentId: `agent-${newKey()}` as AgentId,
    intervalMs: everyMs,
    say: log,
    warn: log,
  };
  const queueIn = (directory: string) => openQueue({ disk, directory, clock, crc32c, warn: log, limits: limits.agent });
  async function* fetchPage(url: string): AsyncIterable<string> {
    yield await Promise.resolve(machine.pageAt(url));
  }
  const text = JSON.stringify({ global: { scrape_interval: `${everyMs}ms` }, scrape_configs: jobs });
  const config = {
    clock,
    warn: log,
    say() {},
    path: '/prometheus.yml',
    version: 3,
    environment: {},
    files: { read: async () => text, list: async () => [] },
    resolveDns: async () => [],
    fetchPage,
  } as const;
  const startScraping = (broker: () => string | null) =>
    withTargetSync({ ...ports, broker, group: '' }, (sharing) =>
      startScraper({
        ...ports,
        ...sharing,
        broker,
        targets: [],
        fetchPage,
        queue: queueIn('/scrapes'),
        watchConfig: (changed) => watchConfig(config, changed),
      }),
    );
  return createAgent({
    ...ports,
    labels: { 'host.name': machine.hostname },
    version: 'simulated',
    inspector: createInspector({ clock }),
    collector: { collect: machine.collect },
    queue: queueIn('/queue'),
    schemas: openSchemaTable(disk, '/agent', log),
    startOwnName: (broker) => keepOwnName({ ...ports, broker, newKey }),
    ...(jobs.length > 0 && { startScraper: startScraping }),
  });
}
