// The WebSocket of one browser, with its subscriptions by id. The response to an invalid message is an error. After too many in a row, the
// connection is closed.
import { hasCode, invalidArgument, notFound, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { WEBSOCKET_ACCESS } from '../../cluster/access/rules.ts';
import type { BrowserConnection } from './browser-connection.ts';
import type { BrokerPool } from '../brokers/broker-pool.ts';
import {
  BINARY_SUBPROTOCOL,
  type BrowserMessage,
  errorMessage,
  idOf,
  type LiveMessage,
  parseBrowserMessage,
  POLICY_VIOLATION,
  pongOf,
  type SubscribeMessage,
} from './browser-messages.ts';
import { type LiveQueries, openLiveSubscription } from './live-queries.ts';
import type { SharedStreams } from './shared-streams.ts';
import { openViewerSubscription, type ViewerSubscription } from './viewer-subscription.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';
import { consume } from '../../../streams/channel.ts';
import { callerError } from '../../../streams/caller-error.ts';

export interface BrowserPorts extends ActorPorts {
  readonly connection: BrowserConnection;
  readonly pool: BrokerPool;
  readonly queries: LiveQueries;
  readonly streams: SharedStreams;
  /** Returns a new number for each subscription of the dashboard. */
  readonly nextNumber: () => number;
  /** Called for each message of a subscription. */
  readonly countPush: () => void;
}

export interface BrowserSession {
  readonly subscriptions: number;
  close(): void;
}

function counted<Parts extends unknown[], Result>(send: (...parts: Parts) => Result, { countPush }: BrowserPorts) {
  return (...parts: Parts): Result => {
    countPush();
    return send(...parts);
  };
}

/** Serves the connection until it closes. */
export function serveBrowser(ports: BrowserPorts): BrowserSession {
  const { connection } = ports;
  const subscriptions = new Map<string, ViewerSubscription>();
  let malformed = 0;

  function subscribe(request: SubscribeMessage | LiveMessage): void {
    if (subscriptions.has(request.id)) {
      const message = `subscription ${JSON.stringify(request.id)} is running; unsubscribe it first`;
      throw new VedetteError('ALREADY_EXISTS', message, { field: 'id' });
    }
    if (subscriptions.size >= limits.dashboard.subscriptionsPerConnectionMax) {
      const most = limits.dashboard.subscriptionsPerConnectionMax;
      throw new VedetteError('RESOURCE_EXHAUSTED', `a connection may have at most ${most} subscriptions`);
    }
    const subscription = openSubscription(request, () => {
      if (subscriptions.get(request.id) === subscription) subscriptions.delete(request.id);
      subscription.close();
    });
    subscriptions.set(request.id, subscription);
  }

  function openSubscription(request: SubscribeMessage | LiveMessage, onEnd: () => void): ViewerSubscription {
    const common = { send: counted(connection.send, ports), ended: onEnd };
    const subscriber = { caller: connection.callerName, connection };
    if (request.kind !== 'rows')
      return openLiveSubscription({ request, queries: ports.queries, subscriber, ...common });
    return openViewerSubscription({
      machineId: `dashboard/subscription/${ports.nextNumber()}${request.name ? `/${request.name}` : ''}`,
      request,
      format: connection.subprotocol === BINARY_SUBPROTOCOL ? 'binary' : 'json',
      streams: ports.streams,
      pool: ports.pool,
      clock: ports.clock,
      random: ports.random,
      inspector: ports.inspector,
      sendDatagram: connection.sendDatagram && counted(connection.sendDatagram, ports),
      ...common,
    });
  }

  function findSubscription(id: string): ViewerSubscription {
    const subscription = subscriptions.get(id);
    if (subscription === undefined) {
      throw notFound('id', `no subscription ${JSON.stringify(id)} on this connection`);
    }
    return subscription;
  }

  function handle(message: BrowserMessage): void {
    connection.checkAccess(WEBSOCKET_ACCESS[message.op]);
    switch (message.op) {
      case 'subscribe':
        return subscribe(message);
      case 'update':
        return findSubscription(message.id).update(message);
      case 'ack':
        return findSubscription(message.id).acknowledge(message.cursor);
      case 'unsubscribe':
        findSubscription(message.id).close();
        subscriptions.delete(message.id);
        return;
      case 'ping':
        connection.send(JSON.stringify(pongOf(ports.clock.now(), ports.pool.problem())));
    }
  }

  function receive(data: string | Uint8Array): void {
    try {
      if (typeof data !== 'string') throw invalidArgument('message', 'messages to the server must be JSON text frames');
      handle(parseBrowserMessage(data));
      malformed = 0;
    } catch (error) {
      const failure = callerError(error);
      connection.send(errorMessage(typeof data === 'string' ? idOf(data) : undefined, failure));
      if (!hasCode(failure, 'INVALID_ARGUMENT', 'INTERNAL')) return;
      malformed++;
      if (malformed < limits.dashboard.malformedMessagesMax) return;
      const reason = `${malformed} malformed messages in a row; the last: ${failure.message}`;
      connection.close(POLICY_VIOLATION, reason.slice(0, 120));
    }
  }

  const received = consume(connection.inbox, { next: receive, error: () => {} });
  const drains = consume(connection.drained, () => {
    for (const subscription of subscriptions.values()) subscription.drained();
  });
  consume(connection.closed, () => {
    received.unsubscribe();
    drains.unsubscribe();
    for (const subscription of subscriptions.values()) subscription.close();
    subscriptions.clear();
  });
  return {
    get subscriptions() {
      return subscriptions.size;
    },
    close: () => connection.close(1001, 'the dashboard is stopping'),
  };
}
