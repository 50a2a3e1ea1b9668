// Converts an alertmanager.yml to documents: its tree of routes, a receiver for each integration, and inhibitions.
//
// Invariant: a mistake that could send alerts to the wrong people is an error. Any other part that is not kept is named with its place.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { fieldsIn, itemsIn, mapIn, textIn, textsIn, within } from '../../data/prometheus/yaml-fields.ts';
import { parseTemplate } from '../../features/templates/parse.ts';
import { orError } from '../../base/fields.ts';
import { inhibitionKind } from '../inhibitions/inhibition.ts';
import { checkTemplates, NO_PAGES, OWN_PAGES } from './check-templates.ts';
import { ZONE_TEMPLATE } from './default-templates.ts';
import { ALERTMANAGER } from './dialect.ts';
import { conditionsIn } from './fields.ts';
import {
  INTEGRATION_FIELDS,
  type Path,
  readIntegration,
  type ReadIntegration,
  type ReadPorts,
} from './read-receivers.ts';
import { INTERVAL_FIELDS, parseRouteTree, type TreeRoute } from './route-tree.ts';

export interface FilePorts extends ReadPorts {
  /** Returns the paths that a pattern with wildcards matches. */
  findFiles(pattern: string): readonly string[];
  /** The time zone in which Alertmanager runs. */
  readonly localZone: string;
}

export interface AlertmanagerFile {
  /** The document of the routes. */
  readonly tree: Json;
  readonly integrations: readonly ReadIntegration[];
  readonly inhibitions: readonly Json[];
}

export const isAlertmanagerFile = (content: unknown): content is Json =>
  isObject(content) && Object.hasOwn(content, 'route');

/** They are about Alertmanager's own process. */
const PROCESS_FIELDS = ['tracing', 'event_recorder'];
const FILE_FIELDS = ['global', 'route', 'receivers', 'inhibit_rules', 'templates', ...INTERVAL_FIELDS];
const OTHER_SERVICES = [
  'opsgenie',
  'victorops',
  'pushover',
  'sns',
  'webex',
  'wechat',
  'jira',
  'incidentio',
  'rocketchat',
];

/** vedette ends each alert itself, so `resolve_timeout` has nothing to do. The fields of other services are named with their integrations. */
const GLOBAL_FIELD = new RegExp(
  `^(?:resolve_timeout|http_config|pagerduty_url|telegram_api_url|slack_app_url|smtp_(?:from|smarthost|hello|require_tls|tls_config|force_implicit_tls|auth_username|auth_identity)|(?:smtp_auth_(?:password|secret)|slack_(?:api_url|app_token)|telegram_bot_token|mattermost_webhook_url)(?:_file)?|(?:${OTHER_SERVICES.join('|')})_\\w+)$`,
);

function readReceivers(content: Json, ports: FilePorts): { names: Set<string>; integrations: ReadIntegration[] } {
  const global = mapIn(content, 'global');
  for (const field of Object.keys(global))
    if (!GLOBAL_FIELD.test(field)) ports.lose(['global', field], `${field} is not supported`);
  const names = new Set<string>();
  const integrations = itemsIn(content, 'receivers', (written, at) => {
    const json = mapIn({ receiver: written }, 'receiver');
    const receiver = textIn(json, 'name');
    if (receiver === '') throw invalidArgument('name', 'a receiver needs a name; write "null" in quotes');
    if (names.has(receiver)) throw invalidArgument('name', `two receivers have the name ${JSON.stringify(receiver)}`);
    names.add(receiver);
    return Object.entries(json).flatMap(([field, list]) => {
      const path = ['receivers', at, field];
      if (INTEGRATION_FIELDS.includes(field))
        return itemsIn(json, field, (item, place) =>
          readIntegration({ receiver, field, path: [...path, place] }, item, global, ports),
        );
      // Labels only filter the receivers in Alertmanager's API.
      if (field === 'name' || field === 'labels' || list === null || (Array.isArray(list) && list.length === 0))
        return [];
      const isService = OTHER_SERVICES.includes(field.replace(/_configs$/, ''));
      const hint = isService ? ', so its alerts do not get there' : didYouMean(field, INTEGRATION_FIELDS, '');
      ports.lose(path, `${receiver}: ${field} is not supported${hint}`);
      return [];
    });
  });
  return { names, integrations: integrations.flat() };
}

function readInhibitions(content: Json): Json[] {
  const sides = ['source', 'target'].flatMap((side) =>
    ['match', 'match_re', 'matchers'].map((field) => `${side}_${field}`),
  );
  const { max } = limits.alerts.inhibitions;
  return itemsIn(content, 'inhibit_rules', (written, at) => {
    if (at === max) throw invalidArgument('body', `inhibit_rules has more than the ${max} rules that are allowed`);
    const json = fieldsIn(written, ['name', 'equal', ...sides], 'rule of inhibit_rules');
    function side(prefix: string): readonly string[] {
      const { texts } = conditionsIn(json, prefix);
      return texts.length > 0 ? texts : ['alertname=~".*"'];
    }
    const body = { source: side('source_'), target: side('target_'), equal: textsIn(json, 'equal') };
    inhibitionKind.parse('inhibition', body, { now: 0 });
    return body;
  });
}

/** Returns the texts of the files that can be used. */
function readTemplates(content: Json, { findFiles, readFile, lose, note }: FilePorts): string[] {
  const sources: string[] = [];
  for (const [at, pattern] of textsIn(content, 'templates').entries()) {
    const paths = findFiles(pattern);
    const hint = pattern.startsWith('/') ? '. If Alertmanager runs in a container, write the path on this host' : '';
    if (paths.length === 0) note(['templates', at], `no file on this host matches ${pattern}${hint}`);
    for (const path of paths) {
      const failure = orError(() => {
        const source = readFile(path).replace(/\r\n?/g, '\n');
        const { lengthMax } = limits.control.documents;
        if (source.length > lengthMax) throw invalidArgument('templates', `it has more than ${lengthMax} characters`);
        parseTemplate(source, ALERTMANAGER, new Map());
        sources.push(source);
      });
      if (failure) lose(['templates', at], `the templates of ${path} are left out: ${failure.message}`);
    }
  }
  return sources;
}

const USES_ZONE = /\bLocal\b|[{(]-?\s*now\b/;
const zoneText = ({ localZone }: FilePorts): string =>
  `Local is taken as ${localZone}; the variable TZ names another zone`;

/** Copies the routes or the time intervals without what a tree cannot have. */
function kept(value: unknown, path: Path, ports: FilePorts): unknown {
  if (Array.isArray(value)) return value.map((item, at) => kept(item, [...path, at], ports));
  if (!isObject(value) || ['match', 'match_re'].includes(String(path.at(-1)))) return value;
  const fields = Object.entries(value).flatMap(([field, item]) => {
    if (field === 'labels' && path[0] === 'route') {
      ports.lose([...path, field], 'the labels of a route are not supported');
      return [];
    }
    if (field !== 'location' || item !== 'Local') return [[field, kept(item, [...path, field], ports)] as const];
    ports.note([...path, field], zoneText(ports));
    return [[field, ports.localZone] as const];
  });
  return Object.fromEntries(fields);
}

function checkNames({ receiver, routes }: TreeRoute, names: ReadonlySet<string>): void {
  if (!names.has(receiver))
    throw invalidArgument(
      'receiver',
      `there is no receiver ${JSON.stringify(receiver)}${didYouMean(receiver, [...names], '')}`,
    );
  for (const [at, route] of routes.entries()) within(`routes.${at}`, () => checkNames(route, names));
}

/** @throws VedetteError INVALID_ARGUMENT whose field is a path with dots. */
export function readAlertmanagerFile(written: Json, ports: FilePorts): AlertmanagerFile {
  const content = fieldsIn(written, [...FILE_FIELDS, ...PROCESS_FIELDS], 'configuration of Alertmanager');
  const isSet = (field: string): boolean => Object.keys(mapIn(content, field)).length > 0;
  if (isSet('tracing')) ports.note(['tracing'], 'tracing is not used');
  if (isSet('event_recorder'))
    ports.lose(['event_recorder'], 'event_recorder is not supported, so its outputs get no events');
  const { names, integrations } = readReceivers(content, ports);
  const templates = readTemplates(content, ports);
  if (templates.some((source) => OWN_PAGES.test(source))) ports.lose(['templates'], NO_PAGES);
  if (USES_ZONE.test(JSON.stringify([templates, content['receivers']]))) {
    templates.unshift(`{{ define "${ZONE_TEMPLATE}" }}${ports.localZone}{{ end }}`);
    ports.note(['receivers'], zoneText(ports));
  }
  const parts = ['route', ...INTERVAL_FIELDS].filter((field) => (content[field] ?? null) !== null);
  const tree = parseRouteTree({
    ...Object.fromEntries(parts.map((field) => [field, kept(content[field], [field], ports)])),
    ...(templates.length > 0 && { templates }),
  });
  within('route', () => checkNames(tree.root, names));
  checkTemplates(integrations, tree.templates, ports.lose);
  return { tree: tree.written, integrations, inhibitions: readInhibitions(content) };
}
