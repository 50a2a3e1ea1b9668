// The agent of one host: samples its metrics, keeps the rows on disk until they are acknowledged, and sends them over one stream to any
// broker.
//
//   collector ─▶ recorder ─▶ queue on disk ─▶ batcher ─▶ broker link ─▶ broker
import type { HostId, Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import type { Forgetting, HostService, HostSystem, PortUnits } from '../../core/data/model/host-service.ts';
import { createBatcher } from './link/batcher.ts';
import { type BrokerLinkStatus, openBrokerLink, type ReporterPorts } from './link/broker-link.ts';
import type { Collector } from './collector.ts';
import type { Announcer } from './watch/changes/announce-changes.ts';
import type { LastWords } from './watch/last-words.ts';
import type { SearchLogs } from './watch/logs/answer-searches.ts';
import { type Loss, queueLossReporter, withLosses } from './losses.ts';
import type { OwnName } from './own-name.ts';
import { startRecorder } from './recorder.ts';
import type { SchemaTable } from './schema-table.ts';
import type { QueueLoss } from '../base/stores/queue/queue-losses.ts';
import type { SampleQueue } from '../base/stores/queue/queue.ts';

export interface AgentPorts extends ReporterPorts {
  readonly hostId: HostId;
  readonly labels: Readonly<Record<string, string>>;
  /** Further labels. The brokers get a change of them with the next row. */
  readonly changingLabels?: { labels(): Readonly<Record<string, string>>; stop(): void };
  readonly intervalMs: Millis;
  readonly collector: Collector;
  readonly services?: AgentServices;
  readonly addresses?: () => readonly string[];
  readonly system?: HostSystem;
  /** Starts the scraper of this host's services (scrape/scraper.ts). @param broker returns the address of the broker that has the session. */
  readonly startScraper?: (broker: () => string | null) => AgentScraper;
  /** Like `startScraper`, for the runner of checks (checks/runner.ts). */
  readonly startChecks?: (broker: () => string | null) => CheckRunner;
  /** Likewise, for --journal. */
  readonly startLastWords?: (broker: () => string | null) => LastWords;
  /** Likewise, for the annotations of changes (changes/annotate-changes.ts). */
  readonly startChanges?: (broker: () => string | null) => { stop(): void } | null;
  /** Likewise, for the name in the agent's directory (own-name.ts). */
  readonly startOwnName?: (broker: () => string | null) => OwnName;
  readonly announcer?: Announcer;
  readonly searchLogs?: SearchLogs | undefined;
  readonly queue: SampleQueue;
  readonly schemas: SchemaTable;
  readonly options?: Partial<typeof limits.agent>;
}

/** The services that are found on the host (services/watch-services.ts). */
export interface AgentServices {
  /** Null until the host has been scanned. */
  list(): readonly HostService[] | null;
  portUnits?(): PortUnits;
  /** Throws if that cannot be saved. */
  forget?(name: string, port: number): Forgetting;
  stop(): void;
}

export interface AgentStatus extends BrokerLinkStatus {
  readonly sampledRows: number;
  readonly queuedRows: number;
  /** Rows that were deleted because the queue was full, or because their schema is no longer known. */
  readonly droppedRows: number;
}

type Count = 'sampledRows' | 'queuedRows' | 'droppedRows' | 'ackedRows' | 'rejectedFrames';

export interface AgentScraper {
  /** A scrape counts as one row, and a request with refused samples as one frame. */
  readonly counts: Pick<AgentStatus, Count>;
  /** The last loss of its queue. */
  queueLoss?(): QueueLoss | null | undefined;
  /** What it leaves out now, unless another alert says so. */
  losses?(): readonly Loss[];
  stop(): void;
}

export interface CheckRunner extends AgentScraper {
  /** Called for each answer in the session. */
  told(hasNoChecks: boolean): void;
}

export interface Agent {
  readonly status: AgentStatus;
  /** Call this just before `stop`. If the host shuts down, it resolves when that is announced. */
  leave(): Promise<void>;
  /** Ends the session. Rows that are not acknowledged stay in the queue. */
  stop(): void;
}

/** With more rows in the queue, a new row is too old for an alert when it arrives. */
const BACKLOG_MAX = 30;

export function createAgent(ports: AgentPorts): Agent {
  const { agentId, hostId, labels, version, queue, schemas } = ports;
  const options = { ...limits.agent, ...ports.options };
  let lostRows = 0;
  let lostThrough = 0;
  let schemaLoss: QueueLoss | null = null;
  let stopped = false;

  /** Counts a row whose schema is lost. Each session finds the row again until it is acknowledged, so it is counted only the first time. */
  function noteLostRow(sequence: number): void {
    if (sequence <= lostThrough) return;
    lostThrough = sequence;
    lostRows++;
    schemaLoss = { reason: 'the file with their series is damaged' };
  }

  schemas.follow(queue);
  const forgetService = ports.services?.forget?.bind(ports.services);
  const forgets = forgetService !== undefined;
  const link = openBrokerLink({
    ...ports,
    name: hostId,
    hello: { agentId, hostId, labels: { ...labels }, version, intervalMs: ports.intervalMs, forgets },
    forgetService,
    moreLabels: () => ports.changingLabels?.labels(),
    hostsAlive: () => [],
    toldOfChecks: (hasNone) => checks?.told(hasNone),
    services() {
      const services = ports.services === undefined ? [] : ports.services.list();
      const portUnits = ports.services?.portUnits?.() ?? {};
      return (
        services && {
          services,
          portUnits,
          addresses: ports.addresses?.() ?? [],
          directoryId: ownName?.directoryId ?? '',
          ...ports.system,
        }
      );
    },
    rows: {
      openBatcher: () => createBatcher(queue, schemas, options, noteLostRow),
      ackThrough: (sequence) => queue.ackThrough(sequence),
    },
  });
  ports.announcer?.useSession(() => link.status.broker);
  const lastWords = ports.startLastWords?.(() => link.status.broker);
  const changes = ports.startChanges?.(() => link.status.broker);
  const ownName: OwnName | undefined = ports.startOwnName?.(() => link.status.broker);
  const scraper = ports.startScraper?.(() => (ownName?.isSettled() === false ? null : link.status.broker));
  const checks = ports.startChecks?.(() => link.status.broker);
  const scrapers = [scraper, checks].flatMap((one) => one ?? []);
  const isHeard = () => link.status.broker !== null && queue.nextSequence - queue.firstSequence <= BACKLOG_MAX;
  const lasting = queueLossReporter(ports.clock, isHeard);
  const recorder = startRecorder({
    ...ports,
    collector: withLosses(ports.collector, ports.clock, () => [
      ...lasting('rows', queue.losses?.last),
      ...lasting('rows of an earlier run', schemaLoss),
      ...lasting('scrapes', scraper?.queueLoss?.()),
      ...lasting('results of checks', checks?.queueLoss?.()),
      ...scrapers.flatMap((one) => one.losses?.() ?? []),
    ]),
    recorded(sample) {
      link.recorded();
      lastWords?.observe(sample);
    },
  });

  return {
    get status() {
      const status = {
        ...link.status,
        sampledRows: recorder.rows,
        queuedRows: queue.nextSequence - queue.firstSequence,
        droppedRows: queue.droppedRows + lostRows,
      };
      for (const [name, count] of scrapers.flatMap(({ counts }) => Object.entries(counts)))
        status[name as Count] += count;
      return status;
    },
    leave: async () => ports.announcer?.leave(),
    stop() {
      if (stopped) return;
      stopped = true;
      recorder.stop();
      ports.collector.stop?.();
      ports.changingLabels?.stop();
      ports.services?.stop();
      lastWords?.stop();
      changes?.stop();
      ownName?.stop();
      for (const one of scrapers) one.stop();
      link.stop();
      schemas.close();
      queue.close();
    },
  };
}
