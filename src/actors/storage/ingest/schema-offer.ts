// Looks for the schema that a Hello names by its hash, so that an agent that returns need not send its series again.
//
// A replica finds it in the log of the host's shard. After a start, it must first apply that log, while all its agents return. So the search
// goes on until the replica is current, and the agent has a send window of 0 meanwhile. That delays its rows, so the search is short unless
// there are many agents.
import { fitsFrame } from '../../../core/data/model/series-check.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Directory } from '../../cluster/shard/directory.ts';
import type { SchemaCache } from '../../cluster/shard/schemas.ts';

export interface SchemaOfferPorts {
  readonly schemas: SchemaCache;
  /** Without it, only the cache is searched. */
  readonly directory?: Pick<Directory, 'shardOf' | 'shards' | 'isCurrent'>;
  /** The number of this broker's sessions. */
  readonly sessions?: () => number;
  readonly clock: Clock;
}

export interface SchemaOffer {
  /** Returns the fields for the response to this valid Hello. */
  open(hello: vedette.v1.IHello): vedette.v1.IReportResponse;
  isPending(): boolean;
  end(): void;
}

const { schemaSearchMs, shortSchemaSearchMs, manySessions } = limits.ingest;
const HASH_BYTES = 8;
const SEARCH_EVERY_MS = 200;

/** @param announce adds a schema to the session. @param answer sends the result of a search that was pending. */
export function createSchemaOffer(
  { schemas, directory, sessions, clock }: SchemaOfferPorts,
  announce: (id: number, schema: Schema) => void,
  answer: (response: vedette.v1.IReportResponse) => void,
): SchemaOffer {
  let timer: Timer | null = null;

  function search(id: number, hash: string, host: string, began: number): boolean {
    timer = null;
    const until = began + ((sessions?.() ?? 0) < manySessions ? shortSchemaSearchMs : schemaSearchMs);
    const replica = host === '' ? undefined : directory?.shards.get(directory.shardOf(host as HostId));
    const schema = replica?.findSchema(hash) ?? schemas.find(hash);
    const isKnown = schema !== undefined && fitsFrame(schema);
    if (isKnown) announce(id, schema);
    else if (replica !== undefined && directory?.isCurrent(replica.id) === false && clock.monotonic() < until)
      timer = clock.after(SEARCH_EVERY_MS, () => {
        const knowsSchema = search(id, hash, host, began);
        if (timer === null) answer({ knowsSchema });
      });
    return isKnown;
  }

  return {
    open({ hostId, schemaId, schemaHash }) {
      if (!schemaId || schemaHash?.length !== HASH_BYTES) return { readsChanges: true };
      const knowsSchema = search(schemaId, Buffer.from(schemaHash).toString('latin1'), hostId ?? '', clock.monotonic());
      return { readsChanges: true, knowsSchema };
    },
    isPending: () => timer !== null,
    end() {
      timer?.cancel();
      timer = null;
    },
  };
}
