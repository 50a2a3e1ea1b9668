// Tokens, logins and the audit log on a broker. They are part of the control group's state, so every broker knows them.
import { distinctUntilChanged, map, type Observable, skip, startWith } from 'rxjs';
import type { AuditRecord } from '../../../core/features/control/audit-log.ts';
import type { ControlState } from '../../../core/features/control/control-state.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { checkHostLabels } from '../../../core/data/model/label-check.ts';
import type { LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import { timeRange } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { type DocumentPorts, type DocumentStore, openStore } from '../control/document-store.ts';
import { storedRights } from './agent-rights.ts';
import { type AuditTrail, createAuditTrail } from './audit-trail.ts';
import { openLastUse } from './last-use.ts';
import { createUseReporter } from './use-reporter.ts';
import { createLogins, loginKind, type Logins, type StoredLogin } from './logins.ts';
import {
  hasExpired,
  hashOf,
  lifetimeOf,
  mintToken,
  type Token,
  tokenKind,
  type Tokens,
  tokenWithId,
} from './tokens.ts';
import type { Json } from '../../base/api/table/json.ts';
import { Channel, consume } from '../../../streams/channel.ts';

export interface ClusterTokens extends Tokens, Pick<DocumentStore<Token>, 'completeness' | 'remove'> {
  /** Resolves when this broker has applied all changes that were committed before the call. Rejects without a majority. */
  caughtUp(): Promise<void>;
  /** The last entry of the control group that this broker has applied. */
  index(): LogIndex;
  /** @returns the new token. Only its hash is stored, so it cannot be shown again. */
  create(request: Json<'NewToken'>): Promise<Json<'CreatedToken'>>;
  /** The tokens, logins and links, as an admin sees them. */
  list(): Json<'Token'>[];
  noteUse(id: string): void;
}

export interface ClusterAccess extends AuditTrail {
  readonly tokens: ClusterTokens;
  readonly logins: Logins;
  /** Newest first. */
  audit(): readonly Omit<AuditRecord, 'openId'>[];
  stop(): void;
}

export interface ClusterAccessPorts extends DocumentPorts {
  readonly state: Pick<ControlState, 'documents' | 'features' | 'audit' | 'cluster'>;
  /** Emits when the state of the control group has changed. */
  readonly changes: Observable<void>;
  readonly index: () => LogIndex;
  /** True if the control group may have entries that this broker has not applied. */
  readonly isBehind: () => boolean;
  readonly isLeading: () => boolean;
  /** Creates random text that nobody can guess. */
  readonly newSecret: () => string;
}

const ID_LENGTH = 8;
const SWEPT_AT_ONCE = 100;

function checkBoundLabels(labels: Readonly<Record<string, string>>): void {
  checkHostLabels(labels, 'labels');
  const empty = Object.keys(labels).find((name) => labels[name] === '');
  if (empty !== undefined)
    throw invalidArgument('labels', `the label ${empty} is empty; give it a value or a glob, such as eu or eu-*`);
}

const shown = ({ openId, ...record }: AuditRecord) =>
  openId === undefined ? record : { ...record, what: `${record.what} (the outcome is not known)` };

/** The leader deletes expired documents. Gates do not wait for that. */
function sweep(
  kind: string,
  store: Pick<DocumentStore<Token>, 'all' | 'versionOf'>,
  keptMs: number,
  ports: ClusterAccessPorts,
): void {
  if (!ports.isLeading()) return;
  const expired = [...store.all()].filter(([, token]) => hasExpired(token, timeRange(ports.clock).earliestMs - keptMs));
  // After a failure, the next round tries again.
  for (const [name] of expired.slice(0, SWEPT_AT_ONCE))
    ports.change({ documentChanged: { kind, name, version: store.versionOf(name), body: '' } }).catch(() => {});
}

export function createClusterAccess(ports: ClusterAccessPorts): ClusterAccess {
  const { state, change, changes, newSecret, clock } = ports;
  const [documents, logins] = [openStore(tokenKind, ports), openStore(loginKind, ports)];
  const stored = (): StoredLogin[] => [...documents.all().values(), ...logins.all().values()];
  let [tokensSeen, loginsSeen, all]: [unknown, unknown, readonly Token[]] = [null, null, []];
  function current(): readonly Token[] {
    if (documents.all() !== tokensSeen || logins.all() !== loginsSeen)
      [tokensSeen, loginsSeen, all] = [documents.all(), logins.all(), stored().filter(({ givesMs }) => !givesMs)];
    return all;
  }
  const exists = (id: string): boolean => tokenWithId({ all: current() }, id) !== undefined;
  const lastUse = openLastUse(ports, exists);
  const uses = createUseReporter(clock, lastUse.record);
  const sweeping = repeat(clock, MINUTE_MS, () => {
    sweep(tokenKind.name, documents, limits.access.keepExpiredMs, ports);
    sweep(loginKind.name, logins, 0, ports);
  });
  const trail = createAuditTrail(ports);
  // Every open stream subscribes to this.
  const tokenChanges = new Channel<void>();
  const lists = changes.pipe(startWith(undefined), map(current), distinctUntilChanged(), skip(1));
  const following = consume(lists, () => tokenChanges.next());

  return {
    tokens: {
      caughtUp: ports.caughtUp,
      index: ports.index,
      get areLoaded() {
        return state.cluster !== null;
      },
      get mayBeOld() {
        return ports.isBehind();
      },
      get all() {
        return current();
      },
      changes: tokenChanges,
      async create(request) {
        const { role, name = '', labels = {}, expires } = request;
        checkBoundLabels(labels);
        const id = hashOf(newSecret()).slice(0, ID_LENGTH);
        const { token, hash } = mintToken(id, newSecret);
        const createdMs = clock.now();
        const end = expires !== undefined && { expiresMs: createdMs + lifetimeOf(expires, limits.access.tokenMaxMs) };
        await documents.write(id, { id, role, ...storedRights(request), name, hash, createdMs, ...end }, 0);
        return { id, token, ...end };
      },
      list: () =>
        stored().map(({ hash: _, givesMs, ...token }) => {
          const lastUsedMs = lastUse.of(token.id);
          return { ...token, ...(lastUsedMs !== undefined && { lastUsedMs }), ...(givesMs && { isLink: true }) };
        }),
      async remove(id) {
        if (!documents.all().has(id)) await ports.caughtUp();
        const [name, login] = [...logins.all()].find(([, other]) => other.id === id) ?? [];
        if (name === undefined) return documents.remove(id);
        // The version protects a newer login in the same slot.
        await change({ documentChanged: { kind: loginKind.name, name, version: logins.versionOf(name), body: '' } });
        return login;
      },
      noteUse(id) {
        if (exists(id)) uses.note(id);
      },
      completeness: documents.completeness,
    },
    logins: createLogins({ ...ports, store: logins, trail }),
    audit: () => state.audit.all.toReversed().map(shown),
    ...trail,
    stop() {
      following.unsubscribe();
      trail.stop();
      sweeping.cancel();
      uses.stop();
    },
  };
}
