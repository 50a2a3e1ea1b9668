// Gives each request of OTLP an id, and gives the same one to a request that is sent again after it has failed here.
//
// Deltas that cover no interval may be equal although none is a repeat (core/data/protocols/otlp-deltas.ts). Only this id tells.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { crc32c } from '../../../core/base/crc32c.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Random } from '../../../streams/random.ts';
import type { Clock } from '../../../streams/time/clock.ts';

type Request = vedette.v1.IWriteRequest;

const { OTLP_JSON, OTLP_PROTOBUF } = vedette.v1.WriteFormat;
const { failedRequestsMax, failedRequestMs } = limits.deltas;

const keyOf = ({ body }: Request): string => `${body?.length} ${crc32c(body ?? new Uint8Array(0))}`;

/** Returns a function that calls `write` with the request and its id. */
export function createRequestIds(clock: Clock, random: Random) {
  /** The ids of the requests that have failed, by their bodies. */
  const failed = new BoundedMap<string, readonly number[]>(failedRequestsMax, ({ length }) => length);
  let failedAt: Millis = Number.NEGATIVE_INFINITY;

  function takeFailed(request: Request): number | undefined {
    // Hashing each body is worth it only while a sender may still try again.
    if (clock.monotonic() - failedAt > failedRequestMs) return undefined;
    const key = keyOf(request);
    const [id, ...others] = failed.get(key) ?? [];
    if (others.length > 0) failed.set(key, others);
    else failed.delete(key);
    return id;
  }

  return async <Answer>(request: Request, write: (request: Request) => Promise<Answer>): Promise<Answer> => {
    if (request.requestId || (request.format !== OTLP_JSON && request.format !== OTLP_PROTOBUF)) return write(request);
    const earlier = takeFailed(request);
    const requestId = earlier ?? random.integer(1, 0xffff_ffff);
    try {
      return await write({ ...request, requestId, isRepeat: earlier !== undefined });
    } catch (error) {
      const key = keyOf(request);
      failed.set(key, [...(failed.get(key) ?? []), requestId]);
      failedAt = clock.monotonic();
      throw error;
    }
  };
}
