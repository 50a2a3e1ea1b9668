// One pass over the logs of a host. The journal and all containers share its time and its bytes.
import { unavailable } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { plainText } from '../../../../core/host/log-lines/lines.ts';
import type { Range } from '../../../../core/host/log-search/journal-entries.ts';
import { type FoundLine, plainFound, type Room } from '../../../../core/host/log-search/lines.ts';
import type { Scope } from '../../../../core/host/log-search/scope.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { createPace } from '../../../../streams/run-work.ts';

export interface Wanted extends Range, Room {
  readonly scope: Scope;
  /** Plain text, in any case. */
  readonly text: string;
  readonly priority: number;
  readonly readBytesMax: number;
  /** A further test, with its units of work for each character. */
  readonly test?: { readonly cost: number; accepts(line: FoundLine, wholeText: string): boolean };
}

export interface Reading {
  readonly wanted: Wanted;
  readonly signal: AbortSignal;
  /** Why lines may be missing. */
  readonly problems: Set<string>;
  /** Counts a piece that was read. @throws VedetteError UNAVAILABLE beyond the limit. */
  count(piece: Uint8Array): void;
  /** Returns the line as plain text if it is wanted. It pauses now and then, so that samples are not delayed. */
  pick(written: FoundLine): Promise<FoundLine | null>;
}

/** The units of work (core/base/work.ts) for parsing a line. */
const LINE_UNITS = 1_000;

const { lineLengthMax, matchLengthMax } = limits.logSearch;

const whole = (text: string): string => plainText(text, Number.POSITIVE_INFINITY);

/** Drops the start of a long line if the found text, which ends at `end`, would be cut off. */
const around = (line: string, end: number): string =>
  end < lineLengthMax || line.length <= lineLengthMax
    ? line
    : `…${line.slice(Math.min(end, line.length) - lineLengthMax / 2)}`;

export function beginReading(wanted: Wanted, clock: Clock, signal: AbortSignal): Reading {
  const { fromMs, toMs, scope, priority, test, readBytesMax } = wanted;
  const pace = createPace(clock, signal);
  // A space at the end is part of the text.
  const text = whole(`${wanted.text}.`).toLowerCase().slice(0, -1);
  const problems = new Set<string>();
  let bytes = 0;
  return {
    wanted,
    signal,
    problems,
    count(piece) {
      bytes += piece.length;
      if (bytes > readBytesMax) throw unavailable(`the search has stopped after ${sizeText(readBytesMax)}`);
    },
    async pick(written) {
      await pace(LINE_UNITS + written.text.length);
      if (!(written.container === '' ? scope.hasUnit(written.unit) : scope.hasContainer(written.container)))
        return null;
      if (written.atMs < fromMs || written.atMs > toMs || written.priority > priority) return null;
      if (text === '' && test === undefined) return plainFound(written);
      const plain = whole(written.text);
      const at = plain.toLowerCase().indexOf(text);
      if (at < 0) return null;
      const line = plainFound({ ...written, text: around(plain, at + text.length) });
      if (test === undefined) return line;
      if (plain.length > matchLengthMax)
        problems.add(`a line is matched only in its first ${matchLengthMax} characters`);
      const matched = plain.slice(0, matchLengthMax);
      await pace(test.cost * matched.length);
      return test.accepts(line, matched) ? line : null;
    },
  };
}
