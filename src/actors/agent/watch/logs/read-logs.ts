// Reads the newest wanted lines of the journal and of all containers. Searches and the counting of patterns both use it.
//
// Invariants
//   1. Every line passes `Reading.pick`, which tests it against the scope.
//   2. It ends in time, and never rejects. What it could not read is in `problems`.
//   3. It has its own processes and connections, so the lines of a failed unit do not wait for it.
import { lastingName } from '../../../../core/host/containers/container.ts';
import { describeError, unavailable } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type FoundLine, mergeNewest, type Newest } from '../../../../core/host/log-search/lines.ts';
import { durationText } from '../../../../core/base/text/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { withDeadline } from '../../../../streams/run-work.ts';
import type { ContainerLog } from '../containers/engine.ts';
import { readContainer } from './read-container.ts';
import { type JournalPorts, readJournal } from './read-journal.ts';
import { beginReading, type Reading, type Wanted } from './reading.ts';

export interface LogPorts extends JournalPorts {
  readonly clock: Clock;
  /** The values of --logs. */
  readonly allowed: readonly string[];
  /** Rejects if there is an engine that the agent cannot ask. Missing with --containers off. */
  readonly containerLogs?: (() => Promise<readonly ContainerLog[]>) | undefined;
}

export interface ReadLines extends Newest<FoundLine> {
  readonly problems: readonly string[];
}

const { searchMs, findMs, containersAtOnce } = limits.logSearch;
/** A container may print after its engine has noted its end. */
const LATE_MS: Millis = 5_000;

async function findContainers({ clock, containerLogs }: LogPorts, { wanted, problems, signal }: Reading) {
  if (containerLogs === undefined || wanted.scope.containers?.length === 0) return [];
  const deadline = { timeoutMs: findMs, timedOut: () => unavailable('their engine does not answer'), signal };
  try {
    const all = await withDeadline(clock, deadline, containerLogs);
    return all.filter(
      ({ container: { name, state, createdMs, finishedMs } }) =>
        wanted.scope.hasContainer(lastingName(name)) &&
        createdMs <= wanted.toMs &&
        state !== 'created' &&
        (state !== 'exited' || finishedMs + LATE_MS >= wanted.fromMs),
    );
  } catch (error) {
    problems.add(`containers: ${describeError(error)}`);
    return [];
  }
}

export async function readLogs(ports: LogPorts, wanted: Wanted, timeoutMs: Millis = searchMs): Promise<ReadLines> {
  const stop = new AbortController();
  const timer = ports.clock.after(timeoutMs, () =>
    stop.abort(unavailable(`the search has stopped after ${durationText(searchMs)}`)),
  );
  const reading = beginReading(wanted, ports.clock, stop.signal);
  const logs = await findContainers(ports, reading);
  const containers = logs.map(({ container }) => container);
  const waiting = logs.filter(({ container }) => !container.logsToJournal);
  let found: Newest<FoundLine> = { lines: [], hasMore: false };
  function add(more: Newest<FoundLine>): void {
    if (more.lines.length > 0) found = mergeNewest([found, more], wanted);
  }
  async function readContainers(): Promise<void> {
    for (let log = waiting.shift(); log !== undefined; log = waiting.shift()) add(await readContainer(log, reading));
  }
  await Promise.all([
    readJournal(ports, reading, containers).then(add),
    ...Array.from({ length: containersAtOnce }, readContainers),
  ]);
  timer.cancel();
  return { ...found, problems: [...reading.problems] };
}
