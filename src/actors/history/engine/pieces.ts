// Keeps the samples that queries have read from files. A piece is what one condition selects in one file, at all times, so it also serves
// a range that has moved on.
//
// DuckDB takes about as long for one series as for all others that share its row group. So when queries go on asking for new metrics of
// the same few hosts, as a dashboard does, all series of these hosts are read at once.
import { statSync } from 'node:fs';
import type { DuckDBConnection } from '@duckdb/node-api';
import { ascending } from '../../../core/history/series-runs.ts';
import type { HostId } from '../../../core/ids.ts';
import { limits } from '../../../core/limits.ts';
import { KIB, MIB } from '../../../core/limits/units.ts';
import { createQueryQueue } from '../../../streams/concurrency.ts';
import { OWN_LIST_HOSTS_MAX, sharedDefinition, sharedHost, sharesDefinitions } from './catalog.ts';
import { checkedFiles } from './check-files.ts';
import { ask } from './database.ts';
import { Kept } from './kept.ts';
import { bytesIn, type PackedSeries, packSeries, type Run } from './packed-series.ts';
import { filesOf, inCondition } from './selection.ts';
import { exactRows } from './short-values.ts';
import { DEFINITION } from './stored-runs.ts';

/** A large piece is read in several parts, and a series may be in two of them. */
type Piece = readonly PackedSeries[];

export interface PiecesQuery {
  /** Files of samples. */
  readonly paths: readonly string[];
  /** A condition on the columns of a definition. The result may have other series, too. */
  readonly where: string;
  readonly hosts: readonly HostId[];
  readonly signal: AbortSignal;
}

/** The files of the first statement, which shows how many rows the condition selects. */
const FIRST_BATCH_BYTES = 1 * MIB;
/** All files of pieces are checked, even if they lack the series. Beyond this, that takes longer than asking the files of rollups first. */
const FILES_BYTES_MAX = 512 * MIB;
/** Reading all series of a host takes as long as about ten reads of one metric. A dashboard that has asked for three goes on. */
const CONDITIONS_BEFORE_ALL = 3;
/** One selector may take this share of the cache, so that it does not displace all others. */
const PIECE_SHARE_MAX = 0.75;
const NONE = new Float64Array(0);

const pieces = new Kept<Piece>(() => limits.history.pieceBytes);
/** For a piece that was too large, the samples that its query allowed. A query over fewer files allows more. */
const tooLarge = new Kept<number>(() => 256 * KIB);
sharesDefinitions(pieces);
/** For a few hosts, the conditions that were read from their files. */
const conditions = new Kept<Set<string>>(() => 256 * KIB);
/** One read at a time bounds the memory, and queries that need the same piece share it. */
const inTurn = createQueryQueue({ atOnce: 1, waitingMax: Number.POSITIVE_INFINITY });

const checkAll = (paths: readonly string[]) => checkedFiles(paths, Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY);
const samplesIn = (piece: Piece | null): number => piece?.reduce((sum, { samples }) => sum + samples, 0) ?? 0;
const packedBytesIn = (piece: Piece | null): number => piece?.reduce((sum, one) => sum + bytesIn(one), 0) ?? 0;

/** The selected series of all files. Null if they have too many samples to keep. @throws VedetteError like `checkFile`. */
export async function piecesFor(connection: DuckDBConnection, query: PiecesQuery): Promise<Piece | null> {
  const { paths, where, hosts, signal } = query;
  if (hosts.length === 0) return [];
  const ofHosts = hosts.length > OWN_LIST_HOSTS_MAX ? null : inCondition('host', hosts);
  const own = ofHosts === null ? where : `${where} and ${ofHosts}`;
  const usable = ofHosts === null ? [where] : [own, where, ofHosts];
  const find = (path: string) =>
    usable.reduce<Piece | null>((one, text) => one ?? pieces.get(`${path} ${text}`) ?? null, null);
  const known = paths.map(find).filter((piece) => piece !== null);
  const found =
    known.length === paths.length
      ? known.flat()
      : await inTurn(async () => {
          const lacking = paths.filter((path) => find(path) === null);
          if (ofHosts !== null && lacking.length > 0 && isOneOfMany(ofHosts, where))
            await load(connection, lacking, ofHosts, (path) => pieces.get(`${path} ${ofHosts}`) ?? null);
          return load(connection, paths, own, find);
        }, signal);
  // A file that was damaged after it was read must be found, although its samples are still at hand.
  if (found !== null) await checkAll(paths);
  return found;
}

function isOneOfMany(ofHosts: string, where: string): boolean {
  const asked = conditions.get(ofHosts) ?? new Set();
  if (asked.size <= CONDITIONS_BEFORE_ALL) asked.add(where);
  conditions.set(ofHosts, asked, 2 * [...asked].join().length);
  return asked.size > CONDITIONS_BEFORE_ALL;
}

/** Reads the pieces that `find` lacks. It gives up as soon as those that it has seen promise too many samples for all files. */
async function load(
  connection: DuckDBConnection,
  paths: readonly string[],
  where: string,
  find: (path: string) => Piece | null,
): Promise<Piece | null> {
  const { pieceBytes, pieceSamplesMax, pieceBatchRows } = limits.history;
  const sizeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  const files = paths.map((path) => ({ path, key: `${path} ${where}`, bytes: sizeOf(path), piece: find(path) }));
  const bytesOf = (some: typeof files) => some.reduce((sum, { bytes }) => sum + bytes, 0);
  if (bytesOf(files) > FILES_BYTES_MAX) return null;
  const seen = files.filter(({ key, piece }) => piece !== null && piece === pieces.get(key));
  const shareOf = ({ bytes }: (typeof files)[number]) => (pieceSamplesMax * bytes) / bytesOf(files);
  for (let filesMax = files.length; ; ) {
    const lacking = files.filter(({ piece }) => piece === null);
    const [first] = lacking;
    if (first === undefined) return files.flatMap(({ piece }) => piece ?? []);
    if (lacking.some((file) => (tooLarge.get(file.key) ?? -1) >= shareOf(file))) return null;
    const perByteOf = (of: (piece: Piece | null) => number) =>
      seen.reduce((sum, { piece }) => sum + of(piece), 1) / bytesOf(seen);
    const perByte = perByteOf(samplesIn);
    const share = Math.max(perByte / pieceSamplesMax, perByteOf(packedBytesIn) / (PIECE_SHARE_MAX * pieceBytes));
    if (seen.length > 0 && share * bytesOf(files) > 1) return null;
    // The files that were seen may lack the series, so a batch is at most 16 times as large as they are.
    let room = seen.length === 0 ? FIRST_BATCH_BYTES : Math.min(pieceBatchRows / 2 / perByte, 16 * bytesOf(seen));
    const batch = lacking.filter(({ bytes }, at) => at < filesMax && ((room -= bytes) >= 0 || at === 0));
    const read = await readRows(
      connection,
      batch.map(({ path }) => path),
      where,
    );
    if (read === null && batch.length > 1) {
      filesMax = Math.ceil(batch.length / 4);
      continue;
    }
    const all = read?.map((packed) => [packed]) ?? [await readInParts(connection, first.path, where, shareOf(first))];
    for (const [at, file] of batch.entries()) {
      file.piece = all[at] ?? null;
      if (file.piece === null) {
        tooLarge.set(file.key, shareOf(file), 0);
        return null;
      }
      pieces.set(file.key, file.piece, packedBytesIn(file.piece));
      seen.push(file);
    }
  }
}

/** Reads a file that has too many selected rows for one statement. Returns null if they are more than `samplesMax`. */
async function readInParts(connection: DuckDBConnection, path: string, where: string, samplesMax: number) {
  const step = limits.history.pieceBatchRows;
  const counts = await ask(connection, `select count(*)::double, count_if(${where})::double from ${filesOf([path])}`);
  const [rows = 0, selected = 0] = counts.columns().map(([count]) => count);
  if (selected > samplesMax) return null;
  const parts: PackedSeries[] = [];
  for (let from = 0; from < rows; from += step) {
    const read = await readRows(connection, [path], `${where} and place >= ${from} and place < ${from + step}`);
    if (read === null) return null;
    parts.push(...read);
  }
  return parts;
}

/** The selected series of each file. Returns null if they have too many rows. */
async function readRows(
  connection: DuckDBConnection,
  paths: readonly string[],
  where: string,
): Promise<PackedSeries[] | null> {
  const { pieceBatchRows } = limits.history;
  await checkAll(paths);
  const source = exactRows('raw', paths, 'file_index as file', 'file_row_number as place');
  const rows = await ask(
    connection,
    `select ${DEFINITION}, host, file::double, list(epoch_ms(time)::double), list(value)
     from (from ${source} where ${where} limit ${pieceBatchRows + 1}) group by all`,
  );
  const [times, values] = [rows.lists(6), rows.lists(7)];
  if (times.reduce((sum, { length }) => sum + length, 0) > pieceBatchRows) return null;
  const texts = [0, 1, 2, 3, 4].map((column) => rows.texts(column));
  const runs = paths.map((): Run[] => []);
  rows.numbers(5).forEach((file, row) => {
    const [metric = '', labels = '{}', unit = '', kind = '', name = ''] = texts.map((column) => column[row]);
    const [definition, host] = [sharedDefinition(metric, labels, unit, kind), sharedHost(name)];
    const { series } = definition;
    const run = ascending({ series, labels, host, times: times[row] ?? NONE, values: values[row] ?? NONE });
    runs[file]?.push({ definition, host, times: run.times, values: run.values });
  });
  return runs.map(packSeries);
}
