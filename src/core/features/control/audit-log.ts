// The newest changes, logins, acknowledgements and searches, as the cluster agreed on them. They are counted apart, so only a change pushes out a change.
import type { LogIndex, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { vedette } from '../../data/proto/proto.ts';

export interface AuditRecord {
  readonly index: LogIndex;
  readonly atMs: Millis;
  /** The caller, as actors/transports/access.ts names it: for example, `admin` and the id of a token, or `this host`. */
  readonly who: string;
  readonly what: string;
  /** Set for a login or a logout. */
  readonly isLogin?: true;
  /** Set while the outcome of a request is not known (actors/cluster/access/audit-trail.ts). */
  readonly openId?: string;
}

export interface AuditLog {
  /** Oldest first. */
  readonly all: readonly AuditRecord[];
  add(index: LogIndex, atMs: Millis, audited: vedette.v1.IAudited, features: ReadonlySet<string>): void;
}

/** The number of records without the format `people`. */
const FORMER_KEPT = 500;
export const TEXT_MAX = 500;

/** How the text of an acknowledgement begins. Replicas count stored records by it, so it must never change. */
export const ACKNOWLEDGED = 'acknowledged the alert ';
/** Likewise for its undo. */
export const UNACKNOWLEDGED = 'undid the acknowledgement of the alert ';
/** Likewise for a search in logs. Entries from before the format `release-0.4` count it as a change. */
export const SEARCHED = 'searched the logs ';

function kindOf(
  { isLogin, what, openId }: AuditRecord,
  features: ReadonlySet<string>,
): keyof typeof limits.access.audit {
  if (openId !== undefined) return 'open';
  if (isLogin) return 'logins';
  if (what.startsWith(ACKNOWLEDGED) || what.startsWith(UNACKNOWLEDGED)) return 'acknowledgements';
  return what.startsWith(SEARCHED) && features.has('release-0.4') ? 'searches' : 'changes';
}

export function createAuditLog(saved: readonly vedette.v1.IAuditRecord[] = []): AuditLog {
  let all = saved.map(({ index, atMs, who, what, isLogin, openId }): AuditRecord => {
    const marks = { ...(isLogin && { isLogin }), ...(openId && { openId }) };
    return { index: index ?? 0, atMs: atMs ?? 0, who: who ?? '', what: what ?? '', ...marks };
  });
  return {
    get all() {
      return all;
    },
    add(index, atMs, { who, what, isLogin, opens, closes }, features) {
      const open = closes ? all.find(({ openId }) => openId === closes) : undefined;
      if (closes && (open === undefined || !what)) {
        all = all.filter((other) => other !== open);
        return;
      }
      const record: AuditRecord = {
        index: open?.index ?? index,
        atMs: open?.atMs ?? atMs,
        who: (who ?? '').slice(0, TEXT_MAX),
        what: (what ?? '').slice(0, TEXT_MAX),
        ...(isLogin && { isLogin }),
        ...(opens && { openId: opens }),
      };
      const kind = kindOf(record, features);
      const kept = features.has('people') ? limits.access.audit[kind] : FORMER_KEPT;
      const alike = features.has('people') ? all.filter((other) => kindOf(other, features) === kind) : all;
      const dropped = alike.length >= kept ? alike[0] : null;
      const rest = all.filter((other) => other !== dropped);
      all = open === undefined ? [...rest, record] : rest.map((other) => (other === open ? record : other));
    },
  };
}
