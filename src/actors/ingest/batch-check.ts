// Checks the batches of one session, and splits their rows by shard. The session's schemas (lists of series) are kept here, because an
// agent sends each only once.
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import {
  type AcceptedTimes,
  type AnnouncedSchema,
  checkFrame,
  checkHostLabels,
  checkSchema,
  type RejectedFrame,
} from '../../core/frame-check.ts';
import { type HostId, parseReportedHostId, type ShardId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import { labelBytes, seriesBytes } from '../../core/series-codec.ts';
import { sizeText } from '../../core/units.ts';
import { isAheadOf } from '../../core/trusted-time.ts';
import { type Clock, timeRange } from '../../streams/clock.ts';
import type { ClusterConfig } from '../control/cluster-config.ts';
import type { HostHint } from '../shard/row-proposal.ts';
import { recordBytes } from '../shard/rows-codec.ts';
import type { SchemaCache } from '../shard/schemas.ts';
import { type BatchSplit, createBatchSplit } from './batch-split.ts';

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
}

export interface BatchCheck {
  /**
   * @throws VedetteError if the batch is invalid as a whole, has a host that is not allowed, or exceeds the limits on schemas. That ends
   * the session.
   */
  check(batch: vedette.v1.IBatch, hello: vedette.v1.IHello): CheckedBatch;
}

const { schemasPerSessionMax, schemaBytesPerSessionMax, reasonMax } = limits.ingest;

/** A reason may quote a text of any length. */
export function shortReason(reason: string): string {
  const characters = Array.from(reason.slice(0, 2 * reasonMax + 1));
  return characters.length > reasonMax ? `${characters.slice(0, reasonMax - 1).join('')}…` : reason;
}

/** Agents drop the rows that are rejected. So while the clock is in doubt, a row is accepted if its time may be right. */
export function acceptedTimes(clock: Clock, config: ClusterConfig): AcceptedTimes {
  const { earliestMs, latestMs } = timeRange(clock);
  const now = clock.now();
  // A broker that starts with its clock behind does not know how long it was stopped.
  const aheadMs = isAheadOf(latestMs, now) ? latestMs - now + limits.clock.aheadMaxMs : 0;
  return {
    now,
    futureMaxMs: config['frames.futureMaxMs'] + aheadMs,
    pastMaxMs: config['frames.pastMaxMs'] + (isAheadOf(now, earliestMs) ? now - earliestMs : 0),
  };
}

export function createBatchCheck({ checkHost, ...ports }: BatchCheckPorts): BatchCheck {
  const schemas = new Map<number, AnnouncedSchema>();
  /** The reasons why schemas were rejected. They explain why the frames that use them are rejected, too. */
  const badSchemas = new Map<number, string>();
  let schemaBytes = 0;
  let areLabelsAdded = false;

  function hintOf(hostId: string, labels: Readonly<Record<string, string>>, sessionHost: string): HostHint {
    const host = parseReportedHostId(hostId, 'batch.hosts.host_id');
    if (sessionHost !== '' && host !== sessionHost)
      throw invalidArgument('batch.hosts.host_id', `this session is for host ${sessionHost}, not ${host}`);
    checkHost(host);
    checkHostLabels(labels, 'batch.hosts.labels');
    return { host, labels };
  }

  /** Returns the reason if the schema is rejected. */
  function addSchema(schema: vedette.v1.ISchema): RejectedFrame | null {
    const id = schema.schemaId ?? 0;
    if (id === 0) throw invalidArgument('batch.schemas.schema_id', 'schema ids must start at 1');
    const checked = checkSchema(schema, ports.schemas.intern);
    if ('verdict' in checked) {
      if (badSchemas.size < schemasPerSessionMax) badSchemas.set(id, shortReason(checked.reason));
      return checked;
    }
    badSchemas.delete(id);
    const existing = schemas.get(id);
    if (existing !== undefined) {
      if (existing.host === checked.host && existing.schema.hash === checked.schema.hash) return null;
      const reason = `schema ${id} was announced before with different series. Use a new id when the series change`;
      throw invalidArgument('batch.schemas.schema_id', reason);
    }
    schemas.set(id, checked);
    schemaBytes += seriesBytes(checked.schema.series);
    if (schemas.size > schemasPerSessionMax || schemaBytes > schemaBytesPerSessionMax)
      throw new VedetteError(
        'RESOURCE_EXHAUSTED',
        `a session can announce at most ${schemasPerSessionMax} schemas, with a total size of ${sizeText(schemaBytesPerSessionMax)}`,
      );
    return null;
  }

  function retireSchema(id: number): void {
    const retired = schemas.get(id);
    if (retired !== undefined) schemaBytes -= seriesBytes(retired.schema.series);
    schemas.delete(id);
    badSchemas.delete(id);
  }

  return {
    check(batch, hello) {
      const config = ports.config();
      const sessionHost = hello.hostId ?? '';
      const rejections: vedette.v1.IRejection[] = [];
      const unknownSchemas = new Set<number>();
      const reject = ({ host, code, reason, samples }: RejectedFrame) =>
        rejections.push({ sequence: batch.sequence ?? 0, hostId: host, code, reason, samples });
      for (const schema of batch.schemas ?? []) {
        const rejected = addSchema(schema);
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
        const checked = checkFrame(frame, {
          sessionHost: sessionHost,
          schema: (id) => schemas.get(id),
          intern: ports.schemas.intern,
          ...times,
        });
        if (checked.verdict === 'rejected') {
          const cause = checked.code === 'unknown_schema' ? badSchemas.get(frame.schemaId ?? 0) : undefined;
          reject({ ...checked, reason: cause ?? checked.reason });
          if (checked.code === 'unknown_schema') unknownSchemas.add(frame.schemaId ?? 0);
          continue;
        }
        if (checked.leftOut !== null) reject(checked.leftOut);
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
      for (const id of batch.retiredSchemaIds ?? []) retireSchema(id);
      return { parts: split.finish(), rows, bytes, rejections, unknownSchemas };
    },
  };
}
