// A RowStore in memory, on any clock. It is for testing the code that writes to Redis.
import type { ClusterId, HostId, Millis } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { Done, HostWrite, RowPosition, RowStore, Writer } from '../../../src/actors/storage/redis/row-store.ts';
import type { ResultCache } from '../../../src/actors/storage/redis/result-cache.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';

export interface MemoryRowStore extends RowStore {
  /** Everything in it, by host. */
  readonly content: Map<HostId, StoredHost>;
  readonly results: ResultCache & { readonly content: Map<string, Uint8Array> };
  /** While this is set, every call fails with it. */
  failure: Error | null;
  /** Makes memory-redis.ts report that all memory is used. Writes still succeed. */
  isFull: boolean;
  /** The duration of every call. */
  delayMs: Millis;
  /** The number of calls to `write` so far. */
  readonly writes: number;
  /** The number of all calls so far. */
  readonly calls: number;
  /**
   * Loses all writes since this time, at most HISTORY_MS ago, like a failover to a replica that is behind. Returns the number of hosts that
   * changed.
   */
  loseSince(moment: Millis): number;
}

interface StoredHost {
  readonly cluster: ClusterId;
  readonly position: RowPosition;
  readonly lastSeen: number;
  readonly fields: Record<string, string>;
  /** By second. */
  readonly rows: Map<number, string>;
}

/** The time for which the earlier states of a host are kept. */
const HISTORY_MS = 10_000;

const byName = (fields: HostWrite['fields']): Record<string, string> =>
  Object.fromEntries(fields.flatMap((name, at) => (at % 2 === 0 ? [[name, fields[at + 1] ?? ''] as const] : [])));

export function createMemoryRowStore(clock: Clock, ttlMs: Millis): MemoryRowStore {
  const content = new Map<HostId, StoredHost>();
  /** The state of each host before its latest writes, to undo them. */
  let history: { readonly at: Millis; readonly host: HostId; readonly before: StoredHost | undefined }[] = [];
  const oldest = (): number => Math.floor(clock.now() / 1000) - ttlMs / 1000;

  function answer<T>(done: Done<T>, nothing: T, result: () => T): void {
    store.calls++;
    const act = (): void => (store.failure === null ? done(null, result()) : done(store.failure, nothing));
    if (store.delayMs === 0) clock.defer(act);
    else clock.after(store.delayMs, act);
  }

  const otherCluster = (cluster: ClusterId, host: HostId): string => {
    const stored = content.get(host);
    if (stored === undefined || stored.cluster === cluster) return '';
    return clock.now() / 1000 - stored.lastSeen > limits.redis.otherSilentMs / 1000 ? '' : stored.cluster;
  };

  /** Returns false if the write is refused. */
  function take({ cluster, term }: Writer, write: HostWrite): boolean {
    const { host, before, after, lastSeen, isAnew, rows, fields } = write;
    if (otherCluster(cluster, host) !== '') return false;
    if (content.get(host)?.cluster !== cluster) content.delete(host);
    const stored = content.get(host);
    if ((stored?.position.index ?? null) !== before || (stored?.position.term ?? 0) > term) return false;
    const base = isAnew === true ? undefined : stored;
    const kept = new Map([...(base?.rows ?? [])].filter(([second]) => second > oldest()));
    for (const { second, data } of rows) {
      if (data.length === 0) kept.delete(second);
      else if (second > oldest()) kept.set(second, data.toString());
    }
    const newFields = byName(fields);
    const all = {
      ...base?.fields,
      ...newFields,
      cluster,
      term: `${term}`,
      index: `${after}`,
      last_seen: `${lastSeen}`,
    };
    const newest = 'newest' in all ? Number(all['newest']) : null;
    history.push({ at: clock.now(), host, before: content.get(host) });
    if ((history[0]?.at ?? 0) < clock.now() - 2 * HISTORY_MS)
      history = history.filter(({ at }) => at >= clock.now() - HISTORY_MS);
    content.set(host, { cluster, position: { term, index: after, newest }, lastSeen, fields: all, rows: kept });
    return true;
  }

  const positionOf = (cluster: ClusterId, host: HostId): RowPosition | null => {
    const stored = content.get(host);
    return stored?.cluster === cluster ? stored.position : null;
  };

  const results = new Map<string, Uint8Array>();
  const store: MemoryRowStore & { writes: number; calls: number } = {
    content,
    results: {
      content: results,
      put(id, bytes) {
        if (store.failure === null) results.set(id, bytes);
      },
      get: (id, done) => answer(done, null, () => results.get(id) ?? null),
      remove(id) {
        if (store.failure === null) results.delete(id);
      },
    },
    failure: null,
    isFull: false,
    delayMs: 0,
    writes: 0,
    calls: 0,
    loseSince(moment) {
      const lost = history.filter(({ at }) => at >= moment).toReversed();
      for (const { host, before } of lost) {
        if (before === undefined) content.delete(host);
        else content.set(host, before);
      }
      history = history.filter(({ at }) => at < moment);
      return new Set(lost.map(({ host }) => host)).size;
    },
    write(writer, writes, done) {
      store.writes++;
      const copies = writes.map((write) => ({
        ...write,
        rows: write.rows.map(({ second, data }) => ({ second, data: Buffer.from(data) })),
      }));
      const { cluster } = writer;
      answer(done, [], () =>
        copies.flatMap((write) => {
          if (take(writer, write)) return [];
          const { host } = write;
          return [{ host, position: positionOf(cluster, host), otherCluster: otherCluster(cluster, host) }];
        }),
      );
    },
    positions: (cluster, hosts, done) => answer(done, [], () => hosts.map((host) => positionOf(cluster, host))),
    readExisting: (requests, done) =>
      answer(done, [], () =>
        requests.map(({ host, what }) => {
          const stored = content.get(host);
          return (what === 'series' ? stored?.fields['series'] : stored?.rows.get(what)) ?? null;
        }),
      ),
    readSecond: (host, second, done) => answer(done, null, () => content.get(host)?.rows.get(second) ?? null),
    range: (host, from, to, limit, done) =>
      answer(done, [], () =>
        [...(content.get(host)?.rows ?? [])]
          .filter(([second]) => second >= from && second <= to)
          .sort(([a], [b]) => a - b)
          .slice(0, limit)
          .map(([second, data]) => ({ second, data })),
      ),
    seconds: (host, from, to, limit, done) =>
      store.range(host, from, to, limit, (error, rows) =>
        done(
          error,
          rows.map(({ second }) => second),
        ),
      ),
    hosts: (done) =>
      answer(done, [], () =>
        [...content]
          .filter(([, { lastSeen }]) => lastSeen >= oldest())
          .map(([host]) => host)
          .sort(),
      ),
    host: (host, done) => answer(done, null, () => content.get(host)?.fields ?? null),
  };
  return store;
}
