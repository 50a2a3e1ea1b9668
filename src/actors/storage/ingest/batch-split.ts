// Splits a batch into proposals for the leaders of the shards: one or more for each shard, within the size limit of a proposal. A frame (rows
// of one host) that is too large is split between rows. Its pieces may be applied separately, because a batch is acknowledged only when all
// of it was applied.
import { cached } from '../../../core/base/cached.ts';
import type { HostRows, SampleRecord, Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId, ShardId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { definitionBytes, labelBytes, selectRows, seriesBytes } from '../../../core/data/model/series-codec.ts';
import { each, sorted, type Work } from '../../../core/base/work.ts';
import { type Delta, deltaBytes } from '../../../core/data/protocols/otlp-deltas.ts';
import { sentBytes } from '../../../core/data/protocols/otlp-sender.ts';
import { selectSamples } from '../../../core/data/series/sample-record.ts';
import type { HostHint, RowProposal } from '../../cluster/shard/row-proposal.ts';
import { recordBytes, sampleRecordBytes } from '../../cluster/shard/rows-codec.ts';
import { schemaOf } from '../../cluster/shard/schemas.ts';
import { SchemaPart } from '../../cluster/shard/series/schema-part.ts';

export interface BatchSplit {
  add(rows: HostRows): void;
  addSamples(record: SampleRecord): void;
  /** Adds the labels of a host. */
  hint(hint: HostHint): void;
  finish(): { readonly shard: ShardId; readonly proposal: RowProposal }[];
}

interface Part {
  readonly shard: ShardId;
  readonly proposal: { readonly rows: HostRows[]; readonly samples: SampleRecord[]; readonly hosts: HostHint[] };
  /** The schemas of the rows. The size of each counts once, because the proposal may have to include its series. */
  readonly schemas: Set<Schema>;
  bytes: number;
}

const { proposalBytes } = limits.ingest;
/** The size of a new host's record without its name and labels. */
const HOST_BYTES = 64;
/** With a time for each, this many samples fill a quarter of a proposal. It must not be below `recordSamples`, or a histogram could be split. */
const RECORD_SAMPLES = Math.floor(proposalBytes / 4 / 18);

/** The most that these rows and hosts add to a proposal, with the series of their schemas. */
export function proposalBytesOf({ rows, hosts }: RowProposal): number {
  let bytes = 0;
  for (const some of rows) bytes += recordBytes(some) + seriesBytes(some.schema.series) + HOST_BYTES + some.host.length;
  for (const { host, labels } of hosts) bytes += HOST_BYTES + host.length + labelBytes(labels);
  return bytes;
}

export function createBatchSplit(shardOf: (host: HostId) => ShardId): BatchSplit {
  const parts: Part[] = [];
  const openParts = new Map<ShardId, Part>();

  function begin(shard: ShardId): Part {
    const part: Part = { shard, proposal: { rows: [], samples: [], hosts: [] }, schemas: new Set(), bytes: 0 };
    openParts.set(shard, part);
    parts.push(part);
    return part;
  }

  /** Returns the proposal that has room for a record of this size. */
  function proposalFor({ host, schema }: HostRows | SampleRecord, bytes: number): Part['proposal'] {
    const shard = shardOf(host);
    const rowBytes = bytes + HOST_BYTES + host.length;
    const bytesIn = ({ schemas }: Part) => rowBytes + (schemas.has(schema) ? 0 : seriesBytes(schema.series));
    let part = openParts.get(shard) ?? begin(shard);
    if (part.bytes > 0 && part.bytes + bytesIn(part) > proposalBytes) part = begin(shard);
    part.bytes += bytesIn(part);
    part.schemas.add(schema);
    return part.proposal;
  }

  function addRecord(record: SampleRecord): void {
    const { length } = record.values;
    for (let from = 0; from < length; from += RECORD_SAMPLES) {
      const kept = () => Array.from({ length: Math.min(RECORD_SAMPLES, length - from) }, (_, at) => from + at);
      const piece = length <= RECORD_SAMPLES ? record : selectSamples(record, kept());
      if (piece !== null) proposalFor(piece, sampleRecordBytes(piece) + sentBytes(piece)).samples.push(piece);
    }
  }

  return {
    add(rows) {
      const { schema, timestamps } = rows;
      const room = proposalBytes - seriesBytes(schema.series);
      const rowsMax = Math.max(1, Math.floor(room / (8 * (schema.series.length + 1))));
      for (let from = 0; from < timestamps.length; from += rowsMax) {
        const piece = sliceRows(rows, from, Math.min(timestamps.length, from + rowsMax));
        proposalFor(piece, recordBytes(piece)).rows.push(piece);
      }
    },
    addSamples(record) {
      if (seriesBytes(record.schema.series) <= limits.frames.seriesBytesMax) return addRecord(record);
      for (const part of cached(schemaParts, record.schema, divideSchema)) {
        const piece = part.select(record);
        if (piece !== null) addRecord(piece);
      }
    },
    hint(hint) {
      const shard = shardOf(hint.host);
      const bytes = HOST_BYTES + hint.host.length + labelBytes(hint.labels);
      let part = openParts.get(shard) ?? begin(shard);
      if (part.bytes > 0 && part.bytes + bytes > proposalBytes) part = begin(shard);
      part.bytes += bytes;
      part.proposal.hosts.push(hint);
    },
    finish: () => parts,
  };
}

/** The deltas of OTLP get proposals of their own. Those of a series stay together and in order of time, so that the leader adds them in one pass. */
export function* splitDeltas(
  all: readonly Delta[],
  shardOf: (host: HostId) => ShardId,
): Work<ReturnType<BatchSplit['finish']>> {
  const parts: ReturnType<BatchSplit['finish']> = [];
  const open = new Map<ShardId, { readonly deltas: Delta[]; bytes: number }>();
  const bySeries = new Map<HostId, Map<SeriesDefinition | undefined, Delta[]>>();
  yield* each(yield* sorted([...all], 2, (a, b) => a.timeMs - b.timeMs), 5, (delta) =>
    cached(
      cached(bySeries, delta.host, () => new Map()),
      delta.series[0],
      (): Delta[] => [],
    ).push(delta),
  );
  yield* each(
    [...bySeries.values()].flatMap((ofHost) => [...ofHost.values()].flat()),
    100,
    (delta) => {
      const shard = shardOf(delta.host);
      const bytes = deltaBytes(delta);
      let part = open.get(shard);
      if (part === undefined || part.bytes + bytes > proposalBytes) {
        open.set(shard, (part = { deltas: [], bytes: 0 }));
        parts.push({ shard, proposal: { rows: [], hosts: [], deltas: part.deltas } });
      }
      part.deltas.push(delta);
      part.bytes += bytes;
    },
  );
  return parts;
}

const schemaParts = new WeakMap<Schema, readonly SchemaPart[]>();

/** Divides a schema that is too large for an entry. A series that is larger than a proposal gets a part of its own. */
function divideSchema(schema: Schema): readonly SchemaPart[] {
  const groups: number[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  schema.series.forEach((definition, column) => {
    const size = definitionBytes(definition);
    if (bytes + size > proposalBytes) {
      groups.push([]);
      bytes = 0;
    }
    groups.at(-1)?.push(column);
    bytes += size;
  });
  return groups.map((columns) => new SchemaPart(schema, columns, schemaOf));
}

function sliceRows(rows: HostRows, from: number, to: number): HostRows {
  const { timestamps, packed } = rows;
  if (from === 0 && to === timestamps.length) return rows;
  const kept = Array.from({ length: to - from }, (_, at) => from + at);
  return { ...rows, timestamps: timestamps.slice(from, to), packed: selectRows(packed, timestamps.length, kept) };
}
