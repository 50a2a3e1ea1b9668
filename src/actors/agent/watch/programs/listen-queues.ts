// Finds ports whose program does not accept its connections.
//
// /proc has the length of a queue, but not its limit, and a busy server may have a steady queue, too. So while a queue does not shrink, the
// agent reads which connections are in it, and measures how long the same one stays.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { parseTcpTable } from '../../../../core/data/linux/tcp-table.ts';
import { sortedLabels } from '../../../../core/data/model/names.ts';
import { unlessBusy } from '../../../../streams/time/poll.ts';
import { SLOW_MS } from '../host/less-often.ts';
import { readListenerLines, readTcpTable } from '../host/tcp-table.ts';
import { type Figure, notableSeries } from '../notable-series.ts';
import type { Watcher } from '../watcher.ts';

interface Queue {
  readonly length: number;
  readonly uid: number;
}

interface Suspect {
  /** Fixed, so that its alert stays the same. */
  readonly labels: Figure['labels'];
  /** The time at which each waiting connection was first seen. */
  waiting: ReadonlyMap<string, Millis>;
}

/** Some programs listen only to hold a port. One stray connection to it is no outage. */
export const WAITING_MIN = 2;
export const NOTABLE_SECONDS = 10;
/** Stands for connections that their clients have reset. They stay in the queue, but leave the table. */
const UNLISTED = '';

function readQueues(root: string): Map<number, Queue> {
  const queues = new Map<number, Queue>();
  for (const { port, state, queue, uid } of parseTcpTable(readListenerLines(root)))
    if (state === 'listening' && queue > 0) queues.set(port, { length: queue + (queues.get(port)?.length ?? 0), uid });
  return queues;
}

/** @param programOf gives the labels of the only program of a user, or none. */
export function watchListenQueues(root: string, programOf: (uid: number) => Figure['labels']): Watcher {
  const series = notableSeries('system.network.listen.wait', NOTABLE_SECONDS);
  const suspects = new Map<number, Suspect>();
  let before = new Map<number, Queue>();
  const beginReading = unlessBusy(readWaiting);

  function report(now: Millis): void {
    const figures = Array.from(suspects.values(), ({ labels, waiting }) => ({
      labels,
      value: (now - [...waiting.values()].reduce((oldest, at) => Math.min(oldest, at), now)) / 1000,
    }));
    series.update(now, figures);
  }

  async function readWaiting(now: Millis): Promise<void> {
    const { text, isWhole } = await readTcpTable(root, limits.agent.tcpTableBytesMax);
    const peers = new Map<number, string[]>();
    for (const { port, peer, state, inode } of parseTcpTable(text))
      if (state === 'open' && inode === 0 && suspects.has(port)) cached(peers, port, () => []).push(peer);
    for (const [port, suspect] of suspects) {
      const found = peers.get(port) ?? [];
      if (isWhole && found.length === 0) found.push(UNLISTED);
      // Clients give up one after the other, and their connections leave the table. That is no progress.
      const hasLeft = isWhole && found.length < (before.get(port)?.length ?? 0) / 2;
      const oldest = [...suspect.waiting.values()].reduce((least, at) => Math.min(least, at), now);
      suspect.waiting = new Map(found.map((peer) => [peer, hasLeft ? oldest : (suspect.waiting.get(peer) ?? now)]));
    }
    report(now);
  }

  function look(now: Millis): void {
    const queues = readQueues(root);
    const isHeld = (port: number) =>
      (queues.get(port)?.length ?? 0) >= Math.max(WAITING_MIN, before.get(port)?.length ?? 0);
    for (const port of suspects.keys()) if (!isHeld(port)) suspects.delete(port);
    for (const [port, { uid }] of queues)
      if (isHeld(port) && before.has(port))
        cached(suspects, port, () => ({
          labels: sortedLabels({ port: `${port}`, ...programOf(uid) }),
          waiting: new Map(),
        }));
    before = queues;
    if (suspects.size === 0) return report(now);
    beginReading(now);
  }

  let lookedAt = Number.NEGATIVE_INFINITY;
  return {
    addTo(builder, now) {
      if (now - lookedAt >= (before.size === 0 ? 2 * SLOW_MS : SLOW_MS)) {
        lookedAt = now;
        look(now);
      }
      series.addTo(builder);
    },
  };
}
