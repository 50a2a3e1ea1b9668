// Makes the clocks of processes wrong.
import type { ClockView } from '../../../src/streams/time/clock-view.ts';
import type { Effect, ResolvedFault } from './stage.ts';

export function disturbClocks(
  clocks: readonly ClockView[],
  { skewMs, jumpMs, drift }: Omit<Extract<ResolvedFault, { type: 'clock' }>, 'type' | 'brokers'>,
): Effect {
  for (const clock of clocks) {
    clock.jump(skewMs + jumpMs);
    if (drift !== 0) clock.drift(drift * 1e6);
  }
  return {
    touched: () => clocks.length,
    heal() {
      for (const clock of clocks) {
        clock.jump(-skewMs);
        if (drift !== 0) clock.drift(0);
      }
    },
  };
}
