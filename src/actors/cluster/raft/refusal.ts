// Error codes and messages for proposals and membership changes that a group has refused.
import type { ErrorCode } from '../../../core/base/errors.ts';
import type { BrokerId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type NotDone, notDone } from '../../../core/data/cluster/outcome.ts';
import { sizeText } from '../../../core/base/text/units.ts';

const REFUSALS = {
  notLeader: ['UNAVAILABLE', 'this broker does not lead the group'],
  transferring: ['UNAVAILABLE', 'leadership of the group is being transferred'],
  overwritten: ['UNAVAILABLE', 'leadership of the group has changed'],
  stopped: ['UNAVAILABLE', 'this broker is stopping'],
  logFull: ['RESOURCE_EXHAUSTED', "the leader's disk is full, or its log has reached its limit"],
  uncommittedLimit: ['RESOURCE_EXHAUSTED', 'too much data waits to be committed'],
  tooLarge: ['INVALID_ARGUMENT', `an entry must not be larger than ${sizeText(limits.raft.entryBytesMax)}`],
  busy: ['UNAVAILABLE', 'another membership change is in progress'],
  moved: ['FAILED_PRECONDITION', 'the members have changed meanwhile'],
  invalid: ['INVALID_ARGUMENT', 'the group cannot have these members'],
} as const satisfies Readonly<Record<string, readonly [code: ErrorCode, message: string]>>;

export type Refusal = keyof typeof REFUSALS;

/** @param detail replaces the general message. */
export function refusal(reason: Refusal, leader: BrokerId | null, detail = ''): NotDone {
  const [code, message] = REFUSALS[reason];
  return notDone(code, detail || message, leader);
}
