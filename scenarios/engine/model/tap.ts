// Listens to the sessions of agents, and tells the model what they send and what the brokers acknowledge.
import type { MonitorClient } from '../../../src/actors/base/api/monitor-client.ts';
import { hashOf } from '../../../src/actors/base/stores/schema-hash.ts';
import { cached } from '../../../src/core/base/cached.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { DeltaReader } from '../../../src/core/data/model/row-deltas.ts';
import { pack, seriesFromProto } from '../../../src/core/data/model/series-codec.ts';
import type { Stage } from '../run/stage.ts';
import type { Model, SentSample, SeriesName } from './model.ts';

type Session = ReturnType<MonitorClient['reportMetrics']>;
type SeriesList = readonly vedette.v1.ISeries[];

/** Returns the same stage, except that the model sees the sessions of all its clients. */
export function tapStage(stage: Stage, model: Model): Stage {
  const byHash = new Map<string, SeriesList>();
  return {
    ...stage,
    get brokers() {
      return stage.brokers;
    },
    clientsOf(caller) {
      const clients = stage.clientsOf(caller);
      return (address) => {
        const client = clients(address);
        return { ...client, reportMetrics: (reached) => tapSession(client.reportMetrics(reached), model, byHash) };
      };
    },
  };
}

/** @param byHash the schemas of all sessions, because a Hello may name an earlier one. */
function tapSession({ inbox, outbox }: Session, model: Model, byHash: Map<string, SeriesList>): Session {
  const schemas = new Map<number, SeriesList>();
  const reader = new DeltaReader();
  const names = new Map<string, readonly SeriesName[]>();
  const unanswered = new Map<number, () => void>();
  let sessionHost = '';

  function announce({ schemaId, series, baseSchemaId, runs }: vedette.v1.ISchema): void {
    const all = [...(schemas.get(baseSchemaId ?? 0) ?? []), ...(series ?? [])];
    const whole = baseSchemaId
      ? (runs ?? []).flatMap((from, at) => (at % 2 === 0 ? all.slice(from, runs?.[at + 1]) : []))
      : all;
    schemas.set(schemaId ?? 0, whole);
    byHash.set(hashOf(whole.map(seriesFromProto)), whole);
  }

  function samplesOf({ hostId, schemaId, timestampsMs, deltas, packed: plain }: vedette.v1.IHostFrame): SentSample[] {
    const host = hostId || sessionHost;
    const times = timestampsMs ?? [];
    const packed = deltas?.length ? pack(reader.read(deltas, times.length, () => {})) : plain;
    const columns = cached(names, `${schemaId} ${host}`, () =>
      (schemas.get(schemaId ?? 0) ?? []).map((series) => nameOf(host, series)),
    );
    if (packed?.length !== 8 * times.length * columns.length) return [];
    model.declare(columns);
    const values = new DataView(packed.buffer, packed.byteOffset, packed.length);
    return columns.flatMap((series, column) =>
      times
        .map((time, row) => ({
          series,
          time: Math.floor(time),
          value: values.getFloat64(8 * (column * times.length + row), true),
        }))
        .filter(({ value }) => !Number.isNaN(value)),
    );
  }

  inbox.subscribe({
    next({ ackedSequence, rejections }) {
      // A rejection does not name its rows, so none of its batch count as acknowledged.
      for (const { sequence } of rejections) unanswered.delete(sequence ?? 0);
      for (const [sequence, acknowledge] of unanswered) {
        if (sequence > ackedSequence) break;
        unanswered.delete(sequence);
        acknowledge();
      }
    },
    error() {},
  });
  return {
    inbox,
    outbox: {
      next(request) {
        const { hello, batch } = request;
        if (hello) sessionHost = hello.hostId ?? '';
        const offered = byHash.get(String.fromCharCode(...(hello?.schemaHash ?? [])));
        if (offered !== undefined) schemas.set(hello?.schemaId ?? 0, offered);
        batch?.schemas?.forEach(announce);
        if (batch) unanswered.set(batch.sequence ?? 0, model.send((batch.frames ?? []).flatMap(samplesOf)));
        outbox.next(request);
      },
      error: (error: unknown) => outbox.error(error),
      complete: () => outbox.complete(),
    },
  };
}

/** The translation in docs/grafana.md, as far as the units of scenarios need it. */
function nameOf(host: string, series: vedette.v1.ISeries): SeriesName {
  const [metric, labels] = [series.metric ?? '', series.labels ?? {}];
  const plain = (name: string) => name.replaceAll('.', '_');
  const suffix = series.kind === vedette.v1.MetricKind.COUNTER ? '_total' : series.unit === '1' ? '_ratio' : '';
  const others = Object.entries(labels).map(([name, value]) => [plain(name), value] as const);
  const promql = { ...Object.fromEntries(others), __name__: plain(metric) + suffix, instance: host };
  return { host, metric, labels, promql, isMarked: false };
}
