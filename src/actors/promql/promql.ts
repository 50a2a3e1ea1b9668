// PromQL over the rows of the whole cluster. A selection is a selector with its steps and its function (core/promql/select.ts).
//
//   query ─▶ evaluate ─ selection ─▶ each shard's broker: reads its rows, one value per step and series ─▶ evaluate ─▶ … ─▶ result
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { hostsOf } from '../../core/prometheus/selector.ts';
import {
  decodeFound,
  decodeSelection,
  encodeFound,
  encodeSelection,
  type FoundSeries,
} from '../../core/promql/codec.ts';
import { evaluate, type QueryValue, type SelectedSeries } from '../../core/promql/evaluate.ts';
import { parsePromql } from '../../core/promql/parse.ts';
import { type Selection, spanOf } from '../../core/promql/select.ts';
import type { Warning } from '../../core/promql/warnings.ts';
import { createQueryQueue } from '../../streams/concurrency.ts';
import type { Clock } from '../../streams/clock.ts';
import type { Directory } from '../shard/directory.ts';
import { createGathering } from '../queries/gather.ts';
import { missingRows } from '../queries/check-request.ts';
import { missingReason } from '../queries/list-hosts.ts';
import type { ReachShard } from '../queries/reach-shard.ts';
import type { Reader } from '../reader/reader.ts';
import { createReadShards } from './read-shards.ts';
import { createTimeSlicer } from './time-slicer.ts';

export interface PromqlRange {
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** 0: evaluate once, at `startMs`. */
  readonly stepMs: Millis;
}

export interface PromqlAnswer<Value> {
  readonly value: Value;
  readonly warnings: readonly Warning[];
}

/** Functions whose result changes if samples are left out. */
const NEED_ALL_SAMPLES =
  /^(?:changes|resets|idelta|double_exponential_smoothing|(?:quantile|stddev|stdvar|mad|ts_of_m..)_over_time)$/;

export interface Promql {
  /**
   * @throws VedetteError INVALID_ARGUMENT or UNIMPLEMENTED if the query is invalid or not supported; UNAVAILABLE if no shard can be read;
   * RESOURCE_EXHAUSTED if there are too many queries; DEADLINE_EXCEEDED if it takes too long.
   */
  query(text: string, range: PromqlRange): Promise<PromqlAnswer<QueryValue>>;
  select(selection: Selection): Promise<PromqlAnswer<readonly SelectedSeries[]>>;
  /** Answers another broker: takes a PartRequest for a selection, and returns a Part with series (core/promql/codec.ts). */
  answer(request: Uint8Array): Promise<Uint8Array>;
}

export interface PromqlPorts {
  readonly directory: Directory;
  readonly clock: Clock;
  readonly reach: ReachShard;
  readonly reader: Reader;
}

export function createPromql(ports: PromqlPorts): Promql {
  const { clock } = ports;
  const gathering = createGathering<Selection, FoundSeries>(ports, {
    empty: { series: [], missingThroughMs: null, isThinned: false },
    timeoutFactor: limits.promql.timeoutFactor,
    hostsOf: ({ matchers }) => hostsOf(matchers),
    startOf: (selection) => spanOf(selection).fromMs,
    read: createReadShards(ports),
    ask: async (client, shardRequest, options) =>
      decodeFound(await client.select(encodeSelection(shardRequest), options)),
  });
  const enqueue = createQueryQueue(limits.promql);

  async function select(selection: Selection): Promise<PromqlAnswer<readonly SelectedSeries[]>> {
    const { partials, missing, unconfirmed } = await gathering.gather(selection, true);
    const missingThrough = partials.flatMap(({ missingThroughMs }) => missingThroughMs ?? []);
    const isRough = NEED_ALL_SAMPLES.test(selection.fn) && partials.some(({ isThinned }) => isThinned);
    const gaps = [
      ...(missing.length === 0 ? [] : [missingReason(missing)]),
      ...(unconfirmed.length === 0 ? [] : [`${missingReason(unconfirmed)}: recent rows may be missing`]),
      ...(missingThrough.length === 0 ? [] : [missingRows(Math.max(...missingThrough))]),
    ];
    const warnings = gaps.map((message): Warning => ({ kind: 'missing', message }));
    if (isRough)
      warnings.unshift({
        kind: 'warning',
        message: `${selection.fn} sees only some of the samples, because older data is read with at most one sample per minute`,
      });
    return { value: partials.flatMap(({ series }) => series), warnings };
  }

  return {
    select,
    answer: async (request) => encodeFound(await gathering.readLocal(decodeSelection(request))),
    query: (text, range) =>
      enqueue(async () => {
        const { startMs, endMs, stepMs } = range;
        const expr = parsePromql(text, { stepMs, rangeMs: endMs - startMs });
        const warnings: Warning[] = [];
        const evaluation = evaluate({ ...range, text, expr, warn: (warning) => warnings.push(warning) });
        const timeSlicer = createTimeSlicer(clock);
        let next = evaluation.next();
        while (next.done !== true) {
          // Null: the evaluator needs no series, but offers to pause.
          if (next.value === null) {
            const wait = timeSlicer();
            if (wait !== null) await wait;
            next = evaluation.next([]);
            continue;
          }
          const found = await select(next.value);
          warnings.push(...found.warnings);
          next = evaluation.next(found.value);
        }
        return { value: next.value, warnings };
      }),
  };
}
