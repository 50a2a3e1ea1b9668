// Reads the last lines of a container that logs to the journal. Its engine would also return what any user has written under its id.
import { limits } from '../../../../core/base/limits.ts';
import { type Container, lastingName } from '../../../../core/host/containers/container.ts';
import type { Line } from '../../../../core/host/log-lines/lines.ts';
import { lastEntriesArguments, parseEntry } from '../../../../core/host/log-search/journal-entries.ts';

/** Resolves to the lines, oldest first. */
export type JournalLog = (container: Pick<Container, 'id' | 'name'>, signal: AbortSignal) => Promise<Line[]>;

export function createJournalLog(
  journalctl: (args: readonly string[], signal: AbortSignal) => Promise<string>,
  ownUid = 0,
): JournalLog {
  /** Only one `journalctl` may run at a time. */
  let last: Promise<unknown> = Promise.resolve();
  return async ({ id, name }, signal) => {
    const reading = last.then(() => {
      signal.throwIfAborted();
      return journalctl(lastEntriesArguments(id, limits.containers.logLines, ownUid), signal);
    });
    last = reading.catch(() => {});
    const entries = (await reading).split('\n').flatMap((json) => parseEntry(json, ownUid) ?? []);
    return entries.filter(({ container }) => container === lastingName(name)).reverse();
  };
}
