// What to ask `journalctl` about a failure, and which lines of its answer belong to it.
import type { Millis } from '../ids.ts';
import { isObject } from '../is-object.ts';
import { limits } from '../limits.ts';
import { KERNEL, lastLines, type Line } from './lines.ts';

const { linesMax, kernelLines } = limits.logLines;
const FIELDS = 'MESSAGE,_SYSTEMD_UNIT,_SYSTEMD_INVOCATION_ID,INVOCATION_ID';
const ABOUT_OOM = /oom[-_](?:kill|reaper)|out of memory|killed process/i;

/**
 * The matches are those of `--unit`, which would read a name as a glob. `--all` keeps long messages. `--reverse` puts the newest first, so
 * that they are there if the output is cut. With `--system`, a user who may not read the journal gets an error instead of no lines.
 */
export function journalArguments(unit: string): string[] {
  const common = [
    '--system',
    '--boot',
    '--no-pager',
    '--all',
    '--reverse',
    '--output=json',
    `--output-fields=${FIELDS}`,
  ];
  if (unit === KERNEL) return [...common, `--lines=${kernelLines}`, '_TRANSPORT=kernel'];
  return [
    ...[...common, `--lines=${linesMax}`, `_SYSTEMD_UNIT=${unit}`],
    ...['+', `UNIT=${unit}`, '_PID=1'],
    ...['+', `OBJECT_SYSTEMD_UNIT=${unit}`, '_UID=0'],
    ...['+', `COREDUMP_UNIT=${unit}`, '_UID=0'],
  ];
}

/** A field is a list of bytes if it is not plain UTF-8, a list of values if it occurs twice, and null if it is too long. */
function textOf(field: unknown): string {
  if (typeof field === 'string') return field;
  if (!Array.isArray(field)) return field === null ? '(a line that is too long)' : '';
  const isBytes = field.every((item) => typeof item === 'number');
  return isBytes ? new TextDecoder().decode(Uint8Array.from(field)) : field.map(textOf).join(' ');
}

function entryOf(unit: string, json: string) {
  try {
    const entry: unknown = JSON.parse(json);
    if (!isObject(entry)) return [];
    // A line of another process about the unit has that process's own id in `_SYSTEMD_INVOCATION_ID`.
    const run = textOf(entry[entry['_SYSTEMD_UNIT'] === unit ? '_SYSTEMD_INVOCATION_ID' : 'INVOCATION_ID']);
    return [{ atMs: Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000), text: textOf(entry['MESSAGE']), run }];
  } catch {
    // The output was cut here.
    return [];
  }
}

/** The lines of the unit's last run, or the kernel's about OOM kills. @param afterMs earlier lines belong to an earlier failure. */
export function parseJournal(unit: string, output: string, afterMs: Millis): Line[] {
  const entries = output.split('\n').flatMap((json) => entryOf(unit, json));
  const lastRun = entries.find(({ run }) => run !== '')?.run;
  const earlier = entries.findIndex(({ run }) => run !== '' && run !== lastRun);
  return lastLines(
    entries
      .slice(0, earlier < 0 ? undefined : earlier)
      .filter(({ atMs, text }) => atMs > afterMs && (unit === KERNEL ? ABOUT_OOM.test(text) : text.trim() !== ''))
      .reverse(),
  );
}
