// Encodes a configuration as the payload of a log entry: one byte for the format, then a RaftConfiguration.
import { assert } from '../../../core/base/assert.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Configuration } from '../../../machines/raft/membership.ts';

const FORMAT = 1;

export function encodeConfiguration({ voters, outgoing, learners, joining }: Configuration): Uint8Array {
  const message = vedette.v1.RaftConfiguration.encode({
    voters: [...voters],
    outgoing: [...outgoing],
    learners: [...learners],
    joining: [...joining],
  }).finish();
  const bytes = new Uint8Array(1 + message.length);
  bytes[0] = FORMAT;
  bytes.set(message, 1);
  return bytes;
}

/** @throws AssertionError if the format is unknown: the entry is corrupt, or a newer version wrote it. */
export function decodeConfiguration(payload: Uint8Array): Configuration {
  assert(
    payload[0] === FORMAT,
    () => `unknown configuration format ${payload[0]}; this version supports format ${FORMAT}`,
  );
  const { voters, outgoing, learners, joining } = vedette.v1.RaftConfiguration.decode(payload.subarray(1));
  return {
    voters: voters as BrokerId[],
    outgoing: outgoing as BrokerId[],
    learners: learners as BrokerId[],
    joining: joining as BrokerId[],
  };
}
