// Encodes a proposal for each attempt to send it to a leader, without the schemas that the leader probably knows. A leader that lacks a schema refuses the rows.
//
//                     leaves out a schema                                          sends the others
//   first attempt     that this leader was sent before, or that is in the log      as changes, if they are
//   retry             that is in the log                                           whole
//   after a refusal   never                                                        whole
import { cached } from '../../../core/base/cached.ts';
import type { Schema } from '../../../core/data/model/frame.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import {
  asRepeated,
  encodeProposal,
  type ProposalOutcome,
  type RowProposal,
  schemasOf,
} from '../../cluster/shard/row-proposal.ts';
import type { Shard } from '../../cluster/shard/shard.ts';

/** The brokers that were sent the series of a schema. */
export type SentSchemas = WeakMap<Schema, Set<BrokerId>>;

export class ProposalEncoder {
  readonly #proposal: RowProposal;
  readonly #sent: SentSchemas;
  #replica: Pick<Shard, 'findSchema'> | undefined;
  #isRetry = false;
  /** All retries reuse the same bytes. */
  #forRetries: Uint8Array | null = null;

  /** @param replica the shard's replica on this broker. Without one, no schema is known to be in the log. */
  constructor(proposal: RowProposal, replica: Pick<Shard, 'findSchema'> | undefined, sent: SentSchemas) {
    this.#proposal = proposal;
    this.#replica = replica;
    this.#sent = sent;
  }

  bytesFor(broker: BrokerId | null): Uint8Array {
    const isLogged = ({ hash }: Schema) => this.#replica?.findSchema(hash) !== undefined;
    if (!this.#isRetry)
      return encodeProposal(this.#proposal, (schema) => this.#noteSent(broker, schema) || isLogged(schema), true);
    for (const schema of schemasOf(this.#proposal)) this.#noteSent(broker, schema);
    return (this.#forRetries ??= encodeProposal(asRepeated(this.#proposal), isLogged));
  }

  failed(outcome: ProposalOutcome): void {
    this.#isRetry = true;
    if (outcome.outcome !== 'notDone' || outcome.code !== 'INVALID_ARGUMENT' || this.#replica === undefined) return;
    this.#replica = undefined;
    this.#forRetries = null;
  }

  /** Notes that the broker knows the schema from now on. @returns true if it was sent the series before. */
  #noteSent(broker: BrokerId | null, schema: Schema): boolean {
    if (broker === null) return false;
    const brokers = cached(this.#sent, schema, () => new Set());
    const wasSent = brokers.has(broker);
    brokers.add(broker);
    return wasSent;
  }
}
