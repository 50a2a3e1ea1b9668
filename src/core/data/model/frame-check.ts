// Checks frames from agents. A frame is a message with rows of one host. It becomes rows, a rejection with a code, or both if only some of
// its rows are too old or too far in the future.
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import type { HostRows, Schema, SchemaChange, SeriesDefinition } from './frame.ts';
import { type HostId, type Millis, parseReportedHostId } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { isLabelName, isMetricName, isVerbatim, seriesKey } from './names.ts';
import { vedette } from '../proto/proto.ts';
import { fixed } from '../../base/text/rounding.ts';
import { applyRuns, lengthOfRuns } from './schema-change.ts';
import { pack, selectRows, seriesBytes, seriesFromProto, unpack } from './series-codec.ts';
import { sizeText } from '../../base/text/units.ts';
import { isLongerThan, isUnicode } from '../../base/text/unicode.ts';

export type RejectionCode =
  | 'bad_host_id'
  | 'bad_metric_name'
  | 'length_mismatch'
  | 'not_ascending'
  | 'too_old'
  | 'too_far_in_future'
  | 'over_limit'
  | 'unknown_schema'
  | 'duplicate_host';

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

const { rowsPerFrameMax, seriesPerHostMax, seriesBytesMax, labelsMax, labelValueMax } = limits.frames;
const { hostLabelsMax, hostLabelValueMax } = limits.frames;

class Refusal extends Error {
  readonly code: RejectionCode;
  constructor(code: RejectionCode, reason: string) {
    super(reason);
    this.code = code;
  }
}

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

/** @throws Refusal. */
function checkSeries(series: readonly SeriesDefinition[]): void {
  checkCount(series.length);
  series.forEach(checkDefinition);
  checkTogether(series, series.map(seriesKey));
}

/** @throws Refusal. */
function checkCount(series: number): void {
  if (series === 0) throw new Refusal('length_mismatch', 'the frame has no columns');
  if (series > seriesPerHostMax)
    throw new Refusal('over_limit', `the host has ${series} series; the maximum is ${seriesPerHostMax}`);
}

/** Checks that valid series fit into one frame. @throws Refusal. */
function checkTogether(series: readonly SeriesDefinition[], keys: readonly string[]): void {
  const seen = new Set<string>();
  for (const key of keys) {
    if (seen.has(key)) throw new Refusal('bad_metric_name', `the frame has ${key} twice`);
    seen.add(key);
  }
  const bytes = seriesBytes(series);
  if (bytes > seriesBytesMax)
    throw new Refusal(
      'over_limit',
      `the definitions of the series are larger than ${sizeText(seriesBytesMax)}, the maximum for a host`,
    );
}

/** @throws Refusal. */
function checkDefinition({ metric, labels, unit }: SeriesDefinition): void {
  const isAnyName = isVerbatim(labels);
  if (isAnyName) checkVerbatimName(metric, 'the name', 'a metric');
  else if (!isMetricName(metric))
    throw new Refusal(
      'bad_metric_name',
      `${JSON.stringify(metric)} is not a valid metric name: use 1 to 200 letters, digits and _ . : / -, starting with a letter or _`,
    );
  checkLabels(labels, metric, labelsMax, labelValueMax, isAnyName);
  checkText(unit, 'the unit', metric);
  if (unit.includes('\0'))
    throw new Refusal('bad_metric_name', `the unit of ${metric} is ${JSON.stringify(unit)}; a unit cannot hold a NUL`);
}

/** DuckDB ends a statement at a NUL, and labels are kept in objects. @throws Refusal. */
function checkVerbatimName(name: string, what: string, of: string): void {
  checkText(name, what, of);
  if (name === '' || name === '__proto__' || name.includes('\0'))
    throw new Refusal(
      'bad_metric_name',
      `${what} of ${of} is ${JSON.stringify(name)}; a name cannot be empty or __proto__, or hold a NUL`,
    );
}

/** UTF-8 cannot hold half of a surrogate pair, so texts that differ in one would become equal in the log. @throws Refusal. */
function checkText(text: string, what: string, of: string, max: number = labelValueMax): void {
  if (isLongerThan(text, max)) throw new Refusal('over_limit', `${what} of ${of} is longer than ${max} characters`);
  if (!isUnicode(text))
    throw new Refusal('bad_metric_name', `${what} of ${of} is ${JSON.stringify(text)}, which is not valid Unicode`);
}

const LABEL_NAMES = 'use up to 200 of a-z, A-Z, 0-9 and _ . : / -, and begin with a letter';

/** @throws Refusal. */
function checkLabels(
  labels: Readonly<Record<string, string>>,
  of: string,
  countMax: number,
  valueMax: number,
  isAnyName = false,
): void {
  const names = Object.keys(labels);
  if (names.length > countMax)
    throw new Refusal('over_limit', `${of} has ${names.length} labels; the maximum is ${countMax}`);
  for (const name of names) {
    if (isAnyName) checkVerbatimName(name, 'the name of a label', of);
    else if (!isLabelName(name))
      throw new Refusal('bad_metric_name', `${of}: ${JSON.stringify(name)} is not a valid label name; ${LABEL_NAMES}`);
    checkText(labels[name] ?? '', `label ${name}`, of, valueMax);
  }
}

/** Returns the reason why a series cannot be stored, or ''. */
export const problemWithSeries = (series: SeriesDefinition): string => problemOf(() => checkDefinition(series));

/** Returns the reason why no host can have this name, or ''. */
export const problemWithInstance = (name: string): string => problemOf(() => checkText(name, 'the name', 'the host'));

function problemOf(act: () => void): string {
  try {
    act();
    return '';
  } catch (error) {
    if (error instanceof Refusal) return error.message;
    throw error;
  }
}

/** Checks the labels of a host. @throws VedetteError INVALID_ARGUMENT that names `field`. */
export function checkHostLabels(labels: Readonly<Record<string, string>>, field: string): void {
  const problem = problemOf(() => checkLabels(labels, 'the host', hostLabelsMax, hostLabelValueMax));
  if (problem !== '') throw invalidArgument(field, problem);
}

/** False if a schema of stored samples, such as those of remote write, is too large for a frame. */
export const fitsFrame = ({ series, keys }: Schema): boolean =>
  problemOf(() => {
    checkCount(series.length);
    checkTogether(series, keys);
  }) === '';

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
  const [series, keys] = [applyRuns(base.series, added, runs), applyRuns(base.keys, added.map(seriesKey), runs)];
  checkTogether(series, keys);
  return intern(series, { change: { baseHash: base.hash, added, runs } });
}
