// Splits the messages of other brokers into one stream for each kind.
import type { Observable } from 'rxjs';
import type { BrokerId } from '../../../core/base/ids.ts';
import { routeBy } from '../../../streams/channel.ts';
import type { PeerMessage } from '../../../streams/envelope.ts';

type Kind = PeerMessage['kind'];

export interface FromPeer<K extends Kind = Kind> {
  readonly from: BrokerId;
  readonly message: Extract<PeerMessage, { readonly kind: K }>;
}

export interface PeerMessages {
  /** Each kind has one consumer: a second call ends the stream of the first. */
  open<K extends Kind>(kind: K): Observable<FromPeer<K>>;
  stop(): void;
}

export function splitPeerMessages(messages: Observable<FromPeer>, warn: (message: string) => void): PeerMessages {
  const byKind = routeBy(
    messages,
    ({ message }) => message.kind,
    ({ from, message }) => warn(`${from} sent an unexpected message: ${message.kind}`),
  );
  // The key of a route is the kind of its messages, which the compiler cannot see.
  return byKind as unknown as PeerMessages;
}
