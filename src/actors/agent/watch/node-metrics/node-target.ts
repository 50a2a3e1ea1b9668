// Gives the page of --node-metrics to the scraper, and keeps it from doubling a real node_exporter or cAdvisor of this host.
//
// The agent's other pages tell whether they describe this host. While one does, the agent leaves out its own series of that exporter. Such a
// page also gets the line `vedette_agent_info`, so that brokers do not list its `instance` as a second host (shard/hosts/host-kind.ts).
import { cached } from '../../../../core/base/cached.ts';
import { BOOT_SLACK_SECONDS } from '../../../../core/data/host-figures/derived.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { sameLabels } from '../../../../core/data/model/names.ts';
import { readWord } from '../host/files.ts';
import type { ScrapedTarget } from '../scrape/running-target.ts';
import type { NodeMetrics } from '../scrape/scraper.ts';
import { agentInfoOf, type Exporter, type NodePage } from './node-page.ts';
import { bootIdOf, bootSecondsOf } from './system.ts';

/** The lines that tell whose page it is. They are much shorter than `LINE_MAX`. */
const TELLING = /^(?:node_boot_time_seconds|node_uname_info|machine_cpu_cores|vedette_agent_info)[ {].*\n/gm;
const LINE_MAX = 2_000;

/** Returns the exporters of this host that the lines are from. A port on loopback may be a tunnel, and many hosts boot in the same second. */
function exportersIn(lines: string, isLoopback: boolean, root: string): Exporter[] {
  const hasBoot =
    Math.abs(Number(/^node_boot_time_seconds (\S+)/m.exec(lines)?.[1]) - bootSecondsOf(root)) <= BOOT_SLACK_SECONDS;
  const hasName = lines.includes(`nodename="${readWord(`${root}/proc/sys/kernel/hostname`)}"`);
  const bootId = /^machine_cpu_cores.*?boot_id="([^"]+)"/m.exec(lines)?.[1];
  const isCadvisor = bootId === undefined ? isLoopback && /^machine_cpu_cores/m.test(lines) : bootId === bootIdOf(root);
  const found: Exporter[] = [];
  if (hasBoot && (isLoopback || hasName)) found.push('node_exporter');
  if (isCadvisor) found.push('cadvisor');
  return found;
}

/** @param page is missing if the agent serves it instead. */
export function nodeMetricsOf(hostId: HostId, root: string, page: NodePage | undefined): NodeMetrics {
  /** The exporters of this host that each target's last page was from. */
  const twins = new Map<string, readonly Exporter[]>();
  const watched = new WeakMap<ScrapedTarget, ScrapedTarget>();

  const watch = (target: ScrapedTarget): ScrapedTarget => ({
    ...target,
    async *read(...request) {
      let lines = '';
      let rest = '';
      let exporters: readonly Exporter[] = [];
      try {
        for await (const piece of target.read(...request)) {
          const text = rest + piece;
          if (lines.length < LINE_MAX * 4) lines += text.match(TELLING)?.join('') ?? '';
          rest = text.slice(text.lastIndexOf('\n') + 1).slice(0, LINE_MAX);
          yield piece;
        }
        if (lines !== '') exporters = exportersIn(lines, target.isLoopback, root);
      } finally {
        if (exporters.length > 0) twins.set(target.key, exporters);
        else twins.delete(target.key);
      }
      if (exporters.includes('node_exporter') && !lines.includes('vedette_agent_info'))
        yield `\n${agentInfoOf(hostId)}`;
    },
  });

  const leavesOut = (exporter: Exporter) => [...twins.values()].some((exporters) => exporters.includes(exporter));
  const read: NodeMetrics['read'] =
    page &&
    async function* (pace) {
      yield await page(pace, leavesOut);
    };
  return {
    read,
    beside(targets) {
      const keys = new Set(targets.map(({ key }) => key));
      for (const key of twins.keys()) if (!keys.has(key)) twins.delete(key);
      return targets.map((target) => {
        if (target.read !== read) return cached(watched, target, () => watch(target));
        // Two targets with the same labels would write the same `up`.
        return {
          ...target,
          isBare: targets.some((other) => other !== target && sameLabels(other.labels, target.labels)),
        };
      });
    },
  };
}
