// Handles the requests of rpc.ts. All but `ping`, `snapshot` and `acceptLoss` need the leader of a group. If this broker is a member that does not lead,
// its refusal names the leader, if it knows one.
import { unreachable } from '../../core/base/assert.ts';
import { doneResult } from '../../core/features/control/control-sessions.ts';
import { describeError, VedetteError } from '../../core/base/errors.ts';
import { type BrokerId, type GroupId, groupNumber, type ShardId } from '../../core/base/ids.ts';
import { type NotDone, notDone } from '../../core/data/cluster/outcome.ts';
import type { RpcOutcome } from '../../streams/envelope.ts';
import { callerError } from '../../streams/caller-error.ts';
import type { RaftGroup } from '../cluster/raft/raft-group.ts';
import { decodeProposal, type RowProposal } from '../cluster/shard/row-proposal.ts';
import type { SchemaCache } from '../cluster/shard/schemas.ts';
import type { Shard } from '../cluster/shard/shard.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import type { RowQueue } from '../storage/ingest/row-queue.ts';
import type { Handler } from '../cluster/peers/rpc.ts';

type Done = (outcome: RpcOutcome) => void;

export interface RequestHandlerPorts {
  readonly self: BrokerId;
  readonly control: Pick<ControlGroup, 'propose' | 'confirm' | 'work'>;
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  readonly shards: ReadonlyMap<ShardId, Shard>;
  readonly schemas: SchemaCache;
  readonly queue: Pick<RowQueue, 'add'>;
  /** See `BrokerHistory.acceptLoss`. */
  readonly acceptLoss: () => Promise<number>;
}

const DONE: RpcOutcome = { outcome: 'done', value: doneResult() };

export function createRequestHandler(ports: RequestHandlerPorts): Handler {
  const { self, control, groups, shards, schemas, queue } = ports;

  function propose(id: ShardId, proposal: Uint8Array, done: Done): void {
    const shard = shards.get(id);
    if (shard === undefined) return done(notDone('FAILED_PRECONDITION', `${self} holds no replica of shard ${id}`));
    let rows: RowProposal;
    try {
      // The schemas of a large host do not all fit into the cache.
      const find = (hash: string) => shard.findSchema(hash) ?? schemas.find(hash);
      rows = decodeProposal(proposal, { intern: schemas.intern, find });
    } catch (error) {
      return done(failed(error, 'INVALID_ARGUMENT', shard.raft.status.leader));
    }
    shard.propose(rows, (outcome) => {
      if (outcome.outcome !== 'done') return done(outcome);
      const { samples, ...details } = outcome.value ?? { samples: 0 };
      done({ outcome: 'done', value: { ...doneResult(samples), ...details } });
    });
  }

  function snapshot(member: RaftGroup, done: Done): void {
    member.snapshot((error, index) => {
      if (error === null) done({ outcome: 'done', value: doneResult(index) });
      else done(failed(error, 'INTERNAL', null));
    });
  }

  function transfer(member: RaftGroup, to: BrokerId, done: Done): void {
    const { leader } = member.status;
    // Either a retry after the response was lost, or `to` was the leader before.
    if (leader === to) return done(DONE);
    if (leader !== self) return done(notDone('UNAVAILABLE', `${self} does not lead ${member.id}`, leader));
    if (!member.members.includes(to))
      return done(
        notDone(
          'FAILED_PRECONDITION',
          `${to} is not a member of ${member.id}; its members are ${member.members.join(', ')}`,
        ),
      );
    const begin = () =>
      member.transfer(to, (error) => done(error === null ? DONE : failed(error, 'INTERNAL', member.status.leader)));
    if (member.id === 'control') control.work.finish(begin);
    else begin();
  }

  async function acceptLoss(broker: BrokerId, done: Done): Promise<void> {
    // A request for a broker that cannot be reached is relayed to another one.
    if (broker !== self) return done(notDone('UNAVAILABLE', `${broker} cannot be reached`));
    const outcome = await ports.acceptLoss().then(
      (files): RpcOutcome => ({ outcome: 'done', value: doneResult(files) }),
      (error: unknown) => failed(error, 'INTERNAL', null),
    );
    done(outcome);
  }

  const handle: Handler = (request, timeoutMs, done) => {
    switch (request.what) {
      case 'rows': {
        const { shard, proposal } = request;
        if (!queue.add(proposal.length, () => propose(shard, proposal, done)))
          done(notDone('RESOURCE_EXHAUSTED', `${self} is overloaded: too many rows are waiting`));
        return;
      }
      case 'propose':
        return control.propose(request.entry, timeoutMs, done);
      case 'ping':
        return done(DONE);
      case 'read':
        return control.confirm(done);
      case 'acceptLoss':
        return void acceptLoss(request.broker, done);
      case 'forget': {
        const shard = shards.get(groupNumber(request.group) - 1);
        if (shard === undefined) return done(notDone('UNAVAILABLE', `${self} holds no replica of ${request.group}`));
        return shard.forget(request.host, (outcome) => done(outcome.outcome === 'done' ? DONE : outcome));
      }
      case 'snapshot':
      case 'transfer': {
        const member = groups.get(request.group);
        if (member === undefined) return done(notDone('UNAVAILABLE', `${self} has no member of ${request.group}`));
        return request.what === 'snapshot' ? snapshot(member, done) : transfer(member, request.to, done);
      }
      default:
        unreachable(request);
    }
  };

  // Such a request often stands for that of a user, so it must not end this broker.
  return (request, timeoutMs, done) => {
    try {
      handle(request, timeoutMs, done);
    } catch (error) {
      done(failed(callerError(error), 'INTERNAL', null));
    }
  };
}

/** @param code used if the error has no code of its own. */
function failed(error: unknown, code: 'INVALID_ARGUMENT' | 'INTERNAL', leader: BrokerId | null): NotDone {
  if (error instanceof VedetteError) return notDone(error.code, error.message, leader, error.field);
  return notDone(code, describeError(error), leader);
}
