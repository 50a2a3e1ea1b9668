// The file of an agent's schemas (QueueSchemas in agent.proto). The series of a host change little, so most schemas are stored as the change
// from the one before. Protobuf joins messages that follow each other, so a change is appended as a message of its own.
import { crc32c } from '../../core/base/crc32c.ts';
import { VedetteError } from '../../core/base/errors.ts';
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { vedette } from '../../core/data/proto/proto.ts';
import { fieldsOf } from '../../core/data/proto/proto-parts.ts';
import { applyRuns, changeBetween } from '../../core/data/model/schema-change.ts';
import { seriesFromProto, seriesToProto } from '../../core/data/model/series-codec.ts';

export interface StoredSchema {
  readonly id: number;
  /** The id of the schema that it changes, which is the one before it; 0 if it is whole. */
  readonly baseId: number;
  /** A QueueSchemaChange. */
  readonly bytes: Uint8Array;
}

export interface KnownSchema {
  readonly id: number;
  readonly series: readonly SeriesDefinition[];
}

const { QueueSchemas, QueueSchemaChange } = vedette.v1;
const FORMAT = 1;

export function encodeSchema({ id, series }: KnownSchema, base: KnownSchema | null): StoredSchema {
  const { added, runs } = changeBetween(base?.series ?? [], series);
  return stored({ schemaId: id, baseId: base?.id ?? 0, added: added.map(seriesToProto), runs: [...runs] });
}

const stored = (change: vedette.v1.IQueueSchemaChange): StoredSchema => ({
  id: change.schemaId ?? 0,
  baseId: change.baseId ?? 0,
  // A copy, because the encoder's result may keep a larger buffer alive.
  bytes: new Uint8Array(QueueSchemaChange.encode(change).finish()),
});

/** @param base the series of the schema before it. */
export function decodeSchema({ baseId, bytes }: StoredSchema, base: readonly SeriesDefinition[]): SeriesDefinition[] {
  const { added, runs } = QueueSchemaChange.decode(bytes);
  return applyRuns(baseId === 0 ? [] : base, added.map(seriesFromProto), runs);
}

/** The bytes to append to a file. */
export const encodeAppended = ({ bytes }: StoredSchema): Uint8Array =>
  QueueSchemas.encode({ changes: [{ change: bytes, checksum: crc32c(bytes) }] }).finish();

/** The parts of a whole file. */
export function encodeFile(schemas: Iterable<StoredSchema>, nextId: number): Uint8Array[] {
  return [QueueSchemas.encode({ version: FORMAT, nextId }).finish(), ...Array.from(schemas, encodeAppended)];
}

export interface SchemaFile {
  readonly schemas: readonly StoredSchema[];
  readonly nextId: number;
  /** The bytes at the end that are not valid, as after a loss of power. */
  readonly damagedBytes: number;
}

/** @throws VedetteError DATA_LOSS if it is no such file; FAILED_PRECONDITION if it has another format. */
export function decodeFile(bytes: Uint8Array, path: string): SchemaFile {
  const schemas: StoredSchema[] = [];
  let [version, nextId, end] = [0, 0, 0];
  try {
    for (const part of fieldsOf(bytes)) {
      const field = QueueSchemas.decode(part);
      version ||= field.version;
      // Earlier releases repeated this field without a checksum, and wrote whole schemas into `schemas`.
      nextId ||= field.nextId;
      for (const { schemaId, series } of field.schemas)
        schemas.push(stored({ schemaId: schemaId ?? 0, added: series ?? [], runs: [0, series?.length ?? 0] }));
      for (const { change, checksum } of field.changes) {
        const copy = new Uint8Array(change ?? []);
        const { schemaId: id, baseId } = QueueSchemaChange.decode(copy);
        if (crc32c(copy) !== checksum || (baseId !== 0 && baseId !== schemas.at(-1)?.id)) throw new Error('damaged');
        schemas.push({ id, baseId, bytes: copy });
      }
      end += part.length;
    }
  } catch {
    // The schemas before the damage are right.
  }
  if (version === 0) throw new VedetteError('DATA_LOSS', `${path} is damaged`);
  if (version !== FORMAT)
    throw new VedetteError('FAILED_PRECONDITION', `${path} has format ${version}; this version supports ${FORMAT}`);
  nextId = schemas.reduce((next, { id }) => Math.max(next, id + 1), Math.max(1, nextId));
  return { schemas, nextId, damagedBytes: bytes.length - end };
}
