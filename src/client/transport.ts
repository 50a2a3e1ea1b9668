// A connection to the dashboard. All kinds carry the messages of the WebSocket (docs/protocol.md).
import type { ApiError } from './api-error.ts';

export type TransportKind = 'pull' | 'websocket' | 'webtransport';

/** A JSON message, in either direction. */
export interface Message {
  readonly op: string;
  readonly id?: string;
  readonly [field: string]: unknown;
}

export interface Transport {
  send(message: Message): void;
  /** Closes the connection. No events follow. */
  close(): void;
}

/** None of these is called before the function that opens the transport has returned. */
export interface TransportEvents {
  opened(): void;
  message(message: Message): void;
  /** @param isDatagram true if the message may have overtaken other messages, and its rows may come again (repeats.ts). */
  data(bytes: Uint8Array, isDatagram: boolean): void;
  /** The connection could not be opened, or has broken. Called once. @param reason if it is known. */
  closed(reason?: ApiError): void;
}

export type OpenTransport = (events: TransportEvents) => Transport;
