// Records a renaming when an agent reports that its directory had another name before (core/features/names/renames.ts).
//
// Invariant: only the directory's key, or a token for the former name, ends the alerts of that name. So no host can silence another.
import { unavailable } from '../../../core/base/errors.ts';
import { type HostId, type Millis, parseReportedHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { needsFormat } from '../../../core/features/control/features.ts';
import { hasOutlived, isBeating } from '../../../core/features/names/renames.ts';
import { directoryIdOf } from '../../agent/own-name.ts';
import type { MonitorService } from '../../base/api/monitor-service.ts';
import { hostAllowed, hostCheck } from '../../cluster/access/tokens.ts';
import { fromTimestamp } from '../../query/queries/timestamps.ts';
import type { NameStore } from './name-store.ts';

const waitFor = (what: string) => unavailable(what, 1_000);

/** A directory of release 0.7.0 has no name. It is that of the only host that fell silent when the directory was last used. */
async function lastUserOf(store: NameStore, usedMs: Millis, isAllowed: (host: string) => boolean): Promise<string> {
  const fitting = (await store.allHosts()).filter(
    ({ hostId, agentVersion, lastSeen }) =>
      agentVersion !== undefined && isAllowed(hostId) && Math.abs(lastSeen - usedMs) <= limits.names.slackMs,
  );
  if (fitting.some(isBeating)) throw waitFor('the hosts that may have had this directory are still online');
  return fitting.length === 1 ? (fitting[0]?.hostId ?? '') : '';
}

export function createRenameIntake(store: NameStore): MonitorService['renameHost'] {
  return async ({ hostId, formerId, formerKey, leftMs }, { hosts = [] }) => {
    const to = parseReportedHostId(hostId);
    hostCheck(hosts)(to);
    const isAllowed = hostAllowed(hosts);
    const own = await store.host(to);
    // If the agent died now, neither name would tell of it.
    if (own === null || !isBeating({ state: own.state ?? '' })) throw waitFor(`${to} is not online yet`);
    if (formerId === '' && (fromTimestamp(own.firstSeen) ?? 0) < leftMs) return {};
    await store.caughtUp();
    if (!store.hasFormat()) throw needsFormat('release-0.8', 'former_id', 'the renaming of a host');
    const name = formerId || (await lastUserOf(store, leftMs, isAllowed));
    const former = name === '' || name === to ? null : await store.host(parseReportedHostId(name, 'former_id'));
    if (former === null) return {};
    if (former.directoryId ? former.directoryId !== directoryIdOf(formerKey) : !isAllowed(name))
      return {
        refusal:
          formerId &&
          `the brokers do not know this directory as that of ${name}. If that host is gone, use: vedette hosts delete ${name}`,
      };
    const heard = { state: former.state ?? '', lastSeenMs: former.lastHeartbeatMs ?? 0 };
    const atMs = Math.min(Math.round(store.clock.now()), leftMs - (former.clockSkewMs ?? 0));
    if (hasOutlived(heard, atMs)) return {};
    if (isBeating(heard)) throw waitFor(`${name} is still online`);
    if (store.names.of(to).renamed !== undefined) await store.write(to, { renamed: undefined });
    // Of several copies of one directory, the first has taken the name's place.
    const first = store.names.of(name).renamed;
    if (first === undefined || hasOutlived(heard, first.atMs))
      await store.write(name as HostId, { renamed: { to, atMs } });
    return { isRenamed: store.names.current(name as HostId) === to };
  };
}

/** Forgets the renamings of hosts that have returned. Lists leave out former names, and show such a host again by themselves. */
export async function undoRenames(store: NameStore): Promise<void> {
  const { names } = store;
  if (![...store.listedHosts()].some(({ hostId }) => names.of(hostId).renamed !== undefined)) return;
  const versions = new Map(names.all().map(([name]) => [name, names.versionOf(name)]));
  for (const host of await store.allHosts()) {
    const id = host.hostId as HostId;
    if (names.of(id).renamed !== undefined && isBeating(host) && names.versionOf(id) === versions.get(id))
      await store.write(id, { renamed: undefined });
  }
}
