// --prefer-exporter: finds out whether the agent scrapes a node_exporter of its own machine. An agent in a container sees less than that one.
//
// Containers have their own names, and clones boot in the same second. So the kernel's count of new processes must agree, too.
import { remembered } from '../../../../core/base/cached.ts';
import { AGENT_INFO, BOOT_SLACK_SECONDS } from '../../../../core/data/host-figures/derived.ts';
import { holdsData } from '../../../../core/data/host-figures/devices.ts';
import { parseStat } from '../../../../core/data/linux/linux-proc.ts';
import { readText } from '../host/files.ts';
import { keeps } from '../scrape/keeps.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import type { NodeMetrics } from '../scrape/scraper.ts';

export type HasExporter = (part: 'cpu and memory' | 'disk space') => boolean;

const SPACE = ['avail_bytes', 'size_bytes', 'files', 'files_free'].map((name) => `node_filesystem_${name}`);
const MOUNT = /^node_filesystem_avail_bytes\{.{0,500}fstype="([^"]*)",mountpoint="([^"]*)"/gm;
const FIGURES = ['node_cpu_seconds_total', 'node_memory_MemTotal_bytes'];
const NEEDED = ['node_boot_time_seconds', 'node_forks_total', ...FIGURES];
const TELLING = new RegExp(`^(${NEEDED.join('|')}|${AGENT_INFO})[ {](.*)\\n`, 'gm');
const LINE_MAX = 2_000;

/** An exporter in a container may see no disk. */
const showsDisk = (text: string): boolean =>
  [...text.matchAll(MOUNT)].some(([, type = '', mountpoint = '']) => type !== 'tmpfs' && holdsData(mountpoint, type));

export function preferExporter(
  hostId: string,
  root = '',
): { readonly nodeMetrics: NodeMetrics; readonly hasExporter: HasExporter } {
  const found = new Map<string, { readonly hasDisk: boolean }>();
  const readStat = () => parseStat(readText(`${root}/proc/stat`));
  const watch = remembered(
    (target: ScrapedTarget): ScrapedTarget => ({
      ...target,
      async *read(...request) {
        const values = new Map<string, number>();
        const before = readStat();
        let rest = '';
        let isOwn = false;
        let hasDisk = false;
        try {
          for await (const piece of target.read(...request)) {
            const text = rest + piece;
            for (const [, name = '', value] of text.matchAll(TELLING)) values.set(name, Number(value));
            hasDisk ||= showsDisk(text);
            rest = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_MAX);
            yield piece;
          }
          // Brokers derive no figures from a page that names an agent.
          if (before === null || values.has(AGENT_INFO) || values.size < NEEDED.length) return;
          const [boot = 0, forks = 0] = NEEDED.map((name) => values.get(name));
          const isBetween = before.processesCreated <= forks && forks <= (readStat() ?? before).processesCreated;
          isOwn = isBetween && keeps(target, FIGURES) && Math.abs(boot - before.bootSeconds) <= BOOT_SLACK_SECONDS;
        } finally {
          if (isOwn) found.set(target.key, { hasDisk: hasDisk && keeps(target, SPACE) });
          else found.delete(target.key);
        }
      },
    }),
  );
  function beside(targets: readonly ScrapedTarget[]): ScrapedTarget[] {
    for (const key of found.keys()) if (!targets.some((target) => target.key === key)) found.delete(key);
    // Brokers derive no figures for the agent's own host.
    return targets.map((target) => (target.labels['instance'] === hostId ? target : watch(target)));
  }
  const hasExporter: HasExporter = (part) =>
    [...found.values()].some(({ hasDisk }) => hasDisk || part !== 'disk space');
  return { nodeMetrics: { read: undefined, beside }, hasExporter };
}
