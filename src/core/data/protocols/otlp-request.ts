// Decodes the body of an OTLP request. Its size is measured first, and its parts are counted before they become series.
import { checkCount, tooManyItems } from '../../base/decoded-size.ts';
import { describeError, invalidArgument, VedetteError } from '../../base/errors.ts';
import { jsonSize } from '../../base/text/json-size.ts';
import { limits } from '../../base/limits.ts';
import { opentelemetry } from '../proto/proto.ts';
import { decodeInParts } from '../proto/proto-parts.ts';
import { protoSize } from '../proto/proto-size.ts';
import type { Work } from '../../base/work.ts';
import { normalizeOtlpJson } from './otlp-json.ts';
import type { SampleBatch } from './sample-batch.ts';

const { ExportMetricsServiceRequest } = opentelemetry.proto.collector.metrics.v1;
type ResourceMetrics = opentelemetry.proto.collector.metrics.v1.IResourceMetrics;
type Point = opentelemetry.proto.collector.metrics.v1.IHistogramDataPoint &
  opentelemetry.proto.collector.metrics.v1.ISummaryDataPoint &
  opentelemetry.proto.collector.metrics.v1.IIgnoredDataPoint;
type List = readonly unknown[] | null | undefined;

const { decodedBytesMax } = limits.requests;
const { resourcesMax, metricsMax, pointsMax, pointItemsMax, histogramSamplesPerRequestMax } = limits.protocols;

const textOf = (body: Uint8Array): string => new TextDecoder('utf-8', { fatal: true }).decode(body);

function* orInvalid<T>(read: () => Work<T>): Work<T> {
  try {
    return yield* read();
  } catch (error) {
    if (error instanceof VedetteError) throw error;
    throw invalidArgument('body', `the body is not an ExportMetricsServiceRequest: ${describeError(error)}`);
  }
}

/** Returns the memory that `decodeOtlp` needs. @throws VedetteError INVALID_ARGUMENT, or RESOURCE_EXHAUSTED if it is too much. */
export function* measureOtlp(body: Uint8Array, isJson: boolean): Work<number> {
  const size = yield* orInvalid(() =>
    isJson ? jsonSize(textOf(body), decodedBytesMax) : protoSize(ExportMetricsServiceRequest, body, decodedBytesMax),
  );
  if (size > decodedBytesMax) throw tooManyItems(decodedBytesMax);
  return size;
}

/** Call `measureOtlp` first. @param batch learns what of the JSON is not understood. @throws VedetteError like `measureOtlp`. */
export function* decodeOtlp(
  body: Uint8Array,
  isJson: boolean,
  batch: Pick<SampleBatch, 'refusals' | 'warning'>,
): Work<ResourceMetrics[]> {
  const resources: ResourceMetrics[] = [];
  const keep = (part: InstanceType<typeof ExportMetricsServiceRequest>): void => {
    checkCount(resources.length + part.resourceMetrics.length, resourcesMax, 'resources');
    for (const resource of part.resourceMetrics) resources.push(resource);
  };
  yield* orInvalid(function* () {
    if (!isJson) return yield* decodeInParts(ExportMetricsServiceRequest, body, keep);
    const json = JSON.parse(textOf(body)) as object;
    const { points, reason } = yield* normalizeOtlpJson(json);
    if (points > 0) batch.refusals.add('value', points, reason);
    else batch.warning = reason;
    keep(ExportMetricsServiceRequest.fromObject(json));
  });
  yield body.length;
  checkParts(resources);
  return resources;
}

function lengthOf(list: List, what: string): number {
  checkCount(list?.length ?? 0, pointItemsMax, what);
  return list?.length ?? 0;
}

/** These parts cost far more later than as decoded objects. */
function checkParts(resources: readonly ResourceMetrics[]): void {
  let [metrics, points, buckets] = [0, 0, 0];
  for (const { resource, scopeMetrics } of resources) {
    lengthOf(resource?.attributes, 'attributes in one resource');
    for (const scope of scopeMetrics ?? []) {
      checkCount((metrics += Math.max(1, scope.metrics?.length ?? 0)), metricsMax, 'metrics and empty scopes');
      for (const { gauge, sum, histogram, exponentialHistogram, summary } of scope.metrics ?? [])
        for (const data of [gauge, sum, histogram, exponentialHistogram, summary])
          for (const point of (data?.dataPoints ?? []) as readonly Point[]) {
            checkCount(++points, pointsMax, 'data points');
            lengthOf(point.attributes, 'attributes in one data point');
            for (const list of [point.explicitBounds, point.positive?.bucketCounts, point.negative?.bucketCounts])
              lengthOf(list, 'buckets in one data point');
            buckets += lengthOf(point.bucketCounts ?? point.quantileValues, 'buckets or quantiles in one data point');
          }
    }
  }
  checkCount(buckets, histogramSamplesPerRequestMax, 'buckets and quantiles');
}
