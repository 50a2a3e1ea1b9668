// Writes to the shards that have no host of the workload. Otherwise `available` would be met while such a shard is stopped.
import type { HostId } from '../../../src/core/base/ids.ts';
import { shardOf } from '../../../src/core/data/cluster/placement.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import { pack } from '../../../src/core/data/model/series-codec.ts';
import type { Random } from '../../../src/streams/random.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { Scenario } from '../format/scenario.ts';
import { targetsOf } from '../format/steps.ts';
import { newRow, type Row, type ScenarioHost } from '../run/agents.ts';
import { openSender } from '../run/load.ts';
import type { Stage } from '../run/stage.ts';

export interface Probe extends Pick<ScenarioHost, 'name' | 'rows' | 'isSettled' | 'finish'> {
  stop(): void;
}

const SERIES: readonly SeriesDefinition[] = [{ metric: 'scenario.probe', labels: {}, unit: '1', kind: 'gauge' }];
/** An agent takes no samples during these faults. */
const SILENCING: readonly string[] = ['crash', 'stop', 'restart', 'pause'];

/** Each probe has its own session, because a session acknowledges its rows in order. */
function startProbe(stage: Stage, shard: number, shards: number, { workload }: Scenario, random: Random): Probe {
  let number = 1;
  while (shardOf(`probe-${number}` as HostId, shards) !== shard) number++;
  const name = `probe-${number}`;
  const rows: Row[] = [];
  const { waiting, link } = openSender(stage, name, random.fork(name), () => SERIES);

  function sample(): void {
    const row = newRow(stage, stage.clock.now(), link.status.broker);
    rows.push(row);
    const acknowledged = () => void (row.ackedAt = stage.clock.monotonic());
    waiting.push({ host: name, timestamp: row.timestamp, schema: '', packed: pack(Float64Array.of(1)), acknowledged });
    link.recorded();
  }
  sample();
  const sampling = repeat(stage.clock, workload.everyMs, sample);
  return {
    name,
    rows,
    get isSettled() {
      return waiting.length === 0;
    },
    finish: () => sampling.cancel(),
    stop() {
      sampling.cancel();
      link.stop();
    },
  };
}

export function startProbes(
  stage: Stage,
  scenario: Scenario,
  hosts: readonly ScenarioHost[],
  shards: number,
  random: Random,
): Probe[] {
  const silenced = scenario.steps
    .filter(({ fault }) => SILENCING.includes(fault))
    .flatMap(targetsOf)
    .flatMap((target) => (target.type === 'agent' ? [target.host] : []));
  const steady = hosts.filter(({ name }) => !silenced.includes(name));
  const covered = new Set<number>(steady.map(({ name }) => shardOf(name as HostId, shards)));
  return Array.from({ length: shards }, (_, shard) => shard)
    .filter((shard) => !covered.has(shard))
    .map((shard) => startProbe(stage, shard, shards, scenario, random));
}
