// Tells in which systemd unit or container a service runs, so that their alerts and its own can be told as one.
import { cached } from '../../../../core/base/cached.ts';
import { lastingName } from '../../../../core/host/containers/container.ts';
import { parseOwnerCgroup } from '../../../../core/host/programs/process-files.ts';
import { systemUnitOf } from '../../../../core/host/programs/units.ts';
import type { RunsIn } from '../../../../core/data/model/host-service.ts';
import type { ServiceProcess } from '../../../../core/host/services/listeners.ts';
import { type ListContainers, SHORT_ID } from '../host/container-names.ts';
import { readText } from '../host/files.ts';
import type { Found } from './reader.ts';

async function describe(cgroupText: string, listContainers: ListContainers): Promise<RunsIn> {
  const { container = null, path = '' } = parseOwnerCgroup(cgroupText) ?? {};
  if (container === null) return path === '' ? {} : { unit: systemUnitOf(path) };
  const listed = container.id === '' ? [] : await listContainers();
  const name = listed.find(({ id }) => id === container.id)?.name ?? container.name;
  return { container: lastingName(name) || container.id.slice(0, SHORT_ID) };
}

/** One user runs all of Debian's clusters of PostgreSQL, so their sockets look alike. Their units name the files that have their ports. */
const mayHave =
  (root: string, port: number) =>
  ({ runsIn: { unit = '' } }: { readonly runsIn: RunsIn }): boolean => {
    const [, version, name] = /^postgresql@(\d[\d.]*)-(\w[\w.-]*)\.service$/.exec(unit) ?? [];
    const settings = name === undefined ? '' : readText(`${root}/etc/postgresql/${version}/${name}/postgresql.conf`);
    return Number([...settings.matchAll(/^[ \t]*port[ \t=']+(\d+)/gm)].at(-1)?.[1] ?? port) === port;
  };

/**
 * Adds `runsIn` to each server. It stays empty if the processes of several units or containers could have the port.
 * @param find returns the servers that some of the processes run.
 */
export async function withRunsIn<Server extends Found>(
  root: string,
  processes: readonly ServiceProcess[],
  find: (processes: readonly ServiceProcess[]) => readonly Server[],
  listContainers: ListContainers,
): Promise<(Server & { readonly runsIn: RunsIn })[]> {
  const servers = find(processes);
  if (servers.length === 0) return [];
  const groups = new Map<string, { readonly text: string; readonly members: ServiceProcess[] }>();
  for (const process of processes) {
    const text = readText(`${root}/proc/${process.pid}/cgroup`);
    // A process that has ended since the scan must not count as another unit.
    if (text !== '')
      cached(groups, parseOwnerCgroup(text)?.path ?? '', () => ({ text, members: [] })).members.push(process);
  }
  const places: { readonly servers: readonly Server[]; readonly runsIn: RunsIn }[] = [];
  for (const { text, members } of groups.values())
    places.push({
      servers: groups.size === 1 ? servers : find(members),
      runsIn: await describe(text, listContainers),
    });
  return servers.map((server) => {
    const possible = places.filter((one) =>
      one.servers.some(({ port, home }) => port === server.port && home === server.home),
    );
    const [place, other] = possible.length > 1 ? possible.filter(mayHave(root, server.port)) : possible;
    return { ...server, runsIn: other === undefined ? (place?.runsIn ?? {}) : {} };
  });
}
