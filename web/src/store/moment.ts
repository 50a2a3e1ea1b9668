// The moment that Hosts and Top show. It is in the address: `?at=…`, in milliseconds since 1970. Without it, they show the present.
//
// Invariant: a view of a moment has only values from samples up to that moment, and no present state or alert.
// Times are in seconds since 1970.
import { hostPath, query, setQuery } from '../frame/address.ts';
import { serverNow } from '../stream/connection.ts';
import { retention } from './cluster.ts';

const MINUTE = 60;
/** A query of a long range may have to read many files. */
export const LONG_PATIENCE_MS = 15_000;

/** Null for the present. */
export function moment(): number | null {
  const text = query('at');
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) / 1000 : null;
}

/** A time that has not come yet stands for the present. */
export const setMoment = (time: number | null, entry: 'push' | 'replace' = 'push'): void =>
  setQuery({ at: time === null || time * 1000 > serverNow() ? null : String(Math.round(time * 1000)) }, entry);

/** True if the samples of that time have expired, so that only the summaries of minutes are left. */
export const isByMinutes = (time: number): boolean =>
  time * 1000 < serverNow() - (retention()?.samplesMs ?? Number.POSITIVE_INFINITY);

/** The parameters for the `seconds` up to `at`. The summary of the minute around `at` is left out, because it has later samples, too. */
export function rangeUntil(at: number, seconds: number): { readonly start: string; readonly end: string } {
  const whole = (time: number) => (isByMinutes(time) ? Math.floor(time / MINUTE) * MINUTE : time);
  const [startMs, endMs] = [whole(at - seconds), whole(at)].map((time) => Math.round(time * 1000));
  return { start: `${Math.max(0, startMs ?? 0)}`, end: `${(endMs ?? 0) - (isByMinutes(at) ? 1 : 0)}` };
}

/** Summaries can only be read in steps of whole minutes. */
export const stepSince = (time: number, step: number): number =>
  isByMinutes(time) ? Math.ceil(step / MINUTE) * MINUTE : step;

/** The query of a page with charts that shows the `seconds` up to the moment; '' in the present. */
export function chartsUntilMoment(seconds: number): string {
  const at = moment();
  return at === null ? '' : `from=${Math.round((at - seconds) * 1000)}&to=${Math.round(at * 1000)}`;
}

export const hostPathUntilMoment = (hostId: string, seconds: number): string =>
  moment() === null ? hostPath(hostId) : `${hostPath(hostId)}?${chartsUntilMoment(seconds)}`;
