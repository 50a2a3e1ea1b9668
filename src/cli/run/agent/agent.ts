// Assembles an agent from its flags.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { announceChanges } from '../../../actors/agent/watch/changes/announce-changes.ts';
import { hostFacts, readMachineId } from '../../../actors/agent/watch/host/system.ts';
import { type CounterFile, counterFileAt } from '../../../actors/agent/watch/host/counter-file.ts';
import { findCadvisor } from '../../../actors/agent/watch/node-metrics/find-cadvisor.ts';
import { createProcCollector, type ProcCollectorPorts } from '../../../actors/agent/proc-collector.ts';
import { keepOwnName } from '../../../actors/agent/own-name.ts';
import { openSchemaTable } from '../../../actors/agent/schema-table.ts';
import { type AgentServices, createAgent } from '../../../actors/agent/agent.ts';
import type { Collector } from '../../../actors/agent/collector.ts';
import { crashesInJournal } from '../../../actors/agent/watch/units/crashes.ts';
import type { Watcher } from '../../../actors/agent/watch/watcher.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { hasRecords } from '../../../actors/base/stores/queue/queue-files.ts';
import { createQuickJournalctl } from '../../../actors/transports/host/journalctl.ts';
import { isClockSynchronized } from '../../../actors/transports/host/systemd.ts';
import { parseHostName } from '../../../core/base/ids.ts';
import { warnOfBrokenAddon } from '../../common/process/check-addon.ts';
import { startContainers, withContainers } from './containers.ts';
import { type Command, isOn, type Values } from '../../common/flags.ts';
import { httpOptionsOf } from '../../common/http-flags.ts';
import { changesOf } from './host-changes.ts';
import { ownNodeOf } from './kubernetes-node.ts';
import { logsOf } from './logs.ts';
import { nodeMetricsFrom } from './node-metrics.ts';
import { keepOwnList } from './own-list.ts';
import { ownPagesOf } from './own-pages.ts';
import { scrapeConfigOf, scrapeGroupOf } from './scrape-config.ts';
import { servicesOf } from './services.ts';
import { runReporter } from './reporter.ts';
import { keepHeapSmall } from './small-heap.ts';
import { withWatched } from './watch.ts';
import { isInstalledAs } from '../../install/paths.ts';
import { SUMMARIES } from '../../summaries.ts';
import { platform } from '../../../actors/base/stores/platform.ts';
import { createNodeCollector } from '../../../actors/agent/node-collector.ts';
import { availableMemory } from '../../../actors/transports/host/available-memory.ts';
import {
  agentFlags,
  hostPorts,
  intervalOf,
  labelsOf,
  reportsPrograms,
  scrapeIntervalOf,
  scrapeTargets,
  TEXTFILE_JOB,
  textfileOf,
} from './flags.ts';
import { loadScraping, loadWanted } from './optional-parts.ts';
import { lastUseOf, openQueues } from './queues.ts';

export const agentCommand: Command = {
  name: 'agent',
  summary: SUMMARIES.agent,
  flags: agentFlags,
  async run(values) {
    warnOfBrokenAddon();
    return runAgent(withWatched(values));
  },
};

async function runAgent(values: Values): Promise<number> {
  const hostId = parseHostName(values.text('host-id'), 'host-id');
  const intervalMs = intervalOf(values);
  const allLabels = labelsOf(values);
  const hasPrograms = reportsPrograms(values);
  const host = hostPorts(values);
  const hasContainers = isOn(values, 'containers');
  const startChanges = changesOf(values);
  const [targets, options] = [scrapeTargets(values), httpOptionsOf(values, 'scrape')];
  const textfile = textfileOf(values, targets);
  const pages = await ownPagesOf(values, targets);
  const scrapeMs = scrapeIntervalOf(values);
  const [group, watchConfig] = [scrapeGroupOf(values), await scrapeConfigOf(values)];
  const watchNode = await ownNodeOf(values);
  const services = await servicesOf(values);
  const node = await nodeMetricsFrom(values);
  const disk = createNodeDisk();
  const directory = values.text('data');
  const scrapes = `${directory}/scrapes`;
  // Loaded on demand, because most agents scrape nothing. The scrapes of an earlier run are sent even without --scrape.
  const hasOwnPages = services.isReading || node?.isScraped || textfile !== undefined || pages.needScraper;
  const isScraping = hasOwnPages || targets.length > 0 || watchConfig !== null || hasRecords(disk, scrapes);
  const { scraping: loaded, checks, journal, tls, counting } = await loadWanted(values, isScraping);
  const startLogs = await logsOf(values);
  const named = { hostId, newKey: randomUUID, lastUsedMs: lastUseOf(directory), machineId: readMachineId(host.root) };
  return runReporter(`agent ${hostId}`, values, (ports) => {
    const { clock, warn } = ports;
    // With many targets, the heap is large and V8 collects it by itself. A forced collection would pause the agent for seconds.
    if (watchConfig === null) keepHeapSmall(clock);
    const { queueIn, schemaDisk, queue, mayWrite, runtimeDirectory } = openQueues(disk, directory, ports);
    const fileOf = (name: string): CounterFile => counterFileAt(`${directory}/${name}`, { mayWrite, runtimeDirectory });
    const journalLog = journal?.containerLog;
    const containers = hasContainers ? startContainers({ ...ports, root: host.root, fileOf, journalLog }) : null;
    const logs = startLogs?.({ clock, warn, containerLogs: containers?.logs });
    const naming = containers && { listContainers: containers.listContainers };
    const counts = counting?.startLogCounts(values, { clock, warn, ...naming }, fileOf);
    const announcer = announceChanges({ ...ports, ...host, hostId, file: fileOf('announced') });
    const { isChangeUnheard } = announcer;
    const servers = services.start({ ...ports, hostId, intervalMs: scrapeMs, isChangeUnheard, ...naming });
    const found = servers && withContainers(servers, containers, { clock, root: host.root, values });
    const { server, hasExporter, ...ofNode } = node?.start({ hostId, clock, warn, ...host, ...naming }) ?? {};
    const { nodeMetrics, hasCadvisor } = findCadvisor({ ...ofNode, hostId, clock, file: fileOf('cadvisor') });
    const watchers = [containers, server, logs?.counter, counts?.watchers].flatMap<Watcher>((one) => one ?? []);
    const failingThings = () => watchers.flatMap((one) => one.failingThings?.() ?? []);
    const collector = createCollector(directory, {
      clock,
      warn,
      ...naming,
      ...host,
      hostNames: [values.text('host-id'), hostname()],
      isClockSynchronized,
      watchers,
      findCrashes: counts?.findCrashes ?? crashesInJournal(createQuickJournalctl()),
      hasPrograms,
      hasExporter,
      hasCadvisor,
      ...filesOfCollector(fileOf),
      noteBackend: counts?.noteBackend,
      ...(tls && { tlsClient: tls.tlsClient, certificatesFile: fileOf('certificates') }),
      counterFile: counterFileAt(`${directory}/counters`, { mayWrite, warn, runtimeDirectory }),
    });
    const listed = listedServices(values, clock, found && alsoListing(found, [counts, collector]));
    return createAgent({
      ...ports,
      hostId,
      labels: allLabels,
      ...(watchNode && { changingLabels: watchNode(ports) }),
      intervalMs,
      ...(listed && { services: listed }),
      ...hostFacts(clock, host.root),
      collector,
      startScraper: (broker) =>
        pages.scraper(clock, loaded, loadScraping, (scraping) =>
          scraping.start(options, {
            ...{ ...ports, hostId, broker, group, targets, found, nodeMetrics },
            ...(textfile !== undefined && { textfiles: { job: TEXTFILE_JOB, directory: resolve(textfile) } }),
            ...pages.portsOfScraper({ clock, warn, directory, mayWrite }),
            intervalMs: scrapeMs,
            queue: queueIn(scrapes, (message) => warn(`scrapes: ${message}`)),
            ...(watchConfig && { watchConfig: (changed) => watchConfig(ports, changed) }),
          }),
        ),
      ...(checks && {
        startChecks: (broker) =>
          checks.startCheckRunner({
            ...{ ...ports, hostId, broker, labels: allLabels, probe: checks.probe },
            pacesFile: fileOf('check-paces'),
            queue: queueIn(`${directory}/checks`, (message) => warn(`checks: ${message}`)),
          }),
      }),
      ...(journal && { startLastWords: (broker) => journal.start({ ...ports, hostId, broker, failingThings }) }),
      startChanges: (broker) => startChanges({ ...ports, ...host, ...naming, ...counts, hostId, broker }, mayWrite),
      startOwnName: (broker) => keepOwnName({ ...ports, ...named, broker, file: fileOf('name') }),
      announcer,
      searchLogs: logs?.search,
      queue,
      schemas: openSchemaTable(schemaDisk, directory, warn),
    });
  });
}

const listedServices = (
  values: Values,
  clock: Parameters<typeof keepOwnList>[1],
  all: Parameters<typeof keepOwnList>[2],
) => (isInstalledAs('agent', values) ? keepOwnList(values.text('data'), clock, all) : all);

const filesOfCollector = (fileOf: (name: string) => CounterFile) => ({
  unitsFile: fileOf('unit-problems'),
  listenersFile: fileOf('listeners'),
});

/** Adds what these parts cannot watch to the list of services. */
const alsoListing = <Services extends AgentServices>(
  services: Services,
  parts: readonly (Pick<Collector, 'unwatched'> | undefined)[],
) => ({
  ...services,
  list: () => services.list()?.concat(parts.flatMap((part) => part?.unwatched?.() ?? [])) ?? null,
});

const createCollector = (directory: string, ports: ProcCollectorPorts) =>
  platform.isLinux ? createProcCollector(ports) : createNodeCollector({ ...ports, directory, availableMemory });
