// A host that reboots, crashes and installs packages in a simulated world. It runs an agent and a Redis, and its files are in a directory.
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import { createMemoryProbe } from '../../scenarios/engine/world/memory-probes.ts';
import type { World } from '../../scenarios/engine/world/world.ts';
import { announceChanges } from '../../src/actors/agent/watch/changes/announce-changes.ts';
import { lockNameOf } from '../../src/actors/agent/watch/changes/find-packages.ts';
import { startCheckRunner } from '../../src/actors/agent/watch/checks/runner.ts';
import { counterFileAt } from '../../src/actors/agent/watch/host/counter-file.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { AgentId, HostId } from '../../src/core/base/ids.ts';
import { limits } from '../../src/core/base/limits.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createClockView } from '../../src/streams/time/clock-view.ts';
import { answerOf, startAgent } from './scenes.ts';
import { tempDirectory } from './temp.ts';

const LOCK = '/var/lib/dpkg/lock-frontend';
const FAILING = { site: 'shop.example', 'site.problem': 'failing' };
const SERIES = [
  { metric: 'redis_up', labels: { job: 'redis', port: '6379' }, unit: '', kind: 'gauge' as const },
  { metric: 'up', labels: { job: 'redis', port: '6379' }, unit: '', kind: 'gauge' as const },
  { metric: 'site.problem', labels: FAILING, unit: '', kind: 'gauge' as const },
  { metric: 'site.problem.calm', labels: FAILING, unit: 's', kind: 'gauge' as const },
];
export const PLANNED_METRICS = SERIES.map(({ metric }) => metric);

const lockLineOf = (path: string): string =>
  `1: POSIX ADVISORY WRITE 9${lockNameOf(path).replace(/^:/, ' 00:01:')}0 EOF\n`;
const shownOf = ({ isShuttingDown = false, hasBooted = false }): string =>
  `Id=shutdown.target\nJob=${isShuttingDown ? '17' : ''}\nSystemState=${hasBooted ? 'running' : 'starting'}\n`;

/** @param answers is given if the agent runs checks. */
export function createPlannedHost(cluster: World, name: string, answers?: () => boolean) {
  const root = tempDirectory('planned');
  /** `siteFailedMs` is the time of the last failed request to its site, if no good one has followed. */
  const state = { serves: true, isShuttingDown: false, hasBooted: false, siteFailedMs: 0 };
  let starts = 0;
  let killed = 0;

  function write(path: string, text = ''): void {
    const seconds = cluster.clock.now() / 1_000;
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
    for (const changed of [root + path, dirname(root + path)]) utimesSync(changed, seconds, seconds);
  }

  function start() {
    const clock = createClockView(cluster.clock);
    const clients = cluster.clientsOf({ name, clock });
    const ports = { hostId: name as HostId, clock, clients, brokers: cluster.addresses, broker: () => null };
    function collect(timestamp: number) {
      const site = state.siteFailedMs === 0 ? [0, 0] : [1, Math.max(0, timestamp - state.siteFailedMs) / 1_000];
      return { timestamp, series: SERIES, values: Float64Array.of(+state.serves, 1, ...site) };
    }
    const { agent } = startAgent(cluster, name, ++starts, 5_000, { clock, clients, collector: { collect } });
    const warn = () => {};
    const runner =
      answers &&
      startCheckRunner({
        ...ports,
        agentId: `${name}-${starts}` as AgentId,
        labels: {},
        warn,
        random: createRandom(name),
        queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
        probe: createMemoryProbe(clock, () => ({
          answers: answers() ? 'yes' : 'refusal',
          status: 200,
          body: '',
          certificateEndMs: 0,
        })),
      });
    const announcer = announceChanges({
      ...ports,
      root,
      file: counterFileAt(`${root}/announced`),
      // The signal that stops the agent kills its first question, too.
      systemctl: async (args) => (args.includes('shutdown.target') && killed-- > 0 ? null : shownOf(state)),
    });
    function end(): void {
      agent.stop();
      runner?.stop();
      clock.revoke();
    }
    return { announcer, end };
  }

  function boot() {
    state.isShuttingDown = false;
    write('/proc/sys/kernel/random/boot_id', `boot-${starts}`);
    write('/proc/uptime', '2.0 1.0');
    return start();
  }

  async function stopAgent(): Promise<void> {
    killed = 1;
    await answerOf(cluster, 'the agent leaves', process.announcer.leave());
    process.end();
  }

  /** The first unit stops. */
  function beginShutdown(): void {
    state.isShuttingDown = true;
    state.serves = false;
    write('/run/systemd/units/changed');
  }

  write(LOCK);
  write('/run/systemd/system/unit');
  let process = boot();
  return {
    state,
    stopAgent,
    beginShutdown,
    isChangeUnheard: () => process.announcer.isChangeUnheard(),
    async shutDown(): Promise<void> {
      beginShutdown();
      await stopAgent();
    },
    crash(): void {
      state.serves = false;
      process.end();
    },
    /** Its service does not run yet. */
    boot(): void {
      process = boot();
    },
    changePackage: (database = '/var/lib/dpkg/status') => write(database),
    startUnit: () => write('/run/systemd/units/changed'),
    lockPackages: () => write('/proc/locks', lockLineOf(root + LOCK)),
  };
}
