// What to ask `journalctl` about a failure, and which lines of its answer belong to it.
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import { chooseLines, type JournalLine } from './choose-lines.ts';
import { KERNEL, lastLines, type Line, plainLine } from './lines.ts';

const { unitLines, kernelLines, lineLengthMax } = limits.logLines;
const FIELDS = 'MESSAGE,PRIORITY,_PID,_SYSTEMD_UNIT,_SYSTEMD_INVOCATION_ID,INVOCATION_ID';
const ABOUT_OOM = /oom[-_](?:kill|reaper)|out of memory|killed process/i;

/**
 * The matches are those of `--unit`, which would read a name as a glob. `--all` keeps long messages. `--reverse` puts the newest first, so
 * that they are there if the output is cut. `--system` would miss the lines of a unit with `User=`, which journald keeps in that user's file.
 * The caller adds the boot and the namespaces.
 */
export function journalArguments(unit: string): string[] {
  const common = ['--no-pager', '--all', '--reverse', '--output=json', `--output-fields=${FIELDS}`];
  if (unit === KERNEL) return [...common, `--lines=${kernelLines}`, '_TRANSPORT=kernel'];
  return [
    ...[...common, `--lines=${unitLines}`, `_SYSTEMD_UNIT=${unit}`],
    ...['+', `UNIT=${unit}`, '_PID=1'],
    ...['+', `OBJECT_SYSTEMD_UNIT=${unit}`, '_UID=0'],
    ...['+', `COREDUMP_UNIT=${unit}`, '_UID=0'],
  ];
}

/** A field is a list of bytes if it is not plain UTF-8, a list of values if it occurs twice, and null if it is too long. */
export function textOf(field: unknown): string {
  if (typeof field === 'string') return field;
  if (!Array.isArray(field)) return field === null ? '(a line that is too long)' : '';
  const isBytes = field.every((item) => typeof item === 'number');
  return isBytes ? new TextDecoder().decode(Uint8Array.from(field)) : field.map(textOf).join(' ');
}

function entryOf(unit: string, json: string): (JournalLine & { readonly run: string }) | [] {
  try {
    const entry: unknown = JSON.parse(json);
    if (!isObject(entry)) return [];
    // A line of another process about the unit has that process's own id in `_SYSTEMD_INVOCATION_ID`.
    const run = textOf(entry[entry['_SYSTEMD_UNIT'] === unit ? '_SYSTEMD_INVOCATION_ID' : 'INVOCATION_ID']);
    return {
      atMs: Math.floor(Number(entry['__REALTIME_TIMESTAMP']) / 1000),
      text: textOf(entry['MESSAGE']),
      isOfSystemd: entry['_PID'] === '1',
      isError: /^[0-3]$/.test(textOf(entry['PRIORITY'])),
      run,
    };
  } catch {
    // The output was cut here.
    return [];
  }
}

/** An entry stays one line, unless its end would be cut. It may be a whole stack trace, and Python names the exception last. */
function linesOf(entries: readonly JournalLine[]): JournalLine[] {
  const newestFirst: JournalLine[] = [];
  for (const entry of entries.toReversed()) {
    const texts = entry.text.length > lineLengthMax ? entry.text.split('\n') : [entry.text];
    for (const text of texts.reverse())
      if (newestFirst.length < unitLines && text.trim() !== '')
        newestFirst.push({ ...entry, ...plainLine({ atMs: entry.atMs, text }) });
  }
  return newestFirst.reverse();
}

export interface JournalExcerpt {
  readonly lines: Line[];
  /** True if there is no line, or only systemd has spoken. journald may be behind with the output of a program. */
  readonly mayBeEarly: boolean;
}

/**
 * The lines of the unit's last run, or the kernel's about OOM kills.
 * @param afterMs earlier lines belong to an earlier failure. @param isLooping adds the run before, because the last one may not have ended.
 */
export function parseJournal(unit: string, output: string, afterMs: Millis, isLooping = false): JournalExcerpt {
  const entries = output.split('\n').flatMap((json) => entryOf(unit, json));
  const runs = [...new Set(entries.flatMap(({ run }) => run || []))].slice(0, isLooping ? 2 : 1);
  const earlier = entries.findIndex(({ run }) => run !== '' && !runs.includes(run));
  const own = entries
    .slice(0, earlier < 0 ? undefined : earlier)
    .filter(({ atMs }) => atMs > afterMs)
    .reverse();
  const lines = unit === KERNEL ? lastLines(own.filter(({ text }) => ABOUT_OOM.test(text))) : chooseLines(linesOf(own));
  return { lines, mayBeEarly: lines.length === 0 || own.every(({ isOfSystemd }) => isOfSystemd) };
}
