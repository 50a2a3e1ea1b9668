// Rows for the leader of a shard to propose. Between brokers, they are encoded as in rows-codec.ts, with a ShardProposal as the head.
import type { HostRows, SampleRecord, Schema } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import type { Outcome } from '../../../core/data/cluster/outcome.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { type Delta, deltaFromProto, deltaToProto } from '../../../core/data/protocols/otlp-deltas.ts';
import { sendersToProto, withSenders } from '../../../core/data/protocols/otlp-sender.ts';
import { decodeHead, decodeRecords, encodeRecords } from './rows-codec.ts';
import { changeToProto, namedSchemaToProto, schemaFromProto } from './schema-codec.ts';
import type { SchemaCache } from './schemas.ts';

/** The data that an agent reported about its host. */
export interface HostHint {
  readonly host: HostId;
  readonly labels: Readonly<Record<string, string>>;
}

export interface RowProposal {
  readonly rows: readonly HostRows[];
  readonly samples?: readonly SampleRecord[];
  readonly hosts: readonly HostHint[];
  /** True if the leader may keep it until its next tick (tick.ts). */
  readonly mayWait?: boolean;
  /** True if its samples go only into files. Only once the feature `imports` is on. */
  readonly isImport?: boolean;
  /** A proposal with these has nothing else. */
  readonly deltas?: readonly Delta[];
}

/** Samples that a shard's leader refused. It stored the others of the proposal. Without any, the message is a warning. */
export interface RefusedSamples {
  readonly samples: number;
  /** The native histograms among them. */
  readonly histograms?: number;
  /** Names the limit, its value, and how to raise it. */
  readonly message: string;
  /** True if the message names no limit, but a delta that came too late. */
  readonly isLate?: boolean;
}

export type ProposalOutcome = Outcome<RefusedSamples | null>;

/** The proposal for a further attempt. The earlier one may have stored its deltas. */
export const asRepeated = (proposal: RowProposal): RowProposal =>
  proposal.deltas?.some(({ isNew }) => isNew) === true
    ? { ...proposal, deltas: proposal.deltas.map((delta) => ({ ...delta, isNew: false })) }
    : proposal;

export const schemasOf = ({ rows, samples = [] }: Pick<RowProposal, 'rows' | 'samples'>): ReadonlySet<Schema> =>
  new Set([...rows, ...samples].map(({ schema }) => schema));

/**
 * @param isKnown whether the receiver knows the series of a schema. If not, they are included.
 * @param asChanges true to expect that it knows the bases of changes.
 */
export function encodeProposal(
  proposal: RowProposal,
  isKnown: (schema: Schema) => boolean,
  asChanges = false,
): Uint8Array {
  const { rows, samples = [], hosts } = proposal;
  const unknownSchemas = [...schemasOf(proposal)].filter((schema) => !isKnown(schema));
  const head = vedette.v1.ShardProposal.encode({
    schemas: unknownSchemas.map((schema) =>
      asChanges && schema.change ? changeToProto(schema.hash, schema.change) : namedSchemaToProto(schema),
    ),
    hosts: hosts.map(({ host, labels }) => ({ hostId: host, labels: { ...labels } })),
    ...(proposal.mayWait === true && { mayWait: true }),
    ...(proposal.isImport === true && { isImport: true }),
    deltas: proposal.deltas?.map(deltaToProto) ?? null,
    senders: sendersToProto(samples),
  }).finish();
  return encodeRecords(head, { rows, samples });
}

/** Adds up two refusals. The first one gives the message. A late delta goes first, because the leader raises the alert about a limit itself. */
export function addRefused(a: RefusedSamples | null, b: RefusedSamples | null): RefusedSamples | null {
  if (a === null || b === null) return a ?? b;
  const first = a.samples === 0 || (b.isLate === true && a.isLate !== true) ? b : a;
  return { ...first, samples: a.samples + b.samples, histograms: (a.histograms ?? 0) + (b.histograms ?? 0) };
}

/** @throws UnknownSchema if the sender must include the series, Error if the bytes are not a valid proposal. */
export function decodeProposal(bytes: Uint8Array, schemas: Pick<SchemaCache, 'find' | 'intern'>): RowProposal {
  const { head, rowsOffset } = decodeHead(bytes);
  const { schemas: includedSchemas, hosts, mayWait, isImport, deltas, senders } = vedette.v1.ShardProposal.decode(head);
  const included = new Map<string, Schema>();
  const find = (hash: string) => included.get(hash) ?? schemas.find(hash);
  for (const given of includedSchemas) {
    const schema = schemaFromProto(given, find, schemas.intern, schemas.find);
    included.set(schema.hash, schema);
  }
  const { rows, samples } = decodeRecords(bytes, rowsOffset, find);
  return {
    rows,
    samples: withSenders(samples, senders),
    hosts: hosts.map(({ hostId, labels }) => ({ host: (hostId ?? '') as HostId, labels: labels ?? {} })),
    ...(mayWait && { mayWait }),
    ...(isImport && { isImport }),
    ...(deltas.length > 0 && { deltas: deltas.map(deltaFromProto) }),
  };
}
