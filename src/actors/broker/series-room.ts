// The limits on the series of all shards at this broker.
import { createSpareRoom, type TokenHosts } from '../../core/data/cluster/spare-room.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { ControlGroup } from '../cluster/control/control-group.ts';
import { type SeriesLimits, seriesLimitsOf } from '../cluster/shard/series/series-limits.ts';
import type { Shard } from '../cluster/shard/shard.ts';

export interface SeriesRoomPorts {
  readonly control: Pick<ControlGroup, 'config'>;
  readonly memoryBytes: () => number;
  readonly shards: () => Iterable<Pick<Shard, 'series'>>;
  readonly tokenHosts: TokenHosts;
  readonly clock: Clock;
}

export function createSeriesRoom(ports: SeriesRoomPorts): () => SeriesLimits {
  const { control, memoryBytes, clock } = ports;
  const mayUseSpare = createSpareRoom(ports.tokenHosts, function* () {
    for (const { series } of ports.shards()) yield* series.shares(current());
  });
  const hasSpare = (host: string) => mayUseSpare(host, clock.monotonic());
  const current = (): SeriesLimits => ({
    ...seriesLimitsOf(control.config['series.perHostMax'], control.config['series.perBrokerMax'], memoryBytes()),
    hasSpare,
  });
  return current;
}
