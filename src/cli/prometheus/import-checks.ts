// Makes sure that the cluster can take an import, and will keep it.
import { adminDefinition } from '../../actors/transports/grpc/grpc-definitions.ts';
import { needsFormat } from '../../core/control/features.ts';
import { describeError, VedetteError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import type { vedette } from '../../core/proto.ts';
import { DAY_MS, durationText, HOUR_MS, MINUTE_MS, sizeText } from '../../core/units.ts';
import { adminClientOf } from '../common/connect.ts';
import type { Values } from '../common/flags.ts';
import { hint } from '../common/process.ts';
import { countSamples, type Prometheus } from './systems.ts';

export interface Range {
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

/** The size of a sample in the files, with its share of the rollups. `bench import` gives at least this much for node_exporter. */
const SAMPLE_BYTES = 1.3;
const PROBE_MS = 10 * MINUTE_MS;

/** Each broker has its own retention. */
async function retentions(values: Values, { brokers }: vedette.v1.ClusterStatus) {
  const all = brokers.map(async ({ id, grpc }) => {
    const client = adminClientOf(values, [grpc ?? '']);
    try {
      const { retention } = await client.ask(adminDefinition.GetStatus, {});
      return retention ? [{ id: id ?? '', retention }] : [];
    } catch (error) {
      hint(`warning: the retention of ${id} is unknown: ${describeError(error)}`);
      return [];
    } finally {
      client.close();
    }
  });
  return (await Promise.all(all)).flat();
}

/** Counts the samples of three short ranges. */
async function estimateSamples(from: Prometheus, { fromMs, toMs }: Range): Promise<number> {
  if (toMs - fromMs <= HOUR_MS) return countSamples(from, fromMs, toMs);
  let samples = 0;
  for (const share of [1 / 6, 3 / 6, 5 / 6]) {
    const startMs = Math.round(fromMs + share * (toMs - fromMs));
    samples += await countSamples(from, startMs, startMs + PROBE_MS - 1);
  }
  return (samples * (toMs - fromMs)) / (3 * PROBE_MS);
}

const refused = (field: string, message: string) => new VedetteError('FAILED_PRECONDITION', message, { field });

/**
 * @param range the samples that are still to be copied.
 * @throws VedetteError FAILED_PRECONDITION, which names the setting to change.
 */
export async function checkCluster(values: Values, status: vedette.v1.ClusterStatus, from: Prometheus, range: Range) {
  if (status.formats?.enabled?.includes('imports') !== true) throw needsFormat('imports', 'brokers', 'an import');
  const found = await retentions(values, status);
  const all = found.length === 0 && status.retention ? [{ id: 'the broker', retention: status.retention }] : found;
  const spanMs = range.toMs - range.fromMs;
  for (const { id, retention } of all) {
    const keptMs = retention.samplesMs ?? 0;
    if (spanMs <= keptMs) continue;
    const needed = `${Math.ceil(spanMs / DAY_MS)}d`;
    const rollups = spanMs > (retention.minutesMs ?? 0) ? ` and --retention-rollups ${needed}` : '';
    throw refused(
      'retention',
      `retention would delete imported samples: they begin at ${new Date(range.fromMs).toISOString()}, but ${id} keeps samples for ${durationText(keptMs)}. ` +
        `Start the brokers with --retention ${needed}${rollups} or more (for vedette up, VEDETTE_RETENTION=${needed}), or import less with --since ${durationText(keptMs)}`,
    );
  }
  const removedBeforeMs = Math.max(0, ...all.map(({ retention }) => retention.removedBeforeMs ?? 0));
  if (removedBeforeMs > range.fromMs)
    hint(
      `warning: retention has already removed the samples before ${new Date(removedBeforeMs).toISOString()}. ` +
        'Queries of that time will get one value a minute from the import, and a warning.',
    );
  const limited = all.filter(({ retention }) => (retention.bytesMax ?? 0) > 0);
  if (limited.length === 0) return;
  const samples = await estimateSamples(from, range);
  for (const { id, retention } of limited) {
    const held = status.shards.filter(({ replicas }) => found.length === 0 || replicas?.includes(id));
    const bytes = Math.round((samples * SAMPLE_BYTES * held.length) / status.shards.length);
    const [used, max] = [retention.bytesUsed ?? 0, retention.bytesMax ?? 0];
    if (used + bytes > max)
      throw refused(
        'retention-bytes',
        `retention would delete samples: the import takes about ${sizeText(bytes)} at ${id}, whose history has ${sizeText(used)} and may take only ${sizeText(max)}. ` +
          'Start the brokers with a larger --retention-bytes, or import less with --since',
      );
  }
}
