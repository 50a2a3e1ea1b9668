// Hosts with failing disks and units, in the simulated world of any checkout. record-alerts.ts and alerts.test.ts share them.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { AgentId, HostId, Millis } from '../../../src/core/base/ids.ts';

/** What the release recorded. */
export interface FiringState {
  readonly nowMs: Millis;
  /** The id and the state of each active alert. */
  readonly alerts: readonly string[];
  /** The files of the broker by path, in Base64. */
  readonly files: Readonly<Record<string, string>>;
}

export const START_MS: Millis = 1_700_000_000_000;
const MOUNTS = ['/', '/boot', '/data'];

export const importFrom = async <Module>(checkout: string, path: string): Promise<Module> =>
  (await import(pathToFileURL(join(checkout, path)).href)) as Module;

export const listed = (alerts: readonly { readonly id: string; readonly state: string }[]): string[] =>
  alerts.map(({ id, state }) => `${id} ${state}`).sort();

export function filesOn(disk: MemoryDisk, path = '/data'): FiringState['files'] {
  const names = disk.list(path);
  if (names.length > 0) return Object.assign({}, ...names.map((name) => filesOn(disk, `${path}/${name}`)));
  const file = disk.open(path, 'read');
  return { [path]: Buffer.from(file.readSync(0, file.size())).toString('base64') };
}

export function diskWith({ clock }: World, files: FiringState['files']): MemoryDisk {
  const disk = createMemoryDisk(clock);
  for (const [path, bytes] of Object.entries(files)) {
    const file = disk.open(path, 'create');
    file.writeSync(Buffer.from(bytes, 'base64'), 0);
    file.syncSync();
    disk.syncDirectory(path.slice(0, path.lastIndexOf('/')));
  }
  return disk;
}

export const gauge = (metric: string, unit: string, labels = {}): SeriesDefinition => ({
  metric,
  unit,
  labels,
  kind: 'gauge',
});

/** `/` and `/boot` fill up by 10 % an hour. @param dataUsed the utilization of `/data`. */
export function startHost(checkout: string, world: World, host: string, dataUsed = () => 0.1): Promise<void> {
  const series = [
    ...MOUNTS.map((mount) => gauge('system.filesystem.utilization', '1', { 'system.filesystem.mountpoint': mount })),
    gauge('systemd.unit.failed', '{unit}'),
  ];
  function collect(timestamp: Millis) {
    const used = 0.6 + (timestamp - START_MS) / 36_000_000;
    return { timestamp, series, values: Float64Array.of(used, used - 0.05, dataUsed(), 2) };
  }
  return startAgentOf(checkout, world, host, collect);
}

export async function startAgentOf(
  checkout: string,
  world: World,
  host: string,
  collect: (timestamp: Millis) => { timestamp: Millis; series: SeriesDefinition[]; values: Float64Array },
): Promise<void> {
  type Parts = typeof import('../../../src/actors/agent/agent.ts') &
    typeof import('../../../src/actors/agent/schema-table.ts') &
    typeof import('../../../src/actors/base/stores/queue/queue.ts') &
    typeof import('../../../src/core/base/crc32c.ts') &
    typeof import('../../../src/core/base/limits.ts') &
    typeof import('../../../src/streams/charts/inspector.ts') &
    typeof import('../../../src/streams/random.ts') &
    typeof import('../../../scenarios/engine/world/memory-disk.ts');
  const paths = [
    ...[
      'src/actors/agent/agent.ts',
      'src/actors/agent/schema-table.ts',
      'src/actors/base/stores/queue/queue.ts',
      'src/core/base/crc32c.ts',
    ],
    ...[
      'src/core/base/limits.ts',
      'src/streams/charts/inspector.ts',
      'src/streams/random.ts',
      'scenarios/engine/world/memory-disk.ts',
    ],
  ];
  const parts = Object.assign({}, ...(await Promise.all(paths.map((path) => importFrom(checkout, path))))) as Parts;
  const { clock } = world;
  const ignore = () => {};
  const disk = parts.createMemoryDisk(clock);
  parts.createAgent({
    ...{ hostId: host as HostId, agentId: `agent-${host}` as AgentId, labels: {}, version: 'test', intervalMs: 10_000 },
    ...{ brokers: world.addresses, clients: world.client, clock, collector: { collect }, say: ignore, warn: ignore },
    random: parts.createRandom(host),
    inspector: parts.createInspector({ clock }),
    queue: parts.openQueue({
      disk,
      directory: '/queue',
      clock,
      crc32c: parts.crc32c,
      warn: ignore,
      limits: parts.limits.agent,
    }),
    schemas: parts.openSchemaTable(disk, '/agent', ignore),
  });
}
