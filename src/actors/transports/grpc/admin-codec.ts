// Converts between AdminService and the messages of proto/vedette/v1/admin.proto.
import { gapsFrom } from '../../../core/data/history/gaps.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { changeTexts } from '../../cluster/access/change-text.ts';
import type {
  AdminService,
  Admission,
  ClusterStatus,
  ConfigAnswer,
  NodeStatus,
  ShardMove,
  SessionCall,
} from '../../base/api/admin-service.ts';
import type { ADMIN, FullRequest, Response } from '../../base/api/grpc-methods.ts';
import { configFrom } from '../../cluster/control/cluster-config.ts';

type Answers = { [Name in keyof typeof ADMIN]: (request: FullRequest<Name>) => Promise<Response<Name>> };
type Changes = { [Name in keyof typeof ADMIN]?: (request: FullRequest<Name>) => string | Promise<string> };

const callOf = (call: vedette.v1.ICall | null | undefined): SessionCall | undefined =>
  call === null || call === undefined ? undefined : { session: call.session ?? 0, sequence: call.sequence ?? 0 };

/** Any other value, which a newer broker may send, is read as `member`. */
const MEMBERSHIPS = ['joining', 'away', 'leaving'] as const;

/** The gRPC handlers for an AdminService. */
export function adminAnswers(admin: AdminService): Answers {
  return {
    GetStatus: async () => {
      const {
        brokers,
        shards,
        events,
        overloaded = [],
        doubtedClocks = [],
        fullDisks = [],
        missingHistory = [],
        formats,
        ...rest
      } = admin.status();
      return {
        ...rest,
        fullDisks: [...fullDisks],
        missingHistory: [...missingHistory],
        events: [...events],
        overloaded: [...overloaded],
        doubtedClocks: [...doubtedClocks],
        ...(formats && {
          formats: { enabled: [...formats.enabled], pending: [...formats.pending], obstacles: [...formats.obstacles] },
        }),
        brokers: brokers.map((broker) => ({ ...broker, storageUncertain: [...broker.storageUncertain] })),
        shards: shards.map(({ moving, ...shard }) => ({
          ...shard,
          replicas: [...shard.replicas],
          ...(moving === undefined ? {} : { moving: movingToProto(moving) }),
        })),
      };
    },
    ListNodes: async () => ({
      nodes: admin.nodes().map((node) => ({
        ...node,
        leads: [...node.leads],
        replicas: [...node.replicas],
        storageUncertain: [...node.storageUncertain],
      })),
    }),
    GetConfig: () => admin.config(),
    OpenSession: async () => ({ session: await admin.openSession() }),
    SetConfig: ({ version, config, call }) => admin.setConfig(version, config, callOf(call)),
    TransferLeadership: async ({ group, to }) => {
      await admin.transfer(group, to);
      return {};
    },
    AddBroker: async ({ id, grpc, http, zone, call }) => {
      // The request's fields are copied by name: protobufjs keeps default values on the prototype, so a spread would miss them.
      const { founders, brokers, membersIndex, ...rest } = await admin.addBroker(
        { id, grpc, http, zone },
        callOf(call),
      );
      return { ...rest, membersAt: membersIndex, founders: [...founders], brokers: [...brokers] };
    },
    RemoveBroker: async ({ id, call }) => {
      await admin.removeBroker(id, callOf(call));
      return {};
    },
    ForgetHost: async ({ hostId }) => {
      await admin.forgetHost(hostId);
      return {};
    },
    AcceptLoss: async ({ broker }) => ({ files: await admin.acceptLoss(broker) }),
    TakeSnapshot: async ({ group }) => ({ index: await admin.snapshot(group) }),
  };
}

/** The texts for the audit log, for the methods that change something. Each is made before its change. */
export const adminChanges = (admin: AdminService): Changes => ({
  SetConfig: async ({ config }) => changeTexts.configChanged((await admin.config()).config, configFrom(config)),
  AddBroker: ({ id }) => changeTexts.brokerAdded(id),
  RemoveBroker: ({ id }) => changeTexts.brokerRemoved(id),
  TransferLeadership: ({ group, to }) => changeTexts.leaderChanged(group, to),
  ForgetHost: ({ hostId }) => `deleted the host ${hostId}`,
  AcceptLoss: ({ broker }) => changeTexts.lossAccepted(broker),
  TakeSnapshot: ({ group }) => changeTexts.snapshotTaken(group),
});

function movingToProto({ to, from, fetching }: ShardMove): vedette.v1.IShardMove {
  return { to: [...to], from: [...from], fetching: [...fetching] };
}

/** Converts gRPC responses to the JSON of the HTTP API. */
export function statusFromProto(status: vedette.v1.ClusterStatus): ClusterStatus {
  const missingHistory = status.missingHistory.map((gaps) => ({ broker: gaps.broker ?? '', ...gapsFrom(gaps) }));
  return {
    clusterId: status.clusterId || null,
    ...(status.fullDisks.length === 0 ? {} : { fullDisks: status.fullDisks }),
    ...(missingHistory.length === 0 ? {} : { missingHistory }),
    term: status.term,
    leader: status.leader || null,
    brokers: status.brokers.map(brokerFromProto),
    shards: status.shards.map(({ id, leader, replicas, state, samplesPerSecond, moving }) => ({
      id: id ?? 0,
      leader: leader || null,
      replicas: replicas ?? [],
      state: state === 'active' ? state : 'leaderless',
      samplesPerSecond: samplesPerSecond ?? 0,
      ...(moving ? { moving: { to: moving.to ?? [], from: moving.from ?? [], fetching: moving.fetching ?? [] } } : {}),
    })),
    ...(status.overloaded.length === 0 ? {} : { overloaded: status.overloaded }),
    ...(status.doubtedClocks.length === 0 ? {} : { doubtedClocks: status.doubtedClocks }),
    ...(status.isHeld && { isHeld: true }),
    storage: storageFromProto(status.storage),
    events: status.events.map(({ atMs, subject, state, message }) => ({
      atMs: atMs ?? 0,
      subject: subject ?? '',
      state: state ?? '',
      message: message ?? '',
    })),
    ringVersion: status.ringVersion,
    ...(status.formats && {
      formats: {
        enabled: status.formats.enabled ?? [],
        pending: status.formats.pending ?? [],
        obstacles: status.formats.obstacles ?? [],
      },
    }),
    ...(status.retention
      ? {
          retention: {
            samplesMs: status.retention.samplesMs ?? 0,
            minutesMs: status.retention.minutesMs ?? 0,
            bytesMax: status.retention.bytesMax ?? 0,
            ...(status.retention.diskPercent ? { diskPercent: status.retention.diskPercent } : {}),
            ...(status.retention.bytesUsed ? { bytesUsed: status.retention.bytesUsed } : {}),
            ...(status.retention.removedBeforeMs ? { removedBeforeMs: status.retention.removedBeforeMs } : {}),
          },
        }
      : {}),
    ...(status.certificateExpiresMs === 0 ? {} : { certificateExpiresMs: status.certificateExpiresMs }),
  };
}

function storageFromProto(storage: vedette.v1.IStorageStatus | null | undefined): ClusterStatus['storage'] {
  const { kind, state, reason, url } = storage ?? {};
  return {
    kind: kind ?? '',
    state: state === 'ready' ? state : 'degraded',
    reason: reason ?? '',
    ...(url ? { url } : {}),
  };
}

export function nodesFromProto({ nodes }: vedette.v1.ListNodesResponse): NodeStatus[] {
  return nodes.map((node) => ({ ...brokerFromProto(node), leads: node.leads ?? [], replicas: node.replicas ?? [] }));
}

function brokerFromProto(broker: vedette.v1.IBrokerStatus): ClusterStatus['brokers'][number] {
  const { id, state, grpc, http, role, zone, membership, storageUncertain } = broker;
  return {
    id: id ?? '',
    state: state ?? '',
    grpc: grpc ?? '',
    http: http ?? '',
    role: role ?? '',
    zone: zone ?? '',
    membership: MEMBERSHIPS.find((known) => known === membership) ?? 'member',
    storageUncertain: storageUncertain ?? [],
  };
}

export function configFromProto({ version, config }: vedette.v1.ClusterConfig): ConfigAnswer {
  return { version, config };
}

export function admissionFromProto(response: vedette.v1.AddBrokerResponse): Admission {
  const { clusterId, shards, replicas, founders, brokers, membersAt: membersIndex } = response;
  const addresses = (members: readonly vedette.v1.IMember[]) =>
    members.map(({ id, grpc }) => ({ id: id ?? '', grpc: grpc ?? '' }));
  return { clusterId, shards, replicas, founders: addresses(founders), brokers: addresses(brokers), membersIndex };
}
