// Slows the agents of a broker that falls behind. A batch costs the brokers nearly the same with one row as with eight.
//
//   late acknowledgements, or a long line ─┬▶ statechart (machines/pace.ts) ─▶ the pace ─▶ turns (turns.ts) ─▶ send windows
//   a broker waits for its processor ──────┘
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type PaceEffect, type PaceEvent, paceMachine } from '../../../machines/pace.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { Turns } from './turns.ts';

export interface Pacing {
  readonly join: Turns['join'];
  /** The mean time between two batches of an agent; 0 while agents send at will. */
  paceMs(): Millis;
  /** For how long the broker has been slowing its agents; null if it does not. */
  slowingForMs(): Millis | null;
  /** For how long another broker may be silent before it counts as down; 0 for the usual time. */
  patienceMs(): Millis;
  /** The number of agents that wait for their turn. */
  waiting(): number;
  stop(): void;
}

export interface PacingPorts {
  readonly self: BrokerId;
  /** True if work waits for the processor, at this broker or at another one. */
  readonly isStrained: () => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

const { checkEveryMs, calmLineMs, lateAgentsMin, lateShare, lateMs } = limits.pacing;

export function createPacing({ self, isStrained, clock, random, inspector, warn }: PacingPorts): Pacing {
  let timer: Timer | null = null;
  let isStopped = false;
  const machine = runMachine<typeof paceMachine, PaceEffect>(paceMachine, {
    id: `${self}/pace`,
    kind: 'pace',
    input: undefined,
    clock,
    inspector,
    onEffect({ type }) {
      if (type === 'announceOpen') return warn('this broker has caught up, and no longer slows its agents');
      warn('this broker is behind, and slows its agents: they send larger batches less often');
      turns.restAll();
    },
  });
  const paceMs = (): Millis => machine.snapshot.context.paceMs;
  const turns = new Turns({ clock, random, paceMs, wake });

  /** A broker with few agents needs no timer. */
  function wake(): void {
    if (timer !== null || isStopped) return;
    if (paceMs() > 0 || turns.waiting > 0 || turns.sending >= lateAgentsMin) timer = clock.after(checkEveryMs, check);
  }

  function judge(strained: boolean): PaceEvent['type'] {
    const isLate = turns.countLate() >= Math.max(lateAgentsMin, lateShare * turns.agents);
    // New sessions wait in the line at any time. That is a reason to slow the others only if it takes long.
    if (strained && (isLate || turns.lineMs() >= Math.max(2 * lateMs, paceMs()))) return 'behind';
    return turns.lineMs() >= calmLineMs ? 'busy' : 'calm';
  }

  function check(): void {
    const strained = isStrained();
    machine.send({ type: judge(strained), at: clock.monotonic() });
    turns.adapt(strained);
    timer = null;
    wake();
  }

  return {
    join: (tell) => turns.join(tell),
    paceMs,
    slowingForMs: () => (paceMs() === 0 ? null : clock.monotonic() - machine.snapshot.context.slowingSince),
    patienceMs: () => (paceMs() === 0 ? 0 : limits.pacing.patienceMs),
    waiting: () => turns.waiting,
    stop() {
      isStopped = true;
      timer?.cancel();
      machine.stop();
    },
  };
}
