// Selects the hosts and series that a subscriber wants. Those who want the same ones share one selection, so that the rows of an entry are
// filtered only once for all of them.
import { cached, remembered } from '../../../core/base/cached.ts';
import type { AppliedEntry, HostRecord, HostRows, Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { findLabel, type Labels, labelsOfHost, matchValues } from '../../../core/data/model/labels.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import { matchEitherSpelling } from '../../../core/data/model/other-spelling.ts';
import { matchHosts } from '../../../core/data/model/own-hosts.ts';
import { createSeriesFilter, type UnreadRows } from '../../../core/data/model/series-filter.ts';
import type { Piece } from './feed.ts';
import { createRecordRows, type RecordRows } from './record-rows.ts';

export interface SelectedRows {
  readonly pieces: readonly Piece[];
  readonly bytes: number;
}

export interface Selection {
  wantsHost(host: HostId): boolean;
  /** The selected rows of an entry. All callers get the same object. */
  pick(entry: AppliedEntry, records: ReadonlyMap<HostId, HostRecord>): SelectedRows;
  /** The filter for a host that is wanted. */
  filterOf(host: HostId, records: ReadonlyMap<HostId, HostRecord>): HostFilter;
}

interface HostFilter {
  /** Null if the rows have no wanted series. */
  ofRows(rows: HostRows | UnreadRows): HostRows | null;
  readonly ofRecord: RecordRows;
}

export interface Selections {
  /**
   * The selection for these names and globs. Equal selections are shared until all users have released them.
   * @throws VedetteError INVALID_ARGUMENT that names the field.
   */
  acquire(
    hosts: readonly string[],
    metrics: readonly string[],
    labels: Labels,
  ): { readonly selection: Selection; release(): void };
}

type Intern = (series: readonly SeriesDefinition[]) => Schema;

export const selectionKey = (hosts: readonly string[], metrics: readonly string[], labels: Labels): string =>
  JSON.stringify([[...new Set(hosts)].sort(), [...new Set(metrics)].sort(), sortedLabels(labels)]);

export function createSelections(intern: Intern): Selections {
  const sharedSelections = new Map<string, { readonly selection: Selection; users: number }>();
  return {
    acquire(hosts, metrics, labels) {
      const key = selectionKey(hosts, metrics, labels);
      const shared = sharedSelections.get(key) ?? {
        selection: createSelection(hosts, metrics, labels, intern),
        users: 0,
      };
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
function createSelection(
  hosts: readonly string[],
  metrics: readonly string[],
  labels: Labels,
  intern: Intern,
): Selection {
  const matchesHost = matchHosts(hosts);
  const isNamed = matchEitherSpelling(metrics);
  const tests = Object.entries(labels).map(([name, pattern]) => ({ name, matches: matchValues(pattern) }));
  const filters = new Map<string, HostFilter>();
  const hostMatches = new Map<HostId, boolean>();
  const picked = new WeakMap<AppliedEntry, SelectedRows>();

  function wantsHost(host: HostId): boolean {
    return cached(hostMatches, host, matchesHost);
  }

  /** @param ofHost says for each test whether the host passes it. That counts for series without the label. */
  function createFilter(ofHost: readonly boolean[]): HostFilter {
    const isWanted = (series: SeriesDefinition): boolean =>
      isNamed(series) &&
      tests.every(({ name, matches }, at) => {
        const own = name === 'metric' ? series.metric : findLabel(series.labels, name);
        return own === undefined || name === 'host' ? ofHost[at] : matches(own);
      });
    // The schemas of a fleet's rows are many, but share most of their series.
    return { ofRows: createSeriesFilter(remembered(isWanted), intern), ofRecord: createRecordRows(isWanted, intern) };
  }

  function filterOf(host: HostId, records: ReadonlyMap<HostId, HostRecord>): HostFilter {
    const ofHost = tests.map(({ name, matches }) =>
      matches(name === 'host' ? host : findLabel(labelsOfHost(records.get(host)), name)),
    );
    return cached(filters, ofHost.join(), () => createFilter(ofHost));
  }

  function pick(entry: AppliedEntry, records: ReadonlyMap<HostId, HostRecord>): SelectedRows {
    const pieces: Piece[] = entry.rows.flatMap((rows) =>
      wantsHost(rows.host) ? (filterOf(rows.host, records).ofRows(rows) ?? []) : [],
    );
    for (const record of entry.samples)
      if (wantsHost(record.host)) pieces.push(...filterOf(record.host, records).ofRecord.piecesOf(record));
    if (entry.hosts.some(({ isDropped }) => isDropped)) hostMatches.clear();
    if (pieces.length === 0) return NOTHING;
    return { pieces, bytes: pieces.reduce((sum, piece) => sum + bytesOf(piece), 0) };
  }

  return {
    wantsHost,
    filterOf,
    pick: (entry, records) => cached(picked, entry, () => pick(entry, records)),
  };
}

export const bytesOf = ({ packed, timestamps }: HostRows): number =>
  PIECE_BYTES + packed.length + 8 * timestamps.length;
