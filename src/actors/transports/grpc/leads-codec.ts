// Encodes which shards a broker leads, with their members (ShardLeads in proto/vedette/v1/peer.proto). Each broker is named once, in
// `brokers`; the shards refer to it by its position there.
import type { BrokerId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { ShardLeads } from '../../../streams/envelope.ts';

export function encodeLeads({ shards, layout }: ShardLeads): vedette.v1.IShardLeads {
  const numbers = new Map<BrokerId, number>();
  const numbersOf = (ids: readonly BrokerId[]): number[] =>
    ids.map((id) => {
      const number = numbers.get(id) ?? numbers.size;
      numbers.set(id, number);
      return number;
    });
  const leads = shards.map(({ shard, term, settled, commit, load, configuration: { index, configuration } }) => ({
    shard,
    term,
    configuration: index,
    settled,
    commit,
    load,
    voters: numbersOf(configuration.voters),
    outgoing: numbersOf(configuration.outgoing),
    learners: numbersOf(configuration.learners),
    joining: numbersOf(configuration.joining),
  }));
  return { shards: leads, brokers: [...numbers.keys()], layoutVersion: layout.version, layoutHash: layout.hash };
}

export function decodeLeads({ shards, brokers, layoutVersion, layoutHash }: vedette.v1.IShardLeads): ShardLeads {
  const idsOf = (numbers: readonly number[] | null | undefined): BrokerId[] =>
    (numbers ?? []).flatMap((number) => (brokers?.[number] ?? []) as BrokerId);
  return {
    kind: 'leads',
    layout: { version: layoutVersion ?? 0, hash: layoutHash ?? 0 },
    shards: (shards ?? []).map(
      ({ shard, term, configuration, settled, commit, load, voters, outgoing, learners, joining }) => ({
        shard: shard ?? 0,
        term: term ?? 0,
        configuration: {
          index: configuration ?? 0,
          configuration: {
            voters: idsOf(voters),
            outgoing: idsOf(outgoing),
            learners: idsOf(learners),
            joining: idsOf(joining),
          },
        },
        settled: settled === true,
        commit: commit ?? 0,
        load: load ?? 0,
      }),
    ),
  };
}
