// A question to a broker, whose answer the model can check.
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import type { Random } from '../../../src/streams/random.ts';
import { pick } from '../draw.ts';
import type { Range } from './aggregates.ts';
import type { Comparison } from './cells.ts';
import type { Series } from './model.ts';

export type QuestionKind = 'rows' | 'aggregates' | 'topk' | 'promql';

export interface Question {
  readonly kind: QuestionKind;
  readonly text: string;
  /** True if the answer may lack the samples of the last seconds. */
  readonly isEventual: boolean;
  /** @throws VedetteError if the broker gives no answer. */
  ask(client: MonitorClient): Promise<Answer>;
}

export interface Answer {
  /** What the answer says about being incomplete; null if it claims to be complete. */
  readonly incomplete: string | null;
  /** @param moment the answer must cover everything that was acknowledged by then. */
  check(series: readonly Series[], moment: Millis): Comparison;
}

/** The questions and the subscriber leave other metrics alone, such as those of the brokers themselves. */
export const PREFIX = 'scenario';

export const timeText = (time: Millis): string => new Date(time).toISOString();
export const rangeText = ({ startMs, endMs }: Range): string => `from ${timeText(startMs)} to ${timeText(endMs)}`;

/** The range of all samples. @param series at least one. */
export const wholeRange = (series: readonly Series[]): Range => ({
  startMs: Math.min(...series.map(({ samples }) => samples[0]?.time ?? 0)),
  endMs: Math.max(...series.map(({ samples }) => samples.at(-1)?.time ?? 0)),
});

/** Its ends are at samples or near them, because mistakes show at the edges. */
export function drawRange(series: readonly Series[], random: Random): Range {
  if (random.next() < 0.25) return wholeRange(series);
  const near = () => pick(random, pick(random, series).samples).time + pick(random, [0, 0, 0, -1, 1, 700, 20_000, 3e5]);
  const [one, other] = [near(), near()];
  return { startMs: Math.min(one, other), endMs: Math.max(one, other) };
}
