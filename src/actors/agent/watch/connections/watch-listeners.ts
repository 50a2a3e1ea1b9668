// Reports the listeners that have gone, and the queues that stand still at Unix sockets and in containers.
import { parse } from 'node:path';
import type { Millis } from '../../../../core/base/ids.ts';
import { isLoopback } from '../../../../core/base/net/loopback.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { CONTAINER_NAME, UNIT_NAME } from '../../../../core/data/model/program.ts';
import { afterSlot, type Listeners, missedListeners, NO_LISTENERS } from '../../../../core/host/waits/gone.ts';
import { isPath, type Listening } from '../../../../core/host/waits/network-tables.ts';
import { IN_CONTAINER, USER_NAME } from '../../../../core/host/waits/series.ts';
import { followWebServers } from '../certificates/web-servers.ts';
import { ANY_BOOT, type CounterFile, restored, savedIn } from '../host/counter-file.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import { NOTABLE_SECONDS, WAITING_MIN } from '../programs/listen-queues.ts';
import { labelsWith } from '../programs/watch-limits.ts';
import { findBackends, type NoteBackend } from './backends.ts';
import type { Network, NetworkWatcher } from './networks.ts';
import type { Labels } from './peer-series.ts';

type PortOwners = ReadonlyMap<string, Labels>;
type Queue = Listening & { readonly since: Millis };

const NAMING_MS = 60_000;

function ownerOf({ container, processes }: Network, port: string, owners: PortOwners): Labels {
  if (container !== '') return { [CONTAINER_NAME]: container, ...IN_CONTAINER };
  if (isPath(port)) {
    // The kernel names no owner of a Unix socket. Most are called after their unit.
    const { name, dir } = parse(port);
    const units = [name, parse(dir).base].map((stem) => `${stem}.service`);
    const unit = units.find((one) => processes.some(({ labels }) => labels[UNIT_NAME] === one));
    return unit === undefined ? {} : { 'systemd.unit.name': unit };
  }
  const owner = owners.get(port) ?? {};
  // Docker holds the published ports of all its containers.
  return USER_NAME in owner || owner[UNIT_NAME] === 'docker.service' ? {} : labelsWith(owner, {});
}

/** A busy server has a queue, too, but it has other connections at each look. */
const standsStill = (before: Listening, { queue, accepted }: Listening): boolean =>
  queue >= before.queue && [...accepted].every((inode) => before.accepted.has(inode));

/** @param file outlasts a reboot, after which a server may not come back. */
export function watchListeners(
  root: string,
  ownersAt: (now: Millis) => Promise<PortOwners>,
  file?: CounterFile,
  noteBackend?: NoteBackend,
): NetworkWatcher {
  const { series, ...savedStates } = Object.fromEntries(file ? savedIn(file, ANY_BOOT) : []);
  const gone = notableSeries('system.network.listen.gone', 1, series);
  const waits = notableSeries('system.network.listen.wait', NOTABLE_SECONDS);
  const serversOf = followWebServers(root);
  const states = new Map<string, Listeners>(
    Object.entries(savedStates).map(([key, one]) => [key, restored(NO_LISTENERS, one)]),
  );
  let queues = new Map<string, Queue>();
  let startedAt: Millis | undefined;
  let saved = '';

  function endSlot(network: Network, owners: PortOwners, now: Millis): void {
    const { key, listening, refusals } = network;
    const present = new Map(
      Array.from(listening, ([port, { isPublic, clients }]) => [
        port,
        {
          port,
          isPublic,
          isUsed: clients.size > 0,
          isUsedFromOutside: ![...clients].every(isLoopback),
          owner: ownerOf(network, port, owners),
        },
      ]),
    );
    const isWanted = (path: string) => serversOf(network, now).some(({ text }) => text.includes(path));
    states.set(key, afterSlot(states.get(key) ?? NO_LISTENERS, present, refusals, isWanted));
  }

  /** programs/listen-queues.ts has the ports of the host. */
  function* queuesIn(networks: readonly Network[], now: Millis): Iterable<Figure> {
    const earlier = queues;
    queues = new Map();
    for (const network of networks)
      for (const [port, one] of network.listening) {
        if (one.queue < WAITING_MIN || (network.container === '' && !isPath(port))) continue;
        const before = earlier.get(`${network.key} ${port}`);
        const readAt = network.container === '' ? now : network.readAt;
        const since = before !== undefined && standsStill(before, one) ? before.since : readAt;
        queues.set(`${network.key} ${port}`, { ...one, since });
        const labels = sortedLabels({ ...ownerOf(network, port, new Map()), port });
        yield { labels, value: (readAt - since) / 1000 };
      }
  }

  return {
    async look(networks, now) {
      const owners = await ownersAt(now);
      const read = networks.filter(({ readAt }) => readAt >= 0);
      for (const network of read) endSlot(network, owners, now);
      if (noteBackend)
        findBackends(
          read,
          (one) => serversOf(one, now),
          (one, port) => ownerOf(one, port, owners),
          noteBackend,
        );
      waits.update(now, queuesIn(read, now));
      // A new agent needs some time to name its containers.
      if (now - (startedAt ??= now) > NAMING_MS)
        for (const key of states.keys()) if (!networks.some((one) => one.key === key)) states.delete(key);
      const missed = [...states.values()]
        .flatMap(missedListeners)
        .map(({ port, owner }) => ({ labels: sortedLabels({ ...owner, port }), value: 1 }));
      gone.update(now, missed);
      const outline = Array.from(states.values(), (one) => [
        missed.length,
        // A growing history is saved each time it doubles, which spares the disk.
        Math.floor(Math.log2(one.history.length)),
        one.known.map(({ port }) => port),
        one.gone.map(({ failedAt }) => failedAt.length),
      ]).join();
      if (outline !== saved)
        file?.save(ANY_BOOT, JSON.stringify({ ...Object.fromEntries(states), series: gone.saved() }));
      saved = outline;
    },
    addTo: (builder) => [gone, waits].forEach((series) => series.addTo(builder)),
  };
}
