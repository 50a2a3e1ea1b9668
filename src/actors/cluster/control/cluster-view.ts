// The state of the cluster as this broker sees it, in the JSON format of /api/v1/cluster/….
import type { AgreedEvent } from '../../../core/features/control/agreed-events.ts';
import type { Retention, Usage } from '../../../core/data/history/retention.ts';
import type { BrokerId, Millis, ShardId } from '../../../core/base/ids.ts';
import { isMemberOf, isVoterIn, membersOf } from '../../../machines/raft/membership.ts';
import type { Directory } from '../shard/directory.ts';
import type { ClusterStatus, LinkStatus, NodeStatus, ShardMove } from '../../base/api/admin-service.ts';
import type { ControlGroup } from './control-group.ts';
import type { FeatureSwitch } from './feature-switch.ts';
import type { LostDisks } from './lost-disks.ts';
import type { Layouts } from '../shard/placement/layout.ts';
import type { ShardLeaders } from '../shard/placement/shard-leaders.ts';
import type { Json } from '../../base/api/table/json.ts';

export interface ClusterView {
  status(): ClusterStatus;
  nodes(): NodeStatus[];
  node(id: string): NodeStatus | undefined;
  /** The layout: which brokers should hold each shard. */
  ring(): Json<'Ring'>;
  /** The links of this broker to the others. */
  links(): LinkStatus[];
}

export interface ClusterViewPorts {
  readonly self: BrokerId;
  readonly control: ControlGroup;
  readonly features: Pick<FeatureSwitch, 'pending' | 'obstacles'>;
  readonly directory: Directory;
  readonly layouts: Pick<Layouts, 'current'>;
  readonly storage: () => ClusterStatus['storage'];
  readonly isDiskFull: (broker: BrokerId) => boolean;
  readonly events: () => readonly AgreedEvent[];
  readonly history: { readonly retention: Retention | null; usage(): Usage } | null;
  readonly certificateExpiresMs: () => Millis | null;
  /** The latest report of a shard's leader, with the shard's members and load. */
  readonly claimOf: ShardLeaders['claimOf'];
  readonly lostDisks: Pick<LostDisks, 'uncertainOf'>;
  readonly links: () => LinkStatus[];
  readonly overloaded: () => readonly BrokerId[];
  readonly doubtedClocks: () => readonly BrokerId[];
  /** The fields that other parts of the broker know. */
  readonly otherFields: () => HistoryStatus & Pick<ClusterStatus, 'isHeld'>;
}

export type HistoryStatus = Pick<ClusterStatus, 'missingHistory'>;

const EVENTS_SHOWN = 20;

export function createClusterView({
  self,
  control,
  features,
  directory,
  layouts,
  storage,
  isDiskFull,
  events,
  history,
  certificateExpiresMs,
  claimOf,
  lostDisks,
  links,
  overloaded,
  doubtedClocks,
  otherFields,
}: ClusterViewPorts): ClusterView {
  /** The role of a broker in the control group, as far as this broker knows. */
  function roleOf(id: BrokerId): string {
    const { role, leader, configuration } = control.raft.status;
    if (id === self && role !== 'storageUncertain') return role;
    if (id === leader && id !== self) return 'leader';
    if (lostDisks.uncertainOf(id).includes('control')) return 'storageUncertain';
    if (isVoterIn(configuration.configuration, id)) return 'follower';
    return isMemberOf(configuration.configuration, id) ? 'learner' : 'none';
  }

  function membershipOf(id: BrokerId): NodeStatus['membership'] {
    const agreed = control.state.brokers.get(id);
    if (agreed?.leaving === true) return 'leaving';
    // The incarnation, the id of a broker's data directory, is '' until the broker has announced itself.
    if (agreed === undefined || agreed.incarnation === '') return 'joining';
    return agreed.replaced ? 'away' : 'member';
  }

  const shardIds = Array.from({ length: directory.shardCount }, (_, shard): ShardId => shard);

  function nodes(): NodeStatus[] {
    return directory.brokers.map(({ id, state, grpcAddress, httpAddress, zone }) => ({
      id,
      state,
      grpc: grpcAddress,
      http: httpAddress,
      role: roleOf(id),
      zone,
      membership: membershipOf(id),
      storageUncertain: lostDisks.uncertainOf(id),
      leads: shardIds.filter((shard) => directory.leaderOf(shard) === id),
      replicas: shardIds.filter((shard) => directory.replicasOf(shard).includes(id)),
    }));
  }

  /** The replicas that still have to move; null if the shard matches the layout, or its leader is unknown. */
  function moveOf(shard: ShardId): ShardMove | null {
    const planned = layouts.current.replicas[shard] ?? [];
    const claim = claimOf(shard);
    if (claim === null) return null;
    const { configuration } = claim.configuration;
    const to = planned.filter((id) => !configuration.voters.includes(id));
    const from = membersOf(configuration).filter((id) => !planned.includes(id));
    const fetching = configuration.learners.filter((id) => planned.includes(id));
    return to.length + from.length === 0 ? null : { to, from, fetching };
  }

  function formats(): NonNullable<ClusterStatus['formats']> {
    const obstacles = features.obstacles(control.state.brokers.keys());
    return { enabled: [...control.features], pending: features.pending(), obstacles };
  }

  return {
    status() {
      const { term, leader } = control.raft.status;
      const overloadedIds = [...overloaded()];
      const doubtedIds = [...doubtedClocks()];
      const expires = certificateExpiresMs();
      const fullDisks = directory.brokers.map(({ id }) => id).filter(isDiskFull);
      return {
        clusterId: directory.clusterId,
        term,
        leader,
        brokers: nodes().map(({ leads: _, replicas: __, ...broker }) => broker),
        shards: shardIds.map((id) => {
          const leading = directory.leaderOf(id);
          const state = leading === null ? 'leaderless' : 'active';
          const move = moveOf(id);
          return {
            id,
            leader: leading,
            replicas: directory.replicasOf(id),
            state,
            samplesPerSecond: claimOf(id)?.load ?? 0,
            ...(move ? { moving: move } : {}),
          };
        }),
        ...(overloadedIds.length === 0 ? {} : { overloaded: overloadedIds }),
        ...(doubtedIds.length === 0 ? {} : { doubtedClocks: doubtedIds }),
        storage: storage(),
        events: events()
          .filter(({ kind }) => kind === 'cluster')
          .slice(-EVENTS_SHOWN)
          .map(({ atMs, subject, state, message }) => ({ atMs, subject, state, message })),
        ...(fullDisks.length === 0 ? {} : { fullDisks }),
        ...otherFields(),
        ringVersion: layouts.current.version,
        formats: formats(),
        ...(history?.retention ? { retention: shownRetention(history.retention, history.usage()) } : {}),
        ...(expires === null ? {} : { certificateExpiresMs: expires }),
      };
    },
    nodes,
    links,
    node: (id) => nodes().find((node) => node.id === id),
    ring() {
      const { version, replicas: layout } = layouts.current;
      return { version, shards: layout.map((replicas, id) => ({ id, replicas })) };
    },
  };
}

const shownRetention = ({ rawMs, minuteMs, bytesMax, diskPercent }: Retention, usage: Usage): Json<'Retention'> => ({
  samplesMs: rawMs,
  minutesMs: minuteMs,
  bytesMax: Number.isFinite(bytesMax) ? bytesMax : 0,
  ...(diskPercent ? { diskPercent } : {}),
  ...(usage.bytes > 0 ? { bytesUsed: usage.bytes } : {}),
  ...(usage.removedBeforeMs > 0 ? { removedBeforeMs: usage.removedBeforeMs } : {}),
});
