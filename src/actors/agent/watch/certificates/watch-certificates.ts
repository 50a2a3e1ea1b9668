// Implements --certificates. It asks the listeners, because a renewed file is not always the one that is served.
//
// Invariant: the agent connects only to listeners of this host and its containers, and only where it has a reason to expect TLS.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { CONTAINER_NAME } from '../../../../core/data/model/program.ts';
import { IN_CONTAINER } from '../../../../core/host/waits/series.ts';
import type { Network, NetworkWatcher } from '../connections/networks.ts';
import { ANY_BOOT, type CounterFile } from '../host/counter-file.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import { labelsWith } from '../programs/watch-limits.ts';
import { followWebServers, type WebServer } from './web-servers.ts';

export interface Served {
  readonly names: readonly string[];
  readonly fromMs: Millis;
  readonly untilMs: Millis;
  readonly isSelfSigned: boolean;
}

/** `declined`: it speaks TLS, but not for this name. `plain`: it speaks something else. */
export type Answer = Served | 'declined' | 'plain' | 'silent';

export interface TlsClient {
  handshake(host: string, port: number, name: string): Promise<Answer>;
  isOnBridge(address: string): boolean;
}

interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly labels: Figure['labels'];
  /** Changes with a restart or a reload. */
  readonly run: string;
  readonly showsReloads: boolean;
  readonly names: readonly string[];
}

/** One name at one listener. The name '' asks for the default certificate. */
interface Target {
  readonly name: string;
  endpoint: Endpoint;
  listedAt: Millis;
  /** It outlasts a silent server, so that its alert does. */
  served?: Served | undefined;
  asked?: { readonly at: Millis; run: string; readonly answer: Answer; readonly level: number };
  failures: number;
}

const { namesMax, handshakesMax, askEveryMs, askRarelyMs } = limits.connections;
const AHEAD_MS = 14 * 86_400_000;
/** A name outlasts a restart of its server. */
const KEPT_MS = 90_000;
const PLAIN_PORTS = [22, 25, 80, 2019, 3306, 5432, 6379, 8080];

/** 1 if it expires soon, 2 if it has expired. Programs renew when a third of the lifetime is left, so a quarter means that they have failed. */
function levelOf(served: Served | undefined, wallMs: Millis): number {
  if (served === undefined) return 0;
  const leftMs = served.untilMs - wallMs;
  return leftMs < 0 ? 2 : Number(leftMs < Math.min(AHEAD_MS, (served.untilMs - served.fromMs) / 4));
}

function endpointsOf({ container, address, listeners, listening }: Network, servers: readonly WebServer[]): Endpoint[] {
  return listeners.flatMap(({ host, port, uid, inode }) => {
    const mayBeOwn = ({ text, main }: WebServer) =>
      text === '' && (container !== '' || (uid > 0 && uid === main.own.uid));
    const server =
      servers.find(({ ports }) => ports.includes(port)) ??
      (PLAIN_PORTS.includes(port) ? undefined : servers.find(mayBeOwn));
    if (server === undefined && !/^\d?443$/.test(`${port}`)) return [];
    if (container !== '' && !(address && listening.get(`${port}`)?.isPublic)) return [];
    // A server may have a socket for each worker, and for each version of IP.
    const first = listeners.find((one) => one.port === port && (one.host === host || host === '[::1]' || container));
    if (first?.inode !== inode) return [];
    const owners = server === undefined ? servers : [server];
    const place = container === '' ? {} : { [CONTAINER_NAME]: container, ...IN_CONTAINER };
    return {
      host: address || host.replaceAll(/[[\]]/g, ''),
      port,
      labels: { ...server?.main.labels, ...place, port: `${port}` },
      run: `${inode} ${owners.map(({ main, workers, text }) => `${main.pid} ${workers} ${text.length}`).join()}`,
      showsReloads: Boolean(server?.workers),
      names: owners.flatMap(({ names }) => names),
    };
  });
}

/** A self-signed certificate is a default, unless the configuration has its name. */
const isMeant = ({ name, endpoint }: Target, { names, isSelfSigned }: Served): boolean =>
  (names.includes(name) || names.includes(name.replace(/^[^.]+/, '*'))) &&
  (!isSelfSigned || endpoint.names.includes(name));

function pauseOf({ name, asked, endpoint, failures }: Target): Millis {
  if (asked?.answer === 'plain') return Number.POSITIVE_INFINITY;
  // Servers log failed handshakes, so these become rare.
  if (failures > 0) return askEveryMs * 4 ** Math.min(failures - 1, 4);
  const canWait = endpoint.showsReloads || (name === '' && endpoint.names.length > 0);
  return canWait && asked?.level === 0 ? askRarelyMs : askEveryMs;
}

/** First those that may have changed. The others take turns, because some servers change a certificate without any sign. */
function dueOf(targets: readonly Target[], now: Millis, wallMs: Millis): Set<Target> {
  const all = targets.toSorted((a, b) => (a.asked?.at ?? 0) - (b.asked?.at ?? 0));
  const urgent = all.filter(
    ({ asked, endpoint, served }) => asked?.run !== endpoint.run || asked.level !== levelOf(served, wallMs),
  );
  const rested = all.filter((one) => now - (one.asked?.at ?? now) >= pauseOf(one));
  const troubled = rested.filter(({ asked }) => asked?.level);
  return new Set([...urgent.slice(0, handshakesMax), ...troubled.slice(0, 1), ...rested.slice(0, 1)]);
}

export function watchCertificates(
  root: string,
  file: CounterFile,
  wallNow: () => Millis,
  client: TlsClient,
): NetworkWatcher {
  const series = notableSeries('tls.certificate.expiry', 1);
  const serversOf = followWebServers(root);
  const targets = new Map<string, Target>();
  /** The ports and names that have had a valid certificate. The others are out of use. */
  const inUse = new Set<unknown>([JSON.parse(file.load(ANY_BOOT) || '[]')].flat());
  const useOf = ({ endpoint, name }: Target) => `${endpoint.port} ${name}`;

  function* targetsAt(endpoint: Endpoint, now: Millis): Iterable<Target> {
    const names = new Set(['']);
    for (const name of names) {
      const key = `${endpoint.host} ${endpoint.port} ${name}`;
      if (!targets.has(key) && targets.size >= namesMax) continue;
      const target = cached(targets, key, (): Target => ({ name, endpoint, listedAt: now, failures: 0 }));
      target.endpoint = endpoint;
      target.listedAt = now;
      const { served, asked } = target;
      if (name === '' && (served || asked?.answer === 'declined')) for (const one of endpoint.names) names.add(one);
      if (served?.isSelfSigned === false) for (const one of served.names) names.add(one);
      yield target;
    }
  }

  async function refresh(target: Target, now: Millis): Promise<void> {
    const { endpoint, name, served: before } = target;
    const isOwn = !('network.scope' in endpoint.labels) || client.isOnBridge(endpoint.host);
    const answer = isOwn ? await client.handshake(endpoint.host, endpoint.port, name) : 'silent';
    const served = typeof answer === 'string' ? undefined : answer;
    if (answer !== 'silent') target.served = served;
    target.failures = served ? 0 : target.failures + 1;
    target.asked = { at: now, run: endpoint.run, answer, level: levelOf(target.served, wallNow()) };
    if (served === undefined) return;
    if (isMeant(target, served) && target.asked.level < 2) inUse.add(useOf(target));
    // The other names of a certificate change with it.
    if (before !== undefined && before.untilMs !== served.untilMs)
      for (const { served: same, asked } of targets.values())
        if (asked && same?.untilMs === before.untilMs) asked.run = '';
  }

  /** A name that has the same certificate at several listeners gets one series. */
  function figures(): Iterable<Figure> {
    const all = new Map<string, Figure>();
    for (const target of [...targets.values()].sort((a, b) => b.endpoint.port - a.endpoint.port)) {
      const { name: site, served, asked, endpoint } = target;
      if (!served || !asked?.level || !isMeant(target, served) || !inUse.has(useOf(target))) continue;
      const until = `${new Date(served.untilMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
      all.set(site + until, { labels: labelsWith(endpoint.labels, { site, until }), value: asked.level });
    }
    return all.values();
  }

  return {
    async look(networks, now) {
      const endpoints = networks.flatMap((network) => endpointsOf(network, serversOf(network, now)));
      const listed = endpoints.flatMap((endpoint) => [...targetsAt(endpoint, now)]);
      for (const [key, { listedAt }] of targets) if (now - listedAt > KEPT_MS) targets.delete(key);
      const usedBefore = inUse.size;
      await Promise.all(Array.from(dueOf(listed, now, wallNow()), (target) => refresh(target, now)));
      if (inUse.size > usedBefore) file.save(ANY_BOOT, JSON.stringify([...inUse].slice(-2 * namesMax)));
      series.update(now, figures());
    },
    addTo: (builder) => series.addTo(builder),
  };
}
