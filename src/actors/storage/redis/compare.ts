// Compares a host's rows in Redis with those of the brokers, second by second, and rewrites those that differ.
import { cached } from '../../../core/base/cached.ts';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { ClusterId, HostId, Millis } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Samples } from './merge-row.ts';
import { createRowEncoder } from './row-json.ts';
import type { Done, HostWrite, RowPosition, RowStore, RowOfSecond } from './row-store.ts';

/** The seconds (since 1970) in which Redis and the brokers have different rows. */
export interface Difference {
  readonly host: HostId;
  readonly missing: readonly number[];
  readonly different: readonly number[];
  /** Only Redis has a row. */
  readonly extra: readonly number[];
}

export interface Comparison extends Difference {
  /** The number of seconds that were compared: those with a row on either side. */
  readonly seconds: number;
  /** Earlier seconds were not compared. */
  readonly firstSecond: number;
  /** The correct row of each second that differs. Null if there should be none. */
  readonly correctRows: ReadonlyMap<number, Uint8Array | null>;
}

export interface ComparePorts {
  readonly cluster: ClusterId;
  readonly store: RowStore;
  /** Requests one page of the brokers' own rows. */
  readonly ask: (request: vedette.v1.IMetricsRequest) => Promise<vedette.v1.MetricsResponse>;
}

export interface Range {
  readonly fromSecond: number;
  readonly toSecond: number;
}

interface Section extends Range {
  readonly rows: ReadonlyMap<number, Uint8Array>;
  readonly isComplete: boolean;
}

const PAGE_SECONDS = 1_000;
/**
 * The number of seconds that one write repairs. Larger writes would delay others, and would more often fail because the shard's leader
 * wrote in the meantime.
 */
const REPAIR_SECONDS = 200;

export const differs = ({ missing, different, extra }: Difference): boolean =>
  missing.length + different.length + extra.length > 0;

export function createComparison({ cluster, store, ask }: ComparePorts) {
  /**
   * The brokers' rows in the format of Redis, in sections that together cover the range. All rows of a large host would not fit into memory.
   * The rows of a section are valid until the next one.
   */
  async function* ownRows(host: HostId, range: Range): AsyncIterable<Section> {
    const encoder = createRowEncoder();
    const pieces = new Map<number, Samples[]>();
    let { fromSecond } = range;
    let pageToken = '';
    do {
      const answer = await ask({
        hostId: host,
        startTime: { seconds: range.fromSecond },
        endTime: { seconds: range.toSecond, nanos: 999_000_000 },
        ownRows: true,
        pageToken,
      });
      pageToken = answer.nextPageToken;
      for (const samples of samplesOf(answer.frame))
        cached(pieces, Math.floor((samples.timestamps[samples.from] ?? 0) / 1000), () => []).push(samples);
      // The next page may have more of the last second.
      const toSecond = pageToken === '' ? range.toSecond : ([...pieces.keys()].at(-1) ?? fromSecond) - 1;
      const rows = new Map<number, Uint8Array>();
      encoder.reset();
      for (const [second, some] of pieces) if (second <= toSecond) rows.set(second, encoder.encode(some, null));
      for (const second of rows.keys()) pieces.delete(second);
      yield { fromSecond, toSecond, rows, isComplete: answer.complete };
      fromSecond = toSecond + 1;
    } while (pageToken !== '');
  }

  async function storedRows(host: HostId, { fromSecond, toSecond }: Range): Promise<Map<number, string>> {
    const rows = new Map<number, string>();
    for (let from = fromSecond; from <= toSecond; ) {
      const page = await toPromise<readonly RowOfSecond[]>((done) =>
        store.range(host, from, toSecond, PAGE_SECONDS, done),
      );
      for (const { second, data } of page) rows.set(second, data);
      from = (page.at(-1)?.second ?? toSecond) + 1;
    }
    return rows;
  }

  /** @param since the brokers' oldest second, if it is known from an earlier comparison. */
  async function compare(host: HostId, range: Range, since?: number): Promise<Comparison> {
    /** For each second, null if both sides agree. */
    const compared = new Map<number, { readonly data: Uint8Array | null; readonly isStored: boolean } | null>();
    let oldest = range.toSecond + 1;
    let isComplete = true;
    for await (const own of ownRows(host, range)) {
      isComplete &&= own.isComplete;
      for (const second of own.rows.keys()) oldest = Math.min(oldest, second);
      // Redis may have the only copy of older rows, so they are neither compared nor deleted.
      const stored = await storedRows(host, { ...own, fromSecond: Math.max(own.fromSecond, since ?? oldest) });
      for (const second of [...new Set([...own.rows.keys(), ...stored.keys()])].sort((a, b) => a - b)) {
        const row = own.rows.get(second);
        const data = row === undefined ? null : Buffer.from(row);
        const isSame = data !== null && stored.get(second) === data.toString();
        compared.set(second, isSame ? null : { data, isStored: stored.has(second) });
      }
    }
    // Part of the oldest second may have left the brokers' memory.
    const firstSecond = isComplete ? (since ?? oldest) : Math.max(oldest + 1, since ?? 0);
    const correctRows = new Map<number, Uint8Array | null>();
    const found = { missing: [] as number[], different: [] as number[], extra: [] as number[] };
    const seconds = [...compared].filter(([second]) => second >= firstSecond);
    for (const [second, difference] of seconds) {
      if (difference === null) continue;
      found[difference.data === null ? 'extra' : difference.isStored ? 'different' : 'missing'].push(second);
      correctRows.set(second, difference.data);
    }
    return { host, seconds: seconds.length, firstSecond, correctRows, ...found };
  }

  /**
   * Rewrites the rows that differ. If the shard's leader writes at the same time, nothing changes: compare and repair again. If Redis does not
   * know the host at all, nothing changes either: the leader notices within seconds, and writes all rows.
   */
  async function repair({ host, firstSecond, correctRows }: Comparison): Promise<void> {
    const last = [...correctRows.keys()].at(-1) ?? 0;
    let fromSecond = Number.NEGATIVE_INFINITY;
    for (const second of correctRows.keys()) {
      if (second < fromSecond + REPAIR_SECONDS) continue;
      fromSecond = second;
      await rewrite(host, { fromSecond, toSecond: Math.min(second + REPAIR_SECONDS - 1, last) }, firstSecond);
    }
  }

  async function rewrite(host: HostId, range: Range, since: number): Promise<void> {
    // The host's position (row-store.ts) is read before the rows. If the leader writes a late sample after that, Redis refuses this write,
    // which may not include the sample.
    const [position = null] = await toPromise<readonly (RowPosition | null)[]>((done) =>
      store.positions(cluster, [host], done),
    );
    const hostFields = await toPromise<Readonly<Record<string, string>> | null>((done) =>
      store.host(host, done, ['last_seen']),
    );
    if (position === null || hostFields === null) return;
    const { correctRows } = await compare(host, range, since);
    const { index, term } = position;
    const write: HostWrite = {
      host,
      before: index,
      after: index,
      fields: [],
      lastSeen: Number(hostFields['last_seen']),
      rows: Array.from(correctRows, ([second, data]) => ({ second, data: data ?? NOTHING })),
    };
    if (correctRows.size > 0) await toPromise((done) => store.write({ cluster, term }, [write], done));
  }

  return { compare, repair };
}

const NOTHING = new Uint8Array(0);

function toPromise<T>(call: (done: Done<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    call((error, result) => (error === null ? resolve(result) : reject(unavailable(`Redis: ${describeError(error)}`))));
  });
}

/** Splits a frame into seconds. */
function samplesOf(frame: vedette.v1.IHostFrame | null | undefined): Samples[] {
  const timestamps: Millis[] = frame?.timestampsMs ?? [];
  const columns = frame?.columns ?? [];
  const series = columns.map(({ metric, labels }) => {
    return { metric: metric ?? '', labels: labels ?? {}, unit: '', kind: 'gauge' as const };
  });
  const schema = { hash: '', series, keys: [] };
  const values = Float64Array.from(columns.flatMap((column) => column.values ?? []));
  const samples: Samples[] = [];
  for (let from = 0, to = 0; from < timestamps.length; from = to) {
    const second = Math.floor((timestamps[from] ?? 0) / 1000);
    while (to < timestamps.length && Math.floor((timestamps[to] ?? 0) / 1000) === second) to++;
    samples.push({ schema, timestamps, values, from, to });
  }
  return samples;
}
