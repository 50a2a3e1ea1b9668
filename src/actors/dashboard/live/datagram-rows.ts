// The rows of a subscription with `latest`, over a connection that has datagrams.
//
//   live rows ──▶ datagrams ─ ─ ─▶ client          at once; lost ones are not repeated
//       └─ the newest of each host ──▶ stream ──▶  every two seconds, with the cursor
//   everything else ──▶ stream ──▶                 schemas, history, events, rows too large for a datagram
//
// Invariant: before a cursor is sent, the newest row of each host up to there has been sent on the stream. So a client that continues from a cursor
// misses nothing, even if datagrams were lost.
import { limits } from '../../../core/base/limits.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import { cursorBody, type LiveRow, type Push } from './push.ts';

export interface DatagramRowsPorts {
  readonly clock: Clock;
  /** Sends a body on the stream. */
  readonly send: (body: Uint8Array) => void;
  readonly sendDatagram: (body: Uint8Array) => void;
}

const { datagramBytes, repeatMs } = limits.webTransport;

export class DatagramRows {
  readonly #ports: DatagramRowsPorts;
  /** Rows that were sent in datagrams only. */
  readonly #unconfirmed = new Map<string, Uint8Array>();
  #cursor = '';
  #timer: Timer | null = null;

  constructor(ports: DatagramRowsPorts) {
    this.#ports = ports;
  }

  pass(push: Push): void {
    const rows = push.liveRows();
    if (push.cursor !== '') this.#cursor = push.cursor;
    if (rows === null) this.#confirm(push.body('binary') ?? cursorBody(this.#cursor));
    else if (rows.length > 0) {
      this.#sendLive(rows);
      this.#timer ??= this.#ports.clock.after(repeatMs, () => this.#confirm(cursorBody(this.#cursor)));
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #sendLive(rows: readonly LiveRow[]): void {
    let datagram: Uint8Array[] = [];
    let size = 0;
    const send = () => {
      if (size > 0) this.#ports.sendDatagram(Buffer.concat(datagram));
      datagram = [];
      size = 0;
    };
    for (const { key, body } of rows) {
      if (body.length > datagramBytes) {
        this.#unconfirmed.delete(key);
        this.#ports.send(body);
        continue;
      }
      if (size + body.length > datagramBytes) send();
      datagram.push(body);
      size += body.length;
      this.#unconfirmed.set(key, body);
    }
    send();
  }

  /** Repeats the unconfirmed rows on the stream. @param last the body with the cursor, which is sent after the rows. */
  #confirm(last: Uint8Array): void {
    this.#timer?.cancel();
    this.#timer = null;
    const rows = [...this.#unconfirmed.values()];
    this.#unconfirmed.clear();
    this.#ports.send(rows.length === 0 ? last : Buffer.concat([...rows, last]));
  }
}
