// Tokens and the audit log on a broker. Both are part of the control group's state, so every broker knows them.
import { distinctUntilChanged, map, type Observable, share, skip, startWith } from 'rxjs';
import type { AuditRecord } from '../../core/control/audit-log.ts';
import type { ControlState } from '../../core/control/control-state.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import { checkHostLabels } from '../../core/frame-check.ts';
import type { LogIndex } from '../../core/ids.ts';
import { type DocumentPorts, type DocumentStore, openStore } from '../control/document-store.ts';
import { hashOf, type Token, tokenKind, type Tokens } from './tokens.ts';
import type { Json } from '../api/table/json.ts';

export interface ClusterTokens extends Tokens, Pick<DocumentStore<Token>, 'completeness' | 'remove'> {
  /** Resolves when this broker has applied all changes that were committed before the call. Rejects without a majority. */
  caughtUp(): Promise<void>;
  /** The last entry of the control group that this broker has applied. */
  index(): LogIndex;
  /** @returns the new token. Only its hash is stored, so it cannot be shown again. */
  create(request: Json<'NewToken'>): Promise<Json<'CreatedToken'>>;
}

export interface ClusterAccess {
  readonly tokens: ClusterTokens;
  /** The changes that admins made, newest first. */
  audit(): readonly AuditRecord[];
  record(who: string, what: string): void;
}

export interface ClusterAccessPorts extends DocumentPorts {
  readonly state: Pick<ControlState, 'documents' | 'features' | 'audit' | 'cluster'>;
  /** Emits when the state of the control group has changed. */
  readonly changes: Observable<void>;
  readonly index: () => LogIndex;
  /** True if the control group may have entries that this broker has not applied. */
  readonly isBehind: () => boolean;
  /** Creates random text that nobody can guess. */
  readonly newSecret: () => string;
}

const ID_LENGTH = 8;

function checkBoundLabels(labels: Readonly<Record<string, string>>): void {
  checkHostLabels(labels, 'labels');
  const empty = Object.keys(labels).find((name) => labels[name] === '');
  if (empty !== undefined)
    throw invalidArgument('labels', `the label ${empty} is empty; give it a value or a glob, such as eu or eu-*`);
}

export function createClusterAccess(ports: ClusterAccessPorts): ClusterAccess {
  const { state, change, changes, newSecret, clock, warn } = ports;
  const documents = openStore(tokenKind, ports);
  const byId = documents.all;
  let [before, all]: [unknown, readonly Token[]] = [null, []];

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
        const current = byId();
        if (current !== before) [before, all] = [current, [...current.values()]];
        return all;
      },
      changes: changes.pipe(
        startWith(undefined),
        map(byId),
        distinctUntilChanged(),
        skip(1),
        map(() => undefined),
        // Shared, because every open stream subscribes to this.
        share(),
      ),
      async create({ role, name = '', hosts = [], labels = {} }) {
        const isBound = Object.keys(labels).length > 0;
        checkBoundLabels(labels);
        const id = hashOf(newSecret()).slice(0, ID_LENGTH);
        const token = `vedette_${id}_${newSecret()}`;
        const rights = { role, hosts, ...(isBound && { labels }) };
        await documents.write(id, { id, ...rights, name, hash: hashOf(token), createdMs: clock.now() }, 0);
        return { id, token };
      },
      remove: documents.remove,
      completeness: documents.completeness,
    },
    audit: () => state.audit.all.toReversed(),
    record(who, what) {
      change({ audited: { who, what } }).catch((error: unknown) =>
        warn(`not in the audit log (${describeError(error)}): ${who}: ${what}`),
      );
    },
  };
}
