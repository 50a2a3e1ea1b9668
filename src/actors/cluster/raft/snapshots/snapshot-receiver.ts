// Receives snapshots from other brokers, and stores them. If a stream breaks, the chunks are kept for a while, so that the next stream
// can continue.
//
//   stream ─ offer ─▶ wanted here? ─▶ arrival (one per group) ─ grant ─▶ chunk ─▶ checked ─▶ on disk ─ grant ─▶ … ─▶ complete ─ end ─▶
//
// Invariants
//   1. A grant allows the sender to send chunks: `windowChunks` at first, then one for each that is on disk. So at most that many are in
//      memory, for each of a few snapshots.
//   2. A chunk must have the right number and checksum. A snapshot is used only when all of it is durable.
//   3. If there are two offers for a group, the one of the newer leader counts, or the later one of the same leader.
import { describeError } from '../../../../core/base/errors.ts';
import type { BrokerId, ClusterId, GroupId } from '../../../../core/base/ids.ts';
import { limits, type SnapshotLimits } from '../../../../core/base/limits.ts';
import type { Crc32c } from '../../../../core/data/raft-log/log-format.ts';
import { consume } from '../../../../streams/channel.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { SnapshotChunk, SnapshotMessage, SnapshotOffer } from '../../../../streams/snapshot-message.ts';
import type { Wire } from '../../../../streams/wire.ts';
import { decodeHeader } from '../../../base/stores/snapshots/header.ts';
import type { SnapshotWriter } from '../../../base/stores/snapshots/writer.ts';
import type { SnapshotMeta, SnapshotStore } from '../../../base/stores/snapshots/snapshots.ts';

export interface SnapshotReceiver {
  accept(wire: Wire<SnapshotMessage>): void;
  /** The member of the group was removed from this broker. */
  forget(group: GroupId): void;
  stop(): void;
}

export interface SnapshotReceiverPorts {
  readonly self: BrokerId;
  readonly clock: Clock;
  readonly store: SnapshotStore;
  readonly crc32c: Crc32c;
  /** '' if it is not known yet. */
  readonly cluster: () => ClusterId | '';
  readonly isMember: (broker: BrokerId) => boolean;
  readonly hasGroup: (group: GroupId) => boolean;
  readonly warn: (message: string) => void;
  readonly options?: Partial<SnapshotLimits>;
}

/** An arrival: a snapshot that is being received. After a break, it continues on another stream. */
interface IncomingSnapshot {
  readonly offer: SnapshotOffer;
  readonly writer: SnapshotWriter;
  stream: Stream | null;
  /** True while a chunk is being written. */
  busy: boolean;
  waiting: SnapshotChunk[];
  /** Runs while there is no stream. When it fires, the chunks are deleted. */
  expiry: Timer | null;
}

interface Stream {
  /** Tells the sender to start with this chunk, and grants a full window. */
  begin(next: number): void;
  grant(): void;
  end(installed: boolean, reason: string): void;
}

export function createSnapshotReceiver(ports: SnapshotReceiverPorts): SnapshotReceiver {
  const { self, clock, store, crc32c, warn } = ports;
  const { receivesMax, windowChunks, timeoutMs, partialMs } = { ...limits.snapshots, ...ports.options };
  const arrivals = new Map<GroupId, IncomingSnapshot>();
  const streams = new Set<Stream>();
  let stopped = false;

  /** The reason why the offer is refused; null if it is accepted. */
  function whyRefuse({ from, to, term }: SnapshotOffer, { group, cluster }: SnapshotMeta): string | null {
    if (to !== self) return `this is ${self}, not ${to}`;
    if (!ports.isMember(from)) return `${from} is not a member`;
    const ownCluster = ports.cluster();
    if (cluster !== '' && ownCluster !== '' && cluster !== ownCluster)
      return `this broker is in cluster ${ownCluster}, not ${cluster}`;
    if (!ports.hasGroup(group)) return `${self} has no member of ${group}`;
    const existing = arrivals.get(group);
    if (existing !== undefined)
      return existing.offer.term > term ? `a newer leader of ${group} is sending a snapshot` : null;
    return arrivals.size < receivesMax ? null : `${arrivals.size} other snapshots are already being received`;
  }

  function receiveOffer(offer: SnapshotOffer, stream: Stream): IncomingSnapshot | null {
    let meta: SnapshotMeta;
    try {
      meta = decodeHeader(offer.header);
    } catch (error) {
      stream.end(false, `its header cannot be read: ${describeError(error)}`);
      return null;
    }
    const reason = whyRefuse(offer, meta);
    if (reason !== null) {
      stream.end(false, reason);
      return null;
    }
    if ((store.newest(meta.group)?.meta.index ?? 0) >= meta.index) {
      stream.end(true, '');
      return null;
    }
    return attach(arrivalOf(offer, meta), offer, stream);
  }

  function arrivalOf(offer: SnapshotOffer, meta: SnapshotMeta): IncomingSnapshot {
    const existing = arrivals.get(meta.group);
    if (
      existing !== undefined &&
      sameBytes(existing.offer.header, offer.header) &&
      existing.offer.chunks === offer.chunks
    )
      return existing;
    if (existing !== undefined) giveUp(existing, 'there is another snapshot');
    const writer = store.receive(meta);
    return { offer, writer, stream: null, busy: false, waiting: [], expiry: null };
  }

  function attach(found: IncomingSnapshot, offer: SnapshotOffer, stream: Stream): IncomingSnapshot {
    found.stream?.end(false, 'the transfer continues on another stream');
    found.expiry?.cancel();
    const arrival: IncomingSnapshot = Object.assign(found, { offer, stream, waiting: [], expiry: null });
    arrivals.set(arrival.writer.meta.group, arrival);
    if (!arrival.busy) beginOn(arrival);
    return arrival;
  }

  function beginOn(arrival: IncomingSnapshot): void {
    if (arrival.writer.chunks() === arrival.offer.chunks) finish(arrival);
    else arrival.stream?.begin(arrival.writer.chunks());
  }

  function isLive(arrival: IncomingSnapshot): boolean {
    return arrivals.get(arrival.writer.meta.group) === arrival;
  }

  /** Writes one chunk after another. */
  function write(arrival: IncomingSnapshot): void {
    const { writer, offer } = arrival;
    const chunk = arrival.busy ? undefined : arrival.waiting.shift();
    if (chunk === undefined) return;
    if (chunk.number !== writer.chunks() || crc32c(chunk.payload) !== chunk.crc) {
      arrival.stream?.end(false, `chunk ${chunk.number} is damaged, or out of order`);
      return;
    }
    const { stream } = arrival;
    arrival.busy = true;
    writer.add(chunk.payload, chunk.crc, (written) => {
      arrival.busy = false;
      if (!isLive(arrival)) return;
      if (!written) return giveUp(arrival, 'the snapshot could not be written');
      // A new stream was opened during the write. Tell it where to start.
      if (arrival.stream !== stream) return beginOn(arrival);
      if (writer.chunks() === offer.chunks) return finish(arrival);
      stream?.grant();
      write(arrival);
    });
  }

  function finish(arrival: IncomingSnapshot): void {
    arrival.busy = true;
    arrival.writer.finish((stored) => {
      if (!isLive(arrival)) return;
      arrivals.delete(arrival.writer.meta.group);
      arrival.expiry?.cancel();
      arrival.stream?.end(stored !== null, stored === null ? 'the snapshot could not be written' : '');
    });
  }

  function giveUp(arrival: IncomingSnapshot, reason: string): void {
    arrivals.delete(arrival.writer.meta.group);
    arrival.expiry?.cancel();
    arrival.writer.abandon();
    arrival.stream?.end(false, reason);
  }

  /** The stream has ended. Keeps the chunks for a while, so that another stream can continue the transfer. */
  function detach(arrival: IncomingSnapshot, stream: Stream): void {
    if (arrival.stream !== stream) return;
    Object.assign(arrival, { stream: null, waiting: [] });
    if (isLive(arrival)) arrival.expiry = clock.after(partialMs, () => giveUp(arrival, ''));
  }

  function accept(wire: Wire<SnapshotMessage>): void {
    let arrival: IncomingSnapshot | null = null;
    let isOver = false;
    let offered = false;
    let silenceTimer: Timer | null = null;
    const restartTimer = () => {
      silenceTimer?.cancel();
      silenceTimer = clock.after(timeoutMs, () => stream.end(false, `received nothing for ${timeoutMs} ms`));
    };
    const close = () => {
      isOver = true;
      silenceTimer?.cancel();
      streams.delete(stream);
      if (arrival !== null) detach(arrival, stream);
      clock.defer(() => inbox.unsubscribe());
    };
    const stream: Stream = {
      begin: (next) => {
        if (!isOver) wire.outbox.next({ kind: 'grant', next, chunks: windowChunks });
      },
      grant: () => {
        if (!isOver) wire.outbox.next({ kind: 'grant', next: 0, chunks: 1 });
      },
      end(installed, reason) {
        if (isOver) return;
        wire.outbox.next({ kind: 'end', installed, reason });
        wire.outbox.complete();
        close();
      },
    };
    const receive = (message: SnapshotMessage) => {
      if (isOver || stopped) return;
      restartTimer();
      if (message.kind === 'offer' && !offered) {
        offered = true;
        arrival = receiveOffer(message, stream);
      } else if (message.kind === 'chunk' && arrival !== null && arrival.waiting.length < windowChunks) {
        arrival.waiting.push(message);
        write(arrival);
      } else stream.end(false, `unexpected message: ${message.kind}`);
    };
    streams.add(stream);
    restartTimer();
    const streamEnded = () => {
      if (isOver) return;
      wire.outbox.complete();
      close();
    };
    const inbox = consume(wire.inbox, {
      next(message) {
        try {
          receive(message);
        } catch (error) {
          warn(`could not receive a snapshot: ${describeError(error)}`);
          stream.end(false, describeError(error));
        }
      },
      error: streamEnded,
      complete: streamEnded,
    });
  }

  return {
    accept,
    forget(group) {
      const arrival = arrivals.get(group);
      if (arrival !== undefined) giveUp(arrival, `${self} no longer has a member of ${group}`);
    },
    stop() {
      stopped = true;
      for (const stream of streams) stream.end(false, `${self} is stopping`);
      for (const arrival of arrivals.values()) {
        arrival.expiry?.cancel();
        arrival.writer.abandon();
      }
      arrivals.clear();
    },
  };
}

function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
