// The connection to the dashboard: it chooses the transport, and connects again when that breaks.
//
//                 ┌──── it never answers ────▶ pull ── it fails ──▶ short wait ──▶ start
//                 │                              │
//   start ──▶ WebSocket ◀── a WebSocket answers ─┘
//               │   ▲ └──── it breaks, or is silent ──▶ short wait
//   one answers ▼   │ it breaks, or is silent for 3 s
//            WebTransport
//
// A better transport is tried beside the one in use, and replaces it only when it has answered a ping. Regular pings detect dead connections,
// for example after a laptop was asleep. Their answers have the time of the dashboard's clock.
import { ApiError, isRefusal } from './api-error.ts';
import type { Message, OpenTransport, Transport, TransportKind } from './transport.ts';

export interface Status {
  /** `idle`: nothing is subscribed. An interruption counts as `lost` only after a second. */
  readonly state: 'idle' | 'connecting' | 'live' | 'lost';
  readonly transport: TransportKind;
  /** While `live`, the reason why no broker feeds the dashboard. Otherwise why the last attempt to connect has failed, if that is known. */
  readonly problem: ApiError | null;
  /** The reason why a better transport is not in use; '' if there is none, or it was not tried yet. */
  readonly fallbackReason: string;
  readonly reconnects: number;
}

export interface LinkPorts {
  readonly transports: Readonly<Record<TransportKind, OpenTransport | undefined>>;
  /** Only this transport is used. */
  readonly forced: TransportKind | undefined;
  /** A new connection: subscribe again. */
  opened(): void;
  message(message: Message): void;
  data(bytes: Uint8Array, isDatagram: boolean): void;
  changed(status: Partial<Status>): void;
  /** An attempt to connect has failed. The link keeps trying until it is closed. */
  failed(reason: ApiError): void;
  /** @param offsetMs how far the dashboard's clock is ahead. */
  pong(message: Message, offsetMs: number): void;
}

export interface Link {
  /** Drops the message if there is no connection. */
  send(message: Message): void;
  close(): void;
}

interface Connection {
  readonly kind: TransportKind;
  readonly transport: Transport;
  openedAt: number | null;
  hasAnswered: boolean;
}

const RETRY_MS = [50, 100, 200, 400, 800, 1500];
const REFUSED_RETRY_MS = 5_000;
/** The time that a connection may take to open, the interval between pings, and the time after a ping in which some message must arrive. */
const TIMES = {
  pull: { openMs: 10_000, pingMs: 15_000, silenceMs: 15_000 },
  websocket: { openMs: 5_000, pingMs: 4_000, silenceMs: 4_000 },
  webtransport: { openMs: 3_000, pingMs: 1_000, silenceMs: 2_000 },
} as const;
const BETTER = { pull: 'websocket', websocket: 'webtransport', webtransport: null } as const;
/** The delay before a better transport is tried, by the number of its failures. Only the WebSocket is tried for ever. */
const UPGRADE_AFTER_MS = [1_000, 30_000, 300_000];
const BLOCKED = {
  websocket: 'WebSockets do not get through: a proxy must pass on the headers Upgrade and Connection',
  webtransport: 'QUIC does not get through: a firewall or proxy may block UDP',
} as const;
const UNNOTICED_MS = 1_000;
/** After a session of this length, QUIC works in this network. If it then ends, the count of failures starts again. */
const LASTING_MS = 60_000;

/** Most WebSockets fail without a reason. A proxy is to blame only if that happens again while a pull works: the dashboard may just have started. */
const whySocketFails = (reason: ApiError | undefined, earlierFailures: number): ApiError | undefined =>
  reason ?? (earlierFailures > 0 ? new ApiError('UNREACHABLE', BLOCKED.websocket) : undefined);

function whyNotForced({ forced, transports }: LinkPorts): string {
  if (forced === undefined || transports[forced] !== undefined) return '';
  if (forced !== 'webtransport') return `there is no transport ${JSON.stringify(forced)}; use websocket or pull`;
  return "WebTransport works only in the dashboard's own pages, over HTTPS or from localhost; Node.js does not have it";
}

export function openLink(ports: LinkPorts): Link {
  const { transports, forced, changed } = ports;
  const first = forced !== undefined && transports[forced] !== undefined ? forced : 'websocket';
  type Timer = 'retry' | 'silence' | 'ping' | 'lost' | 'upgrade';
  const timers = new Map<Timer, ReturnType<typeof setTimeout>>();
  const failures = { websocket: 0, webtransport: 0 };
  let current: Connection | null = null;
  let candidate: Connection | null = null;
  /** Failed connections in a row. */
  let attempt = 0;
  let reconnects = 0;
  /** Null if there is no ping without a response. */
  let pingSentAt: number | null = null;
  let socketReason: ApiError | undefined;
  let isClosed = false;

  function cancel(...names: Timer[]): void {
    for (const name of names) {
      clearTimeout(timers.get(name));
      timers.delete(name);
    }
  }

  function after(name: Timer, ms: number, act: () => void): void {
    cancel(name);
    // A listener of the status may have closed the link.
    if (!isClosed) timers.set(name, setTimeout(act, ms));
  }

  function open(kind: TransportKind): Connection {
    const isHeard = () => {
      connection.hasAnswered = true;
      if (connection !== current) return false;
      cancel('silence');
      attempt = 0;
      return true;
    };
    const transport = (transports[kind] as OpenTransport)({
      opened() {
        if (connection === candidate) transport.send({ op: 'ping' });
        // With a forced transport, a pull only finds out why that one has failed.
        else if (forced !== undefined && kind !== first) lost(whySocketFails(socketReason, failures.websocket++));
        else ready(connection);
      },
      message(message) {
        if (!isHeard()) return ready(connection);
        if (message.op !== 'pong') return ports.message(message);
        if (pingSentAt !== null) ports.pong(message, Number(message['atMs']) - (pingSentAt + Date.now()) / 2);
        pingSentAt = null;
      },
      data: (bytes, isDatagram) => isHeard() && ports.data(bytes, isDatagram),
      closed: (reason) => (connection === candidate ? giveUpCandidate(reason) : lost(reason)),
    });
    const connection: Connection = { kind, transport, openedAt: null, hasAnswered: false };
    return connection;
  }

  function connect(kind: TransportKind): void {
    if (isClosed) return;
    current = open(kind);
    // A browser itself may wait minutes for a server that does not answer.
    after('silence', TIMES[kind].openMs, lost);
  }

  function ready(connection: Connection): void {
    const { kind } = connection;
    if (connection !== current) current?.transport.close();
    current = connection;
    candidate = null;
    connection.openedAt = Date.now();
    pingSentAt = null;
    cancel('silence', 'lost', 'upgrade');
    // The WebSocket may have failed only because the dashboard was still starting.
    failures.websocket = 0;
    ping(connection);
    upgradeLater();
    ports.opened();
    const hasFallenBack = kind === 'pull' || (kind === 'websocket' && failures.webtransport > 0);
    const reason = hasFallenBack ? {} : { fallbackReason: whyNotForced(ports) };
    if (!isClosed) changed({ state: 'live', transport: kind, problem: null, ...reason });
  }

  function ping(connection: Connection): void {
    const { pingMs, silenceMs } = TIMES[connection.kind];
    if (pingSentAt === null) {
      pingSentAt = Date.now();
      connection.transport.send({ op: 'ping' });
    }
    // The `close` event may take minutes if the server is gone.
    if (!timers.has('silence')) after('silence', silenceMs, lost);
    after('ping', pingMs, () => ping(connection));
  }

  function upgradeLater(): void {
    const kind = current === null || forced !== undefined ? null : BETTER[current.kind];
    if (kind === null || transports[kind] === undefined) return;
    const delay = UPGRADE_AFTER_MS[failures[kind]] ?? (kind === 'websocket' ? UPGRADE_AFTER_MS.at(-1) : undefined);
    if (delay === undefined) return;
    after('upgrade', delay, () => {
      candidate = open(kind);
      after('upgrade', 2 * TIMES[kind].openMs, giveUpCandidate);
    });
  }

  function giveUpCandidate(reason?: ApiError): void {
    if (candidate === null || candidate.kind === 'pull') return;
    const { kind } = candidate;
    dropCandidate();
    failures[kind]++;
    upgradeLater();
    changed({ fallbackReason: reason?.message ?? BLOCKED[kind] });
  }

  function dropCandidate(): void {
    cancel('upgrade');
    candidate?.transport.close();
    candidate = null;
  }

  function lost(reason?: ApiError): void {
    if (current === null) return;
    const { kind, transport, openedAt, hasAnswered } = current;
    transport.close();
    current = null;
    dropCandidate();
    cancel('silence', 'ping');
    if (hasAnswered) changed({ reconnects: ++reconnects });
    if (!timers.has('lost')) after('lost', UNNOTICED_MS, () => changed({ state: 'lost' }));
    if (kind === 'webtransport' && forced === undefined) {
      failures.webtransport = Date.now() - (openedAt ?? 0) > LASTING_MS ? 1 : failures.webtransport + 1;
      changed({ fallbackReason: BLOCKED.webtransport });
      return connect('websocket');
    }
    if (kind === 'websocket') socketReason = reason;
    if (kind === 'websocket' && !hasAnswered) return connect('pull');
    const delay = reason !== undefined && isRefusal(reason) ? REFUSED_RETRY_MS : (RETRY_MS[attempt++] ?? 1500);
    after('retry', delay * (0.5 + Math.random() / 2), () => connect(first));
    changed({ problem: reason ?? null, ...(kind === 'pull' && { fallbackReason: '' }) });
    if (reason !== undefined) ports.failed(reason);
  }

  connect(first);
  return {
    send(message) {
      if (current !== null && current.openedAt !== null) current.transport.send(message);
    },
    close() {
      isClosed = true;
      cancel(...timers.keys());
      dropCandidate();
      current?.transport.close();
      current = null;
    },
  };
}
