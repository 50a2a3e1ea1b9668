// The flags about node_exporter. Their code is loaded only with one of them.
import { resolve } from 'node:path';
import type { NodePagePorts } from '../../../actors/agent/watch/node-metrics/node-page.ts';
import type { HasExporter } from '../../../actors/agent/watch/node-metrics/prefer-exporter.ts';
import { createProblemLog } from '../../../streams/problem-log.ts';
import type { NodeMetrics } from '../../../actors/agent/watch/scrape/scraper.ts';
import type { Watcher } from '../../../actors/agent/watch/watcher.ts';
import { isolatedReads } from '../../../actors/base/stores/disk/isolated-reads.ts';
import { nativeKernelClock } from '../../../actors/base/stores/native-functions.ts';
import { parseAddress } from '../../../core/base/text/units.ts';
import { createPace } from '../../../streams/run-work.ts';
import type { Flags, Values } from '../../common/flags.ts';
import { programVersion } from '../../common/process/process.ts';
import { checkAddress } from './reporter.ts';

export const nodeMetricsFlags: Flags = {
  'node-metrics': { help: "also report node_exporter's series, and the common ones of cAdvisor, with job=node" },
  'node-metrics-listen': {
    value: 'HOST:PORT',
    help: 'serve those series and those of --textfile at /metrics instead, for an existing prometheus.yml; such as 127.0.0.1:9100',
  },
  'prefer-exporter': {
    help: 'without --node-metrics and --node-metrics-listen: leave CPU, memory and disk space to a scraped node_exporter of this machine',
  },
};

type Ports = Pick<NodePagePorts, 'hostId' | 'clock' | 'warn'> & Partial<Pick<NodePagePorts, 'root' | 'listContainers'>>;

interface Started {
  readonly nodeMetrics: NodeMetrics;
  /** It adds nothing to the rows, but stops with the agent. */
  readonly server: Watcher | null;
  readonly hasExporter?: HasExporter;
}

/** Returns null without these flags. @throws VedetteError if the address is wrong. */
export async function nodeMetricsFrom(
  values: Values,
): Promise<{ readonly isScraped: boolean; start(ports: Ports): Started } | null> {
  const text = values.optional('node-metrics-listen');
  const address = text === undefined ? null : parseAddress(text, 'node-metrics-listen');
  if (address !== null) checkAddress(values, 'node-metrics-listen', address);
  else if (!values.switch('node-metrics')) {
    if (!values.switch('prefer-exporter')) return null;
    const { preferExporter } = await import('../../../actors/agent/watch/node-metrics/prefer-exporter.ts');
    return { isScraped: false, start: ({ hostId, root }) => ({ ...preferExporter(hostId, root), server: null }) };
  }
  const { createNodePage } = await import('../../../actors/agent/watch/node-metrics/node-page.ts');
  const { nodeMetricsOf } = await import('../../../actors/agent/watch/node-metrics/node-target.ts');
  const { servePage } = await import('../../../actors/transports/http/serve-page.ts');
  const { strictLines, textfilePage } = await import('../../../actors/agent/watch/scrape/textfiles.ts');
  const textfile = values.optional('textfile');
  function start({ root = '', listContainers = async () => [], ...ports }: Ports): Started {
    const { hostId, clock } = ports;
    const page = createNodePage({
      ...ports,
      root,
      listContainers,
      version: programVersion(),
      reads: isolatedReads(),
      kernelClock: nativeKernelClock,
      hasTextfiles: textfile !== undefined,
    });
    if (address === null) return { nodeMetrics: nodeMetricsOf(hostId, root, page), server: null };
    const files = textfile === undefined ? null : textfilePage(resolve(textfile), createProblemLog(textfile, ports));
    async function read(): Promise<string> {
      const pace = createPace(clock);
      let text = await page(pace);
      for await (const piece of files?.(pace) ?? []) text += strictLines(piece);
      return text;
    }
    const { stop } = servePage({ address, read, clock, report: createProblemLog('--node-metrics-listen', ports) });
    return { nodeMetrics: nodeMetricsOf(hostId, root, undefined), server: { addTo() {}, stop } };
  }
  return { isScraped: address === null, start };
}
