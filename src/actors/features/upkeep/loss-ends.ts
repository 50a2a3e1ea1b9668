// Gives each loss its end. `vedette restore` cannot know when the new cluster will start, so it notes a loss with an open end (holdings.ts).
// The first leader of the control group ends it.
//
// Invariant: a recorded end stays, because the leader's clock may be the wrong one, and lost time would then count as complete. The only
// exception is a gap that ends over a year ahead of a clock that is not before its start.
import type { Observable } from 'rxjs';
import { describeError } from '../../../core/base/errors.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import { isGap, type Losses, lossKind } from '../../../core/features/upkeep/recovery.ts';
import { consume } from '../../../streams/channel.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import { timeRange } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

export interface LossEndPorts extends DocumentPorts {
  readonly isLeading: () => boolean;
  /** Emits when this broker may have begun to lead. */
  readonly changes: Observable<unknown>;
}

const TRY_EVERY_MS = 5_000;
const YEAR_MS = 365 * DAY_MS;

export function endLosses(ports: LossEndPorts, losses: () => Losses): { stop(): void } {
  const { clock } = ports;
  const store = openStore(lossKind, ports);
  const report = createProblemLog('recording what a restore lacks', ports, LASTING_MS);
  let hasTried = false;

  function check(): void {
    if (hasTried || !ports.isLeading()) return;
    for (const [name, loss] of Object.entries(losses())) {
      const toMs = Math.ceil(timeRange(clock).latestMs);
      // A clock that is before the backup cannot tell how long the loss was.
      if (!isGap(loss) || clock.now() < loss.fromMs || loss.toMs - toMs <= YEAR_MS) continue;
      hasTried = true;
      void store
        .write(name, { ...loss, toMs }, store.versionOf(name))
        .then(() => '', describeError)
        .then(report);
    }
  }

  const following = consume(ports.changes, check);
  const timer = repeat(clock, TRY_EVERY_MS, () => {
    hasTried = false;
    check();
  });
  return {
    stop() {
      following.unsubscribe();
      timer.cancel();
    },
  };
}
