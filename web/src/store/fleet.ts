// All hosts with their main figures. The list is requested after each event of a host, and periodically. The rows of the last minutes come
// from a subscription.
import { type Accessor, batch, createEffect, createSignal, onCleanup, type Setter, untrack } from 'solid-js';
import { createStore, reconcile } from 'solid-js/store';
import { isTransient, messageOf } from '../parts/api.ts';
import { serverNow, subscribe, type SubscriptionHandlers } from '../stream/connection.ts';
import { devicesOf, totalOf } from './agent-series.ts';
import type { Host } from './host.ts';
import { createHostRows, type HostRows } from './host-rows.ts';
import { fetchHosts } from './long-lists.ts';

export interface LiveRows {
  readonly rows: HostRows;
  /** Changes when rows arrive. */
  readonly version: Accessor<number>;
}

export interface Fleet {
  readonly hosts: readonly Host[];
  /** True after the first list of hosts has arrived. */
  readonly isLoaded: Accessor<boolean>;
  readonly problem: Accessor<string | null>;
  /** The time of the last list by the clock of the browser, and the reason if it was incomplete. Null before the first. */
  readonly answered: Accessor<{ readonly atMs: number; readonly lacking: string } | null>;
  rowsOf(hostId: string): LiveRows;
  reload(): Promise<void>;
}

interface GrowingRows extends LiveRows {
  readonly changed: Setter<number>;
}

export const FLEET_SECONDS = 180;
const RELOAD_MS = 5_000;
const FEW_HOSTS = 12;
/** A page streams the rows of at most so many hosts. */
export const MANY_HOSTS = 1_000;
/** The limit of one subscription. */
const NAMES_MAX = 200;
const DRAW_EVERY_MS = 400;
const METRICS = [
  'system.cpu.utilization',
  'system.memory.utilization',
  'system.filesystem.utilization',
  'system.filesystem.readonly',
  totalOf('network'),
  ...devicesOf('network'),
  'system.cpu.load_average.1m',
];

/** Kept while another page is open, so that going back shows the same hosts at once, at the same scroll position. */
const [hosts, setHosts] = createStore<readonly Host[]>([]);
const [isLoaded, setLoaded] = createSignal(false);
const live = new Map<string, GrowingRows>();

/** @param streamed the hosts whose rows are wanted. */
export function createFleet(streamed: Accessor<readonly string[]>): Fleet {
  const [answered, setAnswered] = createSignal<ReturnType<Fleet['answered']>>(null);
  const [problem, setProblem] = createSignal<string | null>(null);
  const undrawn = new Set<string>();
  let loading: Promise<void> | null = null;
  let isOutdated = false;

  async function load(): Promise<void> {
    try {
      const answer = await fetchHosts();
      batch(() => {
        setHosts(reconcile([...answer.hosts], { key: 'hostId' }));
        // An incomplete, empty list does not mean that there are no hosts.
        if (answer.complete || answer.hosts.length > 0) setLoaded(true);
        setProblem(null);
        setAnswered({ atMs: Date.now(), lacking: answer.complete ? '' : answer.reason || 'the list is incomplete' });
      });
      if (answer.complete) forget(new Set(answer.hosts.map(({ hostId }) => hostId)));
    } catch (error) {
      if (!isTransient(error)) setProblem(messageOf(error));
    }
  }

  /** Drops the rows of deleted hosts. */
  function forget(listed: ReadonlySet<string>): void {
    const oldest = serverNow() / 1000 - FLEET_SECONDS;
    for (const [hostId, { rows }] of live)
      if (!listed.has(hostId) && (rows.times.at(-1) ?? 0) < oldest) live.delete(hostId);
  }

  /** If an event arrives during a request, the list is requested once more. */
  function reload(): Promise<void> {
    isOutdated = loading !== null;
    loading ??= load().finally(async () => {
      // In a large fleet, events never stop.
      if (hosts.length > MANY_HOSTS) await new Promise((resume) => setTimeout(resume, RELOAD_MS / 2));
      loading = null;
      if (isOutdated) void reload();
    });
    return loading;
  }

  function rowsOf(hostId: string): GrowingRows {
    let entry = live.get(hostId);
    if (entry === undefined) {
      const [version, changed] = createSignal(0);
      entry = { rows: createHostRows(FLEET_SECONDS), version, changed };
      live.set(hostId, entry);
    }
    return entry;
  }

  /** Rows of many hosts arrive all the time, so the page is updated once for all of them, and not while it is hidden. */
  function drawSoon(): void {
    if (live.size <= FEW_HOSTS) requestAnimationFrame(draw);
    else setTimeout(() => requestAnimationFrame(draw), DRAW_EVERY_MS);
  }
  function draw(): void {
    const changed = [...undrawn];
    undrawn.clear();
    batch(() => {
      for (const hostId of changed) rowsOf(hostId).changed((count) => count + 1);
    });
  }

  const handlers: SubscriptionHandlers = {
    data({ rows, events }) {
      if (undrawn.size === 0 && rows.length > 0) drawSoon();
      for (const part of rows) {
        if (!live.has(part.hostId)) void reload();
        rowsOf(part.hostId).rows.add(part);
        undrawn.add(part.hostId);
      }
      if (events.some(({ kind }) => kind === 'host')) void reload();
    },
    error: (_code, message) => setProblem(message),
  };
  createEffect(() => {
    const wanted = [...streamed()];
    const options = { metrics: METRICS, delivery: 'latest', backfillMs: FLEET_SECONDS * 1000, events: true } as const;
    while (wanted.length > 0)
      onCleanup(untrack(() => subscribe({ hosts: wanted.splice(0, NAMES_MAX), ...options }, handlers)));
  });
  const timer = setInterval(() => void reload(), RELOAD_MS);
  void reload();
  onCleanup(() => clearInterval(timer));

  return { hosts, isLoaded, problem, answered, rowsOf, reload };
}
