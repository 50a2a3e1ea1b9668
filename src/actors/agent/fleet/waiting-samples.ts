// The unacknowledged samples of a fleet. Only their times are stored. The samples are computed when they are sent.
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { pack, seriesToProto } from '../../../core/data/model/series-codec.ts';
import type { Batcher } from '../link/batcher.ts';
import type { WaitingRows } from '../link/broker-link.ts';
import type { Sample } from '../collector.ts';
import type { SyntheticHost } from './roster.ts';

export interface FleetMember {
  readonly host: SyntheticHost;
  /** The sample of a host; null while it is down. */
  sampleAt(second: number): Sample | null;
}

export interface WaitingSamples extends WaitingRows {
  /** Makes the samples up to and including this second ready to be sent. Drops those that are older than `keptSeconds`. */
  add(second: number): void;
}

const { hostsPerBatch, keptSeconds } = limits.fleet;

/**
 * A batch has the samples of one group of `hostsPerBatch` hosts for one second. Its number is `second * groups + group`.
 * @param firstSecond the first second that is reported.
 */
export function createWaitingSamples(members: readonly FleetMember[], firstSecond: number): WaitingSamples {
  const groups = Math.ceil(members.length / hostsPerBatch);
  let firstNumber = firstSecond * groups;
  let endNumber = firstNumber;

  function openBatcher(): Batcher {
    const schemaIds = new Map<Sample['series'], number>();
    const introduced = new Set<FleetMember>();
    let next = firstNumber;
    let batches = 0;

    function batchOf(number: number): vedette.v1.IBatch {
      const second = Math.floor(number / groups);
      const from = (number % groups) * hostsPerBatch;
      const schemas: vedette.v1.ISchema[] = [];
      const frames: vedette.v1.IHostFrame[] = [];
      const hosts: vedette.v1.IHostLabels[] = [];
      for (const member of members.slice(from, from + hostsPerBatch)) {
        const sample = member.sampleAt(second);
        if (sample === null) continue;
        const { id, labels } = member.host;
        let schemaId = schemaIds.get(sample.series);
        if (schemaId === undefined) {
          schemaId = schemaIds.size + 1;
          schemaIds.set(sample.series, schemaId);
          schemas.push({ schemaId, series: sample.series.map(seriesToProto) });
        }
        if (!introduced.has(member)) hosts.push({ hostId: id, labels: { ...labels } });
        introduced.add(member);
        frames.push({ hostId: id, schemaId, timestampsMs: [sample.timestamp], packed: pack(sample.values) });
      }
      return { sequence: ++batches, frames, schemas, hosts };
    }

    return {
      get backlog() {
        return next < endNumber;
      },
      next() {
        next = Math.max(next, firstNumber);
        if (next >= endNumber) return null;
        const batch = batchOf(next);
        return { batch, throughSequence: next++, rows: batch.frames?.length ?? 0 };
      },
    };
  }

  return {
    openBatcher,
    ackThrough(number) {
      firstNumber = Math.max(firstNumber, number + 1);
    },
    add(second) {
      endNumber = (second + 1) * groups;
      firstNumber = Math.max(firstNumber, endNumber - keptSeconds * groups);
    },
  };
}
