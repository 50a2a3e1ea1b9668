// Puts the schemas and rows of one session into messages. They are whole until the broker says that it reads changes. Then each is the
// change from the one before.
//
// Invariants
//   1. A change is from a schema that is announced in this session, so the broker need not remember anything else.
//   2. The Hello names the schema of the last acknowledged row by its hash. It counts as announced only if the broker says that it knows it.
//   3. A broker also refuses the changes of a schema that it has refused. So after a refusal, this process sends whole schemas.
import { cached } from '../../../core/base/cached.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import { limits } from '../../../core/base/limits.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { DeltaWriter } from '../../../core/data/model/row-deltas.ts';
import { changeBetween } from '../../../core/data/model/schema-change.ts';
import { seriesToProto, unpack } from '../../../core/data/model/series-codec.ts';
import { hashOf } from '../../base/stores/schema-hash.ts';
import type { KnownSchema } from '../schema-changes.ts';
import type { SchemaTable } from '../schema-table.ts';

export interface Row {
  readonly timestamp: number;
  readonly packed: Uint8Array;
}

export interface SessionEncoder {
  /** Fields for the Hello. */
  readonly offer: Pick<vedette.v1.IHello, 'schemaId' | 'schemaHash'>;
  /** Call it with every response of the broker. */
  answered(response: vedette.v1.IReportResponse): void;
  /** Null if the schema is announced already. */
  announce(schema: KnownSchema): vedette.v1.ISchema | null;
  frame(schema: KnownSchema, rows: readonly Row[]): vedette.v1.IHostFrame;
  /** Returns the announced schemas but the last one, which the broker may now forget. */
  retire(): number[];
}

/** The tables of which a broker has refused a schema. */
const refused = new WeakSet<SchemaTable>();
/** An agent without brokers opens many sessions, and needs the hash for each. */
const hashes = new WeakMap<readonly SeriesDefinition[], Uint8Array>();

function offerOf({ id, series }: KnownSchema): SessionEncoder['offer'] {
  const asStored = (one: SeriesDefinition) => ({ ...one, labels: sortedLabels(one.labels) });
  const schemaHash = cached(hashes, series, () => Buffer.from(hashOf(series.map(asStored)), 'latin1'));
  return { schemaId: id, schemaHash };
}

export function createSessionEncoder(table: SchemaTable): SessionEncoder {
  const offered = table.oldest();
  const announced = new Set<number>();
  let last: KnownSchema | null = null;
  /** Null unless the broker reads changes. */
  let deltas: DeltaWriter | null = null;

  return {
    offer: offered === null ? {} : offerOf(offered),
    answered({ readsChanges, knowsSchema, unknownSchemas }) {
      if (readsChanges) deltas ??= new DeltaWriter();
      if (unknownSchemas?.length) refused.add(table);
      if (!knowsSchema || offered === null) return;
      announced.add(offered.id);
      last ??= offered;
    },
    announce(schema) {
      const base = last;
      last = schema;
      if (announced.has(schema.id)) return null;
      announced.add(schema.id);
      const change = base && deltas && !refused.has(table) ? changeBetween(base.series, schema.series) : null;
      if (base === null || change === null) return { schemaId: schema.id, series: schema.series.map(seriesToProto) };
      const series = change.added.map(seriesToProto);
      return { schemaId: schema.id, baseSchemaId: base.id, series, runs: [...change.runs] };
    },
    frame({ id: schemaId, series: { length } }, rows) {
      const timestampsMs = rows.map((row) => row.timestamp);
      // Wrong deltas would end the session, but wrong packed values cost only their frame.
      const isValid =
        length > 0 &&
        length <= limits.frames.seriesPerHostMax &&
        rows.every(({ packed }) => packed.length === 8 * length);
      if (deltas === null || !isValid) return { schemaId, timestampsMs, packed: packRows(rows) };
      return { schemaId, timestampsMs, deltas: deltas.write(rows.map(({ packed }) => unpack(packed))) };
    },
    retire() {
      const retired = [...announced].filter((id) => id !== last?.id);
      for (const id of retired) announced.delete(id);
      return retired;
    },
  };
}

/** Stores the values by series: series s of row r is at s × rows + r. */
function packRows(rows: readonly Row[]): Uint8Array {
  const [first] = rows;
  if (rows.length === 1 && first !== undefined) return first.packed;
  const seriesCount = (first?.packed.length ?? 0) / 8;
  const packed = new Uint8Array(seriesCount * rows.length * 8);
  rows.forEach((row, r) => {
    for (let s = 0; s < seriesCount; s++) {
      packed.set(row.packed.subarray(s * 8, s * 8 + 8), (s * rows.length + r) * 8);
    }
  });
  return packed;
}
