// Checks the hellos of one other broker (peer-link.ts), and remembers the last one that this broker has accepted. The rules are in
// handshake.ts. A peer that is refused gets the reason on the stream; the caller must then end the stream.
import type { BrokerId } from '../../../core/base/ids.ts';
import type { PeerHello, PeerMessage } from '../../../streams/envelope.ts';
import { outdatedRefusal, type RefusalReason, refusalFor } from './handshake.ts';
import type { PeerStream } from './peer-stream.ts';
import type { PeerView } from './peers.ts';

export type PeerData = Pick<PeerHello, 'incarnation' | 'runId' | 'httpAddress' | 'zone' | 'features'> & {
  readonly cluster: PeerView['cluster'];
};

export interface PeerHellos {
  /** The last accepted hello. Before the first one, the fields are empty. */
  last(): PeerData;
  /** Checks the peer's answer to this broker's hello. @returns the peer's hello; null if either side refuses. */
  checkAnswer(stream: PeerStream, answer: PeerMessage): PeerHello | null;
  /** Checks a hello that the peer repeats on an open stream. @returns true if it is refused. */
  refusesRepeated(stream: PeerStream, hello: PeerHello): boolean;
  /** Refuses a peer that cannot read the formats that this broker has turned on since its last hello. @returns true if it has done so. */
  refusesOutdated(stream: PeerStream): boolean;
  accept(hello: PeerHello): void;
}

export interface PeerHellosPorts {
  readonly id: BrokerId;
  readonly members: () => ReadonlyMap<BrokerId, string>;
  /** The hello of this broker, as of now. */
  readonly hello: () => PeerHello;
  /** Called when either side refuses the other's hello. Callers that peer-listener.ts refuses never reach the link. */
  readonly refused: (refusalReason: RefusalReason) => void;
  readonly warn: (message: string) => void;
}

/** @param accepted is called with each hello that is accepted. */
export function createPeerHellos(ports: PeerHellosPorts, accepted: (hello: PeerHello) => void): PeerHellos {
  const { id } = ports;
  let last: PeerData = { incarnation: '', runId: '', httpAddress: '', zone: '', cluster: null };
  /** True if the log already says that the peer must be upgraded. */
  let wasOutdated = false;

  function refuses(stream: PeerStream, hello: PeerHello, connected: PeerData | null): boolean {
    const refusalReason = refusalFor(hello, { mine: ports.hello(), members: ports.members(), dialled: id, connected });
    if (refusalReason === null) return false;
    stream.send({ kind: 'refusal', ...refusalReason });
    // Refusals can stop this broker (refusals.ts). That of an outdated peer does not count, because only the peer is at fault.
    if (outdatedRefusal(hello, ports.hello()) === null) ports.refused(refusalReason);
    else warnOfOutdated(refusalReason);
    return true;
  }

  function warnOfOutdated({ reason }: RefusalReason): void {
    if (!wasOutdated) ports.warn(reason);
    wasOutdated = true;
  }

  return {
    last: () => last,
    checkAnswer(stream, answer) {
      if (answer.kind === 'refusal') ports.refused(answer);
      if (answer.kind !== 'hello') return null;
      return refuses(stream, answer, null) ? null : answer;
    },
    refusesRepeated: (stream, hello) => refuses(stream, hello, last),
    refusesOutdated(stream) {
      const refusalReason = outdatedRefusal({ ...last, broker: id }, ports.hello());
      if (refusalReason === null) return false;
      stream.send({ kind: 'refusal', ...refusalReason });
      warnOfOutdated(refusalReason);
      return true;
    },
    accept(hello) {
      wasOutdated = false;
      last = hello;
      accepted(hello);
    },
  };
}
