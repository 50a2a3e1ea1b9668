// The runs of a log. A run is the time from one start of the broker to the next. A mark names a run, and the batches that were durable in it.
// Other brokers remember the marks (cluster/peers/old-copies.ts). A log that lacks one of its own marks is an old copy.
//
//   run 1 ──── run 2 ──┬─── run 3 ──── ×      the original; others remember a mark of run 3
//                      └─ run 3 ───           a copy from run 2: its run 3 has another id, and its run 2 is shorter
//
// The length of the log alone would not do, because a copy soon has as many batches as the original had.
//
// Invariants
//   1. A mark names only what is durable: its run is in `runs.json`, and its batches are synced. So no crash or loss of power makes a log
//      lack a mark. While the file cannot be saved, there is no mark.
//   2. A mark names only the groups in which the log is intact. In the others it has promised nothing, so an earlier directory of the
//      broker that is put back keeps its vote there.
//   3. Run numbers only grow, also past the marks that the log has lacked. So each loss is repaired once.
import { groupFromNumber, type GroupId } from '../../../../core/base/ids.ts';
import { isObject } from '../../../../core/base/is-object.ts';
import { ALL_OTHER_GROUPS, batchesAhead } from '../../../../core/data/raft-log/log-format.ts';
import type { LogMark } from '../../../../streams/envelope.ts';
import type { Random } from '../../../../streams/random.ts';
import { type Disk, replaceFile, succeeds } from '../disk/disk.ts';
import type { GroupIndexes } from './replay.ts';

export interface LogRuns {
  /** The current mark. It is the same object until the next batch is durable. The first call begins the run. */
  mark(): LogMark | null;
  /** The groups of a mark that this log lacks, unless their loss is settled. Empty if the log has the mark. */
  lacks(mark: LogMark): GroupId[];
  /** Call this when the log has durably recorded that the groups of these marks are uncertain. */
  settle(marks: readonly LogMark[]): void;
}

export interface RunsPorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly random: Random;
  readonly groups: GroupIndexes;
  /** The number of the last batch that was found when the log was opened. */
  readonly found: number;
  /** The number after which the log continues. It differs from `found` after damage. */
  readonly last: number;
}

interface Run {
  readonly number: number;
  readonly id: number;
  /** The number of the last batch before the run. */
  readonly after: number;
  /** Its length. In the file, that of the last run is out of date: the log has it. */
  batches: number;
}

interface Stored {
  readonly runs: Run[];
  /** For each group, the last run whose loss is recorded in the log. */
  readonly settled: Partial<Record<GroupId, number>>;
}

/** Marks of earlier runs are believed. They come from a broker that was away for long, or that is an old copy itself. */
const RUNS_MAX = 100;
/** A longer run is continued as a new one, because batch numbers wrap around. */
const BATCHES_MAX = 2 ** 30;

const isRun = (run: unknown): run is Run =>
  isObject(run) && ['number', 'id', 'after', 'batches'].every((name) => Number.isInteger(run[name]));

/** A log without a readable file lacks all marks. */
function read(disk: Disk, path: string): Stored {
  try {
    const file = disk.open(path, 'read');
    const bytes = file.readSync(0, file.size());
    file.close();
    const { runs, settled } = JSON.parse(new TextDecoder().decode(bytes));
    if (runs.every(isRun) && Object.values(settled).every(Number.isInteger)) return { runs, settled };
  } catch {
    // The file is missing or damaged.
  }
  return { runs: [], settled: {} };
}

/** @returns `synced` must be called with the number of each batch when it is durable. */
export function openRuns(ports: RunsPorts): LogRuns & { synced(batch: number): void } {
  const { disk, directory, random, groups, found } = ports;
  let durable = ports.last;
  const path = `${directory}/runs.json`;
  const { runs, settled } = read(disk, path);
  const last = runs.at(-1);
  if (last !== undefined) last.batches = batchesAhead(found, last.after);
  let current: Run | null = null;
  let isSaved = false;
  /** Undefined if a batch has become durable since it was made. */
  let newest: LogMark | null | undefined;

  function measure(): void {
    if (current !== null) current.batches = batchesAhead(durable, current.after);
  }

  function begin(): Run {
    const number = Math.max(runs.at(-1)?.number ?? 0, ...Object.values(settled).map((run = 0) => run)) + 1;
    const run = { number, id: random.integer(1, 0xffff_ffff), after: durable, batches: 0 };
    runs.push(run);
    runs.splice(0, runs.length - RUNS_MAX);
    isSaved = false;
    return run;
  }

  function createMark(): LogMark | null {
    measure();
    if (current === null || current.batches > BATCHES_MAX) current = begin();
    isSaved ||= succeeds(() => replaceFile(disk, path, `${JSON.stringify({ runs, settled })}\n`));
    if (!isSaved) return null;
    const intact = [...groups].filter(([group, index]) => group !== ALL_OTHER_GROUPS && index.intact);
    const { number: run, id, batches } = current;
    return { run, id, batches, groups: intact.map(([group]) => groupFromNumber(group)) };
  }

  function has({ run, id, batches }: LogMark): boolean {
    measure();
    if (runs.length === RUNS_MAX && runs.every(({ number }) => number > run)) return true;
    return runs.some((own) => own.number === run && own.id === id && own.batches >= batches);
  }

  return {
    mark() {
      if (newest === undefined) newest = createMark();
      return newest;
    },
    synced(batch) {
      durable = batch;
      newest = undefined;
    },
    lacks: (mark) => (has(mark) ? [] : mark.groups.filter((group) => mark.run > (settled[group] ?? 0))),
    settle(marks) {
      for (const { run, groups: lost } of marks)
        for (const group of lost) settled[group] = Math.max(run, settled[group] ?? 0);
      measure();
      current = null;
      newest = createMark();
    },
  };
}
