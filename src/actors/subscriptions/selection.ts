// Selects the hosts and series that a subscriber wants. Those who want the same ones share one selection, so that the rows of an entry are
// filtered only once for all of them.
import { cached } from '../../core/cached.ts';
import type { AppliedEntry, HostRows, Schema, SeriesDefinition } from '../../core/frame.ts';
import type { HostId } from '../../core/ids.ts';
import { matchSeries } from '../../core/names.ts';
import { matchHosts } from '../../core/own-hosts.ts';
import { createSeriesFilter } from '../../core/series-filter.ts';
import type { Piece } from './feed.ts';
import { createRecordRows } from './record-rows.ts';

export interface SelectedRows {
  readonly pieces: readonly Piece[];
  readonly bytes: number;
}

export interface Selection {
  wantsHost(host: HostId): boolean;
  /** The selected rows of an entry. All callers get the same object. */
  pick(entry: AppliedEntry): SelectedRows;
}

export interface Selections {
  /**
   * The selection for these names and globs. Equal selections are shared until all users have released them.
   * @throws VedetteError INVALID_ARGUMENT that names the field.
   */
  acquire(hosts: readonly string[], metrics: readonly string[]): { readonly selection: Selection; release(): void };
}

type Intern = (series: readonly SeriesDefinition[]) => Schema;

export function createSelections(intern: Intern): Selections {
  const sharedSelections = new Map<string, { readonly selection: Selection; users: number }>();
  return {
    acquire(hosts, metrics) {
      const key = JSON.stringify([[...new Set(hosts)].sort(), [...new Set(metrics)].sort()]);
      const shared = sharedSelections.get(key) ?? { selection: createSelection(hosts, metrics, intern), users: 0 };
      shared.users++;
      sharedSelections.set(key, shared);
      return {
        selection: shared.selection,
        release() {
          if (--shared.users === 0) sharedSelections.delete(key);
        },
      };
    },
  };
}

/** The approximate size of a piece (the rows of one host), without its timestamps and values. */
const PIECE_BYTES = 64;
const NOTHING: SelectedRows = { pieces: [], bytes: 0 };

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
function createSelection(hosts: readonly string[], metrics: readonly string[], intern: Intern): Selection {
  const matchesHost = matchHosts(hosts);
  const isWanted = matchSeries(metrics);
  const selectSeries = createSeriesFilter(isWanted, intern);
  const rowsOfRecord = createRecordRows(isWanted, intern);
  const hostMatches = new Map<HostId, boolean>();
  const picked = new WeakMap<AppliedEntry, SelectedRows>();

  function wantsHost(host: HostId): boolean {
    return cached(hostMatches, host, matchesHost);
  }

  function pick(entry: AppliedEntry): SelectedRows {
    const pieces: Piece[] = entry.rows.flatMap((rows) => (wantsHost(rows.host) ? (selectSeries(rows) ?? []) : []));
    for (const record of entry.samples) if (wantsHost(record.host)) pieces.push(...rowsOfRecord(record));
    if (entry.hosts.some(({ isDropped }) => isDropped)) hostMatches.clear();
    if (pieces.length === 0) return NOTHING;
    return { pieces, bytes: pieces.reduce((sum, piece) => sum + bytesOf(piece), 0) };
  }

  return {
    wantsHost,
    pick: (entry) => cached(picked, entry, pick),
  };
}

export const bytesOf = ({ packed, timestamps }: HostRows): number =>
  PIECE_BYTES + packed.length + 8 * timestamps.length;
