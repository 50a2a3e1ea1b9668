// Reads OTLP as a broker does, and returns what it finds in the order of the request.
import { finish } from '../../src/core/base/work.ts';
import type { Delta } from '../../src/core/data/protocols/otlp-deltas.ts';
import { readOtlpMetrics } from '../../src/core/data/protocols/otlp-metrics.ts';
import { Refusals } from '../../src/core/data/protocols/refusals.ts';
import type { ReportedSeries } from '../../src/core/data/protocols/reported-series.ts';
import type { Report } from './remote-write.ts';

export function reportFromOtlp(request: Parameters<typeof readOtlpMetrics>[0]): Report & { deltas: Delta[] } {
  const series: ReportedSeries[] = [];
  const deltas: Delta[] = [];
  const batch: Parameters<typeof readOtlpMetrics>[1] = {
    refusals: new Refusals(),
    warning: '',
    namesSenders: false,
    beginSender() {},
    *addSeries(some) {
      yield series.push(...some);
    },
    *addDelta(delta) {
      yield deltas.push(delta);
    },
  };
  finish(readOtlpMetrics(request, batch));
  return { series, deltas, rejected: batch.refusals.count, reason: batch.refusals.reason };
}
