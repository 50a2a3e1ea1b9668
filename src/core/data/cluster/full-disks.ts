// Explains to a sender why a group takes no writes.
import type { BrokerId } from '../../base/ids.ts';

/** Names the voters with full disks, if the others are no majority. Returns null otherwise. */
export function whyFull(voters: readonly BrokerId[], isFull: (broker: BrokerId) => boolean): string | null {
  if (!voters.some(isFull)) return null;
  const full = voters.filter(isFull).sort();
  if (full.length * 2 < voters.length) return null;
  return `the disk is full or read-only, or the log has reached its limit, at ${full.join(', ')}. Writes are refused until there is space`;
}
