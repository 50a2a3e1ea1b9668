// The schemas that an agent has announced in its session, by the ids that it gave them.
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import {
  type AnnouncedSchema,
  checkSchema,
  type InternSchema,
  type RejectedFrame,
} from '../../../core/data/model/frame-check.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { seriesBytes } from '../../../core/data/model/series-codec.ts';
import { sizeText } from '../../../core/base/text/units.ts';

export interface SessionSchemas {
  /**
   * Returns the reason if the schema is rejected.
   * @param take is told the work for a change, in bytes, and throws if that is too much.
   * @throws VedetteError if its id is wrong, or the session has too many.
   */
  announce(schema: vedette.v1.ISchema, take: (bytes: number) => void): RejectedFrame | null;
  /** Like `announce`, for a schema that is valid. */
  keep(id: number, announced: AnnouncedSchema): void;
  readonly get: (id: number) => AnnouncedSchema | undefined;
  /** It explains why the frames that use the schema are rejected, too. */
  whyRejected(id: number): string | undefined;
  retire(id: number): void;
}

const { schemasPerSessionMax, schemaBytesPerSessionMax, reasonMax } = limits.ingest;

/** A reason may quote a text of any length. */
export function shortReason(reason: string): string {
  const characters = Array.from(reason.slice(0, 2 * reasonMax + 1));
  return characters.length > reasonMax ? `${characters.slice(0, reasonMax - 1).join('')}…` : reason;
}

export function createSessionSchemas(intern: InternSchema): SessionSchemas {
  const schemas = new Map<number, AnnouncedSchema>();
  const reasons = new Map<number, string>();
  const get = (id: number) => schemas.get(id);
  let bytes = 0;

  function keep(id: number, announced: AnnouncedSchema): void {
    reasons.delete(id);
    const existing = schemas.get(id);
    if (existing !== undefined) {
      if (existing.host === announced.host && existing.schema.hash === announced.schema.hash) return;
      const reason = `schema ${id} was announced before with different series. Use a new id when the series change`;
      throw invalidArgument('batch.schemas.schema_id', reason);
    }
    schemas.set(id, announced);
    bytes += seriesBytes(announced.schema.series);
    if (schemas.size > schemasPerSessionMax || bytes > schemaBytesPerSessionMax)
      throw new VedetteError(
        'RESOURCE_EXHAUSTED',
        `a session can announce at most ${schemasPerSessionMax} schemas, with a total size of ${sizeText(schemaBytesPerSessionMax)}`,
      );
  }

  return {
    announce(schema, take) {
      const id = schema.schemaId ?? 0;
      if (id === 0) throw invalidArgument('batch.schemas.schema_id', 'schema ids must start at 1');
      const base = get(schema.baseSchemaId ?? 0);
      if (base !== undefined) take(seriesBytes(base.schema.series));
      const checked = checkSchema(schema, intern, get);
      if ('verdict' in checked) {
        if (reasons.size < schemasPerSessionMax) reasons.set(id, shortReason(checked.reason));
        return checked;
      }
      keep(id, checked);
      return null;
    },
    keep,
    get,
    whyRejected: (id) => reasons.get(id),
    retire(id) {
      const retired = schemas.get(id);
      if (retired !== undefined) bytes -= seriesBytes(retired.schema.series);
      schemas.delete(id);
      reasons.delete(id);
    },
  };
}
