// Encodes and decodes the header of a snapshot.
import { type BrokerId, type ClusterId, groupFromNumber, groupNumber } from '../../../../core/base/ids.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import type { SnapshotMeta } from './snapshots.ts';

export function encodeHeader({ group, index, term, cluster, configuration: placed }: SnapshotMeta): Uint8Array {
  const { voters, outgoing, learners, joining } = placed.configuration;
  return vedette.v1.SnapshotHeader.encode({
    group: groupNumber(group),
    index,
    term,
    clusterId: cluster,
    voters: [...voters],
    outgoing: [...outgoing],
    learners: [...learners],
    joining: [...joining],
    configurationIndex: placed.index,
  }).finish();
}

/**
 * The caller must verify the checksum of the bytes first, or handle the error.
 * @throws Error if the bytes are not a header, or if the configuration has no voters. A member that starts from such a snapshot could
 * never elect a leader, and would look like one that waits to be added to its group.
 */
export function decodeHeader(bytes: Uint8Array): SnapshotMeta {
  const header = vedette.v1.SnapshotHeader.decode(bytes);
  if (header.voters.length === 0) throw new Error('its configuration has no voters');
  const { group, index, term, clusterId, configurationIndex } = header;
  return {
    group: groupFromNumber(group),
    index,
    term,
    cluster: clusterId as ClusterId | '',
    configuration: {
      index: configurationIndex,
      configuration: {
        voters: header.voters as BrokerId[],
        outgoing: header.outgoing as BrokerId[],
        learners: header.learners as BrokerId[],
        joining: header.joining as BrokerId[],
      },
    },
  };
}
