// Sends the rows of a fleet over several connections (lanes), each with its own hosts: once a second, as agents do, or as fast as possible.
import { limits } from '../../src/core/base/limits.ts';
import { sleep } from './children.ts';
import type { Batch, Fleet } from './fleet.ts';

/** A connection to a store. Batches are stored in the order in which they are sent. */
export interface Lane {
  /** Resolves when another batch may be sent. */
  room(): Promise<void>;
  /** Resolves when the store has acknowledged the batch. Rejects if it refused a row, or if the connection is lost. */
  send(batch: Batch): Promise<void>;
  close(): void;
}

type Group = readonly number[];

/** The next rows of a group of hosts. */
interface Ready {
  readonly group: Group;
  readonly timestamps: readonly number[];
  /** The times at which the rows were ready to be sent, in ms since 1970. A latency is measured from each of them. */
  readonly since: readonly number[];
}

export interface Load {
  /** Samples acknowledged since the start. */
  readonly acked: number;
  /** Returns the latency of each batch since the last call, in ms. */
  takeLatencies(): number[];
  /** Rejects if a lane fails. Never resolves. */
  readonly failed: Promise<never>;
  /** Stops sending. Resolves when everything is acknowledged. */
  stop(): Promise<void>;
}

const SECOND = 1_000;
const HOSTS_PER_BATCH = 100;
/** The maximum number of rows of a host in one batch. Batches are then about as large as those of agents. */
const ROWS_PER_BATCH = 5;
/** At full speed, rows have timestamps in the past. They start in the middle of the range that brokers accept, so that they stay within it. */
const BACK_MS = limits.frames.pastMaxMs / 2;

const secondsFrom = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, row) => first + row * SECOND);

/** Each host has one row per second. Rows that had to wait are sent together, as agents do. */
async function* onceASecond(lane: Lane, groups: readonly Group[]): AsyncGenerator<Ready> {
  const next = groups.map(() => Math.ceil(Date.now() / SECOND) * SECOND);
  for (;;) {
    for (const [at, group] of groups.entries()) {
      const first = next[at] ?? 0;
      while (Date.now() < first) await sleep(first - Date.now());
      await lane.room();
      const due = Math.floor((Date.now() - first) / SECOND) + 1;
      const timestamps = secondsFrom(first, Math.min(due, ROWS_PER_BATCH));
      next[at] = first + timestamps.length * SECOND;
      yield { group, timestamps, since: timestamps };
    }
  }
}

async function* fullSpeed(lane: Lane, groups: readonly Group[]): AsyncGenerator<Ready> {
  for (let first = Date.now() - BACK_MS; first < Date.now(); first += ROWS_PER_BATCH * SECOND) {
    for (const group of groups) {
      await lane.room();
      yield { group, timestamps: secondsFrom(first, ROWS_PER_BATCH), since: [Date.now()] };
    }
  }
  throw new Error('the timestamps have reached the present: use more hosts or metrics');
}

const PACES = { 'once a second': onceASecond, 'full speed': fullSpeed };
export type Pace = keyof typeof PACES;

export function startLoad(fleet: Fleet, lanes: readonly Lane[], pace: Pace): Load {
  let acked = 0;
  let latencies: number[] = [];
  let stopping = false;
  let fail: (error: unknown) => void = () => {};
  const failed = new Promise<never>((_, reject) => {
    fail = reject;
  });
  // The measurement awaits this promise later. Until then a failure must not count as unhandled.
  failed.catch(() => {});

  async function send(lane: Lane, { group, timestamps, since }: Ready): Promise<void> {
    await lane.send(fleet.report(group, timestamps));
    for (const at of since) latencies.push(Date.now() - at);
    acked += group.length * fleet.metrics.length * timestamps.length;
  }

  async function drive(lane: Lane, groups: readonly Group[]): Promise<void> {
    const inFlight = new Set<Promise<void>>();
    for await (const ready of PACES[pace](lane, groups)) {
      if (stopping) break;
      const sent = send(lane, ready).finally(() => inFlight.delete(sent));
      inFlight.add(sent);
      sent.catch(fail);
    }
    await Promise.all(inFlight);
  }

  const used = lanes.slice(0, fleet.hosts);
  const driven = used.map((lane, at) => drive(lane, groupsOf(fleet, used.length, at)));
  for (const end of driven) end.catch(fail);
  return {
    get acked() {
      return acked;
    },
    takeLatencies() {
      const taken = latencies;
      latencies = [];
      return taken;
    },
    failed,
    async stop() {
      stopping = true;
      await Promise.race([Promise.all(driven), failed]);
      for (const lane of lanes) lane.close();
    },
  };
}

/** Splits the hosts of one lane into groups of about equal size. A batch has the rows of one group. */
export function groupsOf({ hosts }: Fleet, lanes: number, lane: number): Group[] {
  const own = Array.from({ length: hosts }, (_, host) => host).filter((host) => host % lanes === lane);
  const count = Math.ceil(own.length / HOSTS_PER_BATCH);
  return Array.from({ length: count }, (_, group) => own.filter((_host, at) => at % count === group));
}
