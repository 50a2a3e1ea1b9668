// Work of the control group's leader that the next leader would repeat, such as a message that is sent but not yet recorded. A planned
// change of the leader waits for it.
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface LeaderWork {
  /** @param pause begins no new work for a while. It returns the work that is under way, which must not reject. */
  add(pause: () => readonly Promise<unknown>[]): void;
  /** Calls `done` when the work is done, or after `limits.supervisor.leaderWorkMs`; at once if there is none. */
  finish(done: () => void): void;
}

export function createLeaderWork(clock: Clock): LeaderWork {
  const pauses: (() => readonly Promise<unknown>[])[] = [];
  return {
    add: (pause) => void pauses.push(pause),
    finish(done) {
      const work = pauses.flatMap((pause) => pause());
      if (work.length === 0) return done();
      const timer = clock.after(limits.supervisor.leaderWorkMs, end);
      let isOver = false;
      function end(): void {
        isOver = true;
        done();
      }
      void Promise.all(work).then(() => {
        timer.cancel();
        if (!isOver) end();
      });
    },
  };
}
