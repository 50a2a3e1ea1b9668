// The hours of a receiver: `during` is a list of weekly windows (weekly.ts). Without it, a receiver is always on duty.
import { invalidArgument, VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { orError } from '../../base/fields.ts';
import { isWithin, nextChange, parseWeekly, type Weekly } from '../send/weekly.ts';

/** A single window is accepted, too. @throws VedetteError INVALID_ARGUMENT naming `during`. */
export function parseDuring(written: unknown): Weekly[] {
  const windows: unknown[] = Array.isArray(written) ? written : [written];
  const { windowsMax } = limits.alerts.onCall;
  if (windows.length > windowsMax)
    throw invalidArgument('during', `during has ${windows.length} windows; the limit is ${windowsMax}`);
  return windows.map((window, at) => {
    const read = orError(() => parseWeekly(window));
    if (!(read instanceof VedetteError)) return read;
    throw invalidArgument('during', `during, window ${at + 1}: ${read.message.replaceAll('weekly.', '')}`);
  });
}

type Find<Key, Found> = (key: Key, at: Millis) => Found;

/** Keeps each answer until it ends. A roster changes far more often than a single window or rotation does. */
export function lasting<Key extends object, Found extends { until: Millis }>(find: Find<Key, Found>): Find<Key, Found> {
  const latest = new WeakMap<Key, Found & { readonly from: Millis }>();
  return (key, at) => {
    const known = latest.get(key);
    if (known !== undefined && known.from <= at && at < known.until) return known;
    const found = { ...find(key, at), from: at };
    latest.set(key, found);
    return found;
  };
}

const stretchAt = lasting((window: Weekly, at) => ({ until: nextChange(window, at), isOpen: isWithin(window, at) }));

export const isDuring = (during: readonly Weekly[] | undefined, at: Millis): boolean =>
  during?.some((window) => stretchAt(window, at).isOpen) ?? true;

/** The next moment at which one of the windows begins or ends. */
export const nextEdge = (during: readonly Weekly[] | undefined, after: Millis): Millis =>
  Math.min(...(during ?? []).map((window) => stretchAt(window, after).until));
