// Chooses the targets of a monitor, and gives them the labels that the Prometheus Operator gives them.
import { invalidArgument } from '../../../base/errors.ts';
import { type Json, objectOf, textOf } from '../../../base/text/loose-json.ts';
import { type FoundTarget, foundLabel } from '../../scrape-targets/target-state.ts';
import { META } from '../objects.ts';
import type { Spec } from './spec.ts';

export interface Monitor {
  readonly kind: 'ServiceMonitor' | 'PodMonitor';
  readonly namespace: string;
  readonly name: string;
  /** Its values are texts. */
  readonly spec: unknown;
}

const SLICE = 'endpointslice_';
const OPERATORS = ['In', 'NotIn', 'Exists', 'DoesNotExist'];

const labelName = (name: string): string => name.replace(/\W/gu, '_');
const ownerOf = ({ kind }: Monitor): string => (kind === 'PodMonitor' ? 'pod' : 'service');
const from = (...names: readonly string[]): Json => ({ source_labels: names.map((name) => META + name) });
const keep = (name: string, regex: string): Json => ({ action: 'keep', ...from(name), regex });
const copy = (name: string, label: string): Json => ({ ...from(name), regex: '(.+)', target_label: label });
const set = (label: string, value: string): Json => ({
  target_label: label,
  replacement: value.replaceAll('$', '$$$$'),
});
const alias = (regex: string, name: string): Json => ({
  action: 'labelmap',
  regex: META + regex,
  replacement: META + name,
});

/** @throws VedetteError INVALID_ARGUMENT */
export function selectorOf(monitor: Monitor, spec: Spec): (found: FoundTarget) => boolean {
  const owner = ownerOf(monitor);
  const selector = spec.map('selector');
  const equal = Object.entries(objectOf(selector.get('matchLabels')));
  const terms = equal.map(([key, value]) => ({ key: labelName(key), operator: 'In', values: [textOf(value)] }));
  for (const term of selector.list('matchExpressions')) {
    const operator = term.text('operator');
    const path = term.pathOf('operator');
    if (!OPERATORS.includes(operator))
      throw invalidArgument(path, `${path} is ${JSON.stringify(operator)}; write one of ${OPERATORS.join(', ')}`);
    terms.push({ key: labelName(term.text('key')), operator, values: term.texts('values') });
  }
  const where = spec.map('namespaceSelector');
  const isAnywhere = where.text('any') === 'true';
  const namespaces = where.has('matchNames') ? where.texts('matchNames') : [monitor.namespace];
  return (found) =>
    (isAnywhere || namespaces.includes(foundLabel(found, `${META}namespace`))) &&
    foundLabel(found, `${META}${owner}_name`) !== '' &&
    terms.every(({ key, operator, values }) => {
      const isPresent = foundLabel(found, `${META}${owner}_labelpresent_${key}`) !== '';
      const isIn = isPresent && values.includes(foundLabel(found, `${META}${owner}_label_${key}`));
      return { In: isIn, NotIn: !isIn, Exists: isPresent, DoesNotExist: !isPresent }[operator];
    });
}

function portRules({ kind }: Monitor, endpoint: Spec): Json[] {
  const port = endpoint.text('port');
  const number = kind === 'PodMonitor' ? endpoint.text('portNumber') : '';
  const target = endpoint.text('targetPort');
  const label = port || target ? [set('endpoint', port || target)] : [];
  if (port !== '')
    return [keep(kind === 'PodMonitor' ? 'pod_container_port_name' : `${SLICE}port_name`, port), ...label];
  const wanted = number || target;
  return wanted === ''
    ? []
    : [keep(`pod_container_port_${/^\d+$/.test(wanted) ? 'number' : 'name'}`, wanted), ...label];
}

/** The agent reads EndpointSlices. The operator's default is Endpoints, which have other labels, and no pods that are ending. */
const AS_ENDPOINTS: readonly Json[] = [
  { action: 'drop', ...from(`${SLICE}endpoint_conditions_terminating`), regex: 'true' },
  alias(`${SLICE}(port_name|port_protocol|address_target_kind|address_target_name)`, 'endpoint_$1'),
  alias(`${SLICE}endpoint_(?:conditions_)?(hostname|node_name|ready)`, 'endpoint_$1'),
  alias('service_(name|label_.+|labelpresent_.+)', 'endpoints_$1'),
];

function serviceRules(spec: Spec): Json[] {
  const behind = from(`${SLICE}address_target_kind`, `${SLICE}address_target_name`);
  return [
    ...(spec.text('serviceDiscoveryRole') === 'EndpointSlice' ? [] : AS_ENDPOINTS),
    { ...behind, regex: 'Node;(.*)', target_label: 'node' },
    { ...behind, regex: 'Pod;(.*)', target_label: 'pod' },
    copy('service_name', 'service'),
  ];
}

/** The rules that come before the endpoint's own `relabelings`. */
export function operatorRules(monitor: Monitor, spec: Spec, endpoint: Spec): Json[] {
  const isService = monitor.kind === 'ServiceMonitor';
  const copies = (field: string, owner: string) =>
    spec.texts(field).map((name) => copy(`${owner}_label_${labelName(name)}`, labelName(name)));
  const isFiltered = endpoint.text('filterRunning') !== 'false';
  return [
    { source_labels: ['job'], target_label: '__tmp_prometheus_job_name' },
    ...(isFiltered ? [{ action: 'drop', ...from('pod_phase'), regex: 'Failed|Succeeded' }] : []),
    ...portRules(monitor, endpoint),
    ...(isService ? serviceRules(spec) : []),
    copy('namespace', 'namespace'),
    copy('pod_name', 'pod'),
    copy('pod_container_name', 'container'),
    ...(isService ? copies('targetLabels', 'service') : []),
    ...copies('podTargetLabels', 'pod'),
    isService ? copy('service_name', 'job') : set('job', `${monitor.namespace}/${monitor.name}`),
    ...(spec.has('jobLabel') ? [copy(`${ownerOf(monitor)}_label_${labelName(spec.text('jobLabel'))}`, 'job')] : []),
  ];
}

export const SERVICES_JOB = 'kubernetes-service-endpoints';
const ANNOTATION = 'service_annotation_prometheus_io_';

export const isAnnotated = (found: FoundTarget): boolean =>
  foundLabel(found, `${META}${ANNOTATION}scrape`) === 'true' &&
  // The other ports of its pods are no endpoints.
  foundLabel(found, `${META}${SLICE}port_protocol`) !== '';

export const ANNOTATION_RULES: readonly Json[] = [
  { action: 'drop', ...from('pod_phase'), regex: 'Pending|Failed|Succeeded' },
  { action: 'drop', ...from(`${SLICE}endpoint_conditions_terminating`), regex: 'true' },
  { ...from(`${ANNOTATION}scheme`), regex: '(https?)', target_label: '__scheme__' },
  copy(`${ANNOTATION}path`, '__metrics_path__'),
  {
    source_labels: ['__address__', `${META}${ANNOTATION}port`],
    regex: '(.+):\\d+;(\\d+)',
    replacement: '$1:$2',
    target_label: '__address__',
  },
  { action: 'labelmap', regex: `${META}${ANNOTATION}param_(.+)`, replacement: '__param_$1' },
  { action: 'labelmap', regex: `${META}service_label_(.+)` },
  // A service's own labels must not replace these two.
  set('job', SERVICES_JOB),
  { action: 'labeldrop', regex: 'instance' },
  copy('namespace', 'namespace'),
  copy('service_name', 'service'),
  copy('pod_node_name', 'node'),
];
