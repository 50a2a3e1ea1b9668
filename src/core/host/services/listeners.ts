// Reads the listening sockets from /proc/net, and joins them with programs.

export interface Listener {
  /** The address at which this host reaches it: loopback, if it listens on all addresses. */
  readonly host: string;
  readonly port: number;
  readonly uid: number;
  readonly inode: number;
  /** The connections that it has not accepted yet. */
  readonly waiting: number;
}

export interface ServiceProcess {
  readonly pid: number;
  readonly parent: number;
  /** Its systemd unit, or ''. */
  readonly unit: string;
  readonly uid: number;
  /** Its arguments, joined by spaces. Many servers replace them with a title. */
  readonly title: string;
  /** The inodes of its sockets; null if the agent may not see them, as with the processes of other users. */
  readonly sockets: ReadonlySet<number> | null;
}

const TCP_LINE = /^ *\d+: ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) \S+ 0A \w+:(\w+) \S+ \S+ +(\d+) +\d+ (\d+)/gm;

/** The kernel prints each four bytes as a little-endian number. */
export function hostOf(hex: string): string {
  const bytes = (hex.match(/.{8}/g) ?? []).flatMap((word) => (word.match(/../g) ?? []).reverse()).join('');
  if (/^0+$/.test(bytes)) return bytes.length === 8 ? '127.0.0.1' : '[::1]';
  const v4 = /^(?:0{20}FFFF)?(.{8})$/.exec(bytes)?.[1];
  if (v4 !== undefined) return (v4.match(/../g) ?? []).map((byte) => Number.parseInt(byte, 16)).join('.');
  return /^0+1$/.test(bytes) ? '[::1]' : `[${(bytes.match(/.{4}/g) ?? []).join(':').toLowerCase()}]`;
}

export const isLoopbackHost = (host: string): boolean => /^(?:127(?:\.\d+){3}|\[::1\]|localhost)$/.test(host);

/** Returns those on loopback first. @param text the lines of /proc/net/tcp and tcp6. */
export function parseListeners(text: string): Listener[] {
  return Array.from(text.matchAll(TCP_LINE), ([, hex = '', port = '', waiting = '', uid, inode]) => ({
    host: hostOf(hex),
    port: Number.parseInt(port, 16),
    uid: Number(uid),
    inode: Number(inode),
    waiting: Number.parseInt(waiting, 16),
  })).sort((a, b) => Number(isLoopbackHost(b.host)) - Number(isLoopbackHost(a.host)));
}

/** Returns the paths of the listening sockets. @param text /proc/net/unix. */
export const parseSocketPaths = (text: string): string[] =>
  Array.from(text.matchAll(/^\S+ \S+ \S+ 00010000 0001 01 +\d+ (\/.*)$/gm), ([, path = '']) => path);

/** Returns a path for each connection that has not been accepted yet. Those have no inode. @param text /proc/net/unix. */
export const parseWaitingPaths = (text: string): string[] =>
  Array.from(text.matchAll(/^\S+ \S+ \S+ 00000000 0001 02 +0 (\/.*)$/gm), ([, path = '']) => path);

/** Counts the connections that a server holds at its port, at its socket, and at sockets that are named after its port. */
export function countClients(tcpTable: string, unixTable: string, port: number, socket: string): number {
  const hex = port.toString(16).toUpperCase().padStart(4, '0');
  const byTcp = tcpTable.match(new RegExp(`^ *\\d+: \\w+:${hex} \\S+ 0[18] `, 'gm')) ?? [];
  const paths = Array.from(unixTable.matchAll(/ 0001 03 +\d+ (\/.*)$/gm), ([, path = '']) => path);
  const named = new RegExp(`[.-]${port}(?:\\.sock)?$`);
  return byTcp.length + paths.filter((path) => path === socket || named.test(path)).length;
}

/** Returns the listeners that may belong to a process. If its sockets are hidden, those are all of its user. */
export const listenersOf = ({ uid, sockets }: ServiceProcess, listeners: readonly Listener[]): Listener[] =>
  listeners.filter((listener) => sockets?.has(listener.inode) ?? listener.uid === uid);

export const addressOf = ({ host, port }: Listener): string => `${host}:${port}`;
