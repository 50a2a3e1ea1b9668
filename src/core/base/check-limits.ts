// Checks that the limits (limits.ts) fit together, so that a change of one cannot silently break what another relies on.
import { assert } from './assert.ts';
import { limits } from './limits.ts';

/** @throws AssertionError if limits contradict each other. Called once at start. */
export function checkLimits(): void {
  const { fleet, frames, ingest, jobs, queries, raft, redis, shard, subscriptions, supervisor } = limits;
  assert(raft.appendBytesMax <= raft.inflightBytesMax, 'an append message must fit into the in-flight window');
  assert(raft.entryBytesMax <= raft.uncommittedBytesMax, 'an entry must fit into the uncommitted limit');
  assert(
    subscriptions.openTimeoutMs < limits.dashboard.answerTimeoutMs,
    'a broker must start a stream without the others before its client gives up',
  );
  assert(fleet.hostsMax <= ingest.hostsPerHeartbeatMax, 'one heartbeat must hold the whole fleet');
  assert(queries.confirmMs < queries.attemptMs, 'a leader without a quorum must respond before its caller gives up');
  assert(
    redis.catchUpMs + redis.readMs < queries.attemptMs,
    "a query must have time for the brokers' rows when Redis does not respond",
  );
  assert(queries.attemptMs < queries.deadlineMs, 'a query must have time for a second attempt');
  // Labels of a host: names and values of up to four bytes a character.
  const labelBytes = frames.hostLabelsMax * (200 + 4 * frames.hostLabelValueMax) + jobs.bytesMax;
  assert(
    shard.batchBytes + ingest.proposalBytes + frames.seriesBytesMax + labelBytes < raft.entryBytesMax,
    'the largest entry of a shard must be within the limit of Raft',
  );
  assert(
    limits.series.definitionBytesMax + ingest.proposalBytes / 4 < raft.entryBytesMax,
    'the largest series and its samples must fit into an entry',
  );
  const bufferedBytes =
    subscriptions.tailBytes + subscriptions.remoteBytes + subscriptions.readsMax * subscriptions.readBytes;
  assert(
    supervisor.handOverMs + supervisor.callsMs < supervisor.graceMs && supervisor.graceMs < supervisor.stopTimeoutMs,
    'a process that stops normally must exit before it is killed',
  );
  assert(
    bufferedBytes < subscriptions.bufferedBytesMax,
    'the buffers of a subscriber that keeps up must be within its limit',
  );
}
