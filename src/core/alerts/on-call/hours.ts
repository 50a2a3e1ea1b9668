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

export const isDuring = (during: readonly Weekly[] | undefined, at: Millis): boolean =>
  during?.some((window) => isWithin(window, at)) ?? true;

/** The next moment at which one of the windows begins or ends. */
export const nextEdge = (during: readonly Weekly[] | undefined, after: Millis): Millis =>
  Math.min(...(during ?? []).map((window) => nextChange(window, after)));
