// Joins the built-in inhibitions and those of users into one table, and finds the alerts that meet in a row.
//
// Each side of a row gives an alert some keys. A source and a target meet if they share one, so no step compares all pairs of alerts.
import { cached } from '../../base/cached.ts';
import { labelOf } from '../../data/model/names.ts';
import { isFromInhibitRules } from '../alertmanager/inhibit-rules.ts';
import { askedForBy, withUnderscores } from '../alertmanager/labels.ts';
import { labelsOfAlert } from '../alertmanager/routed.ts';
import { parseMatchers } from '../send/matchers.ts';
import type { Rule } from '../rules/rule.ts';
import { type Labels, selectAlerts, valuesOf } from '../send/selection.ts';
import type { Timed } from '../send/stand-ins.ts';
import { BUILT_IN_ROWS, type Row } from './built-in.ts';
import type { Inhibition } from './inhibition.ts';

type SideName = 'source' | 'target';

interface Key {
  readonly row: Row;
  readonly text: string;
}

export type Table = (alert: Timed) => Readonly<Record<SideName, readonly Key[]> & { rule: Rule | undefined }>;

/** As in Alertmanager, an alert that fits both sides is not held by another one that does. */
function rowOf([name, { source, target, equal }]: readonly [string, Inhibition], external: Labels): Row {
  const isFromFile = isFromInhibitRules(name);
  const isAskedFor = askedForBy([...parseMatchers(source), ...parseMatchers(target)]);
  // The file sees only the labels that Alertmanager would get. So a rule of Prometheus without a severity has none.
  const sentValue = (alert: Timed, label: string, unless?: typeof isAskedFor) =>
    labelOf(withUnderscores(labelsOfAlert(alert), unless), label) ?? labelOf(external, label) ?? '';
  const exactly = (matchers: readonly string[]) => (alert: Timed) =>
    parseMatchers(matchers).every(({ label, matches }) => matches(sentValue(alert, label, isAskedFor)));
  // The file was written for other alerts. A built-in one that fits by chance would hide what Alertmanager has sent.
  const isMeant = (rule: Rule | undefined): boolean =>
    !isFromFile || !rule?.isBuiltIn || source.some((matcher) => matcher.includes(rule.name));
  // Like a silence, the row must cover every series of an alert to hide it.
  const isSource = isFromFile ? exactly(source) : selectAlerts([], {}, source, 'some');
  const isTarget = isFromFile ? exactly(target) : selectAlerts([], {}, target, 'every');
  const valueOf = (alert: Timed, label: string) =>
    isFromFile ? sentValue(alert, label) : valuesOf(alert, label, false);
  const keysOf = (alert: Timed, kinds: readonly string[]) =>
    kinds.map((kind) => JSON.stringify([kind, ...equal.map((label) => valueOf(alert, label))]));
  return {
    ...(isFromFile && { isFromFile }),
    source: (alert, rule) =>
      isSource(alert) && isMeant(rule) ? keysOf(alert, [isTarget(alert) ? 'both' : 'source']) : [],
    target: (alert) => (isTarget(alert) ? keysOf(alert, isSource(alert) ? ['source'] : ['source', 'both']) : []),
  };
}

const tables = new WeakMap<object, WeakMap<object, WeakMap<object, Table>>>();
const NO_LABELS: Labels = {};

/** The table remembers the keys of each alert, because most alerts stay the same for many rounds. */
export const tableOf = (
  inhibitions: ReadonlyMap<string, Inhibition>,
  rules: ReadonlyMap<string, Rule>,
  external = NO_LABELS,
): Table =>
  cached(
    cached(
      cached(tables, inhibitions, () => new WeakMap()),
      external,
      () => new WeakMap(),
    ),
    rules,
    () => {
      const rows = [...Object.values(BUILT_IN_ROWS), ...Array.from(inhibitions, (entry) => rowOf(entry, external))];
      const known = new WeakMap<Timed, ReturnType<Table>>();
      function describe(alert: Timed): ReturnType<Table> {
        const rule = rules.get(alert.rule);
        const keysOf = (side: SideName): Key[] =>
          rows.flatMap((row, at) => row[side](alert, rule).map((key) => ({ row, text: `${at} ${key}` })));
        const source = keysOf('source').filter(({ row }) => !(rule?.hidesNothing && 'shown' in row));
        return { rule, source, target: keysOf('target') };
      }
      return (alert) => cached(known, alert, describe);
    },
  );

/** Some alerts on one side of the rows. */
export class Index<Member extends Timed> {
  readonly #groups = new Map<string, Set<Member>>();
  readonly #table: Table;
  readonly #side: SideName;

  constructor(table: Table, side: SideName, alerts: Iterable<Member>) {
    this.#table = table;
    this.#side = side;
    for (const alert of alerts)
      for (const { text } of table(alert)[side]) cached(this.#groups, text, () => new Set()).add(alert);
  }

  delete(alert: Member): void {
    for (const { text } of this.#table(alert)[this.#side]) this.#groups.get(text)?.delete(alert);
  }

  /** False if no member can meet this alert. It costs less than `meeting`. */
  mayMeet(alert: Timed, replaces: boolean): boolean {
    const keys = this.#table(alert)[this.#side === 'source' ? 'target' : 'source'];
    return keys.some(({ row, text }) => (row.replaces === true) === replaces && this.#groups.has(text));
  }

  /** The members that meet an alert of the other side. @param replaces selects the rows with this field, or the others. */
  *meeting(alert: Timed, replaces = false): Generator<readonly [Member, Row]> {
    const isSources = this.#side === 'source';
    const ruleOf = (one: Timed) => this.#table(one).rule;
    for (const { row, text } of this.#table(alert)[isSources ? 'target' : 'source']) {
      if ((row.replaces === true) !== replaces) continue;
      for (const member of this.#groups.get(text) ?? []) {
        const fits = isSources ? row.fits?.(member, alert, ruleOf) : row.fits?.(alert, member, ruleOf);
        const isSame = member.rule === alert.rule && member.subject === alert.subject;
        if (fits !== false && !isSame) yield [member, row];
      }
    }
  }
}
