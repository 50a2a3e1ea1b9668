import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { diskSizeSync } from '../../../actors/base/stores/disk/disk-size.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { HOUR_MS, parseDuration, parseSize } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';

/** A smaller size lacks its unit, and would remove all history. */
const BYTES_MIN = 1024 ** 2;

/**
 * Reads how long samples and rollups (their summaries for each minute) are kept.
 * @param directory that of the history. @throws VedetteError INVALID_ARGUMENT naming the flag.
 */
export function retentionOf(values: Values, directory: string): Retention {
  const [samples, rollups] = [values.text('retention'), values.text('retention-rollups')];
  const rawMs = parseDuration(samples, 'retention');
  const minuteMs = parseDuration(rollups, 'retention-rollups');
  if (rawMs < HOUR_MS) throw invalidArgument('retention', `--retention ${samples} is too short: at least 1h`);
  if (minuteMs < rawMs)
    throw invalidArgument(
      'retention-rollups',
      `--retention-rollups ${rollups} is shorter than --retention ${samples}: rollups are kept at least as long as samples`,
    );
  const bytes = values.optional('retention-bytes');
  const bytesMax = bytes === undefined ? Number.POSITIVE_INFINITY : bytesOf(bytes, directory);
  if (bytesMax < BYTES_MIN)
    throw invalidArgument(
      'retention-bytes',
      `--retention-bytes ${bytes} is too small: write at least 1M, with a unit, such as 20G`,
    );
  return { rawMs, minuteMs, bytesMax };
}

function bytesOf(text: string, directory: string): number {
  if (!text.includes('%')) return parseSize(text, 'retention-bytes');
  const percent = Number(/^(\d+(?:\.\d+)?) ?%$/.exec(text)?.[1]);
  if (!(percent > 0 && percent <= 100))
    throw invalidArgument(
      'retention-bytes',
      `--retention-bytes ${JSON.stringify(text)} is not a share of the disk: write more than 0% and at most 100%, such as 50%`,
    );
  const size = diskSize(resolve(directory));
  if (size > 0) return Math.floor((size * percent) / 100);
  throw invalidArgument(
    'retention-bytes',
    `--retention-bytes ${text}: the disk of ${directory} does not tell its size. Write a size, such as 20G`,
  );
}

/** The size of the file system that has the path, or will have it. */
function diskSize(path: string): number {
  if (!existsSync(path)) return diskSize(dirname(path));
  return diskSizeSync(path).totalBytes;
}
