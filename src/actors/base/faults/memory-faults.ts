// Simulates a shortage of memory, for scenarios: the broker sees less free memory than there is.
import type { ActiveFault } from './link-faults.ts';

export interface MemoryFaults {
  wrap(freeBytes: () => number): () => number;
  /** @param bytes the free memory that the broker sees. */
  inject(bytes: number): ActiveFault;
}

export function createMemoryFaults(): MemoryFaults {
  const active = new Set<{ readonly bytes: number; touched: number }>();
  return {
    wrap: (freeBytes) => () => {
      let left = freeBytes();
      for (const fault of active) {
        left = Math.min(left, fault.bytes);
        fault.touched++;
      }
      return left;
    },
    inject(bytes) {
      const fault = { bytes, touched: 0 };
      active.add(fault);
      return {
        get touched() {
          return fault.touched;
        },
        lift: () => void active.delete(fault),
      };
    },
  };
}
