// Assembles a broker's memory for rows and series. Three things make samples leave it: their age, `--memory`, and a shortage of the host.
import type { Stops } from '../../streams/stops.ts';
import { ageMemory, type AgePorts } from '../cluster/shard/age-memory.ts';
import { type SharedMemory, type SharedMemoryPorts, shareMemory } from '../cluster/shard/share-memory.ts';
import type { BrokerPorts } from './broker.ts';
import { later } from './later.ts';
import { createMemoryGuard, type MemoryGuard } from './memory-guard.ts';

export interface BrokerMemory extends Pick<SharedMemory, 'budget' | 'seriesMemory'> {
  readonly guard: MemoryGuard;
}

type MemoryPorts = Pick<SharedMemoryPorts, 'memoryBytes' | 'schemas'> & Pick<AgePorts, 'unstoredFromMs'>;

export function createBrokerMemory(broker: BrokerPorts, stops: Stops, ports: MemoryPorts): BrokerMemory {
  const { id, freeMemory, clock, inspector, warn } = broker;
  // Each needs the other: `shareMemory` asks the guard for its limit, and the guard asks how much of the memory is in use.
  const laterGuard = later<MemoryGuard>('the guard of its memory');
  const allowed = (bytes: number): number => laterGuard().rowBytes(bytes);
  const { budget, seriesMemory } = stops.add(shareMemory({ ...ports, allowed, clock, warn }));
  const usedBytes = (): number => budget.used + seriesMemory.bytes;
  const guard = stops.add(createMemoryGuard({ self: id, freeBytes: freeMemory, usedBytes, clock, inspector, warn }));
  laterGuard.set(guard);
  stops.add(ageMemory({ budget, seriesMemory, unstoredFromMs: ports.unstoredFromMs, clock }));
  return { budget, seriesMemory, guard };
}
