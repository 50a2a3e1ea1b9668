// Checks the batches of one session, and splits their rows by shard. An agent sends each schema (list of series) only once, and may send
// a row as the change from the one before, so both are kept here.
import { invalidArgument } from '../../../core/base/errors.ts';
import { type AcceptedTimes, checkFrame, type RejectedFrame } from '../../../core/data/model/frame-check.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import { type HostId, parseReportedHostId, type ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { DeltaReader } from '../../../core/data/model/row-deltas.ts';
import { labelBytes, pack } from '../../../core/data/model/series-codec.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { isAheadOf } from '../../../core/base/trusted-time.ts';
import { type Clock, timeRange } from '../../../streams/time/clock.ts';
import type { ClusterConfig } from '../../cluster/control/cluster-config.ts';
import type { HostHint } from '../../cluster/shard/row-proposal.ts';
import { recordBytes } from '../../cluster/shard/rows-codec.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';
import { type BatchSplit, createBatchSplit } from './batch-split.ts';
import type { RefusalLog } from './refusal-log.ts';
import { createSessionSchemas } from './session-schemas.ts';

export interface CheckedBatch {
  readonly parts: ReturnType<BatchSplit['finish']>;
  readonly rows: number;
  readonly bytes: number;
  readonly rejections: readonly vedette.v1.IRejection[];
  /** Schemas that the agent must announce again. */
  readonly unknownSchemas: ReadonlySet<number>;
}

export interface BatchCheckPorts {
  readonly shardOf: (host: HostId) => ShardId;
  readonly schemas: SchemaCache;
  readonly clock: Clock;
  readonly config: () => ClusterConfig;
  /** @throws VedetteError PERMISSION_DENIED if the agent may not report for this host. */
  readonly checkHost: (host: HostId) => void;
  readonly refused?: RefusalLog['note'] | undefined;
}

export interface BatchCheck {
  /** Announces a valid schema before the first batch. */
  readonly announce: (id: number, schema: Schema) => void;
  /**
   * @throws VedetteError if the batch is invalid as a whole, has a host that is not allowed, or exceeds the limits on schemas. That ends
   * the session.
   */
  check(batch: vedette.v1.IBatch, hello: vedette.v1.IHello): CheckedBatch;
}

const { changedBytesMax } = limits.ingest;

/** A few bytes of changes can stand for many values or series. Returns a function that counts these, and throws at the limit of a batch. */
function createChangeBudget(): (bytes: number) => void {
  let taken = 0;
  return (bytes) => {
    taken += bytes;
    if (taken <= changedBytesMax) return;
    const message = `the changes in a batch stand for more than ${sizeText(changedBytesMax)} of values and series. Send smaller batches`;
    throw invalidArgument('batch', message);
  };
}

/** Deltas are read even if their frame is then rejected, because the next row builds on them. */
function withPacked(frame: vedette.v1.IHostFrame, reader: DeltaReader, take: (bytes: number) => void) {
  const { hostId, schemaId, timestampsMs, deltas } = frame;
  if (!deltas?.length) return frame;
  const times = timestampsMs ?? [];
  const packed = pack(reader.read(deltas, times.length, take));
  return { hostId: hostId ?? '', schemaId: schemaId ?? 0, timestampsMs: times, packed };
}

/** Agents drop the rows that are rejected. So while the clock is in doubt, a row is accepted if its time may be right. */
export function acceptedTimes(clock: Clock, config: ClusterConfig): AcceptedTimes {
  const { earliestMs, latestMs } = timeRange(clock);
  const now = clock.now();
  // A broker that starts with its clock behind does not know how long it was stopped.
  const aheadMs = isAheadOf(latestMs, now) ? latestMs - now + limits.clock.aheadMaxMs : 0;
  return {
    now,
    earliestMs,
    futureMaxMs: config['frames.futureMaxMs'] + aheadMs,
    pastMaxMs: config['frames.pastMaxMs'] + (isAheadOf(now, earliestMs) ? now - earliestMs : 0),
  };
}

export function createBatchCheck({ checkHost, ...ports }: BatchCheckPorts): BatchCheck {
  const schemas = createSessionSchemas(ports.schemas.intern);
  const deltas = new DeltaReader();
  let areLabelsAdded = false;

  function hintOf(hostId: string, labels: Readonly<Record<string, string>>, sessionHost: string): HostHint {
    const host = parseReportedHostId(hostId, 'batch.hosts.host_id');
    if (sessionHost !== '' && host !== sessionHost)
      throw invalidArgument('batch.hosts.host_id', `this session is for host ${sessionHost}, not ${host}`);
    checkHost(host);
    checkHostLabels(labels, 'batch.hosts.labels');
    return { host, labels };
  }

  /** The rows of a broker are rejected only if its clock is wrong, which has its own alert. */
  function noteLoss({ host, samples, reason }: RejectedFrame, cause = reason): void {
    if (samples > 0 && !isOwnHost(host))
      ports.refused?.({ cause: 'rows', count: samples, reason: `in rows of ${JSON.stringify(host)}: ${cause}` });
  }

  return {
    announce: (id, schema) => schemas.keep(id, { host: '', schema }),
    check(batch, hello) {
      const config = ports.config();
      const sessionHost = hello.hostId ?? '';
      const rejections: vedette.v1.IRejection[] = [];
      const unknownSchemas = new Set<number>();
      const reject = ({ host, code, reason, samples }: RejectedFrame) =>
        rejections.push({ sequence: batch.sequence ?? 0, hostId: host, code, reason, samples });
      const take = createChangeBudget();
      for (const schema of batch.schemas ?? []) {
        const rejected = schemas.announce(schema, take);
        if (rejected !== null) reject(rejected);
      }
      const split = createBatchSplit(ports.shardOf);
      let rows = 0;
      let bytes = 0;
      for (const { hostId, labels } of batch.hosts ?? []) {
        const hint = hintOf(hostId ?? '', labels ?? {}, sessionHost);
        split.hint(hint);
        bytes += labelBytes(hint.labels);
      }
      const times = acceptedTimes(ports.clock, config);
      for (const frame of batch.frames ?? []) {
        const checked = checkFrame(withPacked(frame, deltas, take), {
          sessionHost: sessionHost,
          schema: schemas.get,
          intern: ports.schemas.intern,
          ...times,
        });
        if (checked.verdict === 'rejected') {
          const cause = checked.code === 'unknown_schema' ? schemas.whyRejected(frame.schemaId ?? 0) : undefined;
          reject({ ...checked, reason: cause ?? checked.reason });
          if (checked.code === 'unknown_schema') unknownSchemas.add(frame.schemaId ?? 0);
          // Rows whose schema was only unknown are sent again.
          if (checked.code !== 'unknown_schema' || cause !== undefined) noteLoss(checked, cause);
          continue;
        }
        if (checked.leftOut !== null) {
          reject(checked.leftOut);
          noteLoss(checked.leftOut);
        }
        const { host, timestamps } = checked.rows;
        checkHost(host);
        split.add(checked.rows);
        if (!areLabelsAdded && host === sessionHost) {
          areLabelsAdded = true;
          split.hint({ host, labels: hello.labels ?? {} });
        }
        rows += timestamps.length;
        bytes += recordBytes(checked.rows);
      }
      for (const id of batch.retiredSchemaIds ?? []) schemas.retire(id);
      return { parts: split.finish(), rows, bytes, rejections, unknownSchemas };
    },
  };
}
