// A broker with a receiver, and a Prometheus that sends it the samples of its targets, on virtual time.
import { startGroupScraper } from '../../scenarios/engine/run/scraped.ts';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import type { World, WorldOptions } from '../../scenarios/engine/world/world.ts';
import type { SendMessage } from '../../src/actors/alerts/send/send-message.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { parseRuleFile } from '../../src/cli/manage/alerts/rule-file.ts';
import { builtInRules } from '../../src/core/alerts/rules/built-in.ts';
import type { Rule } from '../../src/core/alerts/rules/rule.ts';
import { cached } from '../../src/core/base/cached.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { AgentId, BrokerId, HostId } from '../../src/core/base/ids.ts';
import { limits } from '../../src/core/base/limits.ts';
import { parseSelector } from '../../src/core/data/model/names.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { createRandom } from '../../src/streams/random.ts';
import { repeat } from '../../src/streams/time/repeat.ts';
import { histogramOf, sentAt } from './native-histograms.ts';
import { switchOff } from './rules-off.ts';
import { allReady, answerOf, startAgent } from './scenes.ts';

/** Stands for a stale marker, whose bits JavaScript may not keep. */
const STALE = 123.456;

export interface Target {
  readonly labels: Readonly<Record<string, string>>;
  /** By selector. A series whose name ends in `_total`, and one of the histogram `wait_seconds`, grows by its number each second. */
  readonly page: Record<string, number>;
  /** Native histograms by name, with the observations that each scrape adds. */
  readonly natives: Record<string, number[]>;
  /** `fails` gives an `up` of 0, `removed` ends all series with stale markers, and `silent` sends nothing. */
  state: 'works' | 'fails' | 'silent' | 'removed';
}

/** @param scrapes the number of scrapes so far. */
function bodyOf(target: Target, values: ReadonlyMap<string, number>, timestamp: number, scrapes: number): Uint8Array {
  const { labels, natives, state } = target;
  const timeseries: prometheus.ITimeSeries[] = Array.from(values, ([selector, value]) => {
    const { name: __name__, labels: own } = parseSelector(selector);
    const all = Object.entries({ __name__, ...labels, ...Object.fromEntries(own) });
    return { labels: all.map(([name, text]) => ({ name, value: text })), samples: [{ timestamp, value }] };
  });
  for (const [__name__, observed] of Object.entries(state === 'works' ? natives : {}))
    timeseries.push({
      labels: Object.entries({ __name__, ...labels }).map(([name, value]) => ({ name, value })),
      histograms: [sentAt(timestamp, histogramOf(Array.from({ length: scrapes }, () => observed).flat()))],
    });
  const bytes = Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish());
  const marker = Buffer.from(Float64Array.of(STALE).buffer);
  for (let found = bytes.indexOf(marker); found >= 0; found = bytes.indexOf(marker))
    bytes.writeBigUInt64LE(0x7ff0000000000002n, found);
  return compressSnappy(bytes);
}

/** Returns a function that gives the samples of the next scrape. */
function createScrape(target: Target, everyMs: number, hasUp: boolean): () => Map<string, number> {
  const totals = new Map<string, number>();
  let live: string[] = [];
  return () => {
    const values = new Map<string, number>();
    for (const [name, value] of Object.entries(target.page)) {
      totals.set(name, cached(totals, name, () => 0) + (value * everyMs) / 1000);
      if (target.state === 'works')
        values.set(name, /_total\b|^wait_seconds_/.test(name) ? (totals.get(name) ?? 0) : value);
    }
    if (target.state === 'silent') return values;
    if (hasUp && target.state !== 'removed') values.set('up', Number(target.state === 'works'));
    const ended = live.filter((name) => !values.has(name));
    live = [...values.keys()];
    for (const name of ended) values.set(name, STALE);
    return values;
  };
}

/** @param service takes the place of the receiver that `news` asks. */
export async function scrapedBroker(service?: SendMessage, options: Partial<WorldOptions> = {}) {
  let told: string[] = [];
  const sendMessage: SendMessage = async (_, { body }) => {
    const { alerts } = JSON.parse(body) as { alerts: { rule: string; host: string; state: string }[] };
    for (const { rule, host, state } of alerts) told.push(`${rule} ${host} ${state}`);
  };
  const cluster = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 1,
    heartbeatMs: 500,
    sendMessage: service ?? sendMessage,
    ...options,
  });
  const id = cluster.ids[0] as BrokerId;
  async function start(): Promise<void> {
    cluster.start(id);
    await cluster.until('the broker is ready', allReady(cluster));
  }
  await start();
  await cluster.advance(3_000);
  const ask = <T>(answer: Promise<T>) => answerOf(cluster, 'the broker answers', answer);
  const alerts = () => cluster.broker(id).alerts;
  await ask(alerts().putReceiver('ops', { url: 'https://example.com/' }));
  const put = (name: string, rule: object) => ask(alerts().putRule(name, rule, undefined));

  return {
    cluster,
    alerts,
    start,
    put,
    crash: () => cluster.crash(id),
    record: (name: string, rule: object) => ask(cluster.broker(id).recordingRules.put(name, rule)),
    /** Stores a rule of Prometheus. */
    load(alert: string, rule: object) {
      const file = { groups: [{ name: 'g', interval: '15s', rules: [{ alert, ...rule }] }] };
      return put(alert, { ...parseRuleFile(JSON.stringify(file), 'a.yml').imported[0]?.body });
    },
    /** Switches off the built-in rules but these, so that hours pass quickly. Those of other services stay: they are idle without series. */
    keepOnly(...names: string[]) {
      const services = names.map((name) => builtInRules.get(name)?.upMetric);
      const mayRun = ({ upMetric }: Rule) => upMetric === '' || services.includes(upMetric);
      return switchOff(cluster, (rule) => mayRun(rule) && !names.includes(rule.name));
    },
    /** Samples are lost while the broker is down. */
    add(
      instance: string,
      job: string,
      page: Target['page'],
      { everyMs = 30_000, hasUp = true, hasMarkers = true } = {},
    ): Target {
      const target: Target = { labels: { instance, job }, page, natives: {}, state: 'works' };
      let scrapes = 0;
      const scrape = createScrape(target, everyMs, hasUp);
      function send(): void {
        const values = new Map([...scrape()].filter(([, value]) => hasMarkers || value !== STALE));
        if (values.size === 0 || !cluster.isRunning(id)) return;
        const body = bodyOf(target, values, Math.floor(cluster.clock.now()), ++scrapes);
        cluster
          .client(cluster.addresses[0] ?? '')
          .write({ body })
          .catch(() => {});
      }
      send();
      repeat(cluster.clock, everyMs, send);
      return target;
    },
    /** Lets the time pass. Returns what the receiver was told since the last call: `RULE HOST STATE`. */
    async news(ms: number): Promise<string[]> {
      await cluster.advance(ms);
      const some = told;
      told = [];
      return some.sort();
    },
  };
}

/** The agent of the host `server`, with a `prometheus.yml`. The `errors_total` of its target grows by 2 each second. */
export function startScrapingAgent(cluster: World, seed: number, everyMs: number) {
  const { clock } = cluster;
  const warn = () => {};
  const ports = {
    hostId: 'server' as HostId,
    agentId: `scraper-${seed}` as AgentId,
    brokers: cluster.addresses,
    clients: cluster.client,
    clock,
    random: createRandom(seed),
    queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
    say() {},
    warn,
  };
  async function* fetchPage(): AsyncIterable<string> {
    yield await Promise.resolve(`errors_total ${clock.monotonic() / 500}\n`);
  }
  return startAgent(cluster, 'server', seed, 5_000, {
    startScraper: (broker) => startGroupScraper({ ...ports, broker }, { scraped: 1, everyMs }, fetchPage),
  });
}
