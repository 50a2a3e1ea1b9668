// The IP addresses of this host. With them, a check finds the host in its URL (core/features/checks/owner.ts).
import { networkInterfaces } from 'node:os';
import { limits } from '../../../../core/base/limits.ts';
import type { Clock } from '../../../../streams/time/clock.ts';

function readAddresses(): string[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    // A host with containers has a link-local address for each.
    return all.flatMap(({ address, internal, scopeid }) => (internal || scopeid ? [] : address));
  } catch {
    // A sandbox may forbid the call. Then checks find the host only by its name.
    return [];
  }
}

/** Each heartbeat asks, so the answer is kept for a while. */
export function watchAddresses(clock: Clock): () => readonly string[] {
  let last = { addresses: readAddresses(), at: clock.monotonic() };
  return () => {
    const at = clock.monotonic();
    if (at - last.at >= limits.services.repeatMs) last = { addresses: readAddresses(), at };
    return last.addresses;
  };
}
