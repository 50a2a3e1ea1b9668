// Collects the group's configurations for a member's statechart: from the founding, a snapshot, the log, and append messages.
import type { BrokerId } from '../../../core/base/ids.ts';
import type { Append } from '../../../machines/raft/messages.ts';
import {
  type ConfigurationHistory,
  foundedBy,
  type PlacedConfiguration,
  withEntries,
} from '../../../machines/raft/membership.ts';
import type { CarriedEntry } from '../../../streams/envelope.ts';
import type { ConfigurationEntry } from '../../base/stores/log/log-store.ts';
import { decodeConfiguration } from './configuration-codec.ts';

/** Returns the configurations at startup. The snapshot's configuration replaces all earlier ones. */
export function configurationsFrom(
  founders: readonly BrokerId[],
  snapshot: PlacedConfiguration | null,
  entries: readonly ConfigurationEntry[],
): ConfigurationHistory {
  const first = snapshot === null ? foundedBy(founders) : [snapshot];
  const placed = entries.map(({ index, payload }) => ({ index, configuration: decodeConfiguration(payload) }));
  return withEntries(first, placed, Number.MAX_SAFE_INTEGER);
}

/** The configurations among the entries of a message. */
export function configurationsIn(
  { prevIndex }: Append,
  entries: readonly CarriedEntry[],
): readonly PlacedConfiguration[] {
  const placed: PlacedConfiguration[] = [];
  entries.forEach(({ kind, payload }, at) => {
    if (kind === 'configuration')
      placed.push({ index: prevIndex + 1 + at, configuration: decodeConfiguration(payload) });
  });
  return placed;
}
