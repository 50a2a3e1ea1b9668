// Reads the wanted lines of a container. Engines send the oldest line first, and read a whole file to find a time. Only the end of a log
// is cheap. So the agent asks for longer and longer ends, and for the whole range last.
import { lastingName } from '../../../../core/host/containers/container.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { createLogParser, ENTRY_LENGTH } from '../../../../core/host/log-search/container-log.ts';
import { bytesOf, type FoundLine, mergeNewest, type Newest } from '../../../../core/host/log-search/lines.ts';
import { sizeText } from '../../../../core/base/text/units.ts';
import { type ContainerLog, NO_LOG } from '../containers/engine.ts';
import type { Reading } from './reading.ts';

/** These count the engine's entries, and not lines. 0 stands for all. */
const TAILS = [300, 20_000, 0];
const { entryBytesMax } = limits.logSearch;
/** The time of a line counts towards that limit. */
const TIME_LENGTH = 40;

async function readTail({ container, open }: ContainerLog, reading: Reading, tail: number) {
  const { wanted } = reading;
  const parser = createLogParser(lastingName(container.name));
  let kept: Newest<FoundLine> = { lines: [], hasMore: false };
  let added: FoundLine[] = [];
  let addedBytes = 0;
  let entries = 0;

  function dropOldest(): void {
    kept = mergeNewest([kept, { lines: added, hasMore: false }], wanted);
    added = [];
    addedBytes = 0;
  }

  async function take(lines: readonly FoundLine[]): Promise<void> {
    for (const written of lines) {
      entries += 1 + Math.floor(written.text.length / ENTRY_LENGTH);
      if (wanted.text !== '' && written.text.length + TIME_LENGTH >= entryBytesMax)
        reading.problems.add(
          `container ${written.container}: a line is searched only in its first ${sizeText(entryBytesMax)}`,
        );
      const line = await reading.pick(written);
      if (line === null) continue;
      addedBytes += bytesOf(line);
      if (added.push(line) > wanted.limit || addedBytes > wanted.bytesMax) dropOldest();
    }
  }

  // With an end, a short answer would not show that the tail has reached the start of the range.
  const toMs = tail === 0 && Number.isFinite(wanted.toMs) ? wanted.toMs : 0;
  for await (const piece of await open({ fromMs: wanted.fromMs, toMs, tail }, reading.signal)) {
    reading.count(piece);
    await take(parser.add(piece));
  }
  await take(parser.end());
  dropOldest();
  return { found: kept, isEnough: kept.hasMore || entries < tail };
}

export async function readContainer(log: ContainerLog, reading: Reading): Promise<Newest<FoundLine>> {
  let best: Newest<FoundLine> = { lines: [], hasMore: false };
  try {
    for (const tail of TAILS) {
      reading.signal.throwIfAborted();
      const { found, isEnough } = await readTail(log, reading, tail);
      best = found;
      if (isEnough) break;
    }
  } catch (error) {
    const { aborted, reason } = reading.signal;
    const problem = describeError(aborted ? reason : error);
    // A container without a log has no lines to miss. Only a search that names it is told.
    if (problem !== NO_LOG || reading.wanted.scope.containers !== null)
      reading.problems.add(`container ${lastingName(log.container.name)}: ${problem}`);
  }
  return best;
}
