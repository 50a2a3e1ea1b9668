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
    if (definition.metric === AGENT_INFO) return false;
    if (definition.metric === 'target_info') isNamed ||= 'host.name' in definition.labels;
    else if (isOfMachine(definition)) [isMeasured, isNamed] = [true, isNamed || !isOfOtlpService(definition)];
  }
  return isMeasured && isNamed;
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
  if (record?.kind === 'host') return {};
  return { kind: isMachine(host) ? 'host' : 'target' };
}
