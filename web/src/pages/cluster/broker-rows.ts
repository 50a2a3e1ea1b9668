// Joins what a broker says of itself with what the others say of it. What neither has said just now is unknown.
import { type Answer, freshValue, lastValue } from '../../answers/answer.ts';
import { leaderOf, roleOf } from '../../break-it/story.ts';
import type { Json } from '../../parts/api.ts';
import { inOrder } from '../../parts/format.ts';
import { rolePill } from '../map/parts.ts';

type Node = Json<'NodeStatus'>;
type Layout = { readonly status: Json<'ClusterStatus'>; readonly list: { readonly nodes: readonly Node[] } };
type Pill = readonly [words: string, tone: string];

export interface BrokerRow {
  readonly id: string;
  readonly state: Pill;
  readonly role: Pill;
  /** The last answer of a broker whose role is unknown. */
  readonly silentSinceMs: number | null;
  /** The number of shards that it leads; null if that is not known. */
  readonly leads: number | null;
  readonly address: string;
}

const UNKNOWN: Pill = ['unknown', 'unknown'];

function stateOf({ id, state, membership, storageUncertain }: Node, status: Layout['status'], answers: boolean): Pill {
  if (state === 'down' || (state === 'connecting' && !answers)) return [answers ? 'cut off' : 'down', 'bad'];
  if (state !== 'up') return [state === 'suspect' ? 'late' : state, 'warn'];
  if (membership !== 'member') return [membership, 'warn'];
  if (storageUncertain.length > 0) return ['up, storage uncertain', 'warn'];
  const hasGaps = status.missingHistory?.some(
    (gaps) => gaps.broker === id && gaps.missingFiles + gaps.copyingShards > 0,
  );
  return hasGaps ? ['up, lacks history', 'warn'] : ['up', 'ok'];
}

/** True if a broker reaches no other, although others answer the dashboard. The layout says so only after some seconds. */
function isCutOff(id: string, links: readonly Json<'LinkStatus'>[]): boolean {
  const own = links.filter(({ from }) => from === id);
  return own.length > 0 && own.length < links.length && own.every(({ state }) => state !== 'up');
}

export function brokerRows(
  layout: Answer<Layout>,
  map: Answer<Json<'SystemMap'>>,
  links: readonly Json<'LinkStatus'>[],
): BrokerRow[] {
  const nodes = lastValue(layout)?.list.nodes ?? [];
  const brokers = lastValue(map)?.brokers ?? [];
  const status = freshValue(layout)?.status;
  // The dashboard may still know a broker that has left.
  const ids = new Set((status === undefined ? [...nodes, ...brokers] : nodes).map(({ id }) => id));
  return [...ids].sort(inOrder).map((id) => {
    const node = nodes.find((one) => one.id === id);
    const own = brokers.find((one) => one.id === id);
    const report = map.state === 'fresh' ? (own?.report ?? null) : null;
    const isUp = status !== undefined && node?.state === 'up';
    // The dashboard may be unable to reach a broker that the others see.
    const { state: role, tone } = rolePill(report?.state ?? (isUp ? node.role : 'unknown'));
    const state = status && node ? stateOf(node, status, report !== null) : UNKNOWN;
    return {
      id,
      state: state !== UNKNOWN && isCutOff(id, links) ? ['cut off', 'bad'] : state,
      role: [role, tone],
      silentSinceMs: role === 'unknown' ? (own?.answeredAtMs ?? null) : null,
      leads: isUp ? node.leads.length : null,
      address: node?.grpc ?? '',
    };
  });
}

/** `broker-1 leads · term 3`. A broker that is cut off may name an old leader, so the brokers' own reports go first. */
export function leaderText(layout: Answer<Layout>, map: Answer<Json<'SystemMap'>>): string {
  const members = (freshValue(map)?.brokers ?? []).flatMap(({ id, report }) =>
    report === null ? [] : { id, role: roleOf(report.state), term: report.term, faults: [], isWell: true },
  );
  const leader = leaderOf(members);
  if (leader !== undefined) return `${leader.id} leads · term ${leader.term}`;
  const status = freshValue(layout)?.status;
  const isUnasked = ({ id, state }: Json<'ClusterStatus'>['brokers'][number]) =>
    id === status?.leader && state === 'up' && members.every((member) => member.id !== id);
  return status?.brokers.some(isUnasked) ? `${status.leader} leads · term ${status.term}` : 'no known leader';
}
