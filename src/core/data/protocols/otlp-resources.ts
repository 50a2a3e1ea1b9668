// Gives each resource of an OTLP request its host and labels. A resource is what the metrics are about: a process, a container, a database.
//
//   host     host.name, or else service.instance.id or service.name
//   labels   `job` is the service, as in Prometheus. Attributes that may tell the resource from others of its host are labels, too.
//
// These are the resource's name. Resources may come in separate requests, so it must follow from a resource alone. If two resources have the
// same name, the leader of their shard adds further labels (otlp-sender.ts). Where no leader does, they get the attributes in which they differ,
// provided that they are in one request.
import { cached } from '../../base/cached.ts';
import { hash32 } from '../../base/hash.ts';
import { isInstance, UNNAMED_RESOURCE } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { isLabelName, labelOf, sortedLabels } from '../model/names.ts';
import { opentelemetry } from '../proto/proto.ts';
import { RESOURCE_LABEL, type Sender } from './otlp-sender.ts';
import { each, mapped, type Work } from '../../base/work.ts';
import { isUnicode } from '../../base/text/unicode.ts';

const { AnyValue } = opentelemetry.proto.collector.metrics.v1;
type ResourceMetrics = opentelemetry.proto.collector.metrics.v1.IResourceMetrics;
type AnyValue = opentelemetry.proto.collector.metrics.v1.IAnyValue;
type Labels = Readonly<Record<string, string>>;
export type Attributes = readonly opentelemetry.proto.collector.metrics.v1.IKeyValue[] | null | undefined;

export interface Resource {
  /** The name of its host. */
  readonly instance: string;
  /** `job` and `service.instance.id`. */
  readonly service: Labels;
  readonly hasId: boolean;
  /** The attributes that all its series have. */
  readonly identity: Labels;
  /** The attributes for `target_info`, without those in `service`. */
  readonly info: Labels;
  /** What it tells the leader of its shard. `process` does not include a scope yet. */
  readonly sender: Sender;
  readonly scopes: NonNullable<ResourceMetrics['scopeMetrics']>;
  readonly metrics: readonly opentelemetry.proto.collector.metrics.v1.IMetric[];
}

/** These describe the program. Its processes differ in `process.pid`. */
const OF_PROGRAM = /^(?:telemetry\.|process\.(?:runtime\.|executable\.|command|owner$))/;
/** These are the same for everything with one `host.name`. */
const OF_HOST = /^(?:host|os)\.|^cloud\.(?:provider|platform|region|availability_zone|account\.id)$/;
/** These may change when a program or its machine starts again, which makes no other resource of it. */
const OF_RUN =
  /^(?:telemetry\.|process\.|os\.|host\.(?!id$)|container\.id$|k8s\.(?:pod\.uid|container\.restart_count)$)/;
/** Of the further labels, these are the last to be left out. */
const TELLING =
  /^(?:deployment\.environment|service\.version|k8s\.(?:cluster|namespace|pod)\.name|cloud\.region|host\.id)/;

const { labelsMax, labelValueMax } = limits.frames;
/** Leaves 64 labels for a data point, beside the two of the service, and `le`. */
const IDENTITY_MAX = labelsMax - 64 - 3;

/** The work to copy, sort and check these labels. */
export const unitsOf = (labels: Labels): number =>
  Object.values(labels).reduce((sum, text) => sum + 200 + text.length / 4, 500);

/** @param namesSenders true if the leaders keep resources with the same name apart. */
export function* resourcesOf(request: readonly ResourceMetrics[], namesSenders: boolean): Work<Resource[]> {
  const resources = yield* mapped(
    request,
    ({ resource }) => 500 * (2 + (resource?.attributes?.length ?? 0)),
    resourceOf,
  );
  const added = new Map<Resource, ReadonlySet<string>>();
  const rivals = new Set<Resource>();
  for (const group of yield* sharingSeries(resources)) {
    const differing = yield* differingAttributes(group);
    if (!namesSenders) for (const resource of group) added.set(resource, differing);
    else if ([...differing].some((name) => !OF_RUN.test(name))) for (const resource of group) rivals.add(resource);
  }
  return yield* mapped(resources, infoUnits, (resource) => {
    const more = Object.entries(resource.info).filter(([name]) => added.get(resource)?.has(name));
    const identity = storable({ ...resource.identity, ...Object.fromEntries(more) });
    const sender = { ...resource.sender, hasRival: rivals.has(resource) };
    return { ...resource, identity, sender, info: { ...shortened(resource.info), ...identity } };
  });
}

const infoUnits = ({ info }: Resource): number => unitsOf(info);

function resourceOf({ resource, scopeMetrics }: ResourceMetrics): Resource {
  const {
    'service.name': name = '',
    'service.namespace': namespace = '',
    'service.instance.id': id = '',
    ...others
  } = attributesOf(resource?.attributes);
  const hostName = others['host.name'] ?? '';
  const instance = hostName || id || name || UNNAMED_RESOURCE;
  const service = {
    ...(name === '' ? {} : { job: namespace === '' ? name : `${namespace}/${name}` }),
    ...(id === '' || id === instance ? {} : { 'service.instance.id': id }),
  };
  const all = { ...others, ...(name === '' ? { 'service.namespace': namespace } : {}) };
  const info = sortedLabels(Object.fromEntries(Object.entries(all).filter(([, text]) => text !== '')));
  // OpenTelemetry demands that the id of an instance is unique in its service.
  const isUnique = name !== '' && id !== '';
  const identity = Object.entries(isUnique ? {} : info).filter(
    ([key]) => !OF_PROGRAM.test(key) && !(hostName !== '' && OF_HOST.test(key)),
  );
  const metrics = (scopeMetrics ?? []).flatMap((scope) => scope.metrics ?? []);
  const sender = {
    name: hash32(JSON.stringify([service, identity])),
    labels: furtherLabels(service, info, new Set(identity.map(([key]) => key))),
    hasRival: false,
    process: hash32(JSON.stringify(info)),
  };
  const scopes = scopeMetrics ?? [];
  return { instance, service, hasId: id !== '', identity: Object.fromEntries(identity), info, sender, scopes, metrics };
}

/** The attributes that are not in the name of a resource, as far as they fit, and a hash of all. */
function furtherLabels(service: Labels, info: Labels, named: ReadonlySet<string>): Labels {
  const lasting = Object.entries(info).filter(([name]) => named.has(name) || !OF_RUN.test(name));
  const further = lasting.filter(([name]) => !named.has(name));
  if (further.length === 0) return {};
  let room: number = limits.senders.labelBytesMax;
  const kept = further
    .filter(([name, text]) => isLabelName(name) && isUnicode(text) && name.length + text.length <= room / 2)
    .sort(([a], [b]) => Number(TELLING.test(b)) - Number(TELLING.test(a)))
    .slice(0, Math.max(0, IDENTITY_MAX - 1 - named.size))
    .filter(([name, text]) => (room -= name.length + text.length) >= 0);
  return { ...Object.fromEntries(kept), [RESOURCE_LABEL]: hashOf([...Object.entries(service), ...lasting]) };
}

function hashOf(attributes: readonly (readonly [string, string])[]): string {
  const text = JSON.stringify(attributes);
  return [text, `${text.length} ${text}`].map((part) => hash32(part).toString(16).padStart(8, '0')).join('');
}

/** The groups of resources that have the same host and labels, and a metric in common. */
function* sharingSeries(resources: readonly Resource[]): Work<Resource[][]> {
  const byLabels = new Map<string, Map<string, Set<Resource>>>();
  for (const resource of resources) {
    const { instance, service, identity, metrics } = resource;
    const byMetric = cached(byLabels, JSON.stringify([instance, service, identity]), () => new Map());
    for (const { name } of metrics) cached(byMetric, name ?? '', () => new Set()).add(resource);
    yield infoUnits(resource) + 50 * metrics.length;
  }
  return [...byLabels.values()].flatMap((byMetric) => {
    const shared = [...byMetric.values()].filter(({ size }) => size > 1);
    return shared.length === 0 ? [] : [[...new Set(shared.flatMap((group) => [...group]))]];
  });
}

function* differingAttributes(resources: readonly Resource[]): Work<Set<string>> {
  const first = resources[0]?.info ?? {};
  const agreeing = new Map<string, number>();
  yield* each(resources, infoUnits, ({ info }) => {
    for (const [name, text] of Object.entries(info))
      agreeing.set(name, (agreeing.get(name) ?? 0) + Number(labelOf(first, name) === text));
  });
  return new Set([...agreeing].flatMap(([name, count]) => (count < resources.length ? [name] : [])));
}

/** Attributes beyond the limits must not cost the samples of their resource. A hash stands for them. */
function storable(attributes: Labels): Labels {
  const all = Object.entries(sortedLabels(attributes));
  const valid = all.filter(([name, text]) => isLabelName(name) && isInstance(text));
  if (valid.length === all.length && all.length <= IDENTITY_MAX) return attributes;
  return { ...Object.fromEntries(valid.slice(0, IDENTITY_MAX - 1)), [RESOURCE_LABEL]: hashOf(all) };
}

/** The first 64 attributes that can be labels. A value that is too long, such as the arguments of a Java program, ends with `…`. */
function shortened(attributes: Labels): Labels {
  const cut = (text: string) => `${text.slice(0, labelValueMax - 1).replace(/\p{Surrogate}$/u, '')}…`;
  const valid = Object.entries(attributes).filter(([name, text]) => isLabelName(name) && isUnicode(text));
  return Object.fromEntries(valid.slice(0, 64).map(([name, text]) => [name, isInstance(text) ? text : cut(text)]));
}

/** If several keys give the same name, their values are joined in the order of the keys, as Prometheus does. */
export function attributesOf(attributes: Attributes): Record<string, string> {
  const byKey = new Map((attributes ?? []).map(({ key, value }) => [key ?? '', textOf(value)]));
  const byName = new Map<string, string>();
  for (const key of [...byKey.keys()].sort()) {
    const [name, text] = [labelName(key), byKey.get(key) ?? ''];
    byName.set(name, byName.has(name) ? `${byName.get(name)};${text}` : text);
  }
  return Object.fromEntries(byName);
}

/** Attributes do not take the names that mean something else in a stored series. A longer key is no valid name either way. */
const labelName = (key: string): string =>
  key
    .slice(0, labelValueMax)
    .replaceAll(/[^A-Za-z0-9_.:/-]/g, '_')
    .replace(/^(?=\d)/, 'key_')
    .replace(/^(?=[^A-Za-z_])/, '_')
    .replace(/^(?=__(?:name|utf8|proto)__$)/, 'exported_');

/** Lists and maps become JSON in one step. Text within text would double its escapes at each level. */
function textOf(value: AnyValue | null | undefined): string {
  const plain = plainOf(value);
  return typeof plain === 'string' ? plain : JSON.stringify(plain);
}

function plainOf(value: AnyValue | null | undefined): string | object {
  const { stringValue, boolValue, intValue, doubleValue, bytesValue, arrayValue, kvlistValue } = value ?? {};
  if (arrayValue) return (arrayValue.values ?? []).map(plainOf);
  if (kvlistValue) {
    const entries = (kvlistValue.values ?? []).map((entry) => [entry.key ?? '', plainOf(entry.value)] as const);
    return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
  }
  if (bytesValue) return String(AnyValue.toObject(AnyValue.create({ bytesValue }), { bytes: String })['bytesValue']);
  return String(stringValue ?? boolValue ?? intValue ?? doubleValue ?? '');
}
