// Who has sent a record of OTLP. Only the leader of a shard sees all senders of a series, so this travels to it with the record
// (actors/cluster/shard/senders). It is not stored.
import type { SampleRecord } from '../model/frame.ts';
import type { Labels } from '../model/labels.ts';
import type { vedette } from '../proto/proto.ts';

/** A hash of a resource's attributes, on the series of a resource that its other labels do not tell from another one. */
export const RESOURCE_LABEL = 'resource.hash';
/** A hash of a process and a start time, on a series that another process with the same resource writes at the same time. */
export const SENDER_LABEL = 'sender.hash';

export interface Sender {
  /** A hash of the labels that all series of its resource have. */
  readonly name: number;
  /** The labels that its series get if another resource has the same name. Empty if it has no further attributes. */
  readonly labels: Labels;
  /** True if its request has such a resource. */
  readonly hasRival: boolean;
  /** A hash of all attributes of its resource, and of the name of its scope. */
  readonly process: number;
}

export interface Sent {
  readonly sender: Sender;
  /** The start time of each sample in milliseconds, with their fraction; 0 if it has none. */
  readonly starts: readonly number[];
}

/** The most that a sender adds to a proposal. */
export const senderBytes = ({ labels }: Sender): number =>
  Object.entries(labels).reduce((sum, [name, text]) => sum + 8 + name.length + 3 * text.length, 32);

export const sentBytes = ({ sent }: SampleRecord): number =>
  sent === undefined ? 0 : senderBytes(sent.sender) + 8 * sent.starts.length;

export const senderFromProto = ({ name, labels, hasRival, process }: vedette.v1.IProposedSender): Sender => ({
  name: name ?? 0,
  labels: labels ?? {},
  hasRival: hasRival === true,
  process: process ?? 0,
});

export const sendersToProto = (records: readonly SampleRecord[]): vedette.v1.IProposedSender[] =>
  records.flatMap(({ sent }, record) => (sent ? { record, starts: [...sent.starts], ...sent.sender } : []));

/** @throws Error if no broker can have sent them. */
export function withSenders(
  records: readonly SampleRecord[],
  senders: readonly vedette.v1.IProposedSender[],
): readonly SampleRecord[] {
  if (senders.length === 0) return records;
  const all = [...records];
  for (const given of senders) {
    const { record: at, starts } = given;
    const record = all[at ?? 0];
    if (record === undefined || starts?.length !== record.values.length || !starts.every(Number.isFinite))
      throw new Error('the sender of a record is damaged');
    all[at ?? 0] = { sent: { sender: senderFromProto(given), starts }, ...record };
  }
  return all;
}
