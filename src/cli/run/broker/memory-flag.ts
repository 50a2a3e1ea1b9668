// The flag `--memory` of a broker.
import { parseSize } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';
import { warn } from '../../common/process/log.ts';

/** A smaller number without a unit was probably meant as megabytes or gigabytes. */
const PLAUSIBLE_BYTES = 1024 * 1024;

/** @throws VedetteError INVALID_ARGUMENT if the value is not a size. */
export function memoryBytesOf(values: Values): number {
  const text = values.text('memory').trim();
  const bytes = parseSize(text, 'memory');
  // Only a warning, because such a broker works, and must start after an upgrade.
  if (/\d$/.test(text) && bytes < PLAUSIBLE_BYTES)
    warn(`--memory ${text} has no unit, so it means bytes, and queries must read from disk. Write 512M or 2G`);
  return bytes;
}
