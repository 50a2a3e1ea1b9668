// The hold of a restored cluster. The restore may be a trial beside the real cluster, so it writes to no other system by itself. The hold ends
// for good when an agent that the backup knows reports, or when an admin confirms.
//
// Whatever writes to another system without being asked must go by `isHeld`, and must keep its place meanwhile:
//
//   messages and heartbeats     alerts/create-alerts.ts, transports/notifications/watch-main-thread.ts
//   remote write, Redis         cluster/shard/shard-writers.ts, storage/redis/broker-storage.ts
//   nightly backups             cli/manage/backup/nightly.ts, by the note
//   renewal of a certificate    dashboard/renewal.ts, by the API
//
// Invariant: the hold also counts without a quorum. A broker then has only the state of its last snapshot, which may be from before the hold
// began or ended. So it notes both in a file, and `vedette restore` writes the first note.
import type { Observable } from 'rxjs';
import type { ControlState } from '../../../core/features/control/control-state.ts';
import type { ClusterId, Millis } from '../../../core/base/ids.ts';
import { HOLD_ADVICE, HOLD_TEXT, messageHoldKind } from '../../../core/features/upkeep/recovery.ts';
import { consume } from '../../../streams/channel.ts';
import { poll } from '../../../streams/time/poll.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import type { OpenNoteFile } from '../../base/stores/note-file.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

export const MESSAGES_NOTE = 'messages';

/** For commands, which cannot open the log of a running broker. */
export const isNotedAsHeld = (noteFile: OpenNoteFile): boolean => noteFile(MESSAGES_NOTE).read()?.['isHeld'] === true;

export interface MessageHolder {
  isHeld(): boolean;
  /** Resolves to false if there was no hold. Rejects with a VedetteError. */
  release(): Promise<boolean>;
  stop(): void;
}

export interface MessageHoldPorts extends DocumentPorts {
  readonly state: Pick<ControlState, 'documents' | 'features' | 'cluster'>;
  /** Emits when the state may have changed. */
  readonly changes: Observable<unknown>;
  readonly noteFile: OpenNoteFile | undefined;
  /** The cluster of the data directory. The state has an earlier one until the entries of the restore are applied. */
  readonly cluster: () => ClusterId | '';
  /** The hosts whose agents report to this broker. */
  readonly reporting: () => readonly string[];
  readonly pool: QueryPool;
  /** Writes to the audit log. */
  readonly audit: (text: string) => Promise<unknown>;
  readonly say: (message: string) => void;
}

const LOOK_EVERY_MS = 2_000;
const HOSTS_AT_ONCE = 100;

export function holdMessages(ports: MessageHoldPorts): MessageHolder {
  const { state, clock, warn } = ports;
  const holds = openStore(messageHoldKind, ports);
  const file = ports.noteFile?.(MESSAGES_NOTE);
  let noted = file?.read()?.['isHeld'];
  /** Hosts that came after the backup, such as the one on which a trial runs. */
  const newcomers = new Set<string>();
  let looking: { stop(): void } | undefined;

  function isHeld(): boolean {
    const held = noted !== false && (state.cluster === ports.cluster() ? holds.all().size > 0 : noted === true);
    if (held !== (noted === true)) {
      noted = held;
      file?.write({ isHeld: held });
      if (!held) ports.say('the hold after the restore has ended');
    }
    if (held) looking ??= begin();
    else looking?.stop();
    return held;
  }

  function begin() {
    warn(`${HOLD_TEXT}. ${HOLD_ADVICE}`);
    // If a round fails, the next one tries again.
    return poll(clock, { everyMs: LOOK_EVERY_MS }, () => lookForAgents().catch(() => {}));
  }

  async function lookForAgents(): Promise<void> {
    const hostIds = ports.reporting().filter((host) => !newcomers.has(host));
    if (!isHeld() || holds.all().size === 0 || hostIds.length === 0) return;
    const savedMs: Millis = Math.max(...Array.from(holds.all().values(), (hold) => hold.savedMs));
    const request = { hostIds: hostIds.slice(0, HOSTS_AT_ONCE) };
    const { hosts } = await ports.pool.call((client, deadlineMs) => client.listHosts(request, { deadlineMs }));
    for (const { hostId, firstSeen } of hosts) {
      const firstSeenMs = Number(firstSeen?.seconds ?? 0) * 1000 + (firstSeen?.nanos ?? 0) / 1e6;
      if (firstSeenMs > savedMs) newcomers.add(hostId ?? '');
      if (firstSeenMs === 0 || firstSeenMs > savedMs) continue;
      await ports.audit(`ended the hold after a restore, because ${hostId} reports`);
      await release();
      return;
    }
  }

  async function release(): Promise<boolean> {
    await ports.caughtUp();
    const names = [...holds.all().keys()];
    for (const name of names) await holds.remove(name);
    return names.length > 0;
  }

  isHeld();
  const following = consume(ports.changes, isHeld);
  return {
    isHeld,
    release,
    stop() {
      following.unsubscribe();
      looking?.stop();
    },
  };
}
