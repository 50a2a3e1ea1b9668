// Checks frames from agents, and the schemas that agents announce for them. A frame is a message with rows of one host. It becomes rows,
// a rejection with a code, or both if only some of its rows are too old or too far in the future.
import { VedetteError } from '../../base/errors.ts';
import type { HostRows, Schema, SchemaChange, SeriesDefinition } from './frame.ts';
import { type HostId, type Millis, parseReportedHostId } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { seriesKey } from './names.ts';
import { vedette } from '../proto/proto.ts';
import { fixed } from '../../base/text/rounding.ts';
import { Refusal, type RejectionCode } from './refusal.ts';
import { applyRuns, lengthOfRuns } from './schema-change.ts';
import { checkCount, checkDefinition, checkSeries, checkTogether } from './series-check.ts';
import { pack, selectRows, seriesFromProto, unpack } from './series-codec.ts';

export interface CheckedFrame {
  readonly verdict: 'taken';
  readonly rows: HostRows;
  /** The reason why some of its rows were left out; null if none were. */
  readonly leftOut: RejectedFrame | null;
}
export interface RejectedFrame {
  readonly verdict: 'rejected';
  readonly host: string;
  readonly code: RejectionCode;
  readonly reason: string;
  /** The number of values that are not stored. */
  readonly samples: number;
}

export interface FrameContext {
  /** The host in the session's first message (Hello); '' for a forwarder, which reports many hosts. */
  readonly sessionHost: string;
  /** Returns a schema that was announced on this session. */
  readonly schema: (id: number) => AnnouncedSchema | undefined;
  readonly intern: InternSchema;
  /** The broker's clock, ms since 1970. */
  readonly now: Millis;
  /** How far a timestamp may be ahead of `now`. */
  readonly futureMaxMs: Millis;
  /** How far a timestamp may be behind `now`. */
  readonly pastMaxMs: Millis;
}

export type AcceptedTimes = Pick<FrameContext, 'now' | 'futureMaxMs' | 'pastMaxMs'> & {
  /** The earliest time that it can be, if the clock is in doubt. */
  readonly earliestMs?: Millis;
};

/** Returns the one shared schema for these series. @param made is given if they were made from a change. Only a broker's `hash` is trusted. */
export type InternSchema = (
  series: readonly SeriesDefinition[],
  made?: { readonly change: SchemaChange; readonly hash?: string },
) => Schema;

/** A schema announced for one host, or for all if `host` is ''. */
export interface AnnouncedSchema {
  readonly host: string;
  readonly schema: Schema;
}

const { rowsPerFrameMax } = limits.frames;

export function checkFrame(frame: vedette.v1.IHostFrame, context: FrameContext): CheckedFrame | RejectedFrame {
  try {
    return check(frame, context);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const host = frame.hostId || context.sessionHost;
    return { verdict: 'rejected', host, code: error.code, reason: error.message, samples: countSamples(frame) };
  }
}

/** Counts the values of a frame that may be malformed. NaN stands for no value. */
function countSamples({ columns, packed }: vedette.v1.IHostFrame): number {
  const isSample = (value: number) => !Number.isNaN(value);
  const ofColumns = (columns ?? []).reduce((sum, { values }) => sum + (values ?? []).filter(isSample).length, 0);
  return ofColumns + (packed && packed.length % 8 === 0 ? unpack(packed).filter(isSample).length : 0);
}

function check(frame: vedette.v1.IHostFrame, context: FrameContext): CheckedFrame {
  const host = checkHost(frame.hostId || context.sessionHost);
  if (context.sessionHost !== '' && host !== context.sessionHost) {
    throw new Refusal(
      'bad_host_id',
      `this session is for host ${context.sessionHost}, not ${host}; to send for several hosts, leave the host id in Hello empty`,
    );
  }
  const timestamps = checkOrder(frame.timestampsMs ?? []);
  const { schema, packed } =
    (frame.schemaId ?? 0) === 0
      ? fromColumns(frame.columns ?? [], timestamps.length, context.intern)
      : fromPacked(frame, host, timestamps.length, context);
  const wrong = wrongTime(timestamps, context);
  if (wrong === null) return { verdict: 'taken', rows: { host, schema, timestamps, packed }, leftOut: null };
  const kept = timestamps.flatMap((time, row) => (wrongTime([time], context) === null ? [row] : []));
  if (kept.length === 0) throw wrong;
  const rows = {
    host,
    schema,
    timestamps: kept.map((row) => timestamps[row] ?? 0),
    packed: selectRows(packed, timestamps.length, kept),
  };
  const samples = countSamples({ packed }) - countSamples({ packed: rows.packed });
  const leftOut = { verdict: 'rejected', host, code: wrong.code, reason: wrong.message, samples } as const;
  return { verdict: 'taken', rows, leftOut };
}

function checkHost(text: string): HostId {
  try {
    return parseReportedHostId(text);
  } catch (error) {
    throw new Refusal('bad_host_id', error instanceof VedetteError ? error.message : String(error));
  }
}

function checkOrder(times: readonly number[]): readonly Millis[] {
  if (times.length === 0) throw new Refusal('length_mismatch', 'the frame has no timestamps');
  if (times.length > rowsPerFrameMax)
    throw new Refusal('over_limit', `the frame has ${times.length} rows; the maximum is ${rowsPerFrameMax}`);
  let before = Number.NEGATIVE_INFINITY;
  for (const time of times) {
    if (time <= before)
      throw new Refusal(
        'not_ascending',
        `timestamp ${time} comes after ${before}; timestamps must be in ascending order`,
      );
    before = time;
  }
  return times;
}

/** The first reason why rows cannot be stored at their time. Null if all can. @param times in ascending order. */
function wrongTime(times: readonly Millis[], { now, futureMaxMs, pastMaxMs }: AcceptedTimes): Refusal | null {
  const [first = now] = times;
  const last = times.at(-1) ?? now;
  if (last > now + futureMaxMs)
    return new Refusal(
      'too_far_in_future',
      `timestamp ${last} is ${fixed((last - now) / 1000, 0, [futureMaxMs / 1000])} s ahead of the broker's clock; the maximum is ${futureMaxMs / 1000} s (frames.futureMaxMs)`,
    );
  if (first < now - pastMaxMs)
    return new Refusal(
      'too_old',
      `timestamp ${first} is ${fixed((now - first) / 3_600_000, 0, [pastMaxMs / 3_600_000])} h old; the maximum is ${pastMaxMs / 3_600_000} h (frames.pastMaxMs)`,
    );
  return null;
}

/** Returns the reason why a sample cannot be stored at this time, or ''. */
export const problemWithTime = (time: Millis, accepted: AcceptedTimes): string =>
  wrongTime([time], accepted)?.message ?? (Number.isNaN(time) ? 'a timestamp is not a number' : '');

function fromColumns(
  columns: readonly vedette.v1.IColumn[],
  rows: number,
  intern: InternSchema,
): Pick<HostRows, 'schema' | 'packed'> {
  const series = columns.map(({ metric, labels, unit, kind }) =>
    seriesFromProto({
      metric: metric ?? '',
      labels: labels ?? {},
      unit: unit ?? '',
      kind: kind ?? vedette.v1.MetricKind.GAUGE,
    }),
  );
  checkSeries(series);
  const values = new Float64Array(series.length * rows);
  columns.forEach(({ metric, values: given }, s) => {
    if ((given ?? []).length !== rows) {
      throw new Refusal(
        'length_mismatch',
        `column ${metric} has ${(given ?? []).length} values, but there are ${rows} timestamps`,
      );
    }
    values.set(given ?? [], s * rows);
  });
  return { schema: intern(series), packed: pack(values) };
}

function fromPacked(
  frame: vedette.v1.IHostFrame,
  host: HostId,
  rows: number,
  context: FrameContext,
): Pick<HostRows, 'schema' | 'packed'> {
  const schemaId = frame.schemaId ?? 0;
  const announced = context.schema(schemaId);
  if (announced === undefined)
    throw new Refusal('unknown_schema', `schema ${schemaId} was not announced on this session`);
  if (announced.host !== '' && announced.host !== host) {
    throw new Refusal('unknown_schema', `schema ${schemaId} was announced for host ${announced.host}, not ${host}`);
  }
  const { schema } = announced;
  const packed = frame.packed ?? new Uint8Array(0);
  const expected = schema.series.length * rows * 8;
  if (packed.length !== expected) {
    throw new Refusal(
      'length_mismatch',
      `there are ${packed.length} packed bytes; ${schema.series.length} series × ${rows} rows need ${expected}`,
    );
  }
  return { schema, packed };
}

/** @param announced returns a schema of the session, which may be the base of this one. */
export function checkSchema(
  schema: vedette.v1.ISchema,
  intern: InternSchema,
  announced: FrameContext['schema'] = () => undefined,
): AnnouncedSchema | RejectedFrame {
  const host = schema.hostId ?? '';
  try {
    if (host !== '') checkHost(host);
    const series = (schema.series ?? []).map(seriesFromProto);
    if (schema.baseSchemaId) return { host, schema: fromChange(schema, series, intern, announced) };
    checkSeries(series);
    return { host, schema: intern(series) };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { verdict: 'rejected', host, code: error.code, reason: error.message, samples: 0 };
  }
}

/** The series of the base were checked before. @throws Refusal. */
function fromChange(
  { schemaId, baseSchemaId, runs: given }: vedette.v1.ISchema,
  added: readonly SeriesDefinition[],
  intern: InternSchema,
  announced: FrameContext['schema'],
): Schema {
  const base = announced(baseSchemaId ?? 0)?.schema;
  if (base === undefined)
    throw new Refusal('unknown_schema', `the base_schema_id of schema ${schemaId}, ${baseSchemaId}, was not announced`);
  const runs = given ?? [];
  const available = base.series.length + added.length;
  const length = lengthOfRuns(runs, available);
  if (length === null)
    throw new Refusal(
      'length_mismatch',
      `the runs of schema ${schemaId} must be pairs of start and end, from 0 to ${available}`,
    );
  checkCount(length);
  added.forEach(checkDefinition);
  const series = applyRuns(base.series, added, runs);
  const keys = applyRuns(base.keys, added.map(seriesKey), runs);
  checkTogether(series, keys);
  return intern(series, { change: { baseHash: base.hash, added, runs } });
}
