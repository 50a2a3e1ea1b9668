// Lets the store convert Parquet files and write its copy, a file at a time, between the writes of parts.
import { describeError } from '../../../core/base/errors.ts';
import { unlessBusy } from '../../../streams/time/poll.ts';
import type { HistoryStore } from './history-store.ts';

export interface CatchingUp {
  /** Goes on until nothing is left to do, or a step fails. */
  run(): void;
  /** The reason why the last step failed; '' if it did not. */
  problem(): string;
  stop(): void;
}

export function createCatchingUp(
  store: Pick<HistoryStore, 'catchUp'>,
  queueWrite: <T>(write: () => Promise<T>) => Promise<T>,
  warn: (message: string) => void,
): CatchingUp {
  let problem = '';
  let stopped = false;

  async function run(): Promise<void> {
    try {
      for (let goesOn = true; goesOn; ) goesOn = await queueWrite(async () => !stopped && store.catchUp());
      problem = '';
    } catch (error) {
      if (!stopped && describeError(error) !== problem)
        warn(`could not convert or copy a history file: ${describeError(error)}`);
      problem = describeError(error);
    }
  }

  return {
    run: unlessBusy(run),
    problem: () => problem,
    stop() {
      stopped = true;
    },
  };
}
