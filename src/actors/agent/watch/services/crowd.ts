// Tells from the host's sockets when a server may be full, so that the probe which proves it can be rare.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { countClients, parseListeners } from '../../../../core/host/services/listeners.ts';
import { readText } from '../host/files.ts';
import { readTcpTable } from '../host/tcp-table.ts';
import type { Found } from './reader.ts';

export class Crowd {
  #clients = 0;
  /** The most clients with which the server has been probed. */
  #most = 0;
  /** Changes at a restart, which may lower the limit. */
  #listener: number | undefined;
  #dueAt: Millis = Number.NEGATIVE_INFINITY;

  /** Call it at each reading. @param wasWell false if the last probe has found a trouble. */
  async needsProbe(root: string, { port, address }: Found, wasWell: boolean, now: Millis): Promise<boolean> {
    const { text } = await readTcpTable(root, limits.agent.tcpTableBytesMax);
    const clients = countClients(text, readText(`${root}/proc/net/unix`), port, address);
    const listener = parseListeners(text).find((one) => one.port === port)?.inode;
    // A burst is the worst moment to take connections, so only what has lasted for two readings counts.
    const lasting = Math.min(clients, this.#clients);
    if (!wasWell || listener !== this.#listener) this.#most = 0;
    this.#clients = clients;
    this.#listener = listener;
    if (wasWell && lasting <= this.#most && now < this.#dueAt) return false;
    this.#most = Math.max(this.#most, lasting);
    this.#dueAt = now + limits.services.probe.costlyEveryMs;
    return true;
  }
}
