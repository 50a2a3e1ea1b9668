// Sends the requests of many targets in one call, because a call costs the agent and the broker more than its samples do.
//
// Invariants
//   1. A request counts as stored only if the broker has refused nothing of the call. Otherwise each is sent
//      again by itself, and so gets its own answer. The brokers drop what they have already.
//   2. No request waits for others while the queue is behind. The wait would limit the scrapes of a second.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { vedette } from '../../../../core/data/proto/proto.ts';
import type { ScrapeSenderPorts } from './scrape-sender.ts';

const { requestMs, scrapesInFlight, joint } = limits.scrape;

/** The function resolves to false if the request must be sent by itself. */
export function createJointWrites({ hostId, clock, queue, broker, clients, signal }: ScrapeSenderPorts) {
  let open: {
    readonly bodies: Uint8Array[];
    readonly localNames: string[];
    readonly isStored: Promise<boolean>;
    bytes: number;
  } | null = null;
  let restsUntil: Millis = Number.NEGATIVE_INFINITY;

  async function send([body, ...moreBodies]: Uint8Array[], localNames: string[]): Promise<boolean> {
    const address = broker();
    if (address === null || moreBodies.length === 0 || signal.aborted) return false;
    const request = {
      format: vedette.v1.WriteFormat.REMOTE_WRITE_2,
      body: body ?? null,
      moreBodies,
      hostId,
      localNames,
    };
    const answer = await clients(address)
      .write(request, { deadlineMs: requestMs, signal })
      .catch(() => null);
    const isStored = answer?.reason === '';
    if (!isStored) restsUntil = clock.monotonic() + joint.restMs;
    return isStored;
  }

  return function writeJointly(body: Uint8Array, localName: string): Promise<boolean> | false {
    if (body.length > joint.bytesMax || clock.monotonic() < restsUntil) return false;
    if (open === null || open.bytes + body.length > joint.bytesMax) {
      const bodies: Uint8Array[] = [];
      const localNames: string[] = [];
      const isBehind = queue.nextSequence - queue.firstSequence > scrapesInFlight;
      const isStored = new Promise<boolean>((resolve) =>
        clock.after(isBehind ? 0 : joint.waitMs, () => {
          if (open?.bodies === bodies) open = null;
          resolve(send(bodies, localNames));
        }),
      );
      open = { bodies, localNames, isStored, bytes: 0 };
    }
    open.bodies.push(body);
    if (localName !== '') open.localNames.push(localName);
    open.bytes += body.length;
    return open.isStored;
  };
}
