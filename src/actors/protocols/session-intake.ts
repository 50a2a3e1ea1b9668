// The intake (sample-intake.ts) of a dashboard whose brokers run release 0.1.0, and so lack the method `Write`. To them, it looks like an agent
// that reports for many hosts.
//
//   request ─▶ rows ─▶ frames ─▶ session with any broker ─▶ acknowledged by a quorum ─▶ response
import { unavailable } from '../../core/errors.ts';
import type { HostRows } from '../../core/frame.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import { ReportingHosts } from '../../core/protocols/reporting-hosts.ts';
import { seriesToProto, unpack } from '../../core/series-codec.ts';
import { whenAborted } from '../../streams/run-work.ts';
import { openBrokerLink, type ReporterPorts } from '../agent/broker-link.ts';
import type { Records } from '../shard/rows-codec.ts';
import { schemaOf } from '../shard/schemas.ts';
import { createSampleIntake, type Refusal, type SampleIntake } from './sample-intake.ts';

/** A request, until its batches are acknowledged. */
interface Waiting {
  readonly batches: readonly HostRows[][];
  /** The numbers of its first and last batch. They count up over all requests. */
  readonly first: number;
  readonly last: number;
  readonly samples: number;
  /** Called for each of its batches. */
  readonly acknowledged: (isLast: boolean) => void;
  refusal: Refusal;
}

const NONE: Refusal = { samples: 0, reason: '' };

const { acknowledgeMs, batchValues, blockIdleMs, waitingSamplesMax } = limits.protocols;

export function createSessionIntake(ports: ReporterPorts): SampleIntake {
  const { agentId, version, clock } = ports;
  const hosts = new ReportingHosts();
  /** A request stays here after its timeout, because batches are acknowledged in order. */
  const waiting: Waiting[] = [];
  let waitingSamples = 0;
  /** The numbers of the last batch, and of the last one that was acknowledged. */
  let lastNumber = 0;
  let acked = 0;

  const link = openBrokerLink({
    ...ports,
    name: 'protocols',
    // Other programs report at any interval. So their hosts never become stale (alive, but without new rows), only offline.
    hello: { agentId, version, intervalMs: blockIdleMs },
    hostsAlive: () => hosts.alive(clock.monotonic()),
    rows: { openBatcher, ackThrough, refused },
  });

  function openBatcher() {
    let sent = acked;
    let sequence = 0;
    const next = () => waiting.find(({ last }) => last > sent);
    return {
      get backlog() {
        return next() !== undefined;
      },
      next() {
        const found = next();
        if (found === undefined) return null;
        const frames = (found.batches[++sent - found.first] ?? []).map(frameOf);
        return { batch: { sequence: ++sequence, frames }, throughSequence: sent, rows: frames.length };
      },
    };
  }

  function refused(number: number, samples: number, reason: string): void {
    const found = waiting.find(({ first, last }) => first <= number && number <= last);
    if (found === undefined) return;
    const before = found.refusal;
    found.refusal = { samples: before.samples + samples, reason: before.reason || reason };
  }

  function ackThrough(number: number): void {
    acked = number;
    while (waiting[0] !== undefined && waiting[0].last <= number) {
      const done = waiting.shift();
      waitingSamples -= done?.samples ?? 0;
      done?.acknowledged(true);
    }
    if (waiting[0] !== undefined && waiting[0].first <= number) waiting[0].acknowledged(false);
  }

  function store({ rows }: Records, signal: AbortSignal): Promise<Refusal> {
    const samples = rows.reduce((sum, some) => sum + valuesOf(some), 0);
    if (samples === 0) return Promise.resolve(NONE);
    if (waitingSamples >= waitingSamplesMax)
      return Promise.reject(unavailable(`${waitingSamples} samples are waiting for the brokers`, acknowledgeMs));
    const batches = batchesOf(rows);
    return new Promise((resolve, reject) => {
      const timeOut = () =>
        reject(unavailable(`no broker has acknowledged the samples within ${acknowledgeMs / 1000} s`));
      let timer = clock.after(acknowledgeMs, timeOut);
      whenAborted(signal, (reason) => {
        timer.cancel();
        reject(reason);
      });
      const acknowledged = (isLast: boolean): void => {
        timer.cancel();
        if (isLast) resolve(request.refusal);
        else timer = clock.after(acknowledgeMs, timeOut);
      };
      waitingSamples += samples;
      const first = lastNumber + 1;
      lastNumber += batches.length;
      const request: Waiting = { batches, first, last: lastNumber, samples, acknowledged, refusal: NONE };
      waiting.push(request);
      link.recorded();
    });
  }

  // The brokers check the times. These bounds only keep out what a frame cannot hold.
  const acceptedTimes = () => ({ now: 0, pastMaxMs: Number.MAX_SAFE_INTEGER, futureMaxMs: Number.MAX_SAFE_INTEGER });
  const sink = { takesRecords: () => false, acceptedTimes, store };
  const intake = createSampleIntake({ sink, hosts, intern: schemaOf, clock, random: ports.random.fork('intake') });
  return {
    ...intake,
    stop() {
      intake.stop();
      link.stop();
    },
  };
}

const valuesOf = ({ packed }: HostRows): number => packed.length / 8;

function frameOf({ host, schema, timestamps, packed }: HostRows): vedette.v1.IHostFrame {
  const values = unpack(packed);
  const { length } = timestamps;
  const columns = schema.series.map((definition, at) => ({
    ...seriesToProto(definition),
    values: Array.from(values.subarray(at * length, (at + 1) * length)),
  }));
  return { hostId: host, timestampsMs: [...timestamps], columns };
}

function batchesOf(rows: readonly HostRows[]): HostRows[][] {
  const batches: HostRows[][] = [];
  let room = 0;
  for (const some of rows) {
    if (valuesOf(some) > room) {
      batches.push([]);
      room = batchValues;
    }
    batches.at(-1)?.push(some);
    room -= valuesOf(some);
  }
  return batches;
}
