// Tickets for WebTransport sessions. Each is given out over HTTP, where access is checked, and opens one session within `ticketMs`.
import { randomBytes } from 'node:crypto';
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import type { Headers } from '../../../core/base/net/http3/qpack.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import type { Clock } from '../../../streams/time/clock.ts';

export interface Tickets<T> {
  /** @param holder data about the caller, which `redeem` returns. */
  issue(holder: T): string;
  /** @throws VedetteError PERMISSION_DENIED if it was never issued, is too old, or was used. */
  redeem(ticket: string): T;
}

const { ticketMs, ticketsMax } = limits.webTransport;

export function createTickets<T>(clock: Clock): Tickets<T> {
  /** Oldest first. */
  const issued = new BoundedMap<string, { readonly holder: T; readonly at: number }>(ticketsMax);
  return {
    issue(holder) {
      for (const [ticket, { at }] of issued) {
        if (clock.monotonic() - at <= ticketMs) break;
        issued.delete(ticket);
      }
      const ticket = randomBytes(16).toString('base64url');
      issued.set(ticket, { holder, at: clock.monotonic() });
      return ticket;
    },
    redeem(ticket) {
      const found = issued.get(ticket);
      issued.delete(ticket);
      if (found === undefined || clock.monotonic() - found.at > ticketMs)
        throw new VedetteError('PERMISSION_DENIED', 'the ticket is not valid any more', { field: 'ticket' });
      return found.holder;
    },
  };
}

/** The ticket in a request for a session. @throws VedetteError NOT_FOUND if the request is for another path. */
export function ticketIn(headers: Headers, path: string): string {
  const target = headers.get(':path') ?? '';
  const url = parseUrl(target, 'https://host');
  if (url?.pathname !== path) throw new VedetteError('NOT_FOUND', `sessions are at ${path}`);
  return url.searchParams.get('ticket') ?? '';
}
