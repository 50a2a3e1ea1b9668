// The routes of an alertmanager.yml, with its time intervals and templates. They are one document, in the file's own syntax, so that a change
// takes effect at once. It has no secrets: each integration is a receiver of its own (integration.ts).
import type { Json } from '../../base/text/loose-json.ts';
import { fieldsIn, flagIn, itemsIn, spanIn, textIn, textsIn, within } from '../../data/prometheus/yaml-fields.ts';
import { documentKind } from '../../features/control/document-kind.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { labelOf } from '../../data/model/names.ts';
import { tooLarge } from '../../data/promql/regex.ts';
import { parseTemplate, type Template } from '../../features/templates/parse.ts';
import { HOUR_MS, MINUTE_MS } from '../../base/text/units.ts';
import { type LabelMatcher, needsQuotes, regexSizeOf } from '../send/matchers.ts';
import type { Labels } from '../send/selection.ts';
import { defaultTemplates } from './default-templates.ts';
import { ALERTMANAGER } from './dialect.ts';
import { type Conditions, conditionsIn } from './fields.ts';
import { hideSettings, restoreSettings } from './hidden-settings.ts';
import { goQuoted } from './labels.ts';
import { contains, parseTimeInterval, type TimeInterval } from './time-intervals.ts';
import { quoteLabel } from '../../base/text/escapes.ts';

/** The fields that a route takes from its parent. */
interface Inherited {
  /** Its name in alertmanager.yml. */
  readonly receiver: string;
  /** `...` stands for all labels. */
  readonly groupBy: readonly string[];
  readonly groupWaitMs: Millis;
  readonly groupIntervalMs: Millis;
  readonly repeatMs: Millis;
  /** The matchers from the root to the route, as the key of a group has them. */
  readonly key: string;
}

export interface TreeRoute extends Inherited {
  readonly matchers: readonly LabelMatcher[];
  readonly continues: boolean;
  readonly mutedIn: readonly TimeInterval[];
  /** Null if it is always active. */
  readonly activeIn: readonly TimeInterval[] | null;
  /** Both in words; '' for none. */
  readonly timesText: string;
  readonly routes: readonly TreeRoute[];
}

export interface RouteTree {
  readonly written: Json;
  readonly root: TreeRoute;
  /** Includes the default ones that are not defined anew. */
  readonly templates: ReadonlyMap<string, Template>;
}

/** A cluster has one tree. */
export const TREE_NAME = 'alertmanager';
export const INTERVAL_FIELDS = ['mute_time_intervals', 'time_intervals'];
const CONDITION_FIELDS = ['match', 'match_re', 'matchers'];
const TIME_FIELDS = ['mute_time_intervals', 'active_time_intervals'];
const GROUP_FIELDS = ['group_by', 'group_wait', 'group_interval', 'repeat_interval'];
const ROUTE_FIELDS = ['receiver', 'continue', 'routes', ...CONDITION_FIELDS, ...GROUP_FIELDS, ...TIME_FIELDS];

const DEFAULTS: Inherited = {
  receiver: '',
  groupBy: [],
  groupWaitMs: 30_000,
  groupIntervalMs: 5 * MINUTE_MS,
  repeatMs: 4 * HOUR_MS,
  key: '',
};

type Intervals = ReadonlyMap<string, readonly TimeInterval[]>;

function parseIntervals(json: Json): Intervals {
  const named = new Map<string, TimeInterval[]>();
  for (const field of INTERVAL_FIELDS)
    itemsIn(json, field, (item) => {
      const entry = fieldsIn(item, ['name', 'time_intervals'], 'named time interval');
      const name = textIn(entry, 'name');
      if (name === '') throw invalidArgument('name', 'a time interval needs a name');
      if (named.has(name)) throw invalidArgument('name', `two time intervals have the name ${JSON.stringify(name)}`);
      named.set(name, itemsIn(entry, 'time_intervals', parseTimeInterval));
    });
  return named;
}

const OPS = ['=', '!=', '=~', '!~'];

function keyOf({ matchers }: Conditions): string {
  const order = (a: string, b: string): number => Number(a > b) - Number(a < b);
  const texts = matchers
    .map(({ label, op, value, isFromMatchRe }) => ({ label, op, value: isFromMatchRe ? `^(?:${value})$` : value }))
    .sort((a, b) => order(a.label, b.label) || order(a.value, b.value) || OPS.indexOf(a.op) - OPS.indexOf(b.op))
    .map(({ label, op, value }) =>
      needsQuotes(label) ? `${goQuoted(label)}${op}${goQuoted(value)}` : `${label}${op}${quoteLabel(value)}`,
    );
  return `{${texts.join()}}`;
}

function intervalIn(json: Json, field: string, preset: Millis): Millis {
  const ms = spanIn(json, field, preset);
  if (ms > 0) return ms;
  throw invalidArgument(field, `${field} cannot be 0: write a duration such as 5m`);
}

function parseRoute(
  written: unknown,
  parent: Inherited,
  intervals: Intervals,
  count: (regexSize: number, timesLength?: number) => void,
): TreeRoute {
  const json = fieldsIn(written, ROUTE_FIELDS, 'route');
  const conditions = conditionsIn(json);
  count(regexSizeOf(conditions.matchers));
  function named(name: string, field: string): readonly TimeInterval[] {
    const found = intervals.get(name);
    if (found !== undefined) return found;
    const hint = didYouMean(name, [...intervals.keys()], '');
    throw invalidArgument(field, `there is no time interval ${JSON.stringify(name)}${hint}`);
  }
  const namesIn = (field: string): string[] => [...new Set(textsIn(json, field))];
  const timesIn = (field: string): TimeInterval[] => namesIn(field).flatMap((name) => named(name, field));
  for (const { text } of TIME_FIELDS.flatMap(timesIn)) count(0, text.length);
  const textOf = (times: readonly TimeInterval[]): string => times.map(({ text }) => text).join('; ');
  const wordsOf = (field: string, verb: string): string[] =>
    namesIn(field).map((name) => `${verb} in ${name} (${textOf(named(name, field))})`);
  const own: Inherited = {
    receiver: textIn(json, 'receiver') || parent.receiver,
    groupBy: (json['group_by'] ?? null) === null ? parent.groupBy : textsIn(json, 'group_by'),
    groupWaitMs: spanIn(json, 'group_wait', parent.groupWaitMs),
    groupIntervalMs: intervalIn(json, 'group_interval', parent.groupIntervalMs),
    repeatMs: intervalIn(json, 'repeat_interval', parent.repeatMs),
    key: `${parent.key}${parent.key && '/'}${keyOf(conditions)}`,
  };
  if (own.groupBy.includes('...') && own.groupBy.length > 1)
    throw invalidArgument('group_by', 'group_by has "...", which stands for all labels: leave out the others');
  return {
    ...own,
    matchers: conditions.matchers,
    continues: flagIn(json, 'continue', false),
    mutedIn: timesIn('mute_time_intervals'),
    activeIn: textsIn(json, 'active_time_intervals').length === 0 ? null : timesIn('active_time_intervals'),
    timesText: [...wordsOf('active_time_intervals', 'active'), ...wordsOf('mute_time_intervals', 'muted')].join(', '),
    routes: itemsIn(json, 'routes', (item) => parseRoute(item, own, intervals, count)),
  };
}

function parseRoot(written: unknown, intervals: Intervals, timesMax: number): TreeRoute {
  const { regexSizesMax } = limits.alerts.routes;
  let total = 0;
  let times = 0;
  const root = parseRoute(written, DEFAULTS, intervals, (size, timesLength = 0) => {
    total += size;
    times += timesLength;
    if (times > timesMax)
      throw invalidArgument('body', `the routes use more than ${timesMax} characters of time intervals; name fewer`);
    if (total > regexSizesMax)
      throw invalidArgument('body', tooLarge('the regular expressions of all routes need', total, regexSizesMax));
  });
  if (root.receiver === '') throw invalidArgument('receiver', 'the first route needs a receiver');
  if (root.matchers.length > 0 || root.mutedIn.length > 0 || root.activeIn !== null)
    throw invalidArgument(
      'body',
      'the first route gets all alerts: move its matchers and time intervals into "routes"',
    );
  return root;
}

/** @throws VedetteError INVALID_ARGUMENT whose field is a path with dots. */
export function parseRouteTree(written: unknown, timesMax: number = limits.alerts.routes.timesLengthMax): RouteTree {
  const json = fieldsIn(written, ['route', ...INTERVAL_FIELDS, 'templates'], 'tree of routes');
  const { lengthMax } = limits.control.documents;
  const { length } = JSON.stringify(json);
  if (length > lengthMax)
    throw invalidArgument(
      'body',
      `the routes and templates have ${length} characters; at most ${lengthMax} are allowed`,
    );
  const intervals = parseIntervals(json);
  const templates = new Map(defaultTemplates());
  for (const [at, source] of textsIn(json, 'templates').entries())
    within(`templates.${at}`, () => parseTemplate(source, ALERTMANAGER, templates));
  return { written: json, root: within('route', () => parseRoot(json['route'], intervals, timesMax)), templates };
}

const withTemplates = (written: Json, change: (texts: unknown) => unknown): Json =>
  written['templates'] === undefined ? written : { ...written, templates: change(written['templates']) };

export const routeTreeKind = documentKind({
  name: 'route-tree',
  plural: 'routes',
  path: '/api/v1/alerts/routes',
  keepsVersion: true,
  read: (_, stored) => parseRouteTree(stored, Number.POSITIVE_INFINITY),
  parse(name, written): RouteTree {
    if (name === TREE_NAME) return parseRouteTree(written);
    throw invalidArgument(
      'name',
      `name is ${JSON.stringify(name)}; a cluster has one tree of routes, named ${TREE_NAME}`,
    );
  },
  stored: ({ written }: RouteTree) => written,
  shown: ({ written }) =>
    withTemplates(written, (texts) => hideSettings(texts, 'templates')) as Json & { readonly route: Json },
  secrets: {
    restore: (written, before) =>
      withTemplates(written, (texts) => restoreSettings(texts, before?.written['templates'], 'templates')),
    standIn: (written) => written,
  },
  audit: { saved: () => "saved Alertmanager's routes", deleted: () => "deleted Alertmanager's routes" },
});

/** The routes at which an alert ends, in the order of the file. */
export function routesFor(route: TreeRoute, labels: Labels): TreeRoute[] {
  if (!route.matchers.every(({ label, matches }) => matches(labelOf(labels, label) ?? ''))) return [];
  const found: TreeRoute[] = [];
  for (const child of route.routes) {
    const ends = routesFor(child, labels);
    found.push(...ends);
    if (ends.length > 0 && !child.continues) break;
  }
  return found.length > 0 ? found : [route];
}

export const allRoutes = (route: TreeRoute): TreeRoute[] => [route, ...route.routes.flatMap(allRoutes)];

/** The time intervals of the routes to a receiver of the file: `{team="db"} is muted in night (00:00-06:00 UTC)`. */
export const routeTimesOf = ({ root }: RouteTree, name: string): string[] =>
  allRoutes(root)
    .filter(({ receiver, timesText }) => receiver === name && timesText !== '')
    .map(({ key, timesText }) => `${key.slice(root.key.length + 1)} is ${timesText}`);

export const isMuted = ({ mutedIn, activeIn }: TreeRoute, at: Millis): boolean =>
  mutedIn.some((interval) => contains(interval, at)) || activeIn?.some((interval) => contains(interval, at)) === false;
