// Creates the history of synthetic hosts: samples from before their start. Each host's history is one batch, because a shard stores rows in
// chunks of consecutive times: if old and new rows alternated, each would need its own chunk.
import type { vedette } from '../../../core/data/proto/proto.ts';
import { pack, seriesToProto } from '../../../core/data/model/series-codec.ts';
import type { WaitingRows } from '../link/broker-link.ts';
import type { Sample } from '../collector.ts';
import type { FleetMember } from './waiting-samples.ts';

/**
 * @param startSecond the time of the first sample, in seconds since 1970.
 * @param endSecond the time after the last sample.
 * @param allSent called when everything is acknowledged.
 */
export function createPastSamples(
  members: readonly FleetMember[],
  startSecond: number,
  endSecond: number,
  allSent: () => void,
): WaitingRows {
  /** The position in `members` of the first host whose history is not acknowledged. It is also its batch's `throughSequence`. */
  let firstUnacknowledged = 0;

  function batchOf(
    { host, sampleAt }: FleetMember,
    sequence: number,
    schemaIds: Map<Sample['series'], number>,
  ): vedette.v1.IBatch {
    const runs = new Map<Sample['series'], Sample[]>();
    for (let second = startSecond; second < endSecond; second++) {
      const sample = sampleAt(second);
      if (sample === null) continue;
      const run = runs.get(sample.series);
      if (run === undefined) runs.set(sample.series, [sample]);
      else run.push(sample);
    }
    const schemas: vedette.v1.ISchema[] = [];
    const frames = [...runs].map(([series, samples]): vedette.v1.IHostFrame => {
      const schemaId = schemaIds.get(series) ?? schemaIds.size + 1;
      if (!schemaIds.has(series)) schemas.push({ schemaId, series: series.map(seriesToProto) });
      schemaIds.set(series, schemaId);
      const columns = Float64Array.from(series.flatMap((_, s) => samples.map(({ values }) => values[s] ?? Number.NaN)));
      return {
        hostId: host.id,
        schemaId,
        timestampsMs: samples.map(({ timestamp }) => timestamp),
        packed: pack(columns),
      };
    });
    return { sequence, frames, schemas, hosts: [{ hostId: host.id, labels: { ...host.labels } }] };
  }

  return {
    openBatcher() {
      const schemaIds = new Map<Sample['series'], number>();
      let next = firstUnacknowledged;
      let batches = 0;
      return {
        get backlog() {
          return next < members.length;
        },
        next() {
          const member = members[next];
          if (member === undefined) return null;
          return {
            batch: batchOf(member, ++batches, schemaIds),
            throughSequence: next++,
            rows: endSecond - startSecond,
          };
        },
      };
    },
    ackThrough(sequence) {
      firstUnacknowledged = Math.max(firstUnacknowledged, sequence + 1);
      if (firstUnacknowledged === members.length) allSent();
    },
  };
}
