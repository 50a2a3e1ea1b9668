// Sends snapshots to other brokers, a few at a time.
//
//   waiting ─▶ dialled ─ offer ─▶ ◀─ grant: start with chunk n, send m ─ chunks ─▶ ◀─ grant … ◀─ end: the snapshot is on disk
//
// Invariants
//   1. The receiver limits the number of chunks in flight, and they are read from disk one at a time. So the memory is limited.
//   2. Every transfer ends. It fails if the receiver is silent for `timeoutMs`.
//   3. There are no retries here, because the caller knows whether the snapshot is still needed. Its next attempt with the same snapshot
//      continues where this one ended, if the receiver still has the chunks.
import { describeError } from '../../../../core/base/errors.ts';
import type { BrokerId } from '../../../../core/base/ids.ts';
import { limits, type SnapshotLimits } from '../../../../core/base/limits.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import { type Credits, createCredits } from '../../../../streams/credits.ts';
import type { SnapshotMessage } from '../../../../streams/snapshot-message.ts';
import type { Wire } from '../../../../streams/wire.ts';
import type { SnapshotDelivery, SnapshotTransfers } from './snapshot-transfer.ts';
import { encodeHeader } from '../../../base/stores/snapshots/header.ts';
import type { SnapshotStore } from '../../../base/stores/snapshots/snapshots.ts';

export interface SnapshotSender extends SnapshotTransfers {
  /** Chunks sent since the start. */
  readonly chunksSent: number;
  stop(): void;
}

export interface SnapshotSenderPorts {
  readonly self: BrokerId;
  readonly clock: Clock;
  readonly store: SnapshotStore;
  readonly dial: (address: string) => Wire<SnapshotMessage>;
  /** Undefined if the broker is unknown, or was removed. */
  readonly addressOf: (broker: BrokerId) => string | undefined;
  readonly warn: (message: string) => void;
  readonly options?: Partial<SnapshotLimits>;
}

interface Sending {
  readonly delivery: SnapshotDelivery;
  stop(): void;
}

export function createSnapshotSender(ports: SnapshotSenderPorts): SnapshotSender {
  const { self, clock, store, warn } = ports;
  const { sendsMax, windowChunks, timeoutMs } = { ...limits.snapshots, ...ports.options };
  const waiting: SnapshotDelivery[] = [];
  const active = new Set<Sending>();
  /** The last warning about each receiver. The same warning is not logged again at the next attempt. */
  const lastWarnings = new Map<BrokerId, string>();
  let chunksSent = 0;
  let stopped = false;

  function beginWaiting(): void {
    while (!stopped && active.size < sendsMax) {
      const delivery = waiting.shift();
      if (delivery === undefined) return;
      begin(delivery);
    }
  }

  function begin(delivery: SnapshotDelivery): void {
    const address = ports.addressOf(delivery.to);
    if (address === undefined || !delivery.isWanted()) {
      clock.defer(() => delivery.done(false));
      return;
    }
    const sending: Sending = {
      delivery,
      stop: open(delivery, ports.dial(address), (arrived, reason) => {
        active.delete(sending);
        reportOutcome(delivery, arrived, reason);
        clock.defer(() => {
          delivery.done(arrived);
          beginWaiting();
        });
      }),
    };
    active.add(sending);
  }

  function reportOutcome({ to, snapshot }: SnapshotDelivery, arrived: boolean, reason: string): void {
    if (arrived) lastWarnings.delete(to);
    else if (reason !== '' && lastWarnings.get(to) !== reason) {
      lastWarnings.set(to, reason);
      warn(`the snapshot of ${snapshot.meta.group} did not reach ${to}: ${reason}`);
    }
  }

  /** @param ended called once, never synchronously. @returns a function that cancels the transfer without calling `ended`. */
  function open(
    { to, term, snapshot, isWanted }: SnapshotDelivery,
    wire: Wire<SnapshotMessage>,
    ended: (arrived: boolean, reason: string) => void,
  ): () => void {
    const { offsets, bytes, meta, path } = snapshot;
    const credits: Credits = createCredits({ initial: 0, max: windowChunks });
    let reader: ReturnType<SnapshotStore['read']> | null = null;
    let nextChunk: number | null = null;
    let reading = false;
    let isOver = false;
    let silenceTimer: Timer | null = null;

    function end(arrived: boolean, reason = ''): void {
      if (isOver) return;
      close();
      clock.defer(() => ended(arrived, reason));
    }

    function close(): void {
      isOver = true;
      silenceTimer?.cancel();
      reader?.close();
      inbox.unsubscribe();
      wire.outbox.complete();
    }

    function restartTimer(): void {
      silenceTimer?.cancel();
      silenceTimer = clock.after(timeoutMs, () => end(false, `no response for ${timeoutMs} ms`));
    }

    function pump(): void {
      if (isOver || reading || reader === null || nextChunk === null || nextChunk >= offsets.length) return;
      if (!isWanted()) return end(false);
      if (!credits.take()) return;
      const chunkNumber = nextChunk++;
      reading = true;
      reader.read(chunkNumber, (error, chunk) => {
        reading = false;
        if (isOver) return;
        if (error !== null || chunk === null) {
          store.setAside(snapshot, describeError(error));
          return end(false, `${path} is damaged`);
        }
        chunksSent++;
        wire.outbox.next({ kind: 'chunk', number: chunkNumber, ...chunk });
        pump();
      });
    }

    function receive(message: SnapshotMessage): void {
      if (isOver) return;
      restartTimer();
      if (message.kind === 'end') return end(message.installed, message.installed ? '' : message.reason);
      if (message.kind !== 'grant') return end(false, `unexpected response: ${message.kind}`);
      try {
        reader ??= store.read(snapshot);
      } catch (error) {
        return end(false, describeError(error));
      }
      nextChunk ??= message.next;
      credits.grant(message.chunks);
      pump();
    }

    const inbox = consume(wire.inbox, {
      next: receive,
      error: (error: unknown) => clock.defer(() => end(false, describeError(error))),
      complete: () => clock.defer(() => end(false, 'the stream was closed')),
    });
    restartTimer();
    wire.outbox.next({
      kind: 'offer',
      from: self,
      to,
      term,
      header: encodeHeader(meta),
      chunks: offsets.length,
      bytes,
    });
    return () => {
      if (!isOver) close();
    };
  }

  return {
    send(delivery) {
      if (stopped) return;
      waiting.push(delivery);
      if (active.size < sendsMax) clock.defer(beginWaiting);
    },
    get chunksSent() {
      return chunksSent;
    },
    stop() {
      stopped = true;
      waiting.length = 0;
      for (const { stop } of active) stop();
      active.clear();
    },
  };
}
