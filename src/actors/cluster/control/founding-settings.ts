// Checks and compares the settings that a cluster is founded with.
import { invalidArgument } from '../../../core/base/errors.ts';
import { hash32 } from '../../../core/base/hash.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Founding } from '../../base/stores/identity.ts';

/** @returns the ids of all founders, sorted. @throws VedetteError INVALID_ARGUMENT */
export function checkFounding({ members, shards, replicas }: Founding): BrokerId[] {
  const ids = Object.keys(members).sort() as BrokerId[];
  if (ids.length > limits.peers.foundersMax)
    throw invalidArgument(
      'peers',
      `--peers names ${ids.length} brokers; a cluster can start with at most ${limits.peers.foundersMax}. Add the others with --join`,
    );
  if (shards < 1 || (shards & (shards - 1)) !== 0)
    throw invalidArgument('shards', `--shards must be a power of two, not ${shards}`);
  if (replicas < 1) throw invalidArgument('replicas', `--replicas must be at least 1, not ${replicas}`);
  return ids;
}

/** A hash of the settings. It is the same on every broker of a cluster. */
export function foundingDigest({ members, shards, replicas }: Founding): string {
  const text = JSON.stringify([Object.entries(members).sort(([a], [b]) => (a < b ? -1 : 1)), shards, replicas]);
  return hash32(text).toString(16);
}
