// Reads a selector that matches native histograms. Their parts are stored as series of their own (core/data/histograms/parts.ts), so it
// waits until it has all series of a host.
import type { HostId } from '../../../core/base/ids.ts';
import type { Work } from '../../../core/base/work.ts';
import { joinSamples, wholeSeriesOf } from '../../../core/data/histograms/join-series.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { HostSamples, HostSeries, SeriesSet } from '../reader/reader.ts';
import type { Results } from './read-shards.ts';

const NONE = new Float64Array(0);

export async function addWholeSeries(read: SeriesSet<HostSeries>, results: Results, pace: Pace): Promise<void> {
  let host: HostId | undefined;
  let ofHost: HostSamples[] = [];

  function* addHost(): Work<void> {
    for (const whole of yield* wholeSeriesOf(ofHost)) {
      const { labels, numbers, parts } = whole;
      if (results.listsOnly) yield* results.add(host as HostId, labels, { times: NONE, values: NONE });
      else if (parts.length === 0) yield* results.add(host as HostId, labels, numbers as HostSamples);
      else yield* results.add(host as HostId, labels, yield* joinSamples(whole));
    }
    ofHost = [];
  }

  function* addBatch(batch: readonly HostSeries[]): Work<void> {
    for (const series of batch) {
      if (series.host !== host) yield* addHost();
      host = series.host;
      // Only a list has no samples, and it needs none.
      ofHost.push(series as HostSamples);
      results.hold((series as Partial<HostSamples>).times?.length ?? 0);
    }
  }

  for await (const batch of read.batches) await runPaced(addBatch(batch), pace);
  await runPaced(addHost(), pace);
}
