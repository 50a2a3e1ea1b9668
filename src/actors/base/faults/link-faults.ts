// Injects faults into connections, for scenarios. The same code runs in simulated and in real processes.
//
//   this end ──▶ lane ──▶ the other end        a lane delays messages, in order, or holds them while the link is cut
//   this end ◀── lane ◀── the other end
//
// Invariants
//   1. A connection behaves like TCP: a lost packet is sent again later, and everything behind it waits. So messages are late, never missing
//      or out of order, until the connection breaks. Only messages of Raft can arrive twice, because Raft alone promises to tolerate that.
//   2. A connection over a cut link breaks after KEEPALIVE_MS, as the keepalive of gRPC breaks a silent one (that takes 5 to 7 s).
//   3. Each connection is disturbed only at the end that dialled it, so no fault counts twice.
//   4. Without faults a message passes in the same turn.
//   5. When a fault is lifted, the messages that it delayed are sent again at once.
import { unavailable, type VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';

export interface LinkFault {
  /** All packets are lost without an error, as with a firewall that drops them. */
  readonly cut: boolean;
  /** New connections are refused. */
  readonly refuse: boolean;
  /** The chance that a packet is lost. 1 is the same as `cut`. */
  readonly loss: number;
  /** The chance that a message of Raft arrives twice. */
  readonly duplicate: number;
  /** The chance that a packet is overtaken, so that the receiver waits for it. */
  readonly reorder: number;
  readonly delayMs: Millis;
  /** The maximum of an additional random delay. */
  readonly jitterMs: Millis;
  /** Bytes per second; 0 is unlimited. */
  readonly bandwidth: number;
}

/** A fault that is in effect. */
export interface ActiveFault {
  /** The number of operations that it has affected so far. */
  readonly touched: number;
  lift(): void;
}

/** The messages in one direction of one connection. */
export interface Lane {
  carry(arrive: () => void, message?: unknown): void;
}

export interface Connection {
  readonly outbound: Lane;
  readonly inbound: Lane;
  closed(): void;
}

export interface LinkFaults {
  /** Disturbs messages in one direction. `from` and `to` are addresses or names of clients; `*` is everybody. */
  inject(from: string, to: string, fault: Partial<LinkFault>): ActiveFault;
  /** Breaks the open connections between the two. Returns how many there were. */
  reset(one: string, other: string): number;
  /**
   * Wraps a new connection at the end that dials.
   * @param broken called once if the connection breaks, unless it was closed before.
   * @param enter runs the callbacks at this end. It delays them while the process is paused, and drops them if it is dead.
   */
  connect(
    from: string,
    to: string,
    broken: (error: VedetteError) => void,
    enter?: (run: () => void) => void,
  ): Connection;
}

const KEEPALIVE_MS = 3_500;
/** Linux sends a lost packet again after this time, then after twice as long. */
const RETRANSMIT_MS = 200;
const RETRANSMIT_MAX_MS = 3_200;
const RETRANSMITS_MAX = 15;
const HEADER_BYTES = 100;

const NO_FAULT: LinkFault = {
  cut: false,
  refuse: false,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  delayMs: 0,
  jitterMs: 0,
  bandwidth: 0,
};

interface Active extends LinkFault {
  readonly from: string;
  readonly to: string;
  touched: number;
  /** The time at which a link with limited bandwidth has transmitted everything sent so far. */
  transmittedAt: Millis;
}

interface OpenConnection {
  readonly ends: readonly [string, string];
  readonly lanes: readonly QueuedLane[];
  readonly broken: (error: VedetteError) => void;
  cutSince: Millis | null;
}

interface DelayedMessage {
  readonly arrive: () => void;
  readonly message: unknown;
}

interface QueuedLane extends Lane {
  readonly from: string;
  readonly to: string;
  /** Sends the waiting messages again, with the faults that are left. */
  release(): void;
}

const isMatch = (pattern: string, name: string): boolean => pattern === '*' || pattern === name;

const isRaftMessage = (message: unknown): boolean =>
  typeof message === 'object' && message !== null && 'kind' in message && message.kind === 'raft';

/** Estimates the size of a message when it is encoded. */
function bytesOf(value: unknown): number {
  if (ArrayBuffer.isView(value)) return value.byteLength;
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return typeof value === 'number' ? 8 : 0;
  return Object.values(value).reduce<number>((sum, part) => sum + bytesOf(part), 0);
}

export function createLinkFaults(clock: Clock, random: Random): LinkFaults {
  const active = new Set<Active>();
  const connections = new Set<OpenConnection>();

  const faultsOn = (from: string, to: string): Active[] =>
    active.size === 0 ? [] : [...active].filter((fault) => isMatch(fault.from, from) && isMatch(fault.to, to));

  function happens(fault: Active, chance: number): boolean {
    if (chance === 0 || random.next() >= chance) return false;
    fault.touched++;
    return true;
  }

  function delayOf(fault: Active, message: unknown): Millis {
    const { delayMs, jitterMs, bandwidth } = fault;
    const now = clock.monotonic();
    let delay = delayMs + jitterMs * random.next();
    if (bandwidth > 0) {
      fault.transmittedAt = Math.max(now, fault.transmittedAt) + ((HEADER_BYTES + bytesOf(message)) / bandwidth) * 1000;
      delay += fault.transmittedAt - now;
    }
    if (delay > 0) fault.touched++;
    for (let lost = 0; lost < RETRANSMITS_MAX && happens(fault, fault.loss); lost++)
      delay += Math.min(RETRANSMIT_MS * 2 ** lost, RETRANSMIT_MAX_MS);
    if (happens(fault, fault.reorder)) delay += Math.max(1, jitterMs);
    return delay;
  }

  function openLane(from: string, to: string): QueuedLane {
    let lastArrival: Millis = 0;
    let inFlight: DelayedMessage[] = [];
    /** Messages that wait until the link is no longer cut. */
    let blocked: DelayedMessage[] = [];

    function send(delayed: DelayedMessage, mayArriveNow: boolean): void {
      const faults = faultsOn(from, to);
      const cuts = faults.filter((fault) => fault.cut);
      if (cuts.length > 0) {
        for (const cut of cuts) cut.touched++;
        blocked.push(delayed);
        return;
      }
      const delay = faults.reduce((sum, fault) => sum + delayOf(fault, delayed.message), 0);
      if (mayArriveNow && delay === 0 && inFlight.length === 0) {
        delayed.arrive();
        return;
      }
      const now = clock.monotonic();
      lastArrival = Math.max(lastArrival, now + delay);
      // `release` empties and replaces the queue, so that this timer then delivers nothing.
      const queue = inFlight;
      queue.push(delayed);
      clock.after(lastArrival - now, () => queue.shift()?.arrive());
    }

    return {
      from,
      to,
      carry(arrive, message) {
        const isRepeated =
          isRaftMessage(message) && faultsOn(from, to).some((fault) => happens(fault, fault.duplicate));
        send({ arrive, message }, true);
        if (isRepeated) send({ arrive, message }, false);
      },
      release() {
        const waiting = [...inFlight.splice(0), ...blocked];
        [inFlight, blocked, lastArrival] = [[], [], 0];
        for (const delayed of waiting) send(delayed, false);
      },
    };
  }

  const isCut = ({ lanes }: OpenConnection): boolean =>
    lanes.some(({ from, to }) => faultsOn(from, to).some((fault) => fault.cut));

  /** Starts or stops the wait for the keepalive. */
  function updateKeepalive(connection: OpenConnection): void {
    if (!isCut(connection)) {
      connection.cutSince = null;
      return;
    }
    if (connection.cutSince !== null) return;
    const since = clock.monotonic();
    connection.cutSince = since;
    clock.after(KEEPALIVE_MS, () => {
      if (connection.cutSince === since) breakOff(connection, 'the keepalive got no answer');
    });
  }

  function breakOff(connection: OpenConnection, why: string): void {
    if (connections.delete(connection)) connection.broken(unavailable(`the connection broke: ${why}`));
  }

  return {
    inject(from, to, fault) {
      const cut = fault.cut === true || fault.loss === 1;
      const injected: Active = { ...NO_FAULT, ...fault, cut, from, to, touched: 0, transmittedAt: 0 };
      active.add(injected);
      for (const connection of connections) updateKeepalive(connection);
      return {
        get touched() {
          return injected.touched;
        },
        lift() {
          if (!active.delete(injected)) return;
          for (const connection of connections) {
            updateKeepalive(connection);
            for (const lane of connection.lanes) if (isMatch(from, lane.from) && isMatch(to, lane.to)) lane.release();
          }
        },
      };
    },
    reset(one, other) {
      const found = [...connections].filter(
        ({ ends: [a, b] }) => (isMatch(one, a) && isMatch(other, b)) || (isMatch(one, b) && isMatch(other, a)),
      );
      for (const connection of found) breakOff(connection, 'it was reset');
      return found.length;
    },
    connect(from, to, broken, enter = (run) => run()) {
      const [outbound, inbound] = [openLane(from, to), openLane(to, from)];
      const connection: OpenConnection = {
        ends: [from, to],
        lanes: [outbound, inbound],
        broken: (error) => enter(() => broken(error)),
        cutSince: null,
      };
      connections.add(connection);
      updateKeepalive(connection);
      const refusing = [...faultsOn(from, to), ...faultsOn(to, from)].find(({ refuse }) => refuse);
      if (refusing !== undefined) {
        refusing.touched++;
        clock.defer(() => breakOff(connection, 'it was refused'));
      }
      return {
        outbound,
        inbound: { carry: (arrive, message) => inbound.carry(() => enter(arrive), message) },
        closed: () => void connections.delete(connection),
      };
    },
  };
}

/** A fault of several links. */
export interface LinksFault {
  /** Names of callers, and addresses of brokers. `*` stands for all. */
  readonly links: readonly (readonly [from: string, to: string])[];
  readonly fault: Partial<LinkFault>;
  /** Breaks the open connections first. */
  readonly reset: boolean;
}

export function injectOnLinks(faults: LinkFaults, { links, fault, reset }: LinksFault): ActiveFault {
  const broken = reset ? links.reduce((sum, [from, to]) => sum + faults.reset(from, to), 0) : 0;
  const injected = links.map(([from, to]) => faults.inject(from, to, fault));
  return {
    get touched() {
      return injected.reduce((sum, { touched }) => sum + touched, broken);
    },
    lift: () => injected.forEach((each) => each.lift()),
  };
}
