// Makes built-in rules of those in a service's file.
//
// Invariants
//   1. No written query names a job, and each keeps the labels that tell two servers apart. So it works however the series were scraped.
//   2. Each message names a label. That keeps the others, such as `job`, out of its text (src/core/alerts/rules/text.ts).
import { NO_MEANING } from '../../src/core/alerts/rules/meaning.ts';
import { matchersOf, metricsInQuery } from '../../src/core/alerts/rules/parsed-query.ts';
import { parseRule, type RuleJson } from '../../src/core/alerts/rules/rule.ts';
import { HIGH_USE } from '../../src/core/alerts/rules/things/entry.ts';
import { didYouMean } from '../../src/core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../src/core/base/errors.ts';
import { parseSelector, splitSelectors } from '../../src/core/data/model/names.ts';
import { withPieces } from './queries.ts';
import { type Example, type ServiceFile, type WrittenRule } from './schema.ts';

export interface ServiceRule {
  readonly name: string;
  /** An `Entry` of src/core/alerts/rules/things/entry.ts. */
  readonly entry: RuleJson;
  /** The metrics of the service that it reads. */
  readonly metrics: readonly string[];
  readonly note: string | undefined;
  readonly needsAgent: boolean;
  readonly isTried: boolean;
  readonly fires: readonly Example[];
  readonly quiet: readonly Example[];
}

const LIKE: Readonly<Record<NonNullable<WrittenRule['like']>, Partial<WrittenRule>>> = {
  // Two readings in a row must show it, so a burst or a failover is no news.
  refuses: { means: 'refuses', for: '20s', severity: 'critical' },
  // For the number of restarts. The window only makes the evaluations rarer.
  restarts: { means: 'restarts', window: '5m', threshold: 3, recover: 1.5, for: '15s', severity: 'critical' },
  'nearly-full': { means: 'full', unit: 'share', threshold: 0.8, recover: 0.7, usedUpAt: 0.97, ...HIGH_USE },
  // For a series that is 1 while all is well. The window holds a sample even if an exporter is scraped once a minute.
  'is-zero': { fn: 'last', window: '2m', when: 'below', threshold: 0.5, recover: 0.5 },
};

/** The end of an alert, by what its rule means. */
const RESOLVED: Readonly<Record<string, string>> = {
  down: 'serves its clients again',
  refuses: 'serves its clients again',
  full: 'has room again',
  restarts: 'no longer crashes',
  stuck: 'no longer hangs',
  behind: 'has caught up',
};

const TURNS_AWAY = 'turns-clients-away';
const REFUSING = 'vedette_service_refusing_clients';

const downRule = ({ title, up, rules }: ServiceFile): Partial<WrittenRule> => ({
  like: 'is-zero',
  ...(rules['down']?.promql === undefined && { metric: up }),
  // A restart is no news.
  for: '20s',
  severity: 'critical',
  means: 'down',
  needsWatching: false,
  words: `${title} does not answer`,
  message: '{service} is down',
  why: 'It has stopped, hangs, or no longer lets the agent in.',
  fires: [{ [up]: '1 0' }],
  quiet: [{ [up]: '1 0 1' }],
});

/** Only the agent has this series, so its job is known. */
function turnsAwayRule({ name, title, rules }: ServiceFile, cause: string): WrittenRule {
  const series = `${REFUSING}{job="${name}",cause=${JSON.stringify(cause)}}`;
  return {
    since: rules['down']?.since,
    like: 'refuses',
    promql: `${REFUSING}{job="${name}"}`,
    holdsBack: 'connections-full' in rules ? ['connections-full'] : [],
    stopsWork: true,
    knowsCause: true,
    needsAgent: true,
    words: `${title} turns new clients away`,
    message: '{service} turns clients away: {labels.cause}',
    why: 'It runs, but new clients get an error. Look at its log. At a limit, find out who holds the connections, or raise the limit.',
    fires: [{ [series]: '1' }],
    quiet: [{ [series]: '1 stale' }],
  };
}

/** Adds the rules that every service has. The file may change their fields. */
export function withImpliedRules(file: ServiceFile): ServiceFile {
  const { down } = file.rules;
  const rules: ServiceFile['rules'] = { ...file.rules, down: { ...downRule(file), ...down } };
  const [cause = 'it closes new connections'] = file.probes?.flatMap(({ refuses = {} }) => Object.keys(refuses)) ?? [];
  rules[TURNS_AWAY] = { ...turnsAwayRule(file, cause), ...rules[TURNS_AWAY] };
  return { ...file, rules };
}

/** The full names of some rules of a file. @throws VedetteError */
export function ruleNames({ name, rules }: ServiceFile, keys: readonly string[], field: string): string[] {
  const wrong = keys.find((key) => !Object.hasOwn(rules, key));
  if (wrong === undefined) return keys.map((key) => `${name}-${key}`);
  const hint = didYouMean(wrong, Object.keys(rules));
  throw invalidArgument(field, `${field} has ${wrong}, which is no rule of this file${hint}`);
}

/** @throws VedetteError */
export function ruleOf(file: ServiceFile, key: string, written: WrittenRule): ServiceRule {
  for (const field of ['words', 'message', 'why', 'fires', 'quiet'])
    if (!(field in written)) throw invalidArgument(field, `${field} is missing`);
  const { since, like, holdsBack, note, needsAgent = false, tried, fires = [], quiet = [], ...fields } = written;
  const name = `${file.name}-${key}`;
  const server = `${file.title} {labels.port} on {host}`;
  const { promql, message } = fields;
  // The end names the database, slot or channel that the beginning has named.
  const named = String(fields.message ?? '').match(/\{labels\.\w*name\}/g) ?? [];
  const resolved = key === 'down' ? 'is up again' : RESOLVED[fields.means ?? (like && LIKE[like].means) ?? ''];
  const entry: RuleJson = {
    resolved: [`${server} ${resolved ?? 'has recovered'}`, ...named].join(': '),
    each: 'series',
    rests: true,
    needsWatching: true,
    service: file.name,
    upMetric: file.up,
    // A server that has only a Unix socket has the port 0.
    usualPorts: [0, file.ports, file.page?.ports ?? [], file.page?.sharedPorts ?? [], file.exporter?.port ?? []]
      .flat()
      .map(String),
    ...(since && { since }),
    ...(like && LIKE[like]),
    ...fields,
    ...(promql && { promql: withPieces(promql, file.define) }),
    ...(message && { message: message.replaceAll('{service}', server) }),
    ...(key === 'down' && { messageWithReason: `${server} {reason}` }),
    ...(holdsBack && { holdsBack: ruleNames(file, holdsBack, 'holdsBack') }),
  };
  const ofAnyRule = Object.entries(entry).filter(([field]) => !(field in NO_MEANING));
  const rule = parseRule(name, {
    ...Object.fromEntries(ofAnyRule),
    needsSeenUp: fields.needsSeenUp,
    usedUpAt: fields.usedUpAt,
  });
  if (key !== TURNS_AWAY && matchersOf(rule).some(({ label }) => label === 'job'))
    throw invalidArgument('promql', 'promql names a job; leave it out, because users choose the names of their jobs');
  const read = [...metricsInQuery(rule), ...splitSelectors(rule.metric).map((text) => parseSelector(text).name)];
  const metrics = read.filter((metric) => metric.startsWith(file.prefix));
  return { name, entry, metrics, note, needsAgent, isTried: tried !== false, fires, quiet };
}
