// Finds the templates of an alertmanager.yml that vedette could not fill in, before an alert needs them.
import { cached } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import { orError } from '../../base/fields.ts';
import { limits } from '../../base/limits.ts';
import { toUrl } from '../../base/net/url.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { calledBy, parseTemplate, type Template } from '../../features/templates/parse.ts';
import { renderTemplate } from '../../features/templates/render.ts';
import { templateError } from '../../features/templates/values.ts';
import { calling, defaultTemplates } from './default-templates.ts';
import { ALERTMANAGER } from './dialect.ts';
import { type GroupData, templateData } from './group-data.ts';
import type { Path, ReadIntegration, ReadPorts } from './read-receivers.ts';

type Templates = ReadonlyMap<string, Template>;

export const OWN_PAGES = /ExternalURL\s*-?\}\}\/#\//;
export const NO_PAGES = "a link to a page of Alertmanager leads to vedette's first page";

/** After this much work, the remaining templates are only parsed. */
const RUN_UNITS_MAX = 20 * limits.alerts.routes.messageUnitsMax;

function sampleGroup(status: GroupData['status']): GroupData {
  const labels = { alertname: 'Example', instance: 'example', severity: 'critical' };
  const annotations = { summary: 'Example', description: 'Example' };
  return {
    receiver: 'example',
    status,
    alerts: [{ status, labels, annotations, startsAt: 0, endsAt: 0, generatorURL: '', fingerprint: '' }],
    notification_reason: status === 'firing' ? 'first notification' : 'all alerts resolved',
    groupLabels: labels,
    commonLabels: labels,
    commonAnnotations: annotations,
    externalURL: '',
    groupKey: '',
    truncatedAlerts: 0,
  };
}

/** @throws VedetteError */
function checkTemplate(source: string, known: Templates, spend: (units: number) => void): void {
  const defined = new Map(known);
  const template = parseTemplate(source, ALERTMANAGER, defined);
  const called = new Set(calledBy(template));
  for (const name of called) {
    const inner = defined.get(name);
    if (inner === undefined) throw invalidArgument('template', `there is no template ${JSON.stringify(name)}`);
    for (const next of calledBy(inner)) called.add(next);
  }
  // Only a run shows a field or a method that does not exist. Its other failures may be due to the sample.
  const surroundings = { nowMs: 0, query: () => [], spend };
  for (const status of ['firing', 'resolved'] as const) {
    const data = templateData(sampleGroup(status), '');
    const result = orError(() => renderTemplate(template, data, surroundings, { dialect: ALERTMANAGER, defined }));
    if (typeof result !== 'string' && /evaluate field \S+ in type struct/.test(result.message)) throw result;
  }
}

/** The settings of an integration, and the addresses of a mail. */
function templatedIn({ type, body }: ReadIntegration): Json {
  if (body === null) return {};
  const { receiver: _, ...settings } = body['alertmanager'] as Json;
  if (type !== 'email') return settings;
  const { searchParams } = toUrl(String(body['url']));
  return { ...settings, from: searchParams.get('from'), to: searchParams.get('to') };
}

export function checkTemplates(
  integrations: readonly ReadIntegration[],
  known: Templates,
  lose: ReadPorts['lose'],
): void {
  let units = 0;
  function spend(more: number): void {
    units += more;
    if (units > RUN_UNITS_MAX) throw templateError('the templates take too long together');
  }
  const failures = new Map<string, string>();
  const failureOf = (source: string): string =>
    cached(failures, source, () => orError(() => checkTemplate(source, known, spend))?.message ?? '');

  function check(value: unknown, path: Path): void {
    if (typeof value === 'object' && value !== null)
      for (const [key, item] of Object.entries(value)) check(item, [...path, key]);
    if (typeof value !== 'string' || !value.includes('{{')) return;
    const failure = failureOf(value);
    if (failure !== '')
      lose(path, `${path.at(-1)} gets its default, because its template cannot be filled in: ${failure}`);
    else if (OWN_PAGES.test(value)) lose(path, NO_PAGES);
  }

  for (const integration of integrations) check(templatedIn(integration), integration.path);
  // A file may define a default template anew, which no setting then names.
  for (const [name, usual] of defaultTemplates()) {
    const failure = known.get(name) !== usual && /\.default\.(?!instances)/.test(name) ? failureOf(calling(name)) : '';
    if (failure !== '') lose(['templates'], `the template ${name} cannot be filled in: ${failure}`);
  }
}
