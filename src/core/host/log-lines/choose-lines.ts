// Chooses the lines of a unit's last run that its alert gets, if there is no room for all. The last ones alone are often the end of a stack
// trace, or what the program says while it stops. So the lines that name the cause come first, and the rest of the room goes to their
// neighbours and to the end.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { withoutHarmless } from '../log-failures/template.ts';
import { countText } from '../../base/text/units.ts';
import { areWithinLimits, type Line, type LogLine } from './lines.ts';

export interface JournalLine extends Line {
  readonly isOfSystemd: boolean;
  /** True if its priority is `err` or worse. */
  readonly isError: boolean;
}

const { linesMax, causesMax } = limits.logLines;
/** An earlier error is one that the program has survived. systemd gives a unit 90 s to stop. */
const RECENT_MS: Millis = 2 * 60_000;
/** The message of an exception may have so many lines. */
const MESSAGE_LINES_MAX = 100;
/** Only the start of a line is compared with the patterns, so a long one costs no more. */
const HEAD_LENGTH = 200;
/** systemd says up to this many lines about one failure. */
const OWN_LINES_MAX = 8;

const FRAME = new RegExp(
  [
    // Java, JavaScript, Python, Ruby, Rust, Perl and .NET indent their frames.
    /^\s/,
    // A logger may strip that, or put its own prefix before it.
    /(?:^|\s\s|[|:\]] )(?:at (?:new |async )?[^\s(]*[./][^\s(]* ?[(:]|File ".*", line \d|\.\.\. \d+ (?:more|common))/,
    // Go has the state of a goroutine, its calls, and the registers.
    /^(?:goroutine \d|created by |runtime stack:|[\w./-]+(?:\.\(\*?\w+\))?[\w.[\]-]*\(.*\)$|\w{1,6} +0x[\da-f]+$)/,
    // PHP, gdb and the sanitizers count theirs.
    /^(?:PHP +)?(?:#\d+ |\d+\. )/,
  ]
    .map(({ source }) => source)
    .join('|'),
);
const ERROR =
  /error|exception|fatal|panic|abort|assert|fail|(?<!de)fault\b|cannot|can't|could not|unable|denied|refused|^SIG[A-Z]/i;
const EXIT = /: (?:Main process exited|Failed with result)/;
const GRAVE =
  /(?:Error|Exception)(?: \[\w+\])?: |\b(?:FATAL|[Ff]atal|PANIC|panic|emerg)\b|Killed process|No space left/;
/** These only say that something has begun or ended. */
const NO_NEWS = /^(?:Failed to start|Dependency failed|Start(?:ed|ing)|Stopp(?:ed|ing)) |\bAborting$/;
const INNER_CAUSE = /Caused by:/;

/** The places of the lines that may name the cause, the most likely first. */
function findCauses(lines: readonly JournalLine[]): number[] {
  // systemd's lines may be in the middle of a trace, because journald reads them from another socket.
  const written = lines.flatMap(({ text, atMs, isOfSystemd, isError }, at) => {
    const head = text.slice(0, HEAD_LENGTH);
    return isOfSystemd ? [] : { at, atMs, head, isFrame: FRAME.test(head), isError: isError || ERROR.test(head) };
  });
  const sinceMs = (written.at(-1)?.atMs ?? 0) - RECENT_MS;
  const recent = written.filter(({ atMs }) => atMs >= sinceMs);
  const beforeFrames: typeof recent = [];
  const afterFrames: typeof recent = [];
  let lastError = Number.NEGATIVE_INFINITY;
  for (const [index, line] of recent.entries()) {
    if (line.isFrame) {
      lastError = Number.NEGATIVE_INFINITY;
      continue;
    }
    if (line.isError) lastError = index;
    // Python names the exception after the frames, and Java the one that has led to it.
    if (recent[index - 1]?.isFrame) afterFrames.push(line);
    if (!recent[index + 1]?.isFrame || INNER_CAUSE.test(line.head)) continue;
    beforeFrames.push(line);
    const first = index - lastError <= MESSAGE_LINES_MAX ? recent[lastError] : undefined;
    if (first !== undefined) beforeFrames.push(first);
  }
  const errors = recent.filter(({ isError, isFrame }) => isError && !isFrame);
  // The kinds take turns, so that many lines of one kind do not displace the others. The first error often leads to all later ones.
  const kinds = [beforeFrames.reverse(), afterFrames.reverse(), errors.toReversed(), errors].map(withoutRepeats);
  const inTurns = Array.from({ length: causesMax }, (_, turn) => kinds.flatMap((kind) => kind[turn]?.at ?? []));
  return [...new Set(inTurns.flat())].slice(0, causesMax);
}

/** Lines that differ only in their numbers count as one. */
const shapeOf = (text: string): string => text.slice(0, HEAD_LENGTH).replace(/\d+/g, '');

function withoutRepeats<T extends { readonly head: string }>(lines: readonly T[]): T[] {
  const seen = new Set<string>();
  return lines.filter(({ head }) => {
    const shape = shapeOf(head);
    return !seen.has(shape) && seen.add(shape);
  });
}

/** The chosen lines in their order, with a note in each gap between them. */
function withGaps(lines: readonly JournalLine[], chosen: readonly number[]): Line[] {
  const sorted = chosen.toSorted((one, other) => one - other);
  return sorted.flatMap((at, index) => {
    const { atMs, text } = lines[at] as JournalLine;
    const missing = at - (sorted[index - 1] ?? at - 1) - 1;
    const note = missing === 0 ? [] : [{ atMs, text: `(${countText(missing, 'line')} left out)` }];
    return [...note, { atMs, text }];
  });
}

/** @param lines plain text, oldest first. */
export function chooseLines(lines: readonly JournalLine[]): Line[] {
  const places = [...lines.keys()];
  const end = lines.length - 1;
  const causes = findCauses(lines);
  // If journald is behind with the program's output, the exit status is far from the end.
  const ofSystemd = places
    .filter((at) => lines[at]?.isOfSystemd && (end - at < OWN_LINES_MAX || EXIT.test(lines[at].text)))
    .slice(-OWN_LINES_MAX);
  // The end gets twice as many neighbours, because it has them only on one side.
  const distances = places.map((at) => Math.min((end - at) / 2, ...causes.map((cause) => Math.abs(at - cause))));
  const nearest = places.toSorted((one, other) => (distances[one] ?? 0) - (distances[other] ?? 0) || other - one);
  const wanted = new Set([...places.slice(-1), ...ofSystemd.reverse(), ...causes, ...nearest.slice(0, 2 * linesMax)]);
  const all = lines.length <= linesMax ? withGaps(lines, places) : null;
  if (all !== null && areWithinLimits(all)) return all;
  const chosen: number[] = [];
  for (const at of wanted) if (areWithinLimits(withGaps(lines, [...chosen, at]))) chosen.push(at);
  return withGaps(lines, chosen);
}

/** Moves the line that tells most about a unit's failure to the end. Returns none if none names an error. Brokers have only the text to go by. */
export function withBestLast(lines: readonly LogLine[]): LogLine[] {
  const sinceMs = (lines.at(-1)?.atMs ?? 0) - RECENT_MS;
  const survived = new Set(lines.flatMap(({ text, atMs }) => (atMs < sinceMs ? shapeOf(text) : [])));
  const own = lines.filter(
    ({ text, unit, atMs }) =>
      atMs >= sinceMs &&
      (!survived.has(shapeOf(text)) || GRAVE.test(text)) &&
      !text.startsWith(`${unit}: `) &&
      !NO_NEWS.test(text) &&
      !FRAME.test(text.slice(0, HEAD_LENGTH)),
  );
  const best =
    own.findLast(({ text }) => GRAVE.test(withoutHarmless(text))) ??
    own.findLast(({ text }) => ERROR.test(withoutHarmless(text))) ??
    lines.findLast(({ text }) => /: (?:Failed at step|Main process exited, code=\w+, status=[1-9])/.test(text));
  return best === undefined ? [] : [...lines.filter((line) => line !== best), best];
}
