// The intake of a broker (sample-intake.ts). Its samples go straight to the leaders of their shards, and the broker sends the heartbeats of
// their hosts.
import { unavailable, type VedetteError } from '../../../core/base/errors.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { SampleRecord } from '../../../core/data/model/frame.ts';
import type { HostId, Millis, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Delta } from '../../../core/data/protocols/otlp-deltas.ts';
import { ReportingHosts } from '../../../core/data/protocols/reporting-hosts.ts';
import { each, type Work } from '../../../core/base/work.ts';
import type { HostHeartbeat } from '../../../streams/envelope.ts';
import type { Random } from '../../../streams/random.ts';
import { runWork, whenAborted } from '../../../streams/run-work.ts';
import { acceptedTimes } from '../ingest/batch-check.ts';
import { type BatchSplit, createBatchSplit, splitDeltas } from '../ingest/batch-split.ts';
import type { Gatherer } from '../ingest/gatherer.ts';
import type { RowQueue } from '../ingest/row-queue.ts';
import { addRefused, type RefusedSamples } from '../../cluster/shard/row-proposal.ts';
import { type OldSamplePorts, refusingBackfill, withRoom } from './old-samples.ts';
import { createSampleIntake, type SampleIntake, type SampleIntakePorts } from './sample-intake.ts';

export interface BrokerIntake extends SampleIntake {
  /** Returns the heartbeats that are due. Call it every `limits.peers.beatMs`. */
  takeHeartbeats(): HostHeartbeat[];
}

export interface BrokerIntakePorts
  extends OldSamplePorts,
    Pick<SampleIntakePorts, 'writers' | 'definitions' | 'holdsHostLabels' | 'refused' | 'namesSenders'> {
  readonly address: string;
  readonly router: Gatherer;
  readonly shardOf: (host: HostId) => ShardId;
  readonly queue: Pick<RowQueue, 'add'>;
  readonly intern: InternSchema;
  readonly random: Random;
  readonly heapBytes?: number | undefined;
}

type Parts = ReturnType<BatchSplit['finish']>;

const { acknowledgeMs, blockIdleMs, proposalsAtOnce } = limits.protocols;

function* partsOf(
  samples: readonly SampleRecord[],
  deltas: readonly Delta[],
  shardOf: BrokerIntakePorts['shardOf'],
): Work<Parts> {
  const split = createBatchSplit(shardOf);
  yield* each(samples, 100, (record) => split.addSamples(record));
  return split.finish().concat(yield* splitDeltas(deltas, shardOf));
}

export function createBrokerIntake(ports: BrokerIntakePorts): BrokerIntake {
  const { router, queue, clock, config } = ports;
  const hosts = new ReportingHosts();
  let beatsDueAt: Millis = Number.NEGATIVE_INFINITY;

  /** A large request has time as long as its parts are being acknowledged. Otherwise it could never succeed. */
  function submit(parts: Parts, signal: AbortSignal, sender?: string): Promise<RefusedSamples | null> {
    return new Promise((resolve, reject) => {
      const cancels = new Set<() => void>();
      let refusal: RefusedSamples | null = null;
      const timeOut = () =>
        fail(unavailable(`no quorum has acknowledged the samples within ${acknowledgeMs / 1000} s`));
      let timer = clock.after(acknowledgeMs, timeOut);
      let [begun, stored] = [0, 0];
      let isOver = false;
      let stopListening = () => {};

      function end(): void {
        isOver = true;
        timer.cancel();
        stopListening();
        for (const cancel of cancels) cancel();
      }

      function fail(error: unknown): void {
        end();
        reject(error);
      }

      function submitPart({ shard, proposal }: Parts[number]): void {
        const settle = (error: VedetteError | null, refused?: RefusedSamples) => {
          cancels.delete(cancel);
          // Whatever the code was, a retry may succeed. Prometheus drops its samples after most other answers.
          if (error !== null) return fail(unavailable(error.message, error.retryAfterMs));
          refusal = addRefused(refusal, refused ?? null);
          if (++stored === parts.length) {
            end();
            return resolve(refusal);
          }
          timer.cancel();
          timer = clock.after(acknowledgeMs, timeOut);
          beginNext();
        };
        const cancel = router.submit(shard, proposal, settle, sender);
        cancels.add(cancel);
      }

      function beginNext(): void {
        const part = parts[begun++];
        if (part !== undefined) queue.add(0, () => isOver || submitPart(part));
      }

      stopListening = whenAborted(signal, fail);
      while (begun < Math.min(parts.length, proposalsAtOnce)) beginNext();
    });
  }

  const intake = createSampleIntake({
    ...ports,
    hosts,
    sink: {
      acceptedTimes: () => acceptedTimes(clock, config()),
      async store(records, deltas, signal, sender) {
        const parts = await runWork(partsOf(records, deltas, ports.shardOf), clock, signal);
        if (parts.length === 0) return null;
        return withRoom(ports, records, () => submit(parts, signal, sender));
      },
    },
  });

  return {
    ...intake,
    write: ports.isImport === true ? intake.write : refusingBackfill(intake, ports),
    takeHeartbeats() {
      const now = clock.monotonic();
      if (now < beatsDueAt) return [];
      const alive = hosts.alive(now);
      const intervalMs = config()['agents.heartbeatMs'];
      // The round before the interval ends is early enough. The one after it may be too late.
      if (alive.length > 0) beatsDueAt = now + intervalMs - limits.peers.beatMs / 2;
      // Other programs report at any interval. So their hosts never become stale (alive, but without new rows), only offline.
      const beat = {
        agent: '',
        address: ports.address,
        clockSkewMs: 0,
        ageMs: 0,
        intervalMs,
        rowsEveryMs: blockIdleMs,
      };
      return alive.map((host) => ({ ...beat, host }));
    },
  };
}
