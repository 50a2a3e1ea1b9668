// Snapshots of a shard. Each chunk is | format (1 byte) | rows as in rows-codec.ts, with a ShardState as the head |
//
//   totals, marks of window/stamp-index.ts ─▶ schemas, hosts ─▶ the rows of each host ─▶ chunks of series/series-snapshot.ts
//
// Invariant: a snapshot has the state at the moment when it was started, even if entries are applied while it is written. Records and
// schemas are never changed, only replaced, and rows that were added later are left out.
import { assert } from '../../../core/base/assert.ts';
import { refuseNewerFormat } from '../../../core/base/errors.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { HostRecord, HostRows, Schema, SchemaChange } from '../../../core/data/model/frame.ts';
import { hostFromProto, hostToProto } from '../../../core/data/model/host-codec.ts';
import { jobBytes } from '../../../core/data/model/host-jobs.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import { serviceBytes } from '../../../core/data/model/host-service.ts';
import type { CapturedHost, WritableWindow } from './window/hot-window.ts';
import { decodeHead, decodeRecords, encodeRecords, recordBytes } from './rows-codec.ts';
import { changeBytes, changeToProto, schemaFromProto, schemaToProto, usableChange } from './schema-codec.ts';
import { SERIES_FORMAT } from './series/series-snapshot.ts';
import type { UsedSchema } from './schema-table.ts';
import { internOnlyWhole } from './schemas.ts';
import { SimilarSchemas } from './similar-schemas.ts';
import type { Stamp } from './window/stamp-index.ts';

const FORMAT = 2;
/** The approximate size of a host record, or of a mark of the stamp index. */
const RECORD_BYTES = 64;

export interface ShardTotals {
  /** See `HostTable`. */
  readonly hasDropped?: boolean;
  readonly deletesByIndex?: boolean;
  readonly lastStamp: Millis;
  readonly rowsApplied: number;
  readonly samplesApplied: number;
}

export interface ShardParts {
  readonly totals: ShardTotals;
  readonly stamps: readonly Stamp[];
  readonly schemas: readonly UsedSchema[];
  readonly hosts: readonly HostRecord[];
}

/**
 * @param parts the current state. @param captured the rows in memory.
 * @param chunkBytes the approximate size of a chunk; a single block of rows may be larger.
 */
export function encodeShard(
  parts: ShardParts,
  captured: readonly CapturedHost[],
  chunkBytes: number,
): Iterable<Uint8Array> {
  return (function* () {
    let draft: Draft | null = null;
    let bytes = 0;
    for (const { size, put } of pieces(parts, captured)) {
      if (draft !== null && bytes + size > chunkBytes) {
        yield encode(draft);
        draft = null;
        bytes = 0;
      }
      draft ??= { state: vedette.v1.ShardState.create({ schemas: [], hosts: [], windows: [], stamps: [] }), rows: [] };
      put(draft);
      bytes += size;
    }
    if (draft !== null) yield encode(draft);
  })();
}

interface Draft {
  readonly state: vedette.v1.ShardState;
  readonly rows: HostRows[];
}

interface Piece {
  readonly size: number;
  readonly put: (draft: Draft) => void;
}

function* pieces({ totals, stamps, schemas, hosts }: ShardParts, captured: readonly CapturedHost[]): Generator<Piece> {
  const { lastStamp, rowsApplied, samplesApplied, hasDropped, deletesByIndex } = totals;
  yield {
    size: RECORD_BYTES,
    put({ state }) {
      state.totals = vedette.v1.ShardTotals.create({
        lastStampMs: lastStamp,
        rowsApplied,
        samplesApplied,
        ...(hasDropped && { hasDropped }),
        ...(deletesByIndex && { deletesByIndex }),
      });
    },
  };
  for (const mark of stamps) yield { size: RECORD_BYTES, put: ({ state }) => void state.stamps.push(mark) };
  const encodedSchemas = new Set<string>();
  const similar = new SimilarSchemas();
  const changePiece = (hash: string, change: SchemaChange, usedAt: number): Piece => {
    encodedSchemas.add(hash);
    const put = ({ state }: Draft) => void state.schemas.push({ ...changeToProto(hash, change), usedAt });
    return { size: changeBytes(change), put };
  };
  const schemaPiece = (schema: Schema, usedAt: number): Piece => {
    const change = usableChange(schema, (hash) => encodedSchemas.has(hash)) ?? similar.add(schema);
    if (change !== undefined) return changePiece(schema.hash, change, usedAt);
    encodedSchemas.add(schema.hash);
    const put = ({ state }: Draft) => void state.schemas.push({ ...schemaToProto(schema), usedAt });
    return { size: seriesBytes(schema.series), put };
  };
  for (const used of schemas) {
    const { changed, lastUsedIndex } = used;
    yield changed ? changePiece(changed.hash, changed.change, lastUsedIndex) : schemaPiece(used.schema, lastUsedIndex);
  }
  for (const record of hosts) {
    const labels = Object.entries(record.labels).reduce((sum, [key, value]) => sum + key.length + value.length, 0);
    const jobs = (record.jobs ?? []).reduce((sum, job) => sum + jobBytes(job), 0);
    const services = (record.services ?? []).reduce((sum, service) => sum + serviceBytes(service), 0);
    yield {
      size:
        RECORD_BYTES +
        labels +
        jobs +
        services +
        JSON.stringify([record.portUnits, record.addresses, record.distribution, record.kernel]).length,
      put: ({ state }) => void state.hosts.push(hostToProto(record)),
    };
  }
  for (const { host, newest, floor, blocks } of captured) {
    const isEmpty = newest === Number.NEGATIVE_INFINITY;
    const windowState = { hostId: host, newestMs: isEmpty ? 0 : newest, hasLeft: floor !== null, floorMs: floor ?? 0 };
    if (!isEmpty) yield { size: RECORD_BYTES, put: ({ state }) => void state.windows.push(windowState) };
    for (const make of blocks) {
      const rows = make();
      // The log no longer uses this schema, but the window does.
      if (!encodedSchemas.has(rows.schema.hash)) yield schemaPiece(rows.schema, 0);
      yield { size: recordBytes(rows), put: (draft) => void draft.rows.push(rows) };
    }
  }
}

function encode({ state, rows }: Draft): Uint8Array {
  const chunk = encodeRecords(vedette.v1.ShardState.encode(state).finish(), { rows, samples: [] }, 1);
  chunk[0] = FORMAT;
  return chunk;
}

/** Restores a state from its chunks. Rows are added to `window` as they are read. */
export function createShardDecoder(
  window: WritableWindow,
  intern: InternSchema,
): { take(chunk: Uint8Array): void; parts(): ShardParts } {
  const schemas = new Map<string, UsedSchema>();
  const find = (hash: string) => schemas.get(hash)?.schema;
  const internSaved = internOnlyWhole(intern);
  const hosts: HostRecord[] = [];
  const stamps: Stamp[] = [];
  let totals: ShardTotals = { lastStamp: 0, rowsApplied: 0, samplesApplied: 0 };
  return {
    take(chunk) {
      refuseNewerFormat('the snapshot of a shard', chunk[0], SERIES_FORMAT);
      assert(
        chunk[0] === FORMAT,
        () => `the snapshot has format ${chunk[0]}; this version supports ${FORMAT} and ${SERIES_FORMAT}`,
      );
      const { head, rowsOffset } = decodeHead(chunk, 1);
      const part = vedette.v1.ShardState.decode(head);
      if (part.totals) {
        const { lastStampMs, rowsApplied, samplesApplied, hasDropped, deletesByIndex } = part.totals;
        totals = {
          ...(hasDropped && { hasDropped }),
          ...(deletesByIndex && { deletesByIndex }),
          lastStamp: lastStampMs ?? 0,
          rowsApplied: rowsApplied ?? 0,
          samplesApplied: samplesApplied ?? 0,
        };
      }
      for (const { index, stampMs } of part.stamps) stamps.push({ index: index ?? 0, stampMs: stampMs ?? 0 });
      for (const saved of part.schemas) {
        const schema = schemaFromProto(saved, find, internSaved);
        schemas.set(schema.hash, { schema, lastUsedIndex: saved.usedAt ?? 0 });
      }
      for (const record of part.hosts) hosts.push(hostFromProto(record));
      for (const { hostId, newestMs, hasLeft, floorMs } of part.windows)
        window.begin((hostId ?? '') as HostId, newestMs ?? 0, hasLeft === true ? (floorMs ?? 0) : null);
      for (const rows of decodeRecords(chunk, rowsOffset, find).rows) window.add(rows);
    },
    parts: () => ({ totals, stamps, schemas: [...schemas.values()], hosts }),
  };
}
