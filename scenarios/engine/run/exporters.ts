// The exporters of a scenario. Each is scraped at an interval, and its samples go to a broker by remote write, as Prometheus sends them:
// one request at a time, again and again until it is answered.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { hostIdFrom } from '../../../src/core/base/instances.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import type { Random } from '../../../src/streams/random.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import { sleep } from '../../../src/streams/time/sleep.ts';
import { pick } from '../draw.ts';
import type { Scenario } from '../format/scenario.ts';
import { isNumber, type Labels, type Model, type SentSample, type SeriesName } from '../model/model.ts';
import { startDeletedTarget } from '../model/deleted-target.ts';
import { encodeWrite } from '../model/encode-write.ts';
import { startSenders } from '../model/senders.ts';
import { chancesOf, createReadings, pastTimes, type Reading } from './readings.ts';
import { askStatus, type Stage } from './stage.ts';
import { eventually } from './waiting.ts';

export interface Exporter {
  /** True if all its requests are answered. */
  readonly isSettled: boolean;
  /** Stops scraping, and sends what it has held back. */
  finish(): void;
  stop(): void;
}

type Request = readonly SentSample[];

const METRICS = { jobs: 'scenario_jobs_total', queue: 'scenario_queue', up: 'up' };
const ODD_INSTANCES = ['[2001:db8::7]:9100', 'münchen 1', '..'];
const SCRAPES_PER_REQUEST = 25;
const RETRY_MS = 300;
const FORMATS_MS = 10_000;

function nameOf(instance: string, name: keyof typeof METRICS, own: Labels): SeriesName {
  const [metric, labels] = [METRICS[name], { ...own, job: 'scenario' }];
  // docs/prometheus.md, "Names".
  const isDotted = Object.keys(labels).some((label) => label.includes('.'));
  return {
    host: hostIdFrom(instance),
    metric,
    labels: isDotted ? { ...labels, __utf8__: 'true' } : labels,
    promql: { ...labels, __name__: metric, instance },
    isMarked: true,
  };
}

/** Waits until the brokers store markers, which a new cluster does after a moment. @param model is told what is sent and acknowledged. */
export async function startExporters(
  stage: Stage,
  scenario: Scenario,
  model: Model | null,
  random: Random,
): Promise<Exporter[]> {
  const { exporters, untidy } = scenario.workload;
  const deletes = untidy.includes('deletions');
  const hasSenders = untidy.includes('senders');
  const needsFormat = deletes || hasSenders;
  for (const broker of exporters === 0 && !needsFormat ? [] : stage.brokers)
    await eventually(stage.clock, FORMATS_MS, async () => {
      const { formats } = await askStatus({ ...stage, brokers: [broker] });
      return formats?.enabled.includes(needsFormat ? 'release-0.8' : 'samples') === true;
    });
  const all = Array.from({ length: exporters }, (_, number) =>
    startExporter(stage, number, scenario, model, random.fork(`exporter/${number}`)),
  );
  if (hasSenders) all.push(startSenders(stage, model, random.fork('senders')));
  return deletes ? [...all, startDeletedTarget(stage, scenario.forMs, model, random.fork('deletions'))] : all;
}

/** Returns a function that gives the samples of the next scrape. */
function createScrape(
  firstInstance: string,
  workload: Scenario['workload'],
  random: Random,
): (time: Millis) => SentSample[] {
  const happens = chancesOf(workload, random);
  const read = createReadings(workload, random.fork('readings'));
  let instance = firstInstance;
  let names = new WeakMap<Labels, Partial<Record<Reading['name'], SeriesName>>>();
  let live = new Set<SeriesName>();

  /** There are few names, so some targets return. */
  function replaceInstance(): void {
    const others = ['a', 'b', 'c', 'd', 'e']
      .map((letter) => `${firstInstance}-${letter}`)
      .filter((name) => name !== instance);
    [instance, names] = [pick(random, others), new WeakMap()];
  }

  return (time) => {
    if (happens('targets', 0.1)) replaceInstance();
    const samples = read().map(({ name, labels, value }): SentSample => {
      const series = (cached(names, labels, () => ({}))[name] ??= nameOf(instance, name, labels));
      return { series, time, value };
    });
    const before = live;
    live = new Set(samples.map(({ series }) => series));
    // A scraper that was restarted sends no markers.
    const ended = [...before].filter((series) => !live.has(series) && happens('markers', 0.8));
    return [...samples, ...ended.map((series): SentSample => ({ series, time, value: 'stale' }))];
  };
}

function startExporter(
  stage: Stage,
  number: number,
  { workload, forMs }: Scenario,
  model: Model | null,
  random: Random,
): Exporter {
  const clock = createClockView(stage.clock);
  const clients = stage.clientsOf({ name: `exporter-${number + 1}`, clock });
  const happens = chancesOf(workload, random);
  const odd = happens('labels', 0.5) ? `${pick(random, ODD_INSTANCES)}${number === 0 ? '' : number}` : null;
  const firstInstance = number === 0 && happens('shared-host', 1) ? 'host-1' : (odd ?? `exporter-${number + 1}:9100`);
  const scrape = createScrape(firstInstance, workload, random);
  const waiting: Request[] = [];
  const held = new Set<Request>();
  let turn = number;
  let isOver = false;

  function enqueue(request: Request): void {
    if (request.length > 0 && waiting.push(request) === 1) void sendAll();
  }

  function holdBack(request: Request): void {
    if (isOver) return;
    held.add(request);
    clock.after(random.next() * forMs, () => held.delete(request) && enqueue(request));
  }

  function offer(request: Request, chance: number): void {
    if (happens('late', chance)) return holdBack(request);
    enqueue(request);
    if (happens('repeats', chance)) holdBack(request);
    if (!happens('corrections', chance)) return;
    const some = request.filter(() => random.integer(1, request.length) <= 2);
    holdBack(some.flatMap((sample) => (isNumber(sample.value) ? { ...sample, value: sample.value + 1 } : [])));
  }

  async function sendAll(): Promise<void> {
    for (let request = waiting[0]; request !== undefined; request = waiting[0]) {
      const acknowledge = model?.send(request);
      const broker = stage.brokers[turn % stage.brokers.length];
      const response = await clients(broker?.grpc ?? '')
        .write({ body: encodeWrite(request) })
        .catch(() => null);
      // A response does not name the samples that were refused, so none of the request count as acknowledged.
      if (response?.rejected === 0) acknowledge?.();
      if (response !== null) waiting.shift();
      else {
        turn++;
        await sleep(clock, RETRY_MS);
      }
    }
  }

  const past = pastTimes(workload, stage.clock.now() - 1_000, random).map((time) =>
    scrape(time + random.integer(0, 1)),
  );
  for (let at = 0; at < past.length; at += SCRAPES_PER_REQUEST)
    offer(past.slice(at, at + SCRAPES_PER_REQUEST).flat(), 0.25);
  const [up, beganAt] = [nameOf(firstInstance, 'up', {}), clock.monotonic()];
  const isPast = (ms: Millis | null) => ms !== null && clock.monotonic() - beganAt >= ms;
  const scraping = repeat(clock, workload.everyMs, () => {
    const time = Math.floor(stage.clock.now());
    if (isPast(workload.senderStopsMs)) return;
    offer(number === 0 && isPast(workload.scrapeFailsMs) ? [{ series: up, time, value: 0 }] : scrape(time), 0.1);
  });

  return {
    get isSettled() {
      return waiting.length === 0;
    },
    finish() {
      isOver = true;
      scraping.cancel();
      for (const request of held) enqueue(request);
      held.clear();
    },
    stop() {
      scraping.cancel();
      clock.revoke();
    },
  };
}
