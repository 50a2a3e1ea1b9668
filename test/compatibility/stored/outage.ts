// An outage in the simulated world of any checkout, whose alerts fire, hold each other back, and replace each other. record-outage.ts and
// outage.test.ts share it. It uses only the routes, and remote write.
import { strict as assert } from 'node:assert';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { SendMessage } from '../../../src/actors/alerts/send/send-message.ts';
import { answerOf } from '../../support/scenes.ts';
import { bodyOf } from './series.ts';

const SCRAPE_MS = 15_000;

/** Each site has the same outage. The alerts of the first are in a snapshot, and those of the second only in the log. */
export const SITES = ['a', 'b'];

/** By host and metric: the value while all is well, and that in the outage. */
const PAGES: Record<string, Record<string, [number, number]>> = {
  db: { pg_up: [1, 0] },
  // Only the changed threshold is passed.
  cache: { redis_up: [1, 1], redis_connected_clients: [10, 60], redis_config_maxclients: [100, 100] },
  // Only the changed query reads this metric, and the rule about the next one is switched off.
  store: { own_saving_works: [1, 0] },
  lab: { nginx_up: [1, 0] },
  router: { own_uplink_up: [1, 0], own_power_on: [1, 0] },
  shop: { own_latency_seconds: [0.1, 9], own_orders_waiting: [0, 500] },
  // It stops reporting.
  worker: { node_load1: [1, 1], node_boot_time_seconds: [1, 1] },
};

/** Sends the samples of both sites from now on. Those in `failing` have the outage. */
export function startScraping(world: World, failing: ReadonlySet<string>): void {
  function scrape(): void {
    const timestamp = Math.floor(world.clock.now());
    const series = SITES.flatMap((site) =>
      Object.entries(PAGES).flatMap(([host, page]) => {
        const state = Number(failing.has(site));
        const values = host === 'worker' && state === 1 ? { up: [1, 0] } : { ...page, up: [1, 1] };
        return Object.entries(values).map(([name, both]) => ({
          labels: { __name__: name, instance: `${host}-${site}`, job: host === 'worker' ? 'node' : host, site },
          samples: [{ timestamp, value: both[state] ?? 0 }],
        }));
      }),
    );
    // Samples are lost while the broker is down.
    world
      .client(world.addresses[0] ?? '')
      .write({ body: bodyOf(series) })
      .catch(() => {});
    world.clock.after(SCRAPE_MS, scrape);
  }
  scrape();
}

export async function ask<T>(world: World, method: 'GET' | 'PUT' | 'POST', path: string, body?: object): Promise<T> {
  const change = method === 'GET' ? undefined : { method, body };
  const answer = await answerOf(world, path, world.fetchJson(`http-${world.ids[0]}:1`, `/api/v1/${path}`, change));
  assert.equal(answer.status, 200, `${path}: ${JSON.stringify(answer.body)}`);
  return answer.body as T;
}

export interface Listed {
  readonly id: string;
  readonly rule: string;
  readonly state: string;
  readonly firedMs: number;
  readonly notified: readonly string[];
  readonly heldBy: string;
  readonly replacedBy: readonly string[];
}

/** What the release recorded. */
export interface Outage {
  readonly nowMs: number;
  readonly alerts: readonly Listed[];
  readonly past: readonly Listed[];
  /** The files of the broker by path, in Base64. */
  readonly files: Readonly<Record<string, string>>;
}

export async function alertsIn(world: World): Promise<Pick<Outage, 'alerts' | 'past'>> {
  const { alerts, past } = await ask<Outage>(world, 'GET', 'alerts');
  const short = (all: readonly Listed[]) =>
    all
      .map(({ id, rule, state, firedMs, notified, heldBy, replacedBy }) => {
        return { id, rule, state, firedMs, notified: notified.toSorted(), heldBy, replacedBy };
      })
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  return { alerts: short(alerts), past: short(past) };
}

/** Notes `RECEIVER RULE STATE` for each alert in a message, whether that has our form or Alertmanager's. */
export function noteIn(told: string[]): SendMessage {
  type Sent = { rule?: string; state?: string; status?: string; labels: Record<string, string> };
  return async (_, { url, body }) => {
    for (const { rule, state, status, labels } of (JSON.parse(body) as { alerts: Sent[] }).alerts)
      told.push(`${new URL(url).pathname.slice(1)} ${rule ?? labels['alertname']} ${state ?? status}`);
  };
}
