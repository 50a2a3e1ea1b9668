// The input with which a member's statechart starts: its options and the recovered state.
import type { BrokerId, GroupId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { RaftInput } from '../../../machines/raft/context.ts';
import type { Random } from '../../../streams/random.ts';
import type { RecoveredGroup } from '../../base/stores/log/log-store.ts';
import { configurationsFrom } from './configurations.ts';
import type { RaftGroupOptions } from './options.ts';
import type { StartPosition } from './start.ts';

interface InputPorts {
  readonly self: BrokerId;
  readonly group: GroupId;
  /** The founders, or empty. */
  readonly members: readonly BrokerId[];
  readonly options: RaftGroupOptions;
  readonly random: Random;
  /** False if the data directory may have been lost, and with it entries or votes that this member acknowledged. */
  readonly intact?: boolean;
}

export function inputFor(
  { self, group, members, options, random, intact }: InputPorts,
  recovered: RecoveredGroup,
  start: StartPosition,
): RaftInput {
  const { inflightMax, inflightBytesMax, uncommittedBytesMax, diskTimeoutMs } = limits.raft;
  return {
    self,
    configurations: configurationsFrom(members, start.configuration, recovered.configurations),
    intact: recovered.intact && intact !== false,
    options: {
      ...options,
      diskTimeoutMs: options.diskTimeoutMs ?? diskTimeoutMs,
      runId: random.integer(1, 0xffff_ffff),
      inflightMax,
      inflightBytesMax,
      uncommittedBytesMax,
      unwrittenEntriesMax: group === 'control' ? limits.raft.unwrittenControlEntriesMax : 0,
    },
    term: recovered.hard.term,
    votedFor: recovered.hard.votedFor,
    log: recovered,
    applied: start.position,
    seed: random.integer(0, 0xffff_ffff),
  };
}
