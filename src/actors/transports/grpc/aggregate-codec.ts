// The answer to Aggregate may have millions of numbers, so it is encoded and decoded outside of grpc-js, where the work can pause.
import { vedette } from '../../../core/data/proto/proto.ts';
import { decodeInParts, encodeInParts } from '../../../core/data/proto/proto-parts.ts';
import type { Work } from '../../../core/base/work.ts';

type Series = vedette.v1.IAggregateSeries;

export const encodeAggregate = ({ series, ...rest }: vedette.v1.IAggregateResponse): Work<Uint8Array> =>
  encodeInParts<vedette.v1.IAggregateResponse, Series>(
    vedette.v1.AggregateResponse,
    series ?? [],
    ({ values }) => 300 + 30 * (values?.length ?? 0),
    (some) => ({ series: some }),
    rest,
  );

export function* decodeAggregate(bytes: Uint8Array): Work<vedette.v1.AggregateResponse> {
  const series: Series[] = [];
  const response = yield* decodeInParts(vedette.v1.AggregateResponse, bytes, (part) => series.push(...part.series));
  response.series = series;
  return response;
}
