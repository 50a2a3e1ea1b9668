// Parses the log of a container as Docker and Podman send it, piece by piece.
//
// Without a terminal, each frame has a header: its stream, three zeros, and its length. With one, there are no frames. Each line begins with a time.
// An engine stores a long line in parts, and each part begins with a time, too.
import { timeOf } from '../containers/docker-api.ts';
import type { FoundLine } from './lines.ts';
import { ERR, INFO } from './priorities.ts';
import { createLineSplitter } from './split-lines.ts';

const HEADER_BYTES = 8;
const STDERR = 2;
const NEWLINE = 10;
const SPACE = 32;
/** An engine stores a long line in entries of at least this size. */
export const ENTRY_LENGTH = 2_000;
const LATER_TIMES = /(?!^)\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d) /g;

/** Without frames, the time of a part shows only by its likeness to that of the line. */
function withoutTimes(text: string, time: string): string {
  const isAlike = (other: string) => other.length === time.length && Math.abs(timeOf(other) - timeOf(time)) <= 1_000;
  return text.length < ENTRY_LENGTH ? text : text.replace(LATER_TIMES, (found) => (isAlike(found.trim()) ? '' : found));
}

export interface LogParser {
  /** Returns the lines that this piece completes, with their texts as they were written. */
  add(piece: Uint8Array): FoundLine[];
  /** Returns the last lines, if they lack a line break. */
  end(): FoundLine[];
}

export function createLogParser(container: string): LogParser {
  // The engines give these priorities to what they write to the journal.
  const out = { priority: INFO, split: createLineSplitter(), isInLine: false };
  const errors = { priority: ERR, split: createLineSplitter(), isInLine: false };
  let header: number[] = [];
  let stream = out;
  /** The bytes that the frame still has; null before the first byte. */
  let left: number | null = null;
  /** True within the time of a frame that continues a line. */
  let isSkipping = false;

  const linesIn = ({ priority, split }: typeof out, bytes: Uint8Array): FoundLine[] =>
    split(bytes).flatMap((line) => {
      const [time = ''] = line.split(' ', 1);
      const rest = line.slice(time.length + 1);
      const text = left === Number.POSITIVE_INFINITY ? withoutTimes(rest, time) : rest;
      return line === '' ? [] : { atMs: timeOf(time), unit: '', container, priority, text };
    });

  return {
    add(piece) {
      const lines: FoundLine[][] = [];
      for (let at = 0; at < piece.length; ) {
        left ??= (piece[0] ?? 0) > 3 ? Number.POSITIVE_INFINITY : 0;
        if (left > 0 && isSkipping) {
          isSkipping = piece[at++] !== SPACE;
          left--;
        } else if (left > 0) {
          const bytes = piece.subarray(at, at + left);
          lines.push(linesIn(stream, bytes));
          stream.isInLine = bytes.at(-1) !== NEWLINE;
          at += bytes.length;
          left -= bytes.length;
        } else if (header.push(piece[at++] ?? 0) === HEADER_BYTES) {
          stream = header[0] === STDERR ? errors : out;
          left = header.slice(4).reduce((sum, byte) => sum * 256 + byte, 0);
          header = [];
          isSkipping = stream.isInLine;
        }
      }
      return lines.flat();
    },
    end: () => [out, errors].flatMap((one) => linesIn(one, Uint8Array.of(NEWLINE))),
  };
}
