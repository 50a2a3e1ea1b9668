// Keeps the open sessions of a shard's hosts (host-session.ts), and brings each event to the session of its host.
//
//   events ─▶ routeBy(host) ─▶ the inbox of each session
import type { HostId } from '../../../../core/base/ids.ts';
import type { HostState } from '../../../../core/data/model/frame.ts';
import { Channel, routeBy } from '../../../../streams/channel.ts';
import {
  type HostEvent,
  type HostSession,
  type HostSessionPorts,
  lostTimeOf,
  openHostSession,
} from './host-session.ts';

export interface SessionRouter {
  readonly all: ReadonlyMap<HostId, HostSession>;
  /** Returns the session of the host, and opens it if there is none. */
  open(host: HostId): HostSession;
  /** The event is dropped unless the session of its host is open. */
  send(event: HostEvent): void;
  /** Opens the session, and sends it an event of this type. */
  tell(host: HostId, type: 'remove' | 'rows' | 'forget'): void;
  /** The state of the host's session, or else that of its record. */
  stateOf(host: HostId): HostState | undefined;
  /** A target has no session. One that has a session is becoming a host, and only its record is behind. */
  isTarget(host: HostId): boolean;
  close(host: HostId): void;
}

/** True for a host that Prometheus has removed, or that a user has deleted. */
export const isAway = (state: HostState | undefined): boolean => state === 'removed' || state === 'retired';

export function createSessionRouter(ports: HostSessionPorts): SessionRouter {
  const { hosts, clock } = ports;
  const all = new Map<HostId, HostSession>();
  const events = new Channel<HostEvent>();
  const byHost = routeBy(events, ({ host }) => host);

  function open(host: HostId): HostSession {
    const existing = all.get(host);
    if (existing !== undefined) return existing;
    const session = openHostSession(host, byHost, ports);
    all.set(host, session);
    return session;
  }

  return {
    all,
    open,
    send: (event) => events.next(event),
    tell(host, type) {
      open(host);
      events.next({ type, host, lost: lostTimeOf(ports, host), at: clock.monotonic() });
    },
    stateOf: (host) => all.get(host)?.state() ?? hosts.get(host)?.state,
    isTarget: (host) => hosts.get(host)?.kind === 'target' && !all.has(host),
    close(host) {
      all.get(host)?.stop();
      all.delete(host);
    },
  };
}
