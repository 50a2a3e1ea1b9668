// Says what the broker of an installation will delete, before anything is changed.
import { setTimeout as sleep } from 'node:timers/promises';
import { holdsIdentity } from '../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { sizeText } from '../../core/base/text/units.ts';
import type { Values } from '../common/flags.ts';
import { hint, hintWarnings } from '../common/process/process.ts';
import { chooseRetention, excessOf } from '../run/broker/retention.ts';

/** @param values the flags that the broker will have. */
function retentionWarnings(values: Values): readonly string[] {
  const data = values.text('data');
  if (process.getuid?.() !== 0 || !holdsIdentity(createNodeDisk(), data)) return [];
  const { warnings, withAnswers } = chooseRetention(values, data, true);
  const excess = excessOf(withAnswers([]).texts['retention-bytes'], data);
  if (excess === null) return warnings;
  return [
    ...warnings,
    `the history has ${sizeText(excess.bytes)}, and --retention-bytes allows ${sizeText(excess.bytesMax)}: the broker deletes the oldest samples`,
  ];
}

/** Time to press Ctrl-C. */
const PAUSE_MS = 10_000;

/** @param isChanging false if the plan is only printed. */
export async function warnOfRetention(values: Values, isChanging: boolean): Promise<void> {
  const warnings = retentionWarnings(values);
  hintWarnings(warnings);
  if (warnings.length === 0 || !isChanging || !process.stdin.isTTY) return;
  hint(`Press Ctrl-C within ${PAUSE_MS / 1_000} s to change nothing`);
  await sleep(PAUSE_MS);
}
