// Wire format of questions and partial answers between brokers.
import { type Part, type PartRequest, READ_FROM } from '../../data/compute/codec.ts';
import { vedette } from '../../data/proto/proto.ts';
import { chartedFromProto, chartedToProto, type ExplainRequest, type FoundChanges } from './change.ts';

const { CompareRequest, ComparedPart } = vedette.v1;

export const encodeQuestion = ({ request, shards, readFrom }: PartRequest<ExplainRequest>): Uint8Array =>
  CompareRequest.encode({
    ...request,
    hosts: [...request.hosts],
    onsetMetrics: [...request.onsetMetrics],
    metrics: [...request.metrics],
    shards: [...shards],
    readFrom: READ_FROM.indexOf(readFrom),
  }).finish();

export function decodeQuestion(bytes: Uint8Array): PartRequest<ExplainRequest> {
  const { hosts, startMs, endMs, k, findsOnset, onsetMetrics, metrics, shards, readFrom } =
    CompareRequest.decode(bytes);
  const request = { hosts, startMs, endMs, k, findsOnset, onsetMetrics, metrics };
  return { request, shards, readFrom: READ_FROM[readFrom] ?? 'confirmed' };
}

export const encodeChanges = ({ partial, missing }: Part<FoundChanges>): Uint8Array =>
  ComparedPart.encode({
    ...partial,
    changes: partial.changes.map(chartedToProto),
    missingShards: [...missing],
  }).finish();

export function decodeChanges(bytes: Uint8Array): Part<FoundChanges> {
  const { changes, compared, onsetMs, missingThroughMs, isEstimate, missingShards } = ComparedPart.decode(bytes);
  const times = { onsetMs: onsetMs || null, missingThroughMs: missingThroughMs || null };
  return {
    partial: { changes: changes.map(chartedFromProto), compared, isEstimate, ...times },
    missing: missingShards,
  };
}
