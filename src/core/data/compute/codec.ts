// Wire format of requests and partial results between brokers.
import { invalidArgument } from '../../base/errors.ts';
import type { ShardId } from '../../base/ids.ts';
import { vedette } from '../proto/proto.ts';
import { decodeInParts, encodeInParts } from '../proto/proto-parts.ts';
import { pack, unpack } from '../model/series-codec.ts';
import type { Work } from '../../base/work.ts';
import { CELL } from './cells.ts';
import { parseFunction } from './functions.ts';
import { type PartialGroup, type PartialResult, widened } from './partial.ts';
import { RUN, type Run, runAt, runNumbers } from './rate.ts';
import { type ReduceRequest, stepsOf } from './request.ts';
import { screenFrom } from './screen.ts';
import type { Sketch } from './sketch.ts';

/** Less than any bucket number (sketch.ts). Each bucket is sent as its distance from the previous one, and the first from this number. */
const BEFORE_ALL = -(2 ** 20);

/** A request from one broker to another. */
export interface PartRequest<Request = ReduceRequest> {
  readonly request: Request;
  readonly shards: readonly ShardId[];
  readonly readFrom: ReadFrom;
}

export const READ_FROM = ['confirmed', 'current', 'any'] as const;
/**
 * The replicas that may answer. `confirmed`: one that has checked with its group that it has everything acknowledged before the call.
 * `current`: one that is up to date as far as its broker knows, without a check. `any`: it may lack recent rows.
 */
export type ReadFrom = (typeof READ_FROM)[number];

export interface Part<Result = PartialResult> {
  readonly partial: Result;
  /** The shards that could not be read. */
  readonly missing: readonly ShardId[];
}

export function encodeRequest({ request, shards, readFrom }: PartRequest): Uint8Array {
  const { fn, metrics, hosts, labels, by, startMs, endMs, stepMs, top } = request;
  return vedette.v1.ReduceRequest.encode({
    fn: fn.name,
    metrics: [...metrics],
    hosts: [...hosts],
    by: [...by],
    shards: [...shards],
    readFrom: READ_FROM.indexOf(readFrom),
    labels: { ...labels },
    startMs,
    endMs,
    stepMs: stepMs ?? 0,
    top: top?.k ?? 0,
    lowest: top?.lowest ?? false,
    rest: top?.rest ?? false,
    screen: request.screen ?? null,
    inThread: request.inThread ?? null,
    onlyNames: request.onlyNames ?? null,
    overGaps: request.overGaps ?? null,
    hostEnds: { ...request.hostEnds },
    splitHosts: [...(request.splitHosts ?? [])],
  }).finish();
}

/** @throws VedetteError INVALID_ARGUMENT if the function is unknown. */
export function decodeRequest(bytes: Uint8Array): PartRequest {
  const message = vedette.v1.ReduceRequest.decode(bytes);
  const { metrics, hosts, labels, by, startMs, endMs, stepMs, top: k, lowest, rest, shards } = message;
  const top = k === 0 ? null : { k, lowest, rest };
  const fn = parseFunction(message.fn);
  const range = { startMs, endMs, stepMs: stepMs === 0 ? null : stepMs };
  const options = {
    ...screenFrom(message.screen),
    ...(message.inThread && { inThread: true }),
    ...(message.onlyNames && { onlyNames: true }),
    ...(message.overGaps && { overGaps: true }),
    ...(Object.keys(message.hostEnds).length > 0 && { hostEnds: message.hostEnds }),
    ...(message.splitHosts.length > 0 && { splitHosts: message.splitHosts }),
  };
  return {
    request: { fn, metrics, hosts, labels, by, ...range, top, ...options },
    shards,
    readFrom: READ_FROM[message.readFrom] ?? 'confirmed',
  };
}

export function encodePart({ partial, missing }: Part): Work<Uint8Array> {
  const { groups, groupsWithValue, missingThroughMs } = partial;
  const unitsOf = ({ cells, sketches, runs = [] }: PartialGroup): number =>
    sketches.reduce((sum, { buckets }) => sum + 100 + 20 * buckets.length, 200 + cells.length + 20 * runs.length);
  const wrap = (some: readonly PartialGroup[]): vedette.v1.IReducedPart => ({
    groups: some.map(({ key, cells, sketches, runs = [] }) => ({
      key: [...(key ?? [])],
      rest: key === null,
      cells: pack(cells),
      ...(runs.length > 0 && { runs: pack(Float64Array.from(runs.flatMap(runNumbers))) }),
      sketches: sketches.map(({ buckets, counts }) => ({
        buckets: Array.from(buckets, (bucket, at) => bucket - (buckets[at - 1] ?? BEFORE_ALL)),
        counts: Array.from(counts),
      })),
    })),
  });
  return encodeInParts<vedette.v1.IReducedPart, PartialGroup>(vedette.v1.ReducedPart, groups, unitsOf, wrap, {
    groupsWithValue,
    hasLeft: missingThroughMs !== null,
    missingThroughMs: missingThroughMs ?? 0,
    missingShards: [...missing],
    ...widened(partial.isWidened),
  });
}

/** @throws VedetteError INVALID_ARGUMENT if the result does not fit the request. */
export function* decodePart(request: ReduceRequest, bytes: Uint8Array): Work<Part> {
  const steps = stepsOf(request);
  const sketched = request.fn.kind === 'quantile' ? steps : 0;
  const groupFrom = ({ key, rest, cells, sketches, runs }: vedette.v1.IReducedGroup): PartialGroup => {
    if (cells?.length !== steps * CELL * 8 || sketches?.length !== sketched)
      throw invalidArgument('part', `a group does not have ${steps} steps`);
    return {
      key: rest === true ? null : (key ?? []),
      cells: unpack(cells),
      sketches: sketches.map(sketchFrom),
      ...(runs?.length ? { runs: runsFrom(runs) } : {}),
    };
  };
  const decoded: PartialGroup[] = [];
  const { groupsWithValue, hasLeft, missingThroughMs, missingShards, isWidened } = yield* decodeInParts(
    vedette.v1.ReducedPart,
    bytes,
    ({ groups }) => decoded.push(...groups.map(groupFrom)),
  );
  return {
    partial: {
      groups: decoded,
      groupsWithValue,
      missingThroughMs: hasLeft ? missingThroughMs : null,
      ...widened(isWidened),
    },
    missing: missingShards,
  };
}

function runsFrom(bytes: Uint8Array): Run[] {
  if (bytes.length % (8 * RUN) !== 0) throw invalidArgument('part', 'a run is incomplete');
  const numbers = unpack(bytes);
  return Array.from({ length: numbers.length / RUN }, (_, at) => runAt(numbers, at * RUN));
}

function sketchFrom({ buckets, counts }: vedette.v1.IReducedSketch): Sketch {
  let bucket = BEFORE_ALL;
  return {
    buckets: Int32Array.from(buckets ?? [], (distance) => (bucket += distance)),
    counts: Float64Array.from(counts ?? []),
  };
}
