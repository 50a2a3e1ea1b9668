// A whole broker with agents and checks on virtual time, and the messages that its receivers get.
import * as assert from 'uvu/assert';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../scenarios/engine/world/memory-disk.ts';
import { createMemoryProbe } from '../../scenarios/engine/world/memory-probes.ts';
import type { SentAlert } from '../../scenarios/engine/run/alerts.ts';
import { NotSent, type SendMessage } from '../../src/actors/alerts/send/send-message.ts';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { startCheckRunner } from '../../src/actors/agent/watch/checks/runner.ts';
import { openQueue } from '../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../src/core/base/crc32c.ts';
import type { AgentId, BrokerId, HostId } from '../../src/core/base/ids.ts';
import { limits } from '../../src/core/base/limits.ts';
import type { SeriesDefinition } from '../../src/core/data/model/frame.ts';
import { parseSelector, sortedLabels } from '../../src/core/data/model/names.ts';
import type { HostService } from '../../src/core/data/model/host-service.ts';
import { createRandom } from '../../src/streams/random.ts';
import { switchOffRulesWithoutData } from './rules-off.ts';
import { allReady, answerOf, startAgent } from './scenes.ts';

const BROKER = 'broker-1' as BrokerId;

/** `rule/host`, with `over`, `update` or `worse` before it, and what it holds back after it. */
function summary({ rule, host, state, occasion, worse, holds }: SentAlert & { worse?: true }): string {
  const held = [...(holds?.alerts.map((one) => `${one.rule}/${one.host}`) ?? []), ...(holds?.things ?? [])].sort();
  const word = state === 'ended' ? 'over ' : worse ? 'worse ' : occasion === 'update' ? 'update ' : '';
  return `${word}${rule}/${host}${held.length === 0 ? '' : ` [${held.join(', ')}]`}`;
}

/** By host. */
export const addresses = new Map<string, string[]>();

/** In the place of a status. */
export const HANGS = 0;

function createInbox() {
  const told: string[] = [];
  const bodies: string[] = [];
  const refusing = new Set<string>();
  const sendMessage: SendMessage = async ({ url }, { body }) => {
    const { hostname } = new URL(url);
    if (refusing.has(hostname)) throw new NotSent({ fault: 'message', reason: '400', afterMs: null });
    bodies.push(body);
    const { alerts } = (body.startsWith('{') ? JSON.parse(body) : {}) as { alerts?: SentAlert[] };
    if (alerts !== undefined) told.push(`${hostname}: ${alerts.map(summary).sort().join('; ')}`);
  };
  return { told, bodies, refusing, sendMessage };
}

function seriesOf(selector: string): SeriesDefinition {
  const { name, labels } = parseSelector(selector);
  const kind = /kills$|^site.requests$/.test(name) ? 'counter' : 'gauge';
  return { metric: name, labels: sortedLabels(Object.fromEntries(labels)), unit: '', kind };
}

export async function started(receivers: Readonly<Record<string, object>> = { ops: {} }) {
  const { told, bodies, refusing, sendMessage } = createInbox();
  const cluster = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, heartbeatMs: 1_000, sendMessage });
  const { clock } = cluster;
  cluster.start(BROKER);
  await cluster.until('the broker is ready', allReady(cluster));
  await cluster.advance(3_000);

  /** @throws Error with the message of a refusal. */
  async function call<Answer>(path: string, method?: 'PUT' | 'POST' | 'DELETE', body?: object): Promise<Answer> {
    const asked = cluster.fetchJson(`http-${BROKER}:1`, `/api/v1/${path}`, method && { method, body });
    const answer = await answerOf(cluster, path, asked);
    if (answer.status === 200) return answer.body as Answer;
    throw new Error((answer.body as Json<'Failure'>).error.message);
  }
  const put = <Answer>(path: string, body: object) => call<Answer>(path, 'PUT', body);
  for (const [name, fields] of Object.entries(receivers))
    await put(`alerts/receivers/${name}`, { url: `https://${name}/`, ...fields });

  /** The URLs that do not answer. */
  const down = new Set<string>();
  const statuses = new Map<string, number>();
  const portUnits: Record<string, string> = {};
  const metrics = new Set<string>();
  let hasBegun = false;
  let agents = 0;
  return {
    cluster,
    call,
    put,
    /** Of all messages that have arrived. */
    bodies,
    /** The names of the receivers that refuse each message. */
    refusing,
    down,
    /** By URL, if it is not 200. */
    statuses,
    /** Of every host. */
    portUnits,
    /** @param values by selector. Tests change them. */
    host(name: string, values: Record<string, number> = { idle: 1 }, services: HostService[] = [], labels = {}) {
      const series = Object.keys(values).map(seriesOf);
      for (const { metric } of series) {
        assert.ok(!hasBegun || metrics.has(metric), `the first news() has switched off the rules about ${metric}`);
        metrics.add(metric);
      }
      return startAgent(cluster, name, agents++, 3_000, {
        labels: { zone: 'z1', ...labels },
        collector: {
          collect: (timestamp) => ({ timestamp, series, values: Float64Array.from(Object.values(values)) }),
        },
        addresses: () => addresses.get(name) ?? [],
        services: { list: () => [...services], portUnits: () => ({ ...portUnits }), stop() {} },
      }).agent;
    },
    runChecks() {
      const warn = () => {};
      startCheckRunner({
        hostId: 'prober' as HostId,
        agentId: 'prober' as AgentId,
        labels: {},
        clock,
        warn,
        brokers: cluster.addresses,
        clients: cluster.client,
        random: createRandom('prober'),
        broker: () => cluster.addresses[0] ?? null,
        queue: openQueue({ disk: createMemoryDisk(clock), directory: '/q', clock, crc32c, warn, limits: limits.agent }),
        probe: createMemoryProbe(clock, ({ url }) => ({
          answers: down.has(url) ? 'refusal' : statuses.get(url) === HANGS ? 'never' : 'yes',
          status: statuses.get(url) ?? 200,
          body: '',
          certificateEndMs: clock.now() + 1e10,
        })),
      });
    },
    /** Makes an alert with these labels fire, as a rule of Prometheus would. */
    fire: (name: string, labels: Record<string, string> = {}, isFiring = true) =>
      put(`alerts/rules/${name}`, { promql: `vector(1) > ${isFiring ? 0 : 1}`, prometheus: { name, labels } }),
    /** Lets so many seconds pass. Returns the messages since the last call. The first call switches off the rules without data. */
    async news(seconds: number) {
      if (!hasBegun) await switchOffRulesWithoutData(cluster, [...metrics]);
      hasBegun = true;
      await cluster.advance(1_000 * seconds);
      return told.splice(0).sort();
    },
    /** The wall time in UTC after so many minutes, as rotations write it. */
    timeIn: (minutes: number) => new Date(clock.now() + 60_000 * minutes).toISOString().slice(0, 16),
    async acknowledge(name: string) {
      const { id } = (await call<Json<'AlertList'>>('alerts')).alerts.find(({ rule }) => rule === name) ?? {};
      await call('alerts/acknowledge', 'POST', { id });
    },
    async restart() {
      cluster.crash(BROKER);
      cluster.start(BROKER);
      await cluster.until('the broker is ready again', allReady(cluster));
    },
  };
}

export const PG_UP = 'pg_up{job=postgresql,port=5432}';
export const POSTGRESQL: HostService = { name: 'postgresql', port: 5432, state: 'read', unit: 'pg.service' };
export const unitFailed = (name: string) => `systemd.unit.failed{systemd.unit.name=${name}.service}`;
export const NGINX: HostService = {
  name: 'nginx',
  port: 80,
  state: 'read',
  unit: 'nginx.service',
  upstreams: [3000, 4000],
};
/** The causes of all messages. */
export const causes = (messages: readonly string[]) => messages.map((one) => one.replaceAll(/^ops: | \[[^\]]*\]/g, ''));

const SITE = 'site=shop,systemd.unit.name=nginx.service';
export const SITE_FAILS = `site.problem{${SITE},site.problem=failing}`;
export const SITE_REFUSES = `site.problem{${SITE},site.problem=refused}`;
export const BLOG_FAILS = SITE_FAILS.replace('shop', 'blog');
export const BLOG_UPSTREAM = 'nginx_upstream_down{job=nginx,port=80,upstream=blog,upstream_ports=4000}';
export const SITE_AGE = `site.problem.age{${SITE},site.problem=failing}`;
export const SITE_REASON = `site.problem.reason{${SITE},site.problem=failing,reason=fail with 500}`;
export const CPU = 'system.cpu.utilization{}';
export const MAILER_LOGS = 'log.failing{systemd.unit.name=mailer.service}';
export const SHOP_LOGS = 'log.failing{systemd.unit.name=shop.service}';
export const REDIS_UP = 'redis_up{job=redis,port=6379}';
const REDIS: HostService = { name: 'redis', port: 6379, state: 'read' };

/** A site with visitors and a check. It makes short connections to a Redis on its host, and to a PostgreSQL on `db`. */
export async function visitedShop(receivers?: Parameters<typeof started>[0]) {
  const world = await started(receivers);
  const peer = (address: string, port: number) =>
    `system.network.peer.connections{network.peer.address=${address},network.peer.port=${port}}`;
  let requests = 0;
  const values: Record<string, number> = {
    get [`site.requests{${SITE}}`]() {
      return requests++;
    },
    [peer('127.0.0.1', 6379)]: 0,
    [peer('10.0.0.2', 5432)]: 0,
    [REDIS_UP]: 1,
    [SITE_FAILS]: 0,
    [SITE_REFUSES]: 0,
    [BLOG_FAILS]: 0,
    [BLOG_UPSTREAM]: Number.NaN,
    [SITE_AGE]: 0,
    [SITE_REASON]: Number.NaN,
    [CPU]: 0,
    [SHOP_LOGS]: 0,
    [MAILER_LOGS]: 0,
    [unitFailed('php-fpm')]: 0,
  };
  addresses.set('web', ['10.0.0.1']).set('db', ['10.0.0.2']);
  world.host('web', values, [NGINX, REDIS]);
  const db = world.host('db', { [PG_UP]: 1 }, [POSTGRESQL]);
  world.runChecks();
  await world.put('checks/shop', { url: 'http://web/' });
  await world.news(40);

  /** The symptoms come one after the other. Returns all messages. */
  async function suffer() {
    world.statuses.set('http://web/', 500);
    const told = await world.news(25);
    values[SITE_FAILS] = 1;
    told.push(...(await world.news(45)));
    values[SHOP_LOGS] = 1;
    return [...told, ...(await world.news(130))].join('|');
  }
  return { ...world, values, db, suffer };
}
