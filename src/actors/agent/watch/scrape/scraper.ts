// Reads the metrics that services serve for Prometheus, and sends them to the brokers.
//
//   --scrape, --textfile ─┬▶ targets ─▶ a page at each interval ─▶ requests of remote write ─▶ queue on disk ─▶ sender ─▶ broker
//   --scrape-config ──────┤
//   --services auto ──────┘
//
// The scrapes have their own queue, so they cannot push the host's rows out. A page is read in pieces and in turns (streams/run-work.ts), so a
// large one is never in memory as a whole, and the agent samples on time. An agent without services does not load this folder.
import { setMaxListeners } from 'node:events';
import type { Millis } from '../../../../core/base/ids.ts';
import { instanceName } from '../../../../core/base/instances.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import { limits } from '../../../../core/base/limits.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import { acceptOfProtobuf } from '../../../../core/data/protocols/scrape/protobuf-page.ts';
import { configPage } from '../../../../core/host/scrape-targets/config-series.ts';
import { secretsHider } from '../../../../core/host/scrape-targets/shown-target.ts';
import type { ScrapeTargets } from '../../../../core/host/scrape-targets/target-state.ts';
import { hideSecrets } from '../../../../core/base/net/secrets.ts';
import { toUrl } from '../../../../core/base/net/url.ts';
import type { AgentScraper } from '../../agent.ts';
import type { CounterFile } from '../host/counter-file.ts';
import type { Loss } from '../../losses.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';
import type { PageOptions } from './config-ports.ts';
import type { ConfigTargets } from './config-targets.ts';
import { watchEarlierTargets } from './earlier-targets.ts';
import { RunningTarget, type RunningTargetPorts, type ScrapedTarget } from './running-target.ts';
import { type ScrapeSenderPorts, startScrapeSender } from './scrape-sender.ts';
import { textfilePage } from './textfiles.ts';

export interface ScrapeTarget {
  /** The label `job` of its series. */
  readonly job: string;
  readonly url: string;
}

/** A page that the agent makes itself. */
export type OwnPage = Pick<ScrapedTarget, 'job' | 'url' | 'intervalMs' | 'read'>;

/** The services that the agent finds by itself (services/watch-services.ts). */
export interface FoundTargets {
  targets(): readonly ScrapedTarget[];
  /** @param changed is called when the targets may have changed. */
  follow(changed: () => void): void;
  /** Takes the URLs of all other targets, so that nothing is scraped twice. */
  leaveOut(urls: readonly string[]): void;
}

/** The agent's stand-in for node_exporter (node-metrics/node-target.ts). */
export interface NodeMetrics {
  /** Missing if the agent serves the page instead. */
  readonly read: ScrapedTarget['read'] | undefined;
  /** Takes all targets, and returns those to run. */
  beside(targets: readonly ScrapedTarget[]): ScrapedTarget[];
}

export interface ScraperPorts
  extends Omit<ScrapeSenderPorts, 'signal' | 'answered'>,
    Pick<RunningTargetPorts, 'owns' | 'recordsFailure' | 'options' | 'isNear'> {
  /** Services of this host. Their series belong to it. */
  readonly targets: readonly ScrapeTarget[];
  /** A directory with *.prom files, and the label `job` of their series. */
  readonly textfiles?: { readonly job: string; readonly directory: string };
  /** The interval of `targets` and `textfiles`. */
  readonly intervalMs: Millis;
  /** Gives the pieces of a page of `targets`. Throws if the service does not respond in time. */
  readonly fetchPage: (
    url: string,
    signal: AbortSignal,
    options?: Partial<Pick<PageOptions, 'timeoutMs' | 'headers' | 'decode'>>,
  ) => AsyncIterable<string>;
  readonly nodeMetrics?: NodeMetrics | undefined;
  readonly found?: FoundTargets | undefined;
  /** Starts the pages of --scripts and --disks, and returns a function that stops them. A page may be added at any time. */
  readonly startPages?: (add: (page: OwnPage) => void) => () => void;
  /** Keeps the labels of the targets above for the next run (earlier-targets.ts). */
  readonly targetsFile?: CounterFile;
  /** Starts `watchConfig` of config-targets.ts. It is a port, because that file loads the packages for YAML and patterns. */
  readonly watchConfig?: ((changed: (targets: readonly ScrapedTarget[]) => void) => ConfigTargets) | undefined;
}

export interface Scraper extends AgentScraper, ScrapeTargets {
  /** Reads the file of --scrape-config now. */
  reload(): void;
}

/** The interval of the series about the configuration itself. */
const CONFIG_SERIES_MS = 5_000;

const ownTarget = (hostId: ScraperPorts['hostId'], page: OwnPage): ScrapedTarget => ({
  ...page,
  key: `${hostId}/${page.job}`,
  namesError: true,
  isLoopback: true,
  labels: { instance: instanceName(hostId), job: page.job },
  discoveredLabels: { job: page.job },
  timeoutMs: limits.scrape.waitMs,
});

function ownTargets(ports: ScraperPorts): ScrapedTarget[] {
  const { hostId, intervalMs, textfiles } = ports;
  const own = (job: string, url: string, read: ScrapedTarget['read']): ScrapedTarget =>
    ownTarget(hostId, { job, url, read, intervalMs });
  const targets = ports.targets.map(
    ({ job, url }): ScrapedTarget => ({
      ...own(job, withoutSecrets(url), (_, signal, decode) => ports.fetchPage(url, signal, { decode })),
      readProtobuf: (signal, timeoutMs, decode) =>
        ports.fetchPage(url, signal, { timeoutMs, decode, headers: { accept: acceptOfProtobuf('') } }),
    }),
  );
  const node = ports.nodeMetrics?.read;
  // Its own key leaves the name `node` to --scrape, too.
  if (node !== undefined) targets.push({ ...own('node', '--node-metrics', node), key: `${hostId}/--node-metrics` });
  if (textfiles === undefined) return targets;
  const { job, directory } = textfiles;
  return [...targets, own(job, directory, textfilePage(directory, createProblemLog(directory, ports)))];
}

function earlierTargets({ targetsFile, hostId, intervalMs }: ScraperPorts, ports: RunningTargetPorts) {
  function end(labels: Labels): void {
    const job = labels['job'] ?? '';
    const target = ownTarget(hostId, { job, url: job, intervalMs, async *read() {} });
    new RunningTarget({ ...target, labels }, ports).endEarlierRun();
  }
  return (
    targetsFile && watchEarlierTargets({ clock: ports.clock, file: targetsFile, instance: instanceName(hostId), end })
  );
}

/** Returns the running targets for a new list. One that only gets another URL or job keeps its series, so that they get no stale markers. */
function follow(
  running: ReadonlyMap<string, RunningTarget>,
  targets: readonly ScrapedTarget[],
  ports: RunningTargetPorts,
): Map<string, RunningTarget> {
  const wanted = new Map(targets.map((target) => [target.key, target]));
  const left = new Map<string, RunningTarget>();
  for (const [key, one] of running) {
    if (wanted.has(key)) continue;
    const labels = JSON.stringify(one.target.labels);
    left.get(labels)?.stop();
    left.set(labels, one);
  }
  const next = new Map<string, RunningTarget>();
  for (const [key, target] of wanted) {
    const labels = running.has(key) ? '' : JSON.stringify(target.labels);
    const one = running.get(key) ?? left.get(labels) ?? new RunningTarget(target, ports);
    left.delete(labels);
    one.change(target);
    next.set(key, one);
  }
  for (const one of left.values()) one.end();
  return next;
}

/** Keeps the first text of a problem while it lasts. Its figures change, and each text would be another alert that never gets to fire. */
function steady(problems: () => readonly Loss[]): () => string {
  let shown: Loss | undefined;
  return () => {
    const all = problems();
    if (!all.some(({ key }) => key === shown?.key)) [shown] = all;
    return shown?.reason ?? '';
  };
}

/** Runs the page about the configuration itself. */
function reportConfig(
  hostId: ScraperPorts['hostId'],
  config: ConfigTargets,
  problem: () => string,
  ports: RunningTargetPorts,
): RunningTarget {
  const target: ScrapedTarget = {
    key: hostId,
    job: '--scrape-config',
    url: '--scrape-config',
    isLoopback: true,
    isBare: true,
    labels: { instance: instanceName(hostId) },
    discoveredLabels: {},
    intervalMs: CONFIG_SERIES_MS,
    timeoutMs: CONFIG_SERIES_MS,
    async *read() {
      yield await Promise.resolve(configPage(secretsHider('')(problem()), config.externalLabels()));
    },
  };
  return new RunningTarget(target, { ...ports, owns: undefined });
}

function queuedScrape(hostId: ScraperPorts['hostId'], target: ScrapedTarget, bodies: Uint8Array[], isLocal: boolean) {
  const { key, job, labels, rules } = target;
  // The session shows that the agent's own host is alive. With `honor_labels`, a page may be about any host.
  const showsLife = rules !== undefined && (rules.honorsLabels || labels['instance'] !== instanceName(hostId));
  const localName = (isLocal && labels['instance']) || null;
  return vedette.v1.QueuedScrape.encode({ hostId, job, target: key, showsLife, localName, bodies }).finish();
}

export function startScraper(ports: ScraperPorts): Scraper {
  const { queue, hostId } = ports;
  const stopping = new AbortController();
  const { signal } = stopping;
  // Each scrape listens to it.
  setMaxListeners(0, signal);
  let running = new Map<string, RunningTarget>();
  let sampledRows = 0;

  function answered(key: string, refusal: string): boolean {
    running.get(key)?.answered(refusal);
    return running.has(key);
  }

  function record(target: ScrapedTarget, bodies: Uint8Array[], at: Millis, isLocal: boolean): void {
    queue.append(queuedScrape(hostId, target, bodies, isLocal), 1, at);
    sampledRows++;
    sender.recorded();
  }

  const sender = startScrapeSender({ ...ports, answered, signal });
  const own = ownTargets(ports);
  const targetPorts = { ...ports, record, signal };
  const earlier = earlierTargets(ports, targetPorts);
  let given: readonly ScrapedTarget[] = [];
  let found: readonly ScrapedTarget[] = [];

  function take(targets: readonly ScrapedTarget[]): void {
    if (targets !== given) ports.found?.leaveOut(targets.map(({ url }) => url));
    [given, found] = [targets, ports.found?.targets() ?? []];
    const all = [...given, ...found];
    running = follow(running, ports.nodeMetrics?.beside(all) ?? all, targetPorts);
    earlier?.follow(all.filter(({ rules }) => rules === undefined).map(({ labels }) => labels));
  }

  take(own);
  const config = ports.watchConfig?.((targets) => take([...own, ...targets]));
  const stopPages = ports.startPages?.((page) => {
    const target = ownTarget(hostId, page);
    take([...given, target]);
    own.push(target);
  });
  ports.found?.follow(() => {
    const now = ports.found?.targets() ?? [];
    if (
      now.length !== found.length ||
      now.some((target, at) => target.key !== found[at]?.key || target.url !== found[at].url)
    )
      take(given);
  });

  /** Those of the configuration count as its problems. With a token for too few hosts, not even `up` is stored, so no other alert would fire. */
  function losses(isOfConfig: boolean): Loss[] {
    const all = isOfConfig ? [...running.values()] : [...own, ...found].flatMap(({ key }) => running.get(key) ?? []);
    return all
      .filter(({ target, loss }) => loss !== '' && (target.rules !== undefined) === isOfConfig)
      .map(({ target, loss }) => ({ key: target.key, reason: `${target.url}: ${loss}` }));
  }

  const problem = (): string => config?.problem() || (losses(true)[0]?.reason ?? '');
  const steadyProblem = steady(() => {
    const reason = config?.problem() ?? '';
    const ofObjects = (config?.objectProblems() ?? []).map((text) => ({ key: text, reason: text }));
    return reason === ''
      ? [...losses(true), ...ofObjects]
      : [{ key: reason.replace(/ \(and \d+ more problems?\)$|\d+/g, ''), reason }];
  });

  const aboutConfig = config && reportConfig(hostId, config, steadyProblem, targetPorts);

  return {
    get counts() {
      const queuedRows = queue.nextSequence - queue.firstSequence;
      return { sampledRows, queuedRows, droppedRows: queue.droppedRows, ...sender.counts };
    },
    queueLoss: () => queue.losses?.last,
    losses: () => losses(false),
    targets: () => Array.from(running.values(), ({ state }) => state),
    dropped: () => config?.dropped() ?? [],
    configProblem: problem,
    objectProblems: () => config?.objectProblems() ?? [],
    reload: () => config?.reload(),
    stop() {
      stopping.abort();
      config?.stop();
      stopPages?.();
      earlier?.cancel();
      for (const one of [...running.values(), aboutConfig]) one?.stop();
      queue.close();
    },
  };
}

function withoutSecrets(text: string): string {
  const url = toUrl(text);
  url.username = '';
  url.password = '';
  return hideSecrets(url.href);
}
