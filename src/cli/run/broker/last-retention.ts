// `retention.json` in a broker's data directory: the flags with which it last kept its history. By it, the broker, `vedette install` and
// `vedette restore` can say that a new setting will delete something.
import { readFileSync, writeFileSync } from 'node:fs';
import { isObject } from '../../../core/base/is-object.ts';
import { durationOf } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';

const TIMES = ['retention', 'retention-rollups'] as const;
const FLAGS = [...TIMES, 'retention-bytes'] as const;

type LastRetention = Readonly<Partial<Record<(typeof FLAGS)[number], string>>>;

const fileIn = (data: string): string => `${data}/retention.json`;

/** Null if the file is missing or damaged. */
export function lastRetention(data: string): LastRetention | null {
  try {
    const saved: unknown = JSON.parse(readFileSync(fileIn(data), 'utf8'));
    if (!isObject(saved)) return null;
    return Object.fromEntries(FLAGS.flatMap((flag) => (typeof saved[flag] === 'string' ? [[flag, saved[flag]]] : [])));
  } catch {
    return null;
  }
}

export const flagsText = (last: LastRetention): string =>
  Array.from(Object.entries(last), ([flag, value]) => `--${flag} ${value}`).join(' ');

/** One sentence for each time that is shorter now. */
export function shortenings(last: LastRetention | null, values: Values): string[] {
  return TIMES.flatMap((flag) => {
    const before = last?.[flag] ?? '';
    const now = values.text(flag);
    const isShorter = (durationOf(now) ?? 0) < (durationOf(before) ?? 0);
    return isShorter ? `--${flag} was ${before}, and is ${now} now: the broker deletes what is older` : [];
  });
}

/** For a broker that starts, before its history does. */
export function noteRetention(data: string, values: Values, warn: (message: string) => void): void {
  const last = lastRetention(data);
  for (const sentence of shortenings(last, values)) warn(sentence);
  if (FLAGS.every((flag) => last?.[flag] === values.optional(flag))) return;
  try {
    writeFileSync(fileIn(data), JSON.stringify(Object.fromEntries(FLAGS.map((flag) => [flag, values.optional(flag)]))));
  } catch {
    // A broker must start on a full disk.
  }
}
