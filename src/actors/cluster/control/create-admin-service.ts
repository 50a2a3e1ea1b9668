// The AdminService of a broker. Changes go through the control group's log; requests that only a group's leader can carry out are
// sent to its broker.
//
//   admin service ─▶ control proposer ─▶ leader calls ─▶ rpc ─▶ the leader's broker
import type { AgreedBroker } from '../../../core/features/control/agreed-members.ts';
import { didYouMean } from '../../../core/base/text/did-you-mean.ts';
import {
  type ErrorCode,
  failedPrecondition,
  hasCode,
  invalidArgument,
  notFound,
  unavailable,
  VedetteError,
} from '../../../core/base/errors.ts';
import {
  type BrokerId,
  type GroupId,
  type HostId,
  type Millis,
  parseBrokerId,
  parseHostId,
  shardGroup,
  type ShardId,
} from '../../../core/base/ids.ts';
import { acceptanceKind, readAcceptance } from '../../../core/alerts/judge/acceptance.ts';
import { whyFull } from '../../../core/data/cluster/full-disks.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseAddress } from '../../../core/base/text/units.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RpcOutcome, RpcRequest } from '../../../streams/envelope.ts';
import type { AdminService, Admission, NewBroker, NodeStatus, SessionCall } from '../../base/api/admin-service.ts';
import { checkConfig, configFrom } from './cluster-config.ts';
import type { ClusterView } from './cluster-view.ts';
import type { ControlGroup } from './control-group.ts';
import { createControlProposer } from './control-proposer.ts';
import { createLeaderCalls } from '../peers/leader-calls.ts';
import { REQUEST_ROUND_TRIPS, type Rpc } from '../peers/rpc.ts';
import { hasLink } from '../peers/relay.ts';
import type { Random } from '../../../streams/random.ts';
import type { ControlChange } from '../../../core/features/control/control-state.ts';
import { bodyOf, factsAfterDeletion, nameKind, namesIn } from '../../../core/features/names/host-names.ts';

export interface AdminServicePorts {
  readonly control: ControlGroup;
  readonly view: ClusterView;
  /** The leader of a group, if this broker knows it. */
  readonly leaderOf: (group: GroupId) => BrokerId | null;
  readonly shardOf: (host: HostId) => ShardId;
  readonly isDiskFull: (broker: BrokerId) => boolean;
  readonly ask: Rpc['ask'];
  /** The longest round trip to another broker. */
  readonly roundTripMs: () => Millis;
  readonly clock: Clock;
  readonly random: Random;
}

/** Changes of the control group's state by other parts of the broker. */
export interface ControlChanges {
  /** Resolves to the number that the applied change returns, such as a new version. Rejects with a VedetteError. */
  change(change: ControlChange): Promise<number>;
  /** Resolves when this broker has applied everything that was acknowledged before the call. */
  caughtUp(): Promise<void>;
  /** True if the leader of the control group has a quorum, and answers this broker or another one. */
  reachesLeader(): Promise<boolean>;
}

/** One attempt to transfer a leadership. The leader first records the messages that it is sending. */
const TRANSFER_MS: Millis = limits.control.attemptMs + limits.supervisor.leaderWorkMs;

/** Adds the features that the group's state lacks. The leader's entry for them may come later, and no older rule may apply the change. */
const withFeatures = (change: ControlChange, { features, state }: ControlGroup): ControlChange => ({
  ...change,
  features: [...features].filter((feature) => !state.features.has(feature)),
});

/** What was normal for a deleted host must not keep a new host of its name quiet. */
const acceptancesToDelete = (host: HostId, { state }: ControlGroup) =>
  state.documents
    .all(acceptanceKind.name)
    .filter(({ body }) => readAcceptance(JSON.parse(body)).host === host)
    .map((document) => ({ ...document, body: '' }));

async function recordDeletion(host: HostId, { control, clock }: AdminServicePorts, change: ControlChanges['change']) {
  const names = namesIn(control.state);
  const hasNames = control.state.features.has('release-0.8');
  const facts = hasNames ? factsAfterDeletion(names, host, Math.round(clock.now())) : [];
  const freed = facts.map(([name, changed]) => ({
    kind: nameKind.name,
    name,
    version: names.versionOf(name),
    body: bodyOf(changed),
  }));
  for (const documentChanged of [...acceptancesToDelete(host, control), ...freed])
    await change({ documentChanged }).catch((error: unknown) => {
      // A new document only keeps `job-silent` quiet, so the deletion succeeds without room for it.
      if (documentChanged.version !== 0 || !hasCode(error, 'RESOURCE_EXHAUSTED')) throw error;
    });
}

export function createAdminService(ports: AdminServicePorts): AdminService & ControlChanges & { stop(): void } {
  const { control, view, leaderOf, shardOf, clock, random, ask } = ports;
  const leader = () => control.raft.status.leader;
  const voters = () => control.raft.status.configuration.configuration.voters;
  const calls = createLeaderCalls({ clock, random, ask, whyFull: () => whyFull(voters(), ports.isDiskFull) });
  const slackMs = () => REQUEST_ROUND_TRIPS * ports.roundTripMs();
  /** A change may need two requests: one opens the session. */
  const deadlineMs = () => limits.control.deadlineMs + 2 * slackMs();
  const proposer = createControlProposer({ clock, calls, leader, deadlineMs });

  /** @returns the value in the result of the change. */
  function change(requested: ControlChange, call?: SessionCall): Promise<number> {
    return new Promise((resolve, reject) => {
      proposer.propose(withFeatures(requested, control), (outcome) => settle(outcome, resolve, reject), call);
    });
  }

  /** @returns the value in the leader's answer. */
  function askLeader(request: RpcRequest, leaderNow: () => BrokerId | null, deadline: Millis, attemptMs?: Millis) {
    return new Promise<number>((resolve, reject) => {
      calls.call(request, leaderNow, deadline, (outcome) => settle(outcome, resolve, reject), attemptMs);
    });
  }

  /** Resolves when this broker has applied everything that was acknowledged before the call. */
  async function caughtUp(): Promise<void> {
    const deadline = clock.monotonic() + limits.control.readDeadlineMs + slackMs();
    const index = await askLeader({ what: 'read' }, leader, deadline);
    await new Promise<void>((resolve, reject) => {
      const timeout = clock.after(Math.max(1, deadline - clock.monotonic()), () => {
        subscription.unsubscribe();
        reject(unavailable('this broker is behind the control group', 200));
      });
      const subscription = consume(control.applied, {
        next(applied) {
          if (applied < index) return;
          timeout.cancel();
          // This may be called before `subscription` is set.
          clock.defer(() => subscription.unsubscribe());
          resolve();
        },
        complete() {
          timeout.cancel();
          reject(new VedetteError('UNAVAILABLE', 'this broker is stopping'));
        },
      });
    });
  }

  function admission(): Admission {
    const { cluster, founding, brokers, membersIndex } = control.state;
    if (cluster === null || founding === null) throw new VedetteError('UNAVAILABLE', 'the cluster is not founded yet');
    const { shards, replicas, members } = founding;
    return {
      clusterId: cluster,
      shards,
      replicas,
      founders: Object.entries(members).map(([id, grpc]) => ({ id, grpc })),
      brokers: [...brokers.values()].map(({ id, grpcAddress }) => ({ id, grpc: grpcAddress })),
      membersIndex,
    };
  }

  return {
    change: (requested) => change(requested),
    caughtUp,
    async reachesLeader() {
      const reach = () =>
        new Promise<boolean>((resolve) => {
          ask(leader(), { what: 'read' }, limits.control.attemptMs, ({ outcome }) => resolve(outcome === 'done'));
        });
      // If the leader is not connected, each request is relayed by a different broker (peers/rpc.ts).
      for (const _ of view.nodes()) if (await reach()) return true;
      return false;
    },
    status: () => view.status(),
    nodes: () => view.nodes(),
    async config() {
      await caughtUp();
      const { version, values } = control.state.config;
      return { version, config: configFrom(values) };
    },
    openSession: () => change({ sessionOpened: {} }),
    async setConfig(version, config, call) {
      const values = checkConfig(config);
      const agreed = await change({ configChanged: { version, values } }, call);
      return { version: agreed, config: configFrom(values) };
    },
    async addBroker(broker, call) {
      const { id, grpc, http, zone } = checkNewBroker(broker);
      await change({ brokerAdded: { brokerId: id, grpcAddress: grpc, httpAddress: http, zone } }, call);
      await caughtUp();
      return admission();
    },
    async removeBroker(name, call) {
      // This broker's state may be out of date.
      await caughtUp();
      const leaver = parseMember(name, control.state.brokers, 'id');
      checkRemoval(leaver, control.state.brokers, view.nodes());
      await change({ brokerLeaving: { brokerId: leaver } }, call);
    },
    async forgetHost(name) {
      const host = parseHostId(name, 'id');
      const group = shardGroup(shardOf(host));
      await askLeader({ what: 'forget', group, host }, () => leaderOf(group), clock.monotonic() + deadlineMs());
      await recordDeletion(host, ports, change);
    },
    async snapshot(name) {
      const group = parseGroup(name, view.status().shards.length);
      const { snapshotDeadlineMs } = limits.control;
      const deadline = clock.monotonic() + snapshotDeadlineMs;
      return askLeader({ what: 'snapshot', group }, () => leaderOf(group), deadline, snapshotDeadlineMs);
    },
    async acceptLoss(name) {
      const broker = parseMember(name, control.state.brokers, 'broker');
      const request = { what: 'acceptLoss', broker } as const;
      return askLeader(request, () => broker, clock.monotonic() + deadlineMs(), deadlineMs());
    },
    async transfer(name, to) {
      const group = parseGroup(name, view.status().shards.length);
      const successor = parseMember(to, control.state.brokers, 'to');
      const deadline = clock.monotonic() + deadlineMs() + limits.supervisor.leaderWorkMs;
      await askLeader({ what: 'transfer', group, to: successor }, () => leaderOf(group), deadline, TRANSFER_MS);
    },
    stop() {
      proposer.stop();
      calls.stop();
    },
  };
}

/** Parses `control` or `shard-N`. @throws VedetteError INVALID_ARGUMENT */
function parseGroup(name: string, shards: number): GroupId {
  if (name === 'control') return name;
  const shard = Number(/^shard-(0|[1-9]\d*)$/.exec(name)?.[1] ?? Number.NaN);
  if (shard < shards) return shardGroup(shard);
  throw invalidArgument(
    'group',
    `there is no group ${JSON.stringify(name)}; use control, or shard-0 to shard-${shards - 1}`,
  );
}

function settle(outcome: RpcOutcome, resolve: (value: number) => void, reject: (error: VedetteError) => void): void {
  if (outcome.outcome === 'unknown')
    return reject(new VedetteError('DEADLINE_EXCEEDED', `the outcome is unknown: ${outcome.message}`));
  if (outcome.outcome === 'notDone')
    return reject(
      new VedetteError(outcome.code, outcome.message, outcome.code === 'UNAVAILABLE' ? { retryAfterMs: 500 } : {}),
    );
  const { code, message, field, value } = outcome.value;
  if (code === '') resolve(value);
  else reject(new VedetteError(code as ErrorCode, message, field === '' ? {} : { field }));
}

function checkNewBroker({ id, grpc, http, zone }: NewBroker): NewBroker {
  return {
    id: parseBrokerId(id, 'id'),
    grpc: parseAddress(grpc, 'grpc'),
    http: http === '' ? '' : parseAddress(http, 'http'),
    zone,
  };
}

/** Finds a broker of the cluster. @throws VedetteError NOT_FOUND that suggests a similar id; INVALID_ARGUMENT if the name is empty. */
function parseMember(name: string, brokers: ReadonlyMap<BrokerId, unknown>, field: string): BrokerId {
  const ids = [...brokers.keys()].sort();
  const found = ids.find((id) => id === name);
  if (found !== undefined) return found;
  if (name === '') throw invalidArgument(field, `${field} is missing`);
  throw notFound(field, `there is no broker ${JSON.stringify(name)}${didYouMean(name, ids)}`);
}

/**
 * Checks that a majority of the remaining brokers can be reached.
 * @throws VedetteError FAILED_PRECONDITION that names the unreachable ones.
 */
function checkRemoval(
  leaver: BrokerId,
  brokers: ReadonlyMap<BrokerId, AgreedBroker>,
  nodes: readonly Pick<NodeStatus, 'id' | 'state'>[],
): void {
  if (brokers.get(leaver)?.leaving === true) return;
  const staying = [...brokers.values()].filter(({ id, leaving }) => id !== leaver && !leaving).map(({ id }) => id);
  const reached = new Set(nodes.filter(hasLink).map(({ id }) => id));
  const missing = staying.filter((id) => !reached.has(id));
  if (missing.length === 0 || (staying.length - missing.length) * 2 > staying.length) return;
  throw failedPrecondition(
    'id',
    `without ${leaver} the cluster would have no quorum: of ${staying.join(', ')}, ${missing.join(', ')} cannot be reached. Restart or remove ${missing.length === 1 ? 'it' : 'them'} first`,
  );
}
