// Parses the log of a container as Docker and Podman send it, piece by piece.
//
// Without a terminal, each frame has a header: its stream, three zeros, and its length. With one, there are no frames. Each line begins with a time.
import { timeOf } from '../containers/docker-api.ts';
import type { FoundLine } from './lines.ts';
import { ERR, INFO } from './priorities.ts';
import { createLineSplitter } from './split-lines.ts';

const HEADER_BYTES = 8;
const STDERR = 2;
const NEWLINE = Uint8Array.of(10);

export interface LogParser {
  /** Returns the lines that this piece completes, with their texts as they were written. */
  add(piece: Uint8Array): FoundLine[];
  /** Returns the last lines, if they lack a line break. */
  end(): FoundLine[];
}

export function createLogParser(container: string): LogParser {
  // The engines give these priorities to what they write to the journal.
  const out = { priority: INFO, split: createLineSplitter() };
  const errors = { priority: ERR, split: createLineSplitter() };
  let header: number[] = [];
  let stream = out;
  /** The bytes that the frame still has; null before the first byte. */
  let left: number | null = null;

  const linesIn = ({ priority, split }: typeof out, bytes: Uint8Array): FoundLine[] =>
    split(bytes).flatMap((line) => {
      const [time = ''] = line.split(' ', 1);
      return line === ''
        ? []
        : { atMs: timeOf(time), unit: '', container, priority, text: line.slice(time.length + 1) };
    });

  return {
    add(piece) {
      const lines: FoundLine[][] = [];
      for (let at = 0; at < piece.length; ) {
        left ??= (piece[0] ?? 0) > 3 ? Number.POSITIVE_INFINITY : 0;
        if (left > 0) {
          const bytes = piece.subarray(at, at + left);
          lines.push(linesIn(stream, bytes));
          at += bytes.length;
          left -= bytes.length;
        } else if (header.push(piece[at++] ?? 0) === HEADER_BYTES) {
          stream = header[0] === STDERR ? errors : out;
          left = header.slice(4).reduce((sum, byte) => sum * 256 + byte, 0);
          header = [];
        }
      }
      return lines.flat();
    },
    end: () => [out, errors].flatMap((one) => linesIn(one, NEWLINE)),
  };
}
