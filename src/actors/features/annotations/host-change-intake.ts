// Takes the changes of hosts from agents, and has the control group store them (core/features/annotations/host-change.ts).
//
// Invariant: the changes of a broker wait in one queue, with those that record alerts. So only a few calls may be in it, and none waits.
import { idStartOf } from '../../../core/features/annotations/annotation.ts';
import {
  changeFromAgent,
  changesOfHost,
  hostChangeKind,
  idEndOf,
  type StoredChange,
} from '../../../core/features/annotations/host-change.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { parseReportedHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { hostCheck } from '../../cluster/access/tokens.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { type DocumentPorts, openStore } from '../../cluster/control/document-store.ts';

const { perHostMax, callsAtOnce, retry } = limits.hostChanges;

export function createHostChangeIntake(ports: DocumentPorts): MonitorService['sendHostChange'] {
  const store = openStore(hostChangeKind, ports);
  const busy = new Set<string>();

  async function keep(change: StoredChange, key: string): Promise<void> {
    await ports.caughtUp();
    const idEnd = idEndOf(change, key);
    const own = changesOfHost(ports.state.documents, change.host).filter(([, { kind }]) => kind === change.kind);
    const [same, before] = own.find(([{ name }]) => name.endsWith(idEnd)) ?? [];
    if (before !== undefined && before.count >= change.count) return;
    const id = same?.name ?? idStartOf(change.atMs) + idEnd;
    const isStored = await store.write(id, change, same?.version ?? 0).then(
      () => true,
      (error: unknown) => {
        // The room has only newer changes. The agent must not send this one for ever.
        if (error instanceof VedetteError && error.message.includes('older than those')) return false;
        throw error;
      },
    );
    for (const [oldest] of isStored && same === undefined ? own.slice(0, 1 - perHostMax) : [])
      await ports.change({ documentChanged: { ...oldest, body: '' } });
  }

  return async (sent, { hosts = [] }) => {
    const host = parseReportedHostId(sent.hostId);
    hostCheck(hosts)(host);
    const change = changeFromAgent(host, sent, ports.clock.now());
    // A token can make up hosts.
    const sender = hosts.join() || host;
    if (busy.has(sender) || busy.size >= callsAtOnce)
      throw new VedetteError('RESOURCE_EXHAUSTED', 'too many changes arrive at once', { retryAfterMs: retry.baseMs });
    busy.add(sender);
    await keep(change, sent.key).finally(() => busy.delete(sender));
    return {};
  };
}
