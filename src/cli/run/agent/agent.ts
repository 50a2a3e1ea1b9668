import { readdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, resolve } from 'node:path';
import { announceChanges } from '../../../actors/agent/watch/changes/announce-changes.ts';
import { hostFacts } from '../../../actors/agent/watch/host/system.ts';
import { type CounterFile, counterFileAt } from '../../../actors/agent/watch/host/counter-file.ts';
import { checkHostRoot } from '../../../actors/agent/watch/host/host-root.ts';
import type { LastWordsPorts } from '../../../actors/agent/watch/last-words.ts';
import { createProcCollector, type ProcCollectorPorts } from '../../../actors/agent/proc-collector.ts';
import { openSchemaTable } from '../../../actors/agent/schema-table.ts';
import type { ScraperPorts } from '../../../actors/agent/watch/scrape/scraper.ts';
import { createAgent } from '../../../actors/agent/agent.ts';
import type { Watcher } from '../../../actors/agent/watch/watcher.ts';
import { isSystemError, isUnwritable, type Disk } from '../../../actors/base/stores/disk/disk.ts';
import { crc32c } from '../../../actors/base/stores/native-functions.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { hasRecords } from '../../../actors/base/stores/queue/queue-files.ts';
import { withTails } from '../../../actors/base/stores/queue/queue-tails.ts';
import { openQueue } from '../../../actors/base/stores/queue/queue.ts';
import { createWaitingDisk } from '../../../actors/base/stores/disk/waiting-disk.ts';
import { listSockets } from '../../../actors/transports/host/list-sockets.ts';
import { isClockSynchronized, systemctl } from '../../../actors/transports/host/systemd.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import { checkHostLabels } from '../../../core/data/model/frame-check.ts';
import { parseHostName } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { splitSelectors } from '../../../core/data/model/names.ts';
import { parseDuration } from '../../../core/base/text/units.ts';
import { hasUnescapedLogin } from '../../../core/base/net/url-login.ts';
import { containersFlag, startContainers, withContainers } from './containers.ts';
import { type Command, type Flag, isOn, type Values } from '../../common/flags.ts';
import { httpOptionsOf, scrapeHttpFlags } from '../../common/http-flags.ts';
import { annotateFlag, changesOf } from './host-changes.ts';
import { hostLabels } from './host-labels.ts';
import { kubernetesNodeFlag, ownNodeOf } from './kubernetes-node.ts';
import { logFlags, logsOf } from './logs.ts';
import { nodeMetricsFlags, nodeMetricsFrom } from './node-metrics.ts';
import { keepOwnList } from './own-list.ts';
import { ownPagesFlags, ownPagesOf } from './own-pages.ts';
import { scrapeConfigFlags, scrapeConfigOf, scrapeGroupOf } from './scrape-config.ts';
import { serviceFlags, servicesFlag, servicesOf } from './services.ts';
import { reporterFlags, runReporter } from './reporter.ts';
import { fail, reloadOnHangUp } from '../../common/process/process.ts';
import { protectData } from '../../common/process/protect-data.ts';
import { keepHeapSmall } from './small-heap.ts';
import { watchFlag, withWatched } from './watch.ts';
import { isInstalledAs } from '../../install/paths.ts';
import { SUMMARIES } from '../../summaries.ts';
import { checkLinux, platform } from '../../../actors/base/stores/platform.ts';
import { createNodeCollector } from '../../../actors/agent/node-collector.ts';
import { availableMemory } from '../../../actors/transports/host/available-memory.ts';

export const scrapeFlag: Flag = {
  value: 'NAME=URL',
  repeats: true,
  help: 'add the Prometheus metrics of a service on this host, such as db=http://127.0.0.1:9187/metrics',
};

export const programsFlag: Flag = {
  value: 'on|off',
  default: 'on',
  help: 'report the busiest programs by name, and the disk I/O of units and containers',
};

export const connectionsFlag: Flag = {
  takesOff: true,
  help: 'report which programs talk to which addresses, and which of them wait; alerts then name the likely cause; also takes "off"',
};

export const journalFlag: Flag = {
  help: 'add the last log lines to the alerts about units, containers and OOM kills, and count the errors of units; only admins and operators see the lines',
};

export const agentCommand: Command = {
  name: 'agent',
  summary: SUMMARIES.agent,
  flags: {
    ...reporterFlags,
    'host-id': {
      value: 'ID',
      default: hostname() || 'localhost',
      defaultText: 'the output of `hostname`',
      help: "this host's name",
    },
    label: {
      value: 'NAME=VALUE',
      repeats: true,
      help: 'host label for grouping and filtering, such as region=eu; can be repeated',
    },
    interval: { value: 'DURATION', default: '1s', help: 'sampling interval' },
    watch: watchFlag,
    programs: programsFlag,
    containers: containersFlag,
    annotate: annotateFlag,
    connections: connectionsFlag,
    certificates: { takesOff: true, help: 'tell when a certificate that this host serves expires; also takes "off"' },
    'count-logs': {
      takesOff: true,
      help: 'tell when the logs show failing or slow requests, or a new kind of failure; sends only counts; also takes "off"',
    },
    'host-root': { value: 'DIR', help: 'in a container: measure the host, whose / is mounted at this directory' },
    'kubernetes-node': kubernetesNodeFlag,
    ...serviceFlags,
    services: { ...servicesFlag, defaultHelp: 'auto with --watch all, as in a new installation; otherwise find' },
    journal: journalFlag,
    ...logFlags,
    scrape: scrapeFlag,
    ...scrapeHttpFlags,
    ...scrapeConfigFlags,
    textfile: { value: 'DIR', help: "add the metrics in the directory's *.prom files, as node_exporter does" },
    ...ownPagesFlags,
    ...nodeMetricsFlags,
    'scrape-interval': {
      value: 'DURATION',
      default: '15s',
      help: 'interval at which these services and files are read',
    },
    'run-checks': { help: "run the cluster's checks of services; then its admins can reach what this host can reach" },
    data: { value: 'DIR', default: './.vedette/agent', help: 'data directory; keeps rows until they are acknowledged' },
  },
  run: async (values) => runAgent(withWatched(values)),
};

const TEXTFILE_JOB = 'textfile';
const LINUX_SWITCHES = ['connections', 'certificates', 'count-logs', 'journal', 'node-metrics'];

async function runAgent(values: Values): Promise<number> {
  const hostId = parseHostName(values.text('host-id'), 'host-id');
  const intervalMs = intervalOf(values);
  const allLabels = labelsOf(values);
  const [hasPrograms, host] = [reportsPrograms(values), hostPorts(values)];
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
  const loaded = isScraping ? await loadScraping() : null;
  const { checks, journal, tls, counting } = await loadWanted(values);
  const startLogs = await logsOf(values);
  return runReporter(`agent ${hostId}`, values, (ports) => {
    const { clock, warn } = ports;
    // With many targets, the heap is large and V8 collects it by itself. A forced collection would pause the agent for seconds.
    if (watchConfig === null) keepHeapSmall(clock);
    const { queueIn, ownDisk, queue, mayWrite, runtimeDirectory } = openQueues(disk, directory, ports);
    const fileOf = (name: string): CounterFile => counterFileAt(`${directory}/${name}`, { mayWrite, runtimeDirectory });
    const containers = hasContainers ? startContainers({ ...ports, root: host.root, fileOf }) : null;
    const logs = startLogs?.({ clock, warn, containerLogs: containers?.logs });
    const naming = containers && { listContainers: containers.listContainers };
    const counts = counting?.startLogCounts(values, { clock, warn, ...naming }, fileOf);
    const announcer = announceChanges({ ...ports, ...host, hostId, file: fileOf('announced') });
    const { isChangeUnheard } = announcer;
    const servers = services.start({ ...ports, hostId, intervalMs: scrapeMs, isChangeUnheard, ...naming });
    const found = servers && withContainers(servers, containers, { clock, root: host.root, values });
    const { nodeMetrics, server, hasExporter } = node?.start({ hostId, clock, warn, ...host, ...naming }) ?? {};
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
      journalctl: journal?.journalctl,
      hasPrograms,
      hasExporter,
      unitsFile: fileOf('unit-problems'),
      listenersFile: fileOf('listeners'),
      noteBackend: counts?.noteBackend,
      ...(tls && { tlsClient: tls.tlsClient, certificatesFile: fileOf('certificates') }),
      counterFile: counterFileAt(`${directory}/counters`, { mayWrite, warn, runtimeDirectory }),
    });
    const all = found && {
      ...found,
      list: () => found.list()?.concat(counts?.unwatched() ?? [], collector.unwatched?.() ?? []) ?? null,
    };
    const listed = isInstalledAs('agent', values) ? keepOwnList(directory, clock, all) : all;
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
      announcer,
      searchLogs: logs?.search,
      queue,
      schemas: openSchemaTable(ownDisk, directory, warn),
    });
  });
}

const createCollector = (directory: string, ports: ProcCollectorPorts) =>
  platform.isLinux ? createProcCollector(ports) : createNodeCollector({ ...ports, directory, availableMemory });

/** Two agents in one directory would remove each other's rows. The lock ends with the process. */
function lockRuntimeDirectory(disk: Disk, warn: (message: string) => void): string | undefined {
  // systemd's own variable will not do: that directory may be shared with other agents, or end with the process.
  const path = process.env['VEDETTE_RUNTIME_DIRECTORY'];
  if (!path) return undefined;
  try {
    disk.lock(`${path}/lock`);
    return path;
  } catch (error) {
    warn(
      `VEDETTE_RUNTIME_DIRECTORY is ${path}, which cannot be used, so all rows go to the disk: ${describeError(error)}`,
    );
    return undefined;
  }
}

/** Makes the data directory, and opens the queue of rows. `queueIn` opens further ones. */
function openQueues(disk: Disk, directory: string, { clock, warn }: Pick<LastWordsPorts, 'clock' | 'warn'>) {
  protectData(directory);
  makeDataDirectory(disk, directory);
  const runtimeDirectory = lockRuntimeDirectory(disk, warn);
  const waitingDisk = () => createWaitingDisk({ disk, clock, warn, failed: fail, waitsFor: isSystemError });
  const queueIn = (path: string, warnOf = warn, on = waitingDisk()) =>
    openQueue({
      disk: runtimeDirectory ? withTails(on, `${runtimeDirectory}/${basename(path)}`) : on,
      directory: path,
      clock,
      crc32c,
      warn: warnOf,
      limits: limits.agent,
    });
  // The lock of this queue also covers the schemas and the counters.
  const ownDisk = waitingDisk();
  const queue = queueIn(`${directory}/queue`, warn, ownDisk);
  return { queueIn, ownDisk, queue, runtimeDirectory, mayWrite: () => !ownDisk.isWaiting() };
}

/** @throws VedetteError INVALID_ARGUMENT */
function labelsOf(values: Values): Readonly<Record<string, string>> {
  const labels = hostLabels(values.optional('label') ?? '');
  checkHostLabels(labels, '--label');
  return { 'host.name': hostname(), 'os.type': platform.id, 'host.arch': process.arch, ...labels };
}

/** @throws VedetteError INVALID_ARGUMENT */
function intervalOf(values: Values): number {
  const intervalMs = parseDuration(values.text('interval'), 'interval');
  if (intervalMs >= 100 && intervalMs <= 60_000) return intervalMs;
  throw invalidArgument('interval', `--interval must be between 100ms and 60s, not ${values.text('interval')}`);
}

/** @throws VedetteError INVALID_ARGUMENT */
function scrapeIntervalOf(values: Values): number {
  const scrapeMs = parseDuration(values.text('scrape-interval'), 'scrape-interval');
  if (scrapeMs >= 1_000) return scrapeMs;
  throw invalidArgument('scrape-interval', '--scrape-interval must be at least 1s');
}

/** From a container, systemctl would not reach the host's systemd. @throws VedetteError INVALID_ARGUMENT */
function hostPorts(values: Values) {
  for (const flag of LINUX_SWITCHES) if (values.switch(flag)) checkLinux(`--${flag}`);
  const directory = values.optional('host-root');
  const sockets = values.switch('connections') ? listSockets : undefined;
  if (directory === undefined) return { listSockets: sockets, systemctl };
  checkLinux('--host-root');
  return { listSockets: sockets, root: checkHostRoot(directory), isHostRoot: true };
}

/** A wrong --data ends the agent. A disk that is full or read-only does not. */
function makeDataDirectory(disk: Disk, directory: string): void {
  try {
    disk.makeDirectory(directory);
  } catch (error) {
    if (!isUnwritable(error)) throw error;
  }
}

/** Returns the directory that the agent reports itself. @throws VedetteError INVALID_ARGUMENT */
function textfileOf(values: Values, targets: readonly { readonly job: string }[]): string | undefined {
  const textfile = values.optional('textfile');
  if (textfile !== undefined && targets.some(({ job }) => job === TEXTFILE_JOB))
    throw invalidArgument(
      'scrape',
      `--textfile uses the name ${TEXTFILE_JOB}; give the service of --scrape another one`,
    );
  // A running agent waits for the directory, because a script may create it later.
  if (textfile !== undefined && values.switch('check')) checkTextfiles(textfile);
  // As with node_exporter, the page of --node-metrics-listen has the files.
  return values.optional('node-metrics-listen') === undefined ? textfile : undefined;
}

function checkTextfiles(directory: string): void {
  try {
    readdirSync(directory);
  } catch (error) {
    throw invalidArgument('textfile', `--textfile: ${describeError(error)}. Name a directory for *.prom files`);
  }
}

/** @throws VedetteError INVALID_ARGUMENT */
export const reportsPrograms = (values: Values): boolean => isOn(values, 'programs');

/** Loads the parts that most agents do without. */
async function loadWanted(values: Values) {
  const checks = values.switch('run-checks') ? await loadChecks() : null;
  const journal = values.switch('journal') ? await loadJournal() : null;
  const tls = values.switch('certificates') ? await import('../../../actors/transports/served-certificate.ts') : null;
  const counting = values.switch('count-logs') || journal !== null ? await import('./log-counts.ts') : null;
  return { checks, journal, tls, counting };
}

async function loadChecks() {
  const { startCheckRunner } = await import('../../../actors/agent/watch/checks/runner.ts');
  const { createNodeProbe } = await import('../../../actors/transports/probes/node-probe.ts');
  return { startCheckRunner, probe: createNodeProbe() };
}

async function loadJournal() {
  const { startLastWords } = await import('../../../actors/agent/watch/last-words.ts');
  const { createJournalctl, createQuickJournalctl } = await import('../../../actors/transports/host/journalctl.ts');
  return {
    start: (ports: Omit<LastWordsPorts, 'journalctl'>) => startLastWords({ ...ports, journalctl: createJournalctl() }),
    journalctl: createQuickJournalctl(),
  };
}

async function loadScraping() {
  const { startScraper } = await import('../../../actors/agent/watch/scrape/scraper.ts');
  const { fetchPage } = await import('../../../actors/transports/fetch-page.ts');
  const { withTargetSync } = await import('../../../actors/agent/watch/scrape/target-sync.ts');
  type Ports = Parameters<typeof withTargetSync>[0] & Omit<ScraperPorts, 'fetchPage'>;
  return {
    start: (options: ReturnType<typeof httpOptionsOf>, ports: Ports) =>
      withTargetSync(ports, (sharing) => {
        const scraper = startScraper({
          ...ports,
          ...sharing,
          fetchPage: (url, signal) => fetchPage(url, signal, options),
        });
        if (ports.watchConfig !== undefined) reloadOnHangUp(() => scraper.reload());
        return scraper;
      }),
  };
}

/** @throws VedetteError INVALID_ARGUMENT */
export function scrapeTargets(values: Values) {
  const targets = splitSelectors(values.optional('scrape') ?? '').map(scrapeTarget);
  const repeated = targets.find(({ job }, at) => targets.findIndex((other) => other.job === job) < at);
  if (repeated !== undefined)
    throw invalidArgument('scrape', `--scrape has the name ${repeated.job} twice; give each service its own`);
  return targets;
}

function scrapeTarget(text: string): { readonly job: string; readonly url: string } {
  const [, job = '', url = ''] = /^([\w.-]+)=(.*)$/.exec(text) ?? [];
  if (URL.canParse(url) && /^https?:$/.test(new URL(url).protocol) && !hasUnescapedLogin(url)) return { job, url };
  // The text may be a piece of a password, so the message does not quote it.
  const hint =
    job === '' || /^https?:/.test(url)
      ? 'Write a comma in a URL as %2C, / ? # in a password as %2F %3F %23, and @ after the host as %40'
      : 'The URL must begin with http:// or https://';
  throw invalidArgument(
    'scrape',
    `--scrape${job === '' ? '' : ` ${job}`} should be NAME=URL, such as db=http://127.0.0.1:9187/metrics. ${hint}`,
  );
}
