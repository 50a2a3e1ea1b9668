// Converts between google.protobuf.Timestamp and milliseconds.
import { invalidArgument } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';

export interface Instant {
  readonly seconds: number;
  readonly nanos: number;
}

/** The valid range of the type: the years 1 to 9999. */
const SECONDS_MIN = -62_135_596_800;
const SECONDS_MAX = 253_402_300_799;

/**
 * Null if the field is missing.
 * @throws VedetteError INVALID_ARGUMENT that names `field`.
 */
export function parseInstant(
  time: { seconds?: number | null; nanos?: number | null } | null | undefined,
  field: string,
): Instant | null {
  if (time === null || time === undefined) return null;
  const seconds = time.seconds ?? 0;
  const nanos = time.nanos ?? 0;
  if (!Number.isInteger(seconds) || seconds < SECONDS_MIN || seconds > SECONDS_MAX)
    throw invalidArgument(field, `${field}: ${seconds} s is not within the years 1 to 9999`);
  if (!Number.isInteger(nanos) || nanos < 0 || nanos > 999_999_999)
    throw invalidArgument(field, `${field}: ${nanos} ns is not within a second`);
  return { seconds, nanos };
}

export const isAfter = (a: Instant, b: Instant): boolean =>
  a.seconds > b.seconds || (a.seconds === b.seconds && a.nanos > b.nanos);

/** Rounds up to a millisecond. Used for the start of a range. */
export const ceilMillis = ({ seconds, nanos }: Instant): Millis => seconds * 1000 + Math.ceil(nanos / 1e6);

/** Rounds down to a millisecond. Used for the end of a range. */
export const floorMillis = ({ seconds, nanos }: Instant): Millis => seconds * 1000 + Math.floor(nanos / 1e6);

export function toTimestamp(ms: Millis): Instant {
  const seconds = Math.floor(ms / 1000);
  return { seconds, nanos: Math.round((ms - seconds * 1000) * 1e6) };
}

export function fromTimestamp(
  timestamp: { seconds?: number | null; nanos?: number | null } | null | undefined,
): Millis | null {
  if (timestamp === null || timestamp === undefined) return null;
  return (timestamp.seconds ?? 0) * 1000 + Math.floor((timestamp.nanos ?? 0) / 1e6);
}
