// Tells a machine from any other source of samples (docs/decisions/0020-a-target-is-not-a-host.md).
import { cached } from '../../../core/cached.ts';
import type { HostKind, HostRecord, Schema, SeriesDefinition } from '../../../core/frame.ts';
import { isDerived } from '../../../core/host-figures/derived.ts';
import { sourceOf } from '../../../core/host-figures/sources.ts';
import { NO_HOST, UNNAMED_RESOURCE } from '../../../core/instances.ts';
import { VERBATIM } from '../../../core/names.ts';
import { promqlName } from '../../../core/prometheus/names.ts';
import type { SeriesHost } from '../series/series-store.ts';

const isOfMachine = (series: SeriesDefinition): boolean => !isDerived(series) && sourceOf(promqlName(series)) !== null;
/** The `instance` of such a series is the id of a process, unless its resource has a `host.name`. */
const isOfOtlpService = ({ metric, labels }: SeriesDefinition): boolean =>
  metric.includes('.') && 'job' in labels && !(VERBATIM in labels);

const withMachineSeries = new WeakMap<Schema, boolean>();
export const hasMachineSeries = (schema: Schema): boolean =>
  cached(withMachineSeries, schema, () => schema.series.some(isOfMachine));

/** With OTLP, a machine needs its `host.name`. Without one, the series may be of several machines, or of one process. */
function isMachine({ id, series }: SeriesHost): boolean {
  if (id === NO_HOST || id === UNNAMED_RESOURCE) return false;
  let [isMeasured, isNamed] = [false, false];
  for (const { definition } of series.keys()) {
    if (definition.metric === 'target_info') isNamed ||= 'host.name' in definition.labels;
    else if (isOfMachine(definition)) [isMeasured, isNamed] = [true, isNamed || !isOfOtlpService(definition)];
    if (isMeasured && isNamed) return true;
  }
  return false;
}

/** Only agents give their host labels. */
export const hasAgentLabels = (record: HostRecord | undefined): boolean => Object.keys(record?.labels ?? {}).length > 0;

/** The kind that samples with this schema give their source; undefined if it stays. A host never becomes a target again. */
export function kindAfter(record: HostRecord | undefined, schema: Schema, host: SeriesHost): HostKind | undefined {
  if (record?.kind === 'host' || hasAgentLabels(record)) return undefined;
  if (record?.kind === 'target' && !hasMachineSeries(schema)) return undefined;
  return isMachine(host) ? 'host' : 'target';
}
