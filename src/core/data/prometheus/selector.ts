// Splits the matchers of a selector into those for hosts and those for their series.
import { remembered } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { DERIVED_FROM_IN_PROMQL } from '../host-figures/derived.ts';
import { formerHostId, hostIdFrom, mayBeFormerId, NO_HOST } from '../../base/instances.ts';
import { labelOf, seriesKey } from '../model/names.ts';
import { instanceOf, labelsInPromql, nameInPromql } from './series.ts';
import { compileMatchers, resolved } from '../promql/matchers.ts';
import type { Labels } from '../promql/samples.ts';
import type { Matcher } from '../promql/syntax.ts';
import type { SeriesPredicate } from '../series/predicate.ts';
import { finish, mapped, SLICE, type Work } from '../../base/work.ts';

/** The hosts and the series that a query wants. */
export interface Selector extends SeriesPredicate {
  /** It cannot pause, so call `learnHosts` first. It is then slow only for hosts that have arrived since. */
  readonly hosts: (host: string) => boolean;
  /** @returns the hosts that match. */
  learnHosts<Host extends string>(hosts: readonly Host[]): Work<readonly Host[]>;
}

export interface SeriesSelector extends Selector {
  /** For a series that no store has, such as `up`. @param labels with `__name__`. */
  series(labels: Labels): Work<boolean>;
  /** False if no series of this metric matches. */
  metric(name: string): Work<boolean>;
}

/** A selector sees derived series only if it names their label. */
const NOT_DERIVED: Matcher = { label: DERIVED_FROM_IN_PROMQL, op: '=', value: '' };

const namesHost = ({ label, op, value }: Matcher): boolean =>
  label === 'instance' && (op === '=' || op === '!=') && value !== '';

/** Release 0.1.0 took `.` and `..` as ids. */
const dotsOr = (name: string, id: string): string => (name === '.' || name === '..' ? name : id);

/** The ids of the hosts that `instance="…"` may match. Empty if any host may match. */
export function hostsOf(matchers: readonly Matcher[]): readonly string[] {
  const name = matchers.find((matcher) => namesHost(matcher) && matcher.op === '=')?.value;
  if (name === undefined || mayBeFormerId(name)) return [];
  const id = hostIdFrom(name);
  return [...new Set([id, formerHostId(id), dotsOr(name, id)])];
}

/** A name and the one into which release 0.1.0 changed it both find the hosts of both. Each host keeps its own label. */
function compileHostName({ op, value }: Matcher): (host: string) => boolean {
  const id = hostIdFrom(value);
  const [former, dots, isFormer] = [formerHostId(id), dotsOr(value, id), mayBeFormerId(value)];
  const isNamed = (host: string) =>
    host === id || host === former || host === dots || (isFormer && formerHostId(host) === value);
  return (host) => (host !== NO_HOST && isNamed(host)) === (op === '=');
}

export function* selectSeries(matchers: readonly Matcher[]): Work<SeriesSelector> {
  const ofHosts = matchers.filter(({ label }) => label === 'instance');
  const names = yield* mapped(ofHosts.filter(namesHost), 100, compileHostName);
  const matchesInstance = yield* compileMatchers(ofHosts.filter((matcher) => !namesHost(matcher)));
  const matchesHost = (host: string) => names.every((test) => test(host)) && matchesInstance(instanceOf(host));
  const matchesName = yield* compileMatchers(matchers.filter(({ label }) => label === '__name__'));
  const matchesOthers = yield* compileMatchers([
    ...(matchers.some(({ label }) => label === NOT_DERIVED.label) ? [] : [NOT_DERIVED]),
    ...matchers.filter(({ label }) => label !== 'instance' && label !== '__name__'),
  ]);
  function* slowly(labels: Labels, named: Labels): Work<boolean> {
    return (yield* resolved(matchesName(named))) && (yield* resolved(matchesOthers(labels)));
  }
  const matchesSeries = (labels: Labels, named = labels) => {
    const answer = matchesName(named);
    return typeof answer === 'boolean' ? answer && matchesOthers(labels) : slowly(labels, named);
  };
  const units = 20 + 5 * matchers.length;

  /** The indexes of the items that match. */
  function* filter<Item>(items: readonly Item[], test: (item: Item) => boolean | Work<boolean>): Work<number[]> {
    const found: number[] = [];
    let done = 0;
    for (let at = 0; at < items.length; at++) {
      const answer = test(items[at] as Item);
      if (typeof answer === 'boolean' ? answer : yield* answer) found.push(at);
      done += units;
      if (done < SLICE) continue;
      yield done;
      done = 0;
    }
    yield done;
    return found;
  }

  return {
    key: JSON.stringify(matchers),
    matchers,
    metrics: null,
    units,
    hasMetric: ({ name }) => matchesName({ __name__: name }),
    hasSeries: (definition, inPromql) =>
      inPromql === undefined
        ? matchesSeries(labelsOf(definition))
        : matchesSeries(inPromql.labels, { __name__: inPromql.name }),
    hosts(host) {
      const answer = ofHosts.length === 0 || matchesHost(host);
      return typeof answer === 'boolean' ? answer : finish(answer);
    },
    *series(labels) {
      yield units;
      return yield* resolved(matchesSeries(labels));
    },
    metric: (name) => resolved(matchesName({ __name__: name })),
    *learnHosts(hosts) {
      if (ofHosts.length === 0) return hosts;
      const found = new Set(yield* filter(hosts, matchesHost));
      return hosts.filter((_, at) => found.has(at));
    },
  };
}

/** The labels of a series without its host. */
export const labelsOf = remembered(
  (series: SeriesDefinition): Labels => ({ __name__: nameInPromql(series), ...labelsInPromql(series) }),
);

/** The value of a label, if it is there. @param name null gives the names of all labels. */
export function labelTexts(labels: Labels, name: string | null): readonly string[] {
  if (name === null) return Object.keys(labels);
  const value = labelOf(labels, name);
  return value === undefined ? [] : [value];
}

/** True if `labelTexts` has a text that is not among these. It allocates nothing, because it is called for every definition. */
export function lacksText(texts: ReadonlySet<string>, labels: Labels, name: string | null): boolean {
  if (name !== null) {
    const value = labelOf(labels, name);
    return value !== undefined && !texts.has(value);
  }
  for (const own in labels) if (!texts.has(own)) return true;
  return false;
}

/** A text that is equal for the definitions of one series. Another unit or kind makes another series only if it changes the name. */
export const identityOf = remembered((series: SeriesDefinition): string =>
  [nameInPromql(series), seriesKey(series)].join(' '),
);
