// The fault `load`: sends rows of made-up hosts, as an agent does, or queries.
import { type BrokerLink, openBrokerLink } from '../../../src/actors/agent/link/broker-link.ts';
import { toTimestamp } from '../../../src/actors/query/queries/timestamps.ts';
import { describeError, VedetteError } from '../../../src/core/base/errors.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { AgentId, Millis } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { pack, seriesToProto } from '../../../src/core/data/model/series-codec.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createInspector } from '../../../src/streams/charts/inspector.ts';
import type { Random } from '../../../src/streams/random.ts';
import type { StepOf } from '../format/steps.ts';
import { METRIC } from './agents.ts';
import type { Effect, Stage, StageBroker } from './stage.ts';

/** The kinds of load that send rows. A cloned host is a real agent instead (agents.ts). */
type RowKind = Exclude<StepOf<'load'>['kind'], 'queries' | 'cloned-host'>;

interface RowLoad {
  readonly kind: RowKind;
  readonly rate: number;
  readonly metrics: number;
  readonly forMs?: Millis | null;
}

interface Item {
  readonly host: string;
  readonly timestamp: Millis;
  /** The name from which the row's series are derived (`seriesOf`). */
  readonly schema: string;
  readonly packed: Uint8Array;
  readonly acknowledged?: () => void;
}

const TICK_MS = 100;
/** A load that lasts this long sends once a second, as an agent does. Its cost is that of its batches, more than that of its rows. */
const LONG_MS = 10 * 60_000;
const LONG_TICK_MS = 1_000;
const LATE_MS = 10 * 60_000;
export const FLOODED_HOSTS = 50;
const BATCH_ROWS = 500;
const WAITING_ROWS_MAX = 100_000;

const seriesOf = (name: string, metrics: number): readonly SeriesDefinition[] =>
  Array.from({ length: metrics }, (_, at) => ({
    metric: METRIC,
    labels: { load: metrics === 1 ? name : `${name}-${at}` },
    unit: '1',
    kind: 'gauge',
  }));

/** Opens a link that sends the rows in `waiting`. It sends no heartbeats for their hosts, so these never go offline. */
export function openSender(
  stage: Stage,
  name: string,
  random: Random,
  seriesBy: (schema: string) => readonly SeriesDefinition[],
): { readonly waiting: Item[]; readonly link: BrokerLink } {
  const clock = createClockView(stage.clock);
  const waiting: Item[] = [];
  let first = 0;
  const link: BrokerLink = openBrokerLink({
    name,
    hello: { agentId: `${name}-${random.integer(0, 1e9)}` as AgentId, version: 'scenario' },
    hostsAlive: () => [],
    brokers: stage.brokers.map(({ grpc }) => grpc),
    clients: stage.clientsOf({ name, clock }),
    clock,
    random,
    inspector: createInspector({ clock }),
    say: () => {},
    warn: () => {},
    rows: {
      openBatcher() {
        const announced = new Map<string, number>();
        let next = first;
        let sequence = 0;
        return {
          get backlog() {
            return next < first + waiting.length;
          },
          next() {
            next = Math.max(next, first);
            const items = waiting.slice(next - first, next - first + BATCH_ROWS);
            if (items.length === 0) return null;
            next += items.length;
            const schemas: vedette.v1.ISchema[] = [];
            const frames = items.map(({ host, timestamp, schema, packed }): vedette.v1.IHostFrame => {
              let schemaId = announced.get(schema);
              if (schemaId === undefined) {
                schemaId = announced.size + 1;
                announced.set(schema, schemaId);
                schemas.push({ schemaId, series: seriesBy(schema).map(seriesToProto) });
              }
              return { hostId: host, schemaId, timestampsMs: [timestamp], packed };
            });
            return { batch: { sequence: ++sequence, frames, schemas }, throughSequence: next - 1, rows: items.length };
          },
        };
      },
      ackThrough(through) {
        for (const item of waiting.splice(0, through + 1 - first)) item.acknowledged?.();
        first = through + 1;
      },
    },
  });
  return { waiting, link };
}

/** @param isWanted chooses among the made-up hosts. */
export function startRows(
  stage: Stage,
  { kind, rate, metrics, forMs }: RowLoad,
  isWanted: (host: string) => boolean,
  random: Random,
  // Each kind has its own hosts, so that the rows of two steps do not mix.
  prefix: string = kind === 'flood' ? 'load' : kind,
): Effect {
  const names = Array.from({ length: 10 * FLOODED_HOSTS }, (_, at) => `${prefix}-${at + 1}`)
    .filter(isWanted)
    .slice(0, kind === 'flood' ? FLOODED_HOSTS : 1);
  const { waiting, link } = openSender(stage, `load:${kind}`, random, (schema) => seriesOf(schema, metrics));
  const tickMs = (forMs ?? 0) >= LONG_MS ? LONG_TICK_MS : TICK_MS;
  let made = 0;
  let isOver = false;

  function tick(): void {
    if (isOver) return;
    const due = rate * (tickMs / 1000) + random.next();
    const now = stage.clock.now();
    for (let at = 0; at < Math.floor(due) && waiting.length < WAITING_ROWS_MAX; at++)
      waiting.push(
        ...itemsOf(
          kind,
          names[made % names.length] ?? '',
          new Float64Array(metrics).fill(made++),
          now - tickMs + (at * tickMs) / due,
        ),
      );
    link.recorded();
    stage.clock.after(tickMs, tick);
  }
  tick();
  return {
    touched: () => link.status.ackedRows,
    heal() {
      isOver = true;
      link.stop();
    },
  };
}

function itemsOf(kind: RowKind, host: string, values: Float64Array, now: Millis): Item[] {
  const item = {
    host,
    timestamp: Math.floor(now),
    schema: 'rows',
    packed: pack(values),
  };
  switch (kind) {
    case 'flood':
    case 'hot-host':
      return [item];
    case 'cardinality':
      return [{ ...item, schema: `series-${values[0]}` }];
    case 'late':
      return [{ ...item, timestamp: item.timestamp - LATE_MS }];
    case 'duplicate':
      return [item, item];
    case 'malformed':
      return [{ ...item, packed: new Uint8Array(5) }];
  }
}

/** The number of queries with each outcome. */
export interface QueryCounts {
  answered: number;
  /** Queries that a broker refused for lack of resources. */
  refused: number;
  failed: number;
  /** The message of the last error. */
  error: string;
}

export function startQueries(
  stage: Stage,
  brokers: readonly StageBroker[],
  { rate, rangeMs }: { readonly rate: number; readonly rangeMs: Millis },
  random: Random,
): { readonly effect: Effect; readonly queries: QueryCounts } {
  const { clock } = stage;
  const clients = stage.clientsOf({ name: 'load:queries', clock: createClockView(clock) });
  const queries: QueryCounts = { answered: 0, refused: 0, failed: 0, error: '' };
  let sent = 0;
  let isOver = false;

  async function ask(): Promise<void> {
    if (isOver) return;
    sent++;
    clock.after(1000 / rate, () => void ask());
    const broker = brokers[random.integer(0, brokers.length - 1)];
    // The range moves once a second, as that of a chart does.
    const endMs = 1000 * Math.floor(clock.now() / 1000);
    const range = { startTime: toTimestamp(endMs - rangeMs), endTime: toTimestamp(endMs) };
    const request = { metric: METRIC, k: 5, by: 'avg', ...range, consistency: vedette.v1.Consistency.EVENTUAL };
    try {
      const { complete, incompleteReason } = await clients(broker?.grpc ?? '').topK(request);
      if (!complete) throw new Error(incompleteReason);
      queries.answered++;
    } catch (error) {
      queries[error instanceof VedetteError && error.code === 'RESOURCE_EXHAUSTED' ? 'refused' : 'failed']++;
      queries.error = describeError(error);
    }
  }
  void ask();
  return {
    queries,
    effect: {
      // A busy broker may answer only after the step.
      touched: () => sent,
      heal() {
        isOver = true;
      },
    },
  };
}
