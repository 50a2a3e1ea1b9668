// Tells a crash from a planned end. systemd forgets the result of a run when it starts the next one, so only the journal knows it.
import type { Millis } from '../../../../core/base/ids.ts';

/** Resolves to the units that have failed within this time before the call; to none if that cannot be found out. */
export type FindCrashes = (withinMs: Millis) => Promise<readonly string[]>;

/** The id of systemd's message "Failed with result". */
export const FAILED_MESSAGE = 'd9b373ed55a64feb8242e02dbe79a49c';
const FAILURES = ['--output=json', '--output-fields=UNIT', '_PID=1', `MESSAGE_ID=${FAILED_MESSAGE}`];

/** For an agent that may read the journal itself. @param journalctl rejects if there is no answer within seconds. */
export const crashesInJournal =
  (journalctl: (args: readonly string[]) => Promise<string>): FindCrashes =>
  async (withinMs) => {
    const output = await journalctl([`--since=-${Math.ceil(withinMs / 1000)}s`, ...FAILURES]).catch(() => '');
    return Array.from(output.matchAll(/"UNIT" *: *"([^"]+)"/g), ([, name = '']) => name.replaceAll('\\\\', '\\'));
  };
