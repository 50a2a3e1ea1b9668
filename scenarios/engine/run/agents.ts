// The hosts of a scenario: real agents, which sample made-up values. They record the sampled and the acknowledged rows, to compare them
// with the answers of the brokers.
import { type Agent, type AgentPorts, createAgent } from '../../../src/actors/agent/agent.ts';
import type { Sample } from '../../../src/actors/agent/collector.ts';
import { addToQueue } from '../../../src/actors/agent/recorder.ts';
import { openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import { startCheckRunner } from '../../../src/actors/agent/watch/checks/runner.ts';
import type { Recorder } from '../../../src/actors/base/inspector/recorder.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import { openQueue, type SampleQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { SeriesDefinition, SeriesKind } from '../../../src/core/data/model/frame.ts';
import type { AgentId, HostId, Millis } from '../../../src/core/base/ids.ts';
import { hostMetrics } from '../../../src/core/data/model/host-metrics.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { parseSelector, sortedLabels } from '../../../src/core/data/model/names.ts';
import { type ClockView, createClockView } from '../../../src/streams/time/clock-view.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { Workload } from '../format/workload.ts';
import type { Labels } from '../model/model.ts';
import { createMemoryDisk } from '../world/memory-disk.ts';
import { createReadings, pastTimes, type Reading } from './readings.ts';
import { startGroupScraper } from './scraped.ts';
import { checkerLabels, type Services } from './services.ts';
import type { Effect, MachineChange, Stage } from './stage.ts';
import { followInspector } from './timeline.ts';

export interface Row {
  /** Milliseconds since 1970. */
  readonly timestamp: Millis;
  /** By the stage's monotonic clock. */
  readonly sampledAt: Millis;
  ackedAt: Millis | null;
  /** The address of the broker that had the sender's session when the row was sampled. */
  readonly broker: string | null;
}

export interface ScenarioHost {
  readonly name: string;
  /** In the order of sampling. */
  readonly rows: Row[];
  readonly warnings: readonly { readonly at: Millis; readonly text: string }[];
  /** The times at which it has asked a shared target, by the stage's monotonic clock. */
  readonly scrapes: readonly Millis[];
  /** Null while it is crashed. */
  readonly clock: ClockView | null;
  /** True if the agent is running and all its rows are acknowledged. */
  readonly isSettled: boolean;
  crash(): void;
  start(): void;
  /** Reports one more metric, until `heal` is called. */
  report(metric: string, valueAt: (now: Millis) => number): Effect;
  /** Stops sampling, and sends the remaining rows. */
  finish(): void;
}

/** The clock's time may have a fraction, but rows are stored with whole milliseconds. */
export const newRow = ({ clock }: Stage, timeMs: Millis, broker: string | null): Row => ({
  timestamp: Math.floor(timeMs),
  sampledAt: clock.monotonic(),
  ackedAt: null,
  broker,
});

function watchedInspector(clock: ClockView, stage: Stage, { changed, recorder }: AgentWatcher) {
  const inspector = createInspector({ clock });
  recorder?.watch?.(inspector);
  followInspector(inspector, stage.clock, changed);
  return inspector;
}

/** Gets what the statechart of an agent does. */
export interface AgentWatcher {
  readonly changed: (change: MachineChange) => void;
  readonly recorder?: Partial<Pick<Recorder, 'watch' | 'died'>> | undefined;
}

export const METRIC = 'scenario.load';

/** The value of a host's series at a moment. It is the same at every call. */
export const valueOf = (host: number, series: number, timestamp: Millis): number =>
  (host + 1) * 100 + series + (Math.floor(timestamp / 100) % 97);

function createSeries(count: number): readonly SeriesDefinition[] {
  return Array.from({ length: count }, (_, at) => ({
    metric: METRIC,
    labels: { series: `${at}` },
    unit: '1',
    kind: 'gauge',
  }));
}

/** A metric that a fault makes the host report. */
interface InjectedLoad {
  readonly valueAt: (now: Millis) => number;
  readonly series: SeriesDefinition;
  touched: number;
}

/** Of several faults about one series, the latest counts. */
const latestOf = (injected: Iterable<InjectedLoad>): Iterable<InjectedLoad> =>
  new Map(Array.from(injected, (one) => [JSON.stringify(one.series), one])).values();

const definitionOf = (selector: string): SeriesDefinition => {
  const { name: metric, labels } = parseSelector(selector);
  const { unit, kind } = (hostMetrics as Readonly<Record<string, { unit: string; kind: SeriesKind }>>)[metric] ?? {
    unit: '1',
    kind: 'gauge',
  };
  return { metric, labels: sortedLabels(Object.fromEntries(labels)), unit, kind };
};

const untidySeries = (labels: Labels): Record<Reading['name'], SeriesDefinition> => ({
  jobs: { metric: 'scenario.jobs', labels, unit: '', kind: 'counter' },
  queue: { metric: 'scenario.queue', labels, unit: '', kind: 'gauge' },
});

/** Starts the runner of checks and the scraper, if the scenario has any. @param noteScrape is called for each page. */
function scrapersOf(
  ports: Omit<AgentPorts, 'clients' | 'options'> & { readonly clients: ReturnType<Stage['clientsOf']> },
  disk: Disk,
  workload: Workload,
  probeOf: Services['probeOf'],
  noteScrape: () => void,
): Pick<AgentPorts, 'startChecks' | 'startScraper'> {
  const { hostId, clock, warn } = ports;
  const queueIn = (directory: string) => openQueue({ disk, directory, clock, crc32c, warn, limits: limits.agent });
  async function* fetchPage(): AsyncIterable<string> {
    noteScrape();
    yield await Promise.resolve(`scenario_seconds_total ${clock.now() / 1000}\n`);
  }
  return {
    ...(probeOf && {
      startChecks: (broker) =>
        startCheckRunner({ ...ports, broker, probe: probeOf(hostId, clock), queue: queueIn('/checks') }),
    }),
    ...(workload.scraped > 0 && {
      startScraper: (broker) =>
        startGroupScraper({ ...ports, broker, queue: queueIn('/scrapes') }, workload, fetchPage),
    }),
  };
}

/** @param probeOf null if it runs no checks. */
export function createHost(
  stage: Stage,
  number: number,
  workload: Workload,
  random: Random,
  { changed, recorder }: AgentWatcher = { changed() {} },
  probeOf: Services['probeOf'] = null,
): ScenarioHost {
  const name = `host-${number + 1}`;
  const series = createSeries(workload.metrics);
  const read = workload.untidy.length === 0 ? () => [] : createReadings(workload, random.fork(`${name}/readings`));
  const seriesOfPods = new WeakMap<Labels, ReturnType<typeof untidySeries>>();
  const rows: Row[] = [];
  const warnings: { at: Millis; text: string }[] = [];
  const scrapes: Millis[] = [];
  /** The rows by their number in the queue. */
  const bySequence = new Map<number, Row>();
  let disk = createMemoryDisk(stage.clock);
  let running: { readonly clock: ClockView; readonly agent: Agent } | null = null;
  let starts = 0;
  let isOver = false;
  let acked = 0;
  const injected = new Set<InjectedLoad>();
  let reported = series;

  function collect(timestamp: Millis): Sample {
    const all = [...series];
    const values = series.map((_, at) => valueOf(number, at, timestamp));
    for (const extra of latestOf(injected)) {
      all.push(extra.series);
      values.push(extra.valueAt(stage.clock.monotonic()));
    }
    for (const extra of injected) extra.touched++;
    for (const reading of read()) {
      all.push(cached(seriesOfPods, reading.labels, untidySeries)[reading.name]);
      values.push(reading.value);
    }
    if (all.length !== reported.length || all.some((one, at) => one !== reported[at])) reported = all;
    return { timestamp, series: reported, values: Float64Array.from(values) };
  }

  function report(metric: string, valueAt: InjectedLoad['valueAt']): Effect {
    const extra: InjectedLoad = { valueAt, series: definitionOf(metric), touched: 0 };
    injected.add(extra);
    return { touched: () => extra.touched, heal: () => void injected.delete(extra) };
  }

  function watch(queue: SampleQueue): SampleQueue {
    // A restart may number the waiting rows anew.
    const waiting = [...bySequence.values()];
    acked = queue.nextSequence - waiting.length - 1;
    bySequence.clear();
    waiting.forEach((row, at) => bySequence.set(acked + 1 + at, row));
    return {
      append(record, count, newestMs, durable) {
        if (isOver) return;
        const row = newRow(stage, newestMs, running?.agent.status.broker ?? null);
        rows.push(row);
        bySequence.set(queue.nextSequence, row);
        queue.append(record, count, newestMs, durable);
      },
      markDamaged: queue.markDamaged,
      leaveFiles: queue.leaveFiles,
      get isFrozen() {
        return queue.isFrozen;
      },
      ackThrough(sequence) {
        for (; acked < sequence; acked++) {
          const row = bySequence.get(acked + 1);
          if (row !== undefined) row.ackedAt ??= stage.clock.monotonic();
          bySequence.delete(acked + 1);
        }
        queue.ackThrough(sequence);
      },
      readFrom: (sequence, bytes) => queue.readFrom(sequence, bytes),
      get firstSequence() {
        return queue.firstSequence;
      },
      get nextSequence() {
        return queue.nextSequence;
      },
      get droppedRows() {
        return queue.droppedRows;
      },
      get bytes() {
        return queue.bytes;
      },
      close: () => queue.close(),
    };
  }

  function start(): void {
    if (running !== null) return;
    const clock = createClockView(stage.clock, { leaps: true });
    const warn = (text: string) => void warnings.push({ at: stage.clock.monotonic(), text });
    const inspector = watchedInspector(clock, stage, { changed, recorder });
    const life = random.fork(`${name}/${starts++}`);
    const queue = watch(openQueue({ disk, directory: '/queue', clock, crc32c, warn, limits: limits.agent }));
    const schemas = openSchemaTable(disk, '/agent', warn);
    if (starts === 1)
      for (const time of pastTimes(workload, clock.now(), life.fork('past')))
        addToQueue({ queue, schemas }, collect(time));
    const ports = {
      hostId: name as HostId,
      agentId: `agent-${name}-${life.integer(0, 1e9)}` as AgentId,
      labels: { 'host.name': name, ...(probeOf && checkerLabels(stage)) },
      version: 'scenario',
      intervalMs: workload.everyMs,
      brokers: stage.brokers.map(({ grpc }) => grpc),
      clients: stage.clientsOf({ name: `agent:${name}`, clock }),
      clock,
      random: life,
      inspector,
      collector: { collect },
      queue,
      schemas,
      say: () => {},
      warn,
    };
    const agent = createAgent({
      ...ports,
      ...scrapersOf(ports, disk, workload, probeOf, () => scrapes.push(stage.clock.monotonic())),
    });
    running = { clock, agent };
  }

  return {
    name,
    rows,
    warnings,
    scrapes,
    get clock() {
      return running?.clock ?? null;
    },
    get isSettled() {
      return running !== null && bySequence.size === 0;
    },
    start,
    report,
    crash() {
      running?.clock.revoke();
      running = null;
      changed({ at: stage.clock.monotonic(), id: `agent/${name}`, state: null });
      recorder?.died?.(`agent/${name}`, stage.clock.now());
      stage.disconnect(`agent:${name}`);
      // The dead process may still write to its open files, which belong to the old disk.
      disk = disk.copy();
    },
    finish() {
      isOver = true;
    },
  };
}
