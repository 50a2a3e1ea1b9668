// Keeps a broker alive when memory runs short (machines/memory.ts): the oldest rows leave memory, and then long queries are refused. New
// samples are always accepted.
import { VedetteError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { type MemoryEffect, memoryMachine } from '../../machines/memory.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { Inspector } from '../../streams/charts/inspector.ts';
import { repeat } from '../../streams/time/repeat.ts';
import { runMachine } from '../../streams/charts/run-machine.ts';

export interface MemoryGuard {
  /** The number of bytes of rows that may be in memory now. @param full the limit while there is enough memory. */
  rowBytes(full: number): number;
  /** @throws VedetteError RESOURCE_EXHAUSTED for a long time range while memory is short. */
  admit(range: { readonly startMs: Millis; readonly endMs: Millis }): void;
  stop(): void;
}

export interface MemoryGuardPorts {
  readonly self: string;
  /** The number of bytes that this process can still allocate. */
  readonly freeBytes: () => number;
  /** The bytes of rows in memory. */
  readonly usedBytes: () => number;
  readonly clock: Clock;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

const { tightBytes, shortBytes, checkEveryMs, lightQueryMs, rowShareMin } = limits.memory;

export function createMemoryGuard({ self, clock, inspector, warn, ...ports }: MemoryGuardPorts): MemoryGuard {
  let rowBytesMax = Number.POSITIVE_INFINITY;
  const machine = runMachine<typeof memoryMachine, MemoryEffect>(memoryMachine, {
    id: `${self}/memory`,
    kind: 'memory',
    input: { tightBytes, shortBytes },
    clock,
    inspector,
    onEffect(effect) {
      switch (effect.type) {
        case 'shrink':
          rowBytesMax = Math.max(0, ports.usedBytes() - effect.params.bytes);
          return;
        case 'grow':
          rowBytesMax = Number.POSITIVE_INFINITY;
          return;
        case 'announceShort':
          return warn(
            'memory is short: queries of more than 10 minutes are refused, and older rows are read from disk',
          );
        case 'announceEnough':
          return warn('memory is no longer short: all queries are answered');
      }
    },
  });
  const timer = repeat(clock, checkEveryMs, () =>
    machine.send({ type: 'measured', freeBytes: ports.freeBytes(), at: clock.monotonic() }),
  );

  return {
    rowBytes: (full) => Math.min(full, Math.max(rowBytesMax, rowShareMin * full)),
    admit({ startMs, endMs }) {
      if (machine.snapshot.value !== 'short' || endMs - startMs <= lightQueryMs) return;
      throw new VedetteError(
        'RESOURCE_EXHAUSTED',
        `the memory of ${self} is short: query at most 10 minutes, or try again later`,
      );
    },
    stop() {
      timer.cancel();
      machine.stop();
    },
  };
}
