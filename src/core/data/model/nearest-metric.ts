// Suggests a metric for a name that no host reports.
import { nearest } from '../../base/text/did-you-mean.ts';
import type { HostMetric } from './host-metrics.ts';

/** People ask for these by an everyday word. Many other metrics have the same word in their names. */
const USUAL: readonly (readonly [words: RegExp, metric: HostMetric])[] = [
  [/^(?:cpus?|processor)$/, 'system.cpu.utilization'],
  [/^(?:memory|mem|ram)$/, 'system.memory.utilization'],
  [/^(?:swap|paging)$/, 'system.paging.utilization'],
  [/^(?:disks?|space|storage|fs|filesystem)$/, 'system.filesystem.utilization'],
  [/^(?:io|disk[._-]?io)$/, 'system.disk.host.io'],
  [/^(?:network|net|traffic|bandwidth)$/, 'system.network.host.io'],
  [/^load(?:avg|1)?$/, 'system.cpu.load_average.1m'],
  [/^temp(?:erature)?$/, 'hw.temperature'],
];

export function nearestMetric(name: string, known: readonly string[]): string | undefined {
  const word = name.toLowerCase().replace(/^system\.|[._-](?:usage|used|percent|utilization)$/g, '');
  return (
    USUAL.find(([words, metric]) => words.test(word) && known.includes(metric))?.[1] ??
    nearest(name, known) ??
    known.find((other) => other.includes(name))
  );
}
