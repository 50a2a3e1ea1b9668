// Takes the old samples of another system (`Import` in monitor.proto). They go through the log into files, and never into memory:
//
//   body ─▶ an intake of its own ─▶ entries that have only imported samples ─▶ files, cut by the days of these samples
//
// So they count toward no limit on series, change the state of no host, and reach no subscriber.
import { VedetteError } from '../../../core/base/errors.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import { DERIVED_FROM, DERIVED_FROM_IN_PROMQL } from '../../../core/data/host-figures/derived.ts';
import { sortedLabels } from '../../../core/data/model/names.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import { type BrokerIntakePorts, createBrokerIntake } from './broker-intake.ts';
import type { SampleIntake } from './sample-intake.ts';

export interface ImportIntakePorts extends BrokerIntakePorts {
  /** Missing if the broker keeps no history. */
  readonly history: { readonly retention: Retention | null } | undefined;
}

/** The sender derives the figures of hosts, because imported samples are never in a broker's memory. */
function asDerived(series: SeriesDefinition): SeriesDefinition {
  const { [DERIVED_FROM_IN_PROMQL]: source, ...labels } = series.labels;
  return source === undefined ? series : { ...series, labels: sortedLabels({ ...labels, [DERIVED_FROM]: source }) };
}

export function createImportIntake({ history, ...ports }: ImportIntakePorts): Pick<SampleIntake, 'write' | 'stop'> {
  // Files outlast the retention by up to a day. So a range as long as the retention is accepted, although importing it takes time.
  const pastMaxMs = (history?.retention?.rawMs ?? Number.POSITIVE_INFINITY) + DAY_MS;
  /** With its own known series and its own limits, an import takes no room from live samples. */
  let intake: SampleIntake | undefined;
  return {
    async write(request, caller) {
      if (history === undefined)
        throw new VedetteError('FAILED_PRECONDITION', 'this broker keeps no history, so it cannot import samples');
      intake ??= createBrokerIntake({
        ...ports,
        isImport: true,
        // The caller of an import waits for its answer.
        refused: undefined,
        random: ports.random.fork('imports'),
        intern: (series) => ports.intern(series.map(asDerived)),
        config: () => ({ ...ports.config(), 'frames.pastMaxMs': Math.min(pastMaxMs, ports.clock.now()) }),
        router: {
          submit: (shard, proposal, done) => ports.router.submit(shard, { ...proposal, isImport: true }, done),
        },
      });
      const answer = await intake.write({ ...request, noHeartbeats: true }, caller);
      return { ...answer, reason: answer.reason?.replace('(frames.pastMaxMs)', '(--retention, and a day)') ?? '' };
    },
    stop: () => intake?.stop(),
  };
}
