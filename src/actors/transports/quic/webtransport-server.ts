// Live data over QUIC: WebTransport sessions with the same messages as a WebSocket.
//
// Browsers send neither cookies nor tokens with WebTransport. So a client first gets a ticket over HTTP, where access is checked, and opens the
// session with it.
import { type Observable, Subject } from 'rxjs';
import { describeError, systemCode, VedetteError } from '../../../core/base/errors.ts';
import type { Headers } from '../../../core/base/net/http3/qpack.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import type { HttpRequest } from '../../base/api/http-route.ts';
import { type Caller, checkRole, localCaller } from '../../base/api/caller.ts';
import { POLICY_VIOLATION } from '../../dashboard/live/browser-messages.ts';
import { type Gate, isOriginOf, openGate } from '../access.ts';
import type { BrowserConnection } from '../../dashboard/live/browser-connection.ts';
import { type Certificate, createCertificate } from './certificate.ts';
import { createMessageConnection, type MessageConnection } from './message-connection.ts';
import type { QuicConnection } from './quic-connection.ts';
import { type QuicServer, startQuicServer } from './quic-server.ts';
import { loadQuiche } from './quiche.ts';
import { createTickets, ticketIn } from './tickets.ts';
import { serveSession } from './webtransport-session.ts';
import type { Json } from '../../base/api/table/json.ts';

/** The data that a client needs to open a session, or the reason why there are no sessions. */
export type WebTransportOffer = Json<'WebTransportOffer'>;

export interface WebTransportServer {
  readonly connections: Observable<BrowserConnection>;
  /** @param headers the headers of the request for the offer. @param caller the sender of that request, whose rights the session gets. */
  offer(headers: HttpRequest['headers'], caller?: Caller): Promise<WebTransportOffer>;
  stop(): void;
}

export interface WebTransportOptions {
  readonly host: string;
  /** The UDP port. 0: any free one. Null: none, so all clients use the WebSocket. */
  readonly port: number | null;
  readonly path: string;
  /** The gate of the HTTP server. */
  readonly gate?: Gate;
  readonly clock: Clock;
  /** Logs the reason if WebTransport cannot start. */
  readonly warn: (message: string) => void;
}

const { keepAliveMs, renewCertificateMs, checkCertificateMs } = limits.webTransport;

interface Ticket {
  /** The Host header of the request for the ticket. */
  readonly host: string;
  readonly caller: Caller;
}

/** @returns the caller who got the ticket. @throws VedetteError if the ticket or the origin is wrong. */
function redeemTicket(tickets: ReturnType<typeof createTickets<Ticket>>, headers: Headers, path: string): Caller {
  const { host: requested, caller } = tickets.redeem(ticketIn(headers, path));
  const origin = headers.get('origin');
  if (origin !== undefined && !isOriginOf(origin, requested))
    throw new VedetteError('PERMISSION_DENIED', `Origin ${JSON.stringify(origin)} does not match ${requested}`);
  return caller;
}

/** Starts with the first offer, because the libraries take several MB. If that fails, clients use the WebSocket. */
export function startWebTransport(options: WebTransportOptions): WebTransportServer {
  const { host, port, path, gate = openGate, clock, warn } = options;
  const connections = new Subject<BrowserConnection>();
  const tickets = createTickets<Ticket>(clock);
  const openConnections = new Set<QuicConnection>();
  let certificate: Certificate;
  let madeAt = clock.now();
  let problem = '';
  let started: Promise<QuicServer | null> | null = null;

  async function start(): Promise<QuicServer | null> {
    if (port === null) {
      problem = 'the dashboard was started with --quic off';
      return null;
    }
    try {
      const quiche = loadQuiche();
      certificate = await createCertificate();
      return await startQuicServer({ quiche, host, port, certificate, accept });
    } catch (error) {
      const isTaken = systemCode(error) === 'EADDRINUSE';
      problem = isTaken ? `UDP port ${port} is in use; choose another with --quic` : describeError(error);
      warn(`live data goes over WebSocket only, not over QUIC: ${problem}`);
      return null;
    }
  }

  async function renew(): Promise<void> {
    const server = await started;
    if (server === null) return;
    certificate = await createCertificate();
    server.useCertificate(certificate);
  }

  function accept(quic: QuicConnection): void {
    let connection: MessageConnection | null = null;
    let caller = localCaller;
    let stopWatching = () => {};
    openConnections.add(quic);
    serveSession(quic, {
      check(headers) {
        caller = redeemTicket(tickets, headers, path);
      },
      opened(stream) {
        connection = createMessageConnection({
          stream,
          remoteAddress: quic.remoteAddress,
          callerName: caller.name,
          waitingBytes: () => quic.waitingBytes,
          checkAccess: (access) => checkRole(caller, access),
        });
        stopWatching = gate.whenRevoked(caller, ({ message }) => connection?.close(POLICY_VIOLATION, message));
        connections.next(connection);
      },
      message: (frame) => connection?.receive(frame),
      sent: () => connection?.sent(),
      closed() {
        openConnections.delete(quic);
        stopWatching();
        connection?.ended();
      },
    });
  }

  const keepingAlive = repeat(clock, keepAliveMs, () => {
    for (const quic of openConnections) quic.keepAlive();
  });
  const renewing = repeat(clock, checkCertificateMs, () => {
    if (clock.now() >= madeAt && clock.now() - madeAt < renewCertificateMs) return;
    madeAt = clock.now();
    renew().catch((error: unknown) => warn(`the certificate for QUIC cannot be renewed: ${describeError(error)}`));
  });

  return {
    connections,
    async offer(headers, caller = localCaller) {
      const server = await (started ??= start());
      if (server === null) return { available: false, reason: problem };
      const ticket = tickets.issue({ host: String(headers['host']), caller });
      return {
        available: true,
        port: server.port,
        path: `${path}?ticket=${ticket}`,
        certificateHash: certificate.hash.toString('hex'),
      };
    },
    stop() {
      keepingAlive.cancel();
      renewing.cancel();
      void started?.then((server) => server?.stop());
      started = Promise.resolve(null);
    },
  };
}
