// The hours of a receiver: `during` is a list of weekly windows (weekly.ts). Without it, a receiver is always on duty.
import { invalidArgument, VedetteError } from '../../errors.ts';
import type { Millis } from '../../ids.ts';
import { limits } from '../../limits.ts';
import { isWithin, nextChange, parseWeekly, type Weekly } from '../weekly.ts';

/** A single window is accepted, too. @throws VedetteError INVALID_ARGUMENT naming `during`. */
export function parseDuring(written: unknown): Weekly[] {
  const windows: unknown[] = Array.isArray(written) ? written : [written];
  const { windowsMax } = limits.alerts.onCall;
  if (windows.length > windowsMax)
    throw invalidArgument('during', `during has ${windows.length} windows; the limit is ${windowsMax}`);
  return windows.map((window, at) => {
    try {
      return parseWeekly(window);
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      throw invalidArgument('during', `during, window ${at + 1}: ${error.message.replaceAll('weekly.', '')}`);
    }
  });
}

interface Stretch {
  readonly from: Millis;
  readonly until: Millis;
  readonly isOpen: boolean;
}

/** A roster changes far more often than a single window does. */
const latest = new WeakMap<Weekly, Stretch>();

function stretchAt(window: Weekly, at: Millis): Stretch {
  const known = latest.get(window);
  if (known !== undefined && known.from <= at && at < known.until) return known;
  const stretch = { from: at, until: nextChange(window, at), isOpen: isWithin(window, at) };
  latest.set(window, stretch);
  return stretch;
}

export const isDuring = (during: readonly Weekly[] | undefined, at: Millis): boolean =>
  during?.some((window) => stretchAt(window, at).isOpen) ?? true;

/** The next moment at which one of the windows begins or ends. */
export const nextEdge = (during: readonly Weekly[] | undefined, after: Millis): Millis =>
  Math.min(...(during ?? []).map((window) => stretchAt(window, after).until));
