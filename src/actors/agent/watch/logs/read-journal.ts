// Reads the wanted lines of the journal, newest first, until it has enough.
import { type Container, lastingName } from '../../../../core/host/containers/container.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { KERNEL } from '../../../../core/host/log-lines/lines.ts';
import {
  CONTAINER_FIELD,
  grepArguments,
  parseEntry,
  searchArguments,
  sourceMatches,
  UNIT_NAME_FIELDS,
} from '../../../../core/host/log-search/journal-entries.ts';
import { bytesOf, type FoundLine, type Newest } from '../../../../core/host/log-search/lines.ts';
import { createLineSplitter } from '../../../../core/host/log-search/split-lines.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import type { Reading } from './reading.ts';

/** The output of `journalctl` for all boots. The program is stopped when the loop is left, or the signal is aborted. */
type StreamJournal = (args: readonly string[], signal: AbortSignal) => AsyncIterable<Uint8Array>;

export interface JournalPorts {
  readonly streamJournal: StreamJournal;
  /** Besides root, the user whose names of containers are believed. */
  readonly ownUid?: number | undefined;
}

/** With more names, `journalctl` is quicker without any. */
const MATCHES_MAX = 200;
const WITHOUT_JOURNAL = /\bno journal/;
const WITHOUT_GREP = /pattern matching|pcre|unrecognized option/i;

async function* linesOf(stream: StreamJournal, args: readonly string[], reading: Reading): AsyncIterable<string> {
  const split = createLineSplitter();
  for await (const piece of stream(args, reading.signal)) {
    reading.count(piece);
    yield* split(piece);
  }
}

/** Resolves to null if the journal has nothing in the scope. Matches take no globs, so those are compared with the journal's names. */
async function matchesOf(stream: StreamJournal, reading: Reading): Promise<string[] | null> {
  const { scope } = reading.wanted;
  if (scope.isAll) return [];
  async function namesIn(fields: readonly string[]): Promise<string[]> {
    const names = new Set<string>();
    for (const field of fields)
      for await (const name of linesOf(stream, [`--field=${field}`], reading)) names.add(name);
    return [...names];
  }
  const units = scope.units ?? [KERNEL, ...(await namesIn(UNIT_NAME_FIELDS))].filter(scope.hasUnit);
  // The name of a task of Swarm has an id at its end.
  const known = scope.containers?.length === 0 ? [] : await namesIn([CONTAINER_FIELD]);
  const containers = known.filter((name) => scope.mayHaveContainer(lastingName(name)));
  if (units.length + containers.length === 0) return null;
  return units.length + containers.length > MATCHES_MAX ? [] : sourceMatches(units, containers);
}

/** @param containers the wanted ones that an engine has. Those that do not log to the journal are left to it. */
export async function readJournal(
  { streamJournal: stream, ownUid }: JournalPorts,
  reading: Reading,
  containers: readonly Container[],
): Promise<Newest<FoundLine>> {
  const skipped = containers.flatMap(({ id, logsToJournal }) => (logsToJournal ? [] : id));
  const { wanted, problems } = reading;
  const found: FoundLine[] = [];
  let bytes = 0;

  /** Resolves to true if there are more lines than fit. */
  async function collect(args: readonly string[]): Promise<boolean> {
    for await (const json of linesOf(stream, args, reading)) {
      const entry = parseEntry(json, ownUid);
      if (json.length >= limits.logSearch.entryBytesMax && entry === null)
        problems.add(`the journal: an entry of more than ${sizeText(limits.logSearch.entryBytesMax)} is left out`);
      if (entry === null || (entry.containerId !== '' && skipped.some((id) => id.startsWith(entry.containerId))))
        continue;
      const line = await reading.pick(entry);
      if (line === null) continue;
      bytes += bytesOf(line);
      if (found.length >= wanted.limit || bytes > wanted.bytesMax) return true;
      found.push(line);
    }
    return false;
  }

  async function search(): Promise<boolean> {
    const matches = await matchesOf(stream, reading);
    if (matches === null) return false;
    const args = [...searchArguments(wanted, wanted.priority), ...matches];
    return collect([...grepArguments(wanted.text), ...args]).catch((error: unknown) => {
      if (found.length === 0 && WITHOUT_GREP.test(describeError(error))) return collect(args);
      throw error;
    });
  }

  const hasMore = await search().catch((error: unknown) => {
    const isNeeded = wanted.scope.units?.length !== 0 || skipped.length < containers.length;
    if (isNeeded || !WITHOUT_JOURNAL.test(describeError(error))) problems.add(`the journal: ${describeError(error)}`);
    return false;
  });
  return { lines: found.reverse(), hasMore };
}
