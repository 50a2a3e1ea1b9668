// Gathers the new entries of the journal. A flood stops `journalctl` until the next round, so that it does not add to the load.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import type { Clock } from '../../../../streams/time/clock.ts';

/** Passes on what `journalctl` prints until the signal is aborted. It rejects if the program ends by itself. */
export type FollowJournal = (
  args: readonly string[],
  take: (piece: string) => void,
  signal: AbortSignal,
) => Promise<void>;

export type Entry = Record<string, string | undefined>;

const { journalBytesMax, searchEveryMs } = logCounts;
const FIELDS =
  'MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_COMM,_UID,_SYSTEMD_UNIT,CONTAINER_NAME,UNIT,MESSAGE_ID,JOB_TYPE,JOB_RESULT';
/** JSON would cost `journalctl` more than twice the time. */
const ARGUMENTS = ['--output=export', `--output-fields=${FIELDS}`];
/** It skips the fields that come unasked. An empty line ends an entry. A name without `=` is followed by a length, and any bytes. */
const FIELD = /(?:_[_B].*\n)*(\w*)(?:=([^\n]*))?\n/y;
const LENGTH_BYTES = 8;

/** `rest` is the start of an entry that is not whole yet. */
export function parseEntries(bytes: string): { readonly entries: Entry[]; readonly rest: string } {
  const entries: Entry[] = [];
  let entry: Entry = {};
  let end = (FIELD.lastIndex = 0);
  for (let field = FIELD.exec(bytes); field !== null; field = FIELD.exec(bytes)) {
    const name = field[1];
    let value = field[2];
    if (!name) {
      entries.push(entry);
      entry = {};
      end = FIELD.lastIndex;
      continue;
    }
    if (value === undefined) {
      const from = FIELD.lastIndex + LENGTH_BYTES;
      if (from > bytes.length) break;
      value = bytes.slice(from, from + Buffer.from(bytes.slice(FIELD.lastIndex, from), 'latin1').readUInt32LE());
      FIELD.lastIndex = from + value.length + 1;
    }
    entry[name] = /[\x80-\xff]/.test(value) ? Buffer.from(value, 'latin1').toString() : value;
  }
  return { entries, rest: bytes.slice(end) };
}

export function followJournal(clock: Clock, follow: FollowJournal) {
  let running: AbortController | null = null;
  let failure = { problem: '', at: Number.NEGATIVE_INFINITY };
  const newRound = (isInFlood: boolean, bytes: string) => ({
    isInFlood,
    beganAt: clock.monotonic(),
    fullAt: null as Millis | null,
    bytes,
  });
  let round = newRound(false, '');

  function stop(): void {
    running?.abort();
    running = null;
  }

  function take(piece: string): void {
    round.bytes += piece;
    if (round.bytes.length < journalBytesMax) return;
    round.fullAt = clock.monotonic();
    stop();
  }

  function start(): void {
    running = new AbortController();
    const { signal } = running;
    follow(ARGUMENTS, (piece) => signal.aborted || take(piece), signal).catch((error: unknown) => {
      if (signal.aborted) return;
      failure = { problem: describeError(error), at: clock.monotonic() };
      stop();
    });
  }

  start();
  return {
    stop,
    problems: (): string[] => (clock.monotonic() - failure.at < 2 * searchEveryMs ? [failure.problem] : []),
    read(): { readonly entries: readonly Entry[]; readonly weight: number } {
      const { bytes, beganAt, fullAt, isInFlood } = round;
      const { entries, rest } = parseEntries(bytes);
      round = newRound(fullAt !== null, running === null ? '' : rest);
      if (running === null && round.beganAt - failure.at >= searchEveryMs) start();
      // One full round may be a burst, which says nothing about the rest of the time.
      const weight = isInFlood && fullAt !== null ? (round.beganAt - beganAt) / Math.max(1, fullAt - beganAt) : 1;
      return { entries, weight };
    },
  };
}
