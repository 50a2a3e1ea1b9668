// How far each host of a shard is written to the store. The writer learns it by asking the store, and from the answer to each write.
import type { HostId, LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Batch } from './host-draft.ts';
import type { RefusedWrite, RowPosition } from './row-store.ts';
import { blockedHost, withUnknownIndex, type WrittenHost, writtenUpTo } from './written-host.ts';

export interface HostPositions {
  get(host: HostId): WrittenHost | undefined;
  ids(): Iterable<HostId>;
  /** Another cluster that writes one of these hosts; '' if there is none. */
  otherCluster(): string;
  /**
   * Takes over the positions that the store has for these hosts, and forgets all other hosts. Returns the entry after which the log must be
   * read again; infinity if no host asks for that.
   */
  adopt(hostIds: readonly HostId[], positions: readonly (RowPosition | null)[], log: LogMarks): LogIndex;
  /** Notes the store's answer to a batch. `rows` were written. `isLost`: the store lacks earlier rows of some host. */
  noteAnswer(batch: Batch, refused: readonly RefusedWrite[]): { readonly rows: number; readonly isLost: boolean };
  clear(): void;
}

interface LogMarks {
  /** The writer has handled all entries up to this one. */
  readonly through: LogIndex;
  /** A host that is new to the writer, and that the store lacks, is written from after this entry. */
  readonly newAfter: LogIndex;
  /** A host that the writer knows, and that the store lacks, is written from after this entry. */
  readonly lostAfter: LogIndex;
}

export function createHostPositions(clock: Clock): HostPositions {
  const hosts = new Map<HostId, WrittenHost>();
  let otherCluster = '';

  return {
    get: (host) => hosts.get(host),
    ids: () => hosts.keys(),
    otherCluster: () => otherCluster,
    adopt(hostIds, positions, { through, newAfter, lostAfter }) {
      let from = Number.POSITIVE_INFINITY;
      const before = new Map(hosts);
      hosts.clear();
      hostIds.forEach((host, at) => {
        const position = positions[at] ?? null;
        const known = before.get(host);
        const isUnchanged = known?.blockedUntil === 0 && known.index === (position?.index ?? null);
        if (known !== undefined && (isUnchanged || known.blockedUntil > clock.monotonic())) {
          hosts.set(host, { ...known, done: Math.max(known.done, through) });
          return;
        }
        const written = writtenUpTo(position, known === undefined ? newAfter : lostAfter);
        hosts.set(host, written);
        from = Math.min(from, written.done);
      });
      otherCluster = [...hosts.values()].find((host) => host.otherCluster !== '')?.otherCluster ?? '';
      return from;
    },
    noteAnswer({ drafts, after }, refused) {
      const refusals = new Map(refused.map((refusal) => [refusal.host, refusal]));
      let rows = 0;
      let isLost = false;
      for (const draft of drafts) {
        const refusal = refusals.get(draft.host);
        if (refusal === undefined) {
          hosts.set(draft.host, draft.written(after));
          rows += draft.rowCount;
        } else if (belongsToOtherCluster(refusal)) {
          otherCluster = refusal.otherCluster;
          hosts.set(draft.host, blockedHost(clock.monotonic() + limits.redis.otherSilentMs, otherCluster));
        } else {
          // The store does not have the position that the writer expected. For example, Redis has restarted and lost its last writes.
          hosts.set(draft.host, withUnknownIndex(draft.written(after)));
          isLost = true;
        }
      }
      return { rows, isLost };
    },
    clear: () => hosts.clear(),
  };
}

const belongsToOtherCluster = (refusal: RefusedWrite): boolean => refusal.otherCluster !== '';
