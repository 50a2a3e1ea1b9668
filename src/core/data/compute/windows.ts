// A job with windows reduces each series on its own, for the steps of a PromQL query. Unlike the steps of an aggregate, windows may overlap or
// leave gaps, and exclude their left edge. native/windows.h computes them.
//
// Each series comes back with its windows or with its samples:
//
//   windows, for `increase`   a stretch for each step (growth.ts); its count is NaN if the window is empty
//   windows, otherwise        the value of the function for each step; NaN if the window is empty
//   samples                   all times, then all values
//
// Invariant: any series may come with its samples, and the evaluator then computes it. So a rare case, such as the end of a series or a sum
// that overflows, has its rule only there. Without the native addon, all series come that way.
import type { Millis } from '../../base/ids.ts';
import type { ReduceFunction } from './functions.ts';
import { isGrowth, STRETCH } from './growth.ts';

export interface Windows {
  /** The end of the first window. Each further one ends a step of the job later. */
  readonly endMs: Millis;
  readonly rangeMs: Millis;
  /** False if all series must come with their samples. */
  readonly reduces: boolean;
  /** For `last`: a series comes with its samples if the last one of some window is this old. */
  readonly freshMs: Millis;
  /** The job ends after the host with which it has this many numbers. */
  readonly numbersMax: number;
}

/** The part of a job that the query decides. */
export interface WindowRequest {
  readonly fn: ReduceFunction;
  readonly stepMs: Millis;
  readonly steps: number;
  readonly windows: Omit<Windows, 'numbersMax'>;
}

/** The count of numbers in the windows of one series. */
export const windowsLength = ({ fn, steps }: WindowRequest): number => (isGrowth(fn) ? STRETCH : 1) * steps;
