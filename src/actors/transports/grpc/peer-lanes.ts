// Gives each direction of a link between brokers its own connection, a lane. While the HTTP/2 of Node.js writes to a connection that it
// has accepted, it reads only about 64 KB from it in a turn of the event loop. So a shared connection narrows just when brokers are busy.
//
//   dialler ── first stream, header vedette-link ──────────────▶ acceptor       Both now know that the other reads bundles.
//           ◀─ header vedette-link: ID ─────────────────────────
//           ── second stream, header vedette-lane-of: ID ──────▶                On a new connection.
//           ◀─ headers ─────────────────────────────────────────
//           ── `moved`, its last frame on the first stream ────▶                From here on, the acceptor reads the second stream.
//
// Invariants
//   1. Frames keep their order, because the second stream is not read before `moved`.
//   2. A stream that carries frames cannot end without the link.
//   3. With a broker that knows no such headers, or while the second stream cannot be opened, the first one carries both directions.
import { randomUUID } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Credentials } from '../credentials.ts';
import { raftDefinition } from './grpc-definitions.ts';
import { dialStream } from './grpc-wire.ts';

type Frame = vedette.v1.IPeerFrame;
export type PeerServerStream = ServerDuplexStream<Frame, Frame>;

interface Stream extends Pick<EventEmitter, 'on'> {
  readonly writable: boolean;
  write(frame: Frame, done?: () => void): unknown;
  end(): unknown;
}

const LINK = 'vedette-link';
const LANE_OF = 'vedette-lane-of';
/** A knock and a refusal have fewer messages, and need no second connection. */
const MESSAGES_BEFORE_LANE = 3;
/** A second stream that could not be opened is tried again after this many messages, which take a few seconds. */
const MESSAGES_BEFORE_RETRY = 100;

/** The streams of a link as one. It has the events of a gRPC stream, with a `data` for each frame of a bundle. */
export class Lanes extends EventEmitter {
  /** The stream to write to. */
  out: Stream;
  mayBundle = false;

  constructor(first: Stream) {
    super();
    this.out = first;
    this.read(first);
  }

  read(stream: Stream): void {
    stream.on('data', (frame: Frame) => {
      if (frame.moved) this.emit('moved');
      else for (const each of frame.bundle?.length ? frame.bundle : [frame]) this.emit('data', each);
    });
    for (const event of ['error', 'cancelled', 'end', 'close'])
      stream.on(event, (error?: unknown) => this.emit(event, error));
  }

  end(): void {
    this.out.end();
  }

  /** Call this when the link has ended. */
  release(): void {
    this.emit('released');
  }
}

export function dialLanes(address: string, credentials: Credentials): Lanes {
  const first = dialStream(address, credentials, raftDefinition.Peer, { [LINK]: 'new' });
  const lanes = new Lanes(first.stream);
  let second: typeof first | null = null;
  let id = '';
  let messagesLeft = MESSAGES_BEFORE_LANE;

  function openSecond(): void {
    second = dialStream(address, credentials, raftDefinition.Peer, { [LANE_OF]: id });
    const { stream, closed } = second;
    stream.on('metadata', (headers: Metadata) => {
      if (headers.get(LINK)[0] !== id || !first.stream.writable) return;
      first.stream.write({ moved: true });
      lanes.out = stream;
    });
    stream.on('error', (error) => {
      if (lanes.out === stream) return void lanes.emit('error', error);
      closed();
      messagesLeft = MESSAGES_BEFORE_RETRY;
    });
    stream.resume();
  }

  first.stream.on('metadata', (headers: Metadata) => {
    id = String(headers.get(LINK)[0] ?? '');
    lanes.mayBundle = id !== '';
  });
  first.stream.on('data', () => {
    if (--messagesLeft === 0 && id !== '' && first.stream.writable) openSecond();
  });
  return lanes.once('released', () => {
    for (const each of [first, second]) {
      each?.stream.end();
      each?.closed();
    }
  });
}

/** Returns a function that takes each new stream. That returns null if the stream begins no new link. */
export function acceptLanes(): (stream: PeerServerStream) => Lanes | null {
  /** The links whose dialler has not moved yet. */
  const links = new Map<string, { second: PeerServerStream | null }>();
  const confirm = (stream: PeerServerStream, id: string) =>
    stream.sendMetadata(Metadata.fromHttp2Headers({ [LINK]: id }));

  function join(stream: PeerServerStream, id: string): null {
    const link = links.get(id);
    if (link === undefined) stream.end();
    else {
      link.second?.end();
      link.second = stream;
      confirm(stream, id);
    }
    return null;
  }

  return (stream) => {
    const [laneOf] = stream.metadata.get(LANE_OF);
    if (laneOf !== undefined) return join(stream, String(laneOf));
    const lanes = new Lanes(stream);
    if (stream.metadata.get(LINK).length === 0) return lanes;
    const id = randomUUID();
    const link: { second: PeerServerStream | null } = { second: null };
    links.set(id, link);
    confirm(stream, id);
    lanes.mayBundle = true;
    lanes.once('moved', () => {
      links.delete(id);
      if (link.second?.cancelled === false) lanes.read(link.second);
      else lanes.emit('cancelled');
    });
    return lanes.once('released', () => {
      links.delete(id);
      stream.end();
      link.second?.end();
    });
  };
}
