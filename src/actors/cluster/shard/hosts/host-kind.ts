// Tells a machine from any other source of samples (docs/decisions/0020-a-target-is-not-a-host.md).
import { cached } from '../../../../core/base/cached.ts';
import type { HostKind, HostRecord, Schema, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { AGENT_INFO, isDerived } from '../../../../core/data/host-figures/derived.ts';
import { sourceOf } from '../../../../core/data/host-figures/sources.ts';
import { NO_HOST, UNNAMED_RESOURCE } from '../../../../core/base/instances.ts';
import { VERBATIM } from '../../../../core/data/model/names.ts';
import { promqlName } from '../../../../core/data/prometheus/names.ts';
import type { HostNames } from '../../../../core/features/names/host-names.ts';
import type { SeriesHost } from '../series/series-store.ts';

const isOfMachine = (series: SeriesDefinition): boolean =>
  !isDerived(series) && sourceOf(promqlName(series), series.labels) !== null;
/** The `instance` of such a series is the id of a process, unless its resource has a `host.name`. */
const isOfOtlpService = ({ metric, labels }: SeriesDefinition): boolean =>
  metric.includes('.') && 'job' in labels && !(VERBATIM in labels);

const withMachineSeries = new WeakMap<Schema, boolean>();
export const hasMachineSeries = (schema: Schema): boolean =>
  cached(withMachineSeries, schema, () => schema.series.some(isOfMachine));

/** An SDK may measure the machine of its process. But that process ends with each deployment, and in a container its `host.name` does, too. */
const OF_PROCESS = ['telemetry.sdk.name', 'telemetry.sdk.language', 'container.id', 'k8s.pod.name', 'k8s.pod.uid'];
const describesProcess = ({ metric, labels }: SeriesDefinition): boolean =>
  metric === 'target_info' && 'job' in labels && OF_PROCESS.some((name) => name in labels);

const withProcess = new WeakMap<Schema, boolean>();
const namesProcess = (schema: Schema): boolean =>
  cached(withProcess, schema, () => schema.series.some(describesProcess));

/**
 * Says who sends the metrics of a machine under this name; null if nobody does. With OTLP, a machine needs its `host.name`. Without one, the
 * series may be of several machines, or of one process.
 */
function measurerOf({ id, series }: SeriesHost): 'machine' | 'process' | null {
  if (id === NO_HOST || id === UNNAMED_RESOURCE) return null;
  const processes = new Set<string | undefined>();
  let isNamed = false;
  for (const { definition } of series.keys()) {
    if (definition.metric === AGENT_INFO) return null;
    if (describesProcess(definition)) processes.add(definition.labels['job']);
    else if (definition.metric === 'target_info') isNamed ||= 'host.name' in definition.labels;
  }
  let found: 'process' | null = null;
  for (const { definition } of series.keys()) {
    if (!isOfMachine(definition)) continue;
    const { metric, labels } = definition;
    if (metric.includes('.') && (processes.has(labels['job']) || 'container.id' in labels)) found = 'process';
    else if (isNamed || !isOfOtlpService(definition)) return 'machine';
  }
  return found;
}

/** Only agents give their host labels. */
export const hasAgentLabels = (record: HostRecord | undefined): boolean => Object.keys(record?.labels ?? {}).length > 0;

const withAgentInfo = new WeakMap<Schema, boolean>();
const namesAgent = (schema: Schema): boolean =>
  cached(withAgentInfo, schema, () => schema.series.some(({ metric }) => metric === AGENT_INFO));

/**
 * The change that samples with this schema make to the kind of their source. A host becomes a target again only if an agent reports the
 * same machine. The brokers find that out (features/names/join-twins.ts), or its page says it.
 */
export function kindAfter(
  record: HostRecord | undefined,
  schema: Schema,
  host: SeriesHost,
  names: Pick<HostNames, 'of'> | undefined,
): { kind?: HostKind; isTwin?: boolean } {
  if (hasAgentLabels(record)) return {};
  if (namesAgent(schema)) return { kind: 'target', isTwin: true };
  if (record?.kind === 'target' && !hasMachineSeries(schema)) return {};
  if (names?.of(host.id).machine !== undefined) return { kind: 'target', isTwin: true };
  // Release 0.7.0 took a process that measures its machine for that machine.
  if (record?.kind === 'host')
    return namesProcess(schema) && measurerOf(host) === 'process' ? { kind: 'target', isTwin: true } : {};
  return { kind: measurerOf(host) === 'machine' ? 'host' : 'target' };
}
