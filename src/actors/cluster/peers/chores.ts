import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { Peers } from './peers.ts';

export interface ChorePorts {
  readonly peers: Pick<Peers, 'views' | 'changes'>;
  readonly clock: Clock;
}

/** Like `repeat`, but the interval is `aloneMs` while this broker has no peers. It changes as soon as one joins. */
export function repeatChore(
  { peers, clock }: ChorePorts,
  everyMs: Millis,
  run: () => void,
  aloneMs: Millis = limits.peers.aloneChoresMs,
): Timer {
  let intervalMs: Millis = 0;
  let timer: Timer | undefined;

  function chooseInterval(): void {
    const wantedMs = peers.views.length === 0 ? aloneMs : everyMs;
    if (wantedMs === intervalMs) return;
    intervalMs = wantedMs;
    timer?.cancel();
    timer = repeat(clock, intervalMs, run);
  }

  chooseInterval();
  const subscription = consume(peers.changes, chooseInterval);
  return {
    cancel() {
      subscription.unsubscribe();
      timer?.cancel();
    },
  };
}
