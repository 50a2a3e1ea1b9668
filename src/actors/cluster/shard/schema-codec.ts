// Schemas in proposals, log entries and snapshots (SchemaSeries in log.proto). One that has a `change` is written as that if the reader knows
// its base.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { cached } from '../../../core/base/cached.ts';
import type { InternSchema } from '../../../core/data/model/frame-check.ts';
import type { Schema, SchemaChange, SeriesDefinition } from '../../../core/data/model/frame.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { applyRuns, lengthOfRuns } from '../../../core/data/model/schema-change.ts';
import { seriesBytes, seriesFromProto, seriesToProto } from '../../../core/data/model/series-codec.ts';
import { asBuffer, UnknownSchema } from './rows-codec.ts';

/** The change of a schema if `isKnown` says that the reader has its base. */
export const usableChange = ({ change }: Schema, isKnown: (hash: string) => boolean): SchemaChange | undefined =>
  change !== undefined && isKnown(change.baseHash) ? change : undefined;

const DECODED_MAX = 2_048;
/**
 * Recent definitions by their bytes. Hosts have mostly the same series, and decoding them for each host would be most of the work of a restart.
 * Larger schemas and definitions would only displace these.
 */
const decoded = new BoundedMap<string, SeriesDefinition>(DECODED_MAX);
const DECODED_BYTES_MAX = 256;

const encodeOne = (series: SeriesDefinition): Uint8Array => vedette.v1.Series.encode(seriesToProto(series)).finish();
const decodeOne = (bytes: Uint8Array): SeriesDefinition => seriesFromProto(vedette.v1.Series.decode(bytes));

function recognize(bytes: Uint8Array): SeriesDefinition {
  if (bytes.length > DECODED_BYTES_MAX) return decodeOne(bytes);
  return cached(decoded, asBuffer(bytes).toString('latin1'), () => decodeOne(bytes));
}

/** The series of a schema, or those that a change adds. */
export function definitionsIn({ series }: vedette.v1.ISchemaSeries): SeriesDefinition[] {
  const all = series ?? [];
  return all.map(all.length <= DECODED_MAX / 2 ? recognize : decodeOne);
}

export const schemaToProto = ({ series }: Schema): vedette.v1.ISchemaSeries => ({ series: series.map(encodeOne) });

/** With the hash, a broker that has the schema in its cache need not decode the series. */
export const namedSchemaToProto = (schema: Schema): vedette.v1.ISchemaSeries => ({
  ...schemaToProto(schema),
  hash: Buffer.from(schema.hash, 'latin1'),
});

export const changeToProto = (hash: string, { baseHash, added, runs }: SchemaChange): vedette.v1.ISchemaSeries => ({
  hash: Buffer.from(hash, 'latin1'),
  baseHash: Buffer.from(baseHash, 'latin1'),
  series: added.map(encodeOne),
  runs: [...runs],
});

/** The approximate size in a message; never too low. */
export const changeBytes = ({ added, runs }: SchemaChange): number => 32 + seriesBytes(added) + 2 * runs.length;

const hashIn = (bytes?: Uint8Array | null): string => (bytes?.length === 8 ? String.fromCharCode(...bytes) : '');

/**
 * @param findCached returns what `intern` would for the series with this hash, if it has them.
 * @throws UnknownSchema if `find` does not know the base of a change, Error if the change does not fit it.
 */
export function schemaFromProto(
  encoded: vedette.v1.ISchemaSeries,
  find: (hash: string) => Schema | undefined,
  intern: InternSchema,
  findCached?: (hash: string) => Schema | undefined,
): Schema {
  const { hash, baseHash: baseBytes, runs: given } = encoded;
  const baseHash = hashIn(baseBytes);
  if (baseHash === '') return findCached?.(hashIn(hash)) ?? intern(definitionsIn(encoded));
  const added = definitionsIn(encoded);
  const base = find(baseHash);
  if (base === undefined) throw new UnknownSchema(baseHash);
  const runs = given ?? [];
  const length = lengthOfRuns(runs, base.series.length + added.length);
  if (length === null || length > limits.frames.seriesPerHostMax) throw new Error('a change does not fit its schema');
  return intern(applyRuns(base.series, added, runs), { hash: hashIn(hash), change: { baseHash, added, runs } });
}
