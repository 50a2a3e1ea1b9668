// Schemas in proposals, log entries and snapshots (SchemaSeries in log.proto). One that has a `change` is written as that if the reader knows
// its base. Only a cluster with the format `schema-changes` has such schemas (schemas.ts).
import type { InternSchema } from '../../core/frame-check.ts';
import type { Schema, SchemaChange } from '../../core/frame.ts';
import { limits } from '../../core/limits.ts';
import type { vedette } from '../../core/proto.ts';
import { applyRuns, lengthOfRuns } from '../../core/schema-change.ts';
import { seriesBytes, seriesFromProto, seriesToProto } from '../../core/series-codec.ts';
import { UnknownSchema } from './rows-codec.ts';

/** The change of a schema if `isKnown` says that the reader has its base. */
export const usableChange = ({ change }: Schema, isKnown: (hash: string) => boolean): SchemaChange | undefined =>
  change !== undefined && isKnown(change.baseHash) ? change : undefined;

export const schemaToProto = ({ series }: Schema): vedette.v1.ISchemaSeries => ({ series: series.map(seriesToProto) });

export const changeToProto = (hash: string, { baseHash, added, runs }: SchemaChange): vedette.v1.ISchemaSeries => ({
  hash: Buffer.from(hash, 'latin1'),
  baseHash: Buffer.from(baseHash, 'latin1'),
  series: added.map(seriesToProto),
  runs: [...runs],
});

/** The approximate size in a message; never too low. */
export const changeBytes = ({ added, runs }: SchemaChange): number => 32 + seriesBytes(added) + 2 * runs.length;

const hashIn = (bytes?: Uint8Array | null): string => (bytes?.length === 8 ? String.fromCharCode(...bytes) : '');

/** @throws UnknownSchema if `find` does not know the base of a change, Error if the change does not fit it. */
export function schemaFromProto(
  { series, hash, baseHash: baseBytes, runs: given }: vedette.v1.ISchemaSeries,
  find: (hash: string) => Schema | undefined,
  intern: InternSchema,
): Schema {
  const added = (series ?? []).map(seriesFromProto);
  const baseHash = hashIn(baseBytes);
  if (baseHash === '') return intern(added);
  const base = find(baseHash);
  if (base === undefined) throw new UnknownSchema(baseHash);
  const runs = given ?? [];
  const length = lengthOfRuns(runs, base.series.length + added.length);
  if (length === null || length > limits.frames.seriesPerHostMax) throw new Error('a change does not fit its schema');
  return intern(applyRuns(base.series, added, runs), { hash: hashIn(hash), change: { baseHash, added, runs } });
}
