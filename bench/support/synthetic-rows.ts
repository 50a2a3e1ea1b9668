// Sends the rows of synthetic hosts, with all metrics that an agent has, sampled every second.
import { firstValueFrom, filter, share } from 'rxjs';
import { addReadings } from '../../src/actors/agent/host-readings.ts';
import { createSampleBuilder } from '../../src/actors/agent/sample-builder.ts';
import type { MonitorClient } from '../../src/actors/base/api/monitor-client.ts';
import type { SyntheticHost } from '../../src/actors/agent/fleet/roster.ts';
import { createHostModel } from '../../src/actors/agent/fleet/synthetic-host.ts';
import { seriesToProto } from '../../src/core/data/model/series-codec.ts';

const BATCH_SECONDS = 300;

/** Resolves when the rows are acknowledged. The times are seconds since 1970; `to` is exclusive. */
export async function sendSyntheticRows(client: MonitorClient, host: SyntheticHost, from: number, to: number) {
  const { inbox, outbox } = client.reportMetrics();
  const responses = inbox.pipe(share({ resetOnRefCountZero: false }));
  const model = createHostModel(host);
  const builder = createSampleBuilder(Number.POSITIVE_INFINITY, () => {});
  outbox.next({ hello: { agentId: `bench-${host.id}`, hostId: host.id } });
  for (let begin = from, sequence = 1; begin < to; begin += BATCH_SECONDS, sequence++) {
    const seconds = Array.from({ length: Math.min(BATCH_SECONDS, to - begin) }, (_, at) => begin + at);
    const samples = seconds.filter(model.isUp).map((second) => {
      addReadings(builder, model.readings(second), model.cpu(second - 1));
      return builder.finish(second * 1000);
    });
    const frames = [...new Set(samples.map(({ series }) => series))].map((series) => {
      const rows = samples.filter((sample) => sample.series === series);
      return {
        timestampsMs: rows.map(({ timestamp }) => timestamp),
        columns: series.map((each, at) => ({ ...seriesToProto(each), values: rows.map((row) => row.values[at] ?? 0) })),
      };
    });
    const acked = firstValueFrom(responses.pipe(filter(({ ackedSequence }) => ackedSequence >= sequence)));
    outbox.next({ batch: { sequence, frames } });
    const [rejection] = (await acked).rejections;
    if (rejection !== undefined) throw new Error(`rows of ${host.id} were rejected: ${rejection.reason}`);
  }
  outbox.complete();
}
