// Decides which alert holds back which. The held ones form trees, and the message about the root of a tree names them all.
//
//   the router is down ─┬─ web-1 is offline ─── check shop is down
//                       └─ db-1 is offline ──── PostgreSQL on db-1 is down
//
// Invariants
//   1. Every held alert has a root that is not held. So the alerts of a cycle are all sent.
//   2. A root that can send no more messages, because it is silenced or recovers, holds only the alerts that its messages have named.
//   3. A source that has ended holds until its targets have had the time to recover, too.
//   4. By a built-in row, a cause does not hold what has worked under it and fails anew.
//   5. An alert that Prometheus would not have sent, and that reaches nobody, is no source of `inhibit_rules`.
//   6. In an outage, a cause that comes late takes the place of an alert that was sent only if it is more urgent.
import { cached, remembered } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { rankOf } from '../../base/severity.ts';
import { type AgreedAlert, alertKey, type AlertLog, isFromPrometheus, isSetAside } from '../alert-log.ts';
import type { Rule } from '../rules/rule.ts';
import type { Timed } from '../send/stand-ins.ts';
import { type Row, settlingMs } from './built-in.ts';
import type { Hold } from './hold.ts';
import type { Inhibition } from './inhibition.ts';
import { joinOutages, type Listener, wasSent } from './join-outages.ts';
import { type Episodes, episodesIn } from './naming.ts';
import { isCalledOff, mayJoin, type Outages, outagesIn } from './outage.ts';
import { Index, type Table, tableOf } from './table.ts';

export interface Inhibitor extends Pick<Episodes, 'isNamed' | 'episodeOf'> {
  readonly table: Table;
  readonly outages: Outages;
  /** Undefined unless the alert is held back. It need not be recorded yet. */
  holdOf(alert: Timed): Hold | undefined;
  /** The alerts in the tree of this one, nearest first. Empty unless it is a root. */
  heldUnder(alert: Timed): readonly AgreedAlert[];
  /** True if a source of the `inhibit_rules` of alertmanager.yml fits it. */
  isInhibitedByFile(alert: Timed): boolean;
  /** The alerts that tell the same as this one. */
  replacing(alert: Timed): readonly AgreedAlert[];
  /** The alerts that this one replaces. */
  replacedBy(alert: Timed): readonly AgreedAlert[];
  /** The alerts whose messages speak for a root: itself, those that replace it, and after its end those that have held it. */
  speakersOf(root: AgreedAlert): readonly AgreedAlert[];
  /** True if a root sends no more messages (invariant 2). */
  isMute(root: AgreedAlert): boolean;
  /** The same, with one tree for each outage. */
  joinedFor(listener: Listener): Inhibitor;
}

export interface InhibitorState {
  readonly alerts: Pick<AlertLog, 'active' | 'past'>;
  readonly rules: ReadonlyMap<string, Rule>;
  readonly inhibitions?: ReadonlyMap<string, Inhibition>;
  /** For `inhibit_rules`. */
  readonly externalLabels?: AgreedAlert['labels'] | null | undefined;
  readonly now: Millis;
}

const { graceMaxMs, lagMs, recoveringMs } = limits.alerts.inhibitions;
const NO_INHIBITIONS: ReadonlyMap<string, Inhibition> = new Map();

function some<Item>(items: Iterable<Item>, test: (item: Item) => boolean): boolean {
  for (const item of items) if (test(item)) return true;
  return false;
}

/** Alerts that are sent come first, and of these the oldest, so that a tree keeps its root. */
const byPrecedence = (one: AgreedAlert, other: AgreedAlert): number =>
  Number(other.state === 'firing') - Number(one.state === 'firing') || one.firedMs - other.firedMs;

interface Judge {
  /** True if the source is in a state in which it holds the target. */
  counts(source: AgreedAlert, target: Timed, row: Row): boolean;
  mayHide(root: AgreedAlert, alert: Timed): boolean;
}

/** Each alert in `open` has a source in it. Returns those in cycles, or between two. */
function cyclesIn(table: Table, open: Iterable<AgreedAlert>, { counts }: Judge): AgreedAlert[] {
  let left = [...open];
  for (;;) {
    const targets = new Index(table, 'target', left);
    const holding = left.filter((alert) => some(targets.meeting(alert), ([target, row]) => counts(alert, target, row)));
    if (holding.length === left.length) return left;
    left = holding;
  }
}

function growTrees(table: Table, all: readonly AgreedAlert[], judge: Judge): Map<AgreedAlert, Hold> {
  const holds = new Map<AgreedAlert, Hold>();
  const open = new Set(all);
  const sources = new Index(table, 'source', open);
  const targets = new Index(
    table,
    'target',
    [...open].filter(({ state }) => state !== 'ended'),
  );
  const isFree = (alert: AgreedAlert): boolean =>
    alert.state === 'ended' || !some(sources.meeting(alert), ([source, row]) => judge.counts(source, alert, row));

  function close(alert: AgreedAlert): void {
    open.delete(alert);
    sources.delete(alert);
    targets.delete(alert);
  }

  function grow(root: AgreedAlert): void {
    const tree = [root];
    for (const cause of tree)
      for (const [alert, row] of targets.meeting(cause)) {
        if (!judge.counts(cause, alert, row) || !judge.mayHide(root, alert)) continue;
        holds.set(alert, { cause, row, root });
        close(alert);
        tree.push(alert);
      }
  }

  // What a root may not hide stays open, and begins a tree in the next turn.
  while (open.size > 0) {
    const free = [...open].filter(isFree);
    const roots = free.length > 0 ? free : cyclesIn(table, open, judge);
    for (const root of roots) close(root);
    for (const root of roots.sort(byPrecedence)) grow(root);
  }
  return holds;
}

const holdsWhilePending = (row: Row): boolean => row.isOwnHost ?? row.replaces ?? false;
const pendingKeys = new WeakMap<ReturnType<Table>, ReturnType<Table>>();

/** A pending alert is a source only in the rows in which it counts. Otherwise each target would look at all of them in vain. */
const withoutIdleSources =
  (table: Table): Table =>
  (alert) =>
    'state' in alert && alert.state === 'pending'
      ? cached(pendingKeys, table(alert), (keys) => ({
          ...keys,
          source: keys.source.filter(({ row }) => holdsWhilePending(row)),
        }))
      : table(alert);

/** The range of a query makes an alert outlast its cause. That does not explain one that fires only after the cause has ended. */
function lagAfter(ended: AgreedAlert, { host, firedMs, ties }: Timed): Millis {
  const ownMs = ties?.lagMs ?? 0;
  return host !== '' && firedMs > ended.sinceMs ? Math.min(ownMs, lagMs) : ownMs;
}

function byRoot(holds: ReadonlyMap<AgreedAlert, Hold>): ReadonlyMap<AgreedAlert, readonly AgreedAlert[]> {
  const under = new Map<AgreedAlert, AgreedAlert[]>();
  for (const [alert, { root }] of holds) cached(under, root, () => []).push(alert);
  return under;
}

function comesLate(source: AgreedAlert, target: Timed & Partial<AgreedAlert>, outages: Outages): boolean {
  const isShared = outages.of(source).some((outage) => outages.of(target).includes(outage));
  return (
    isShared && wasSent(target) && source.firedMs > target.firedMs && rankOf(source.severity) >= rankOf(target.severity)
  );
}

/** Finds the alerts that share a key with another one. This does not depend on the time. */
function findMeetings(table: Table, all: readonly AgreedAlert[]) {
  const sources = new Index(table, 'source', all);
  const targets = new Index(table, 'target', all);
  return {
    all,
    sources,
    involved: all.filter((alert) => targets.mayMeet(alert, false) || sources.mayMeet(alert, false)),
    replaceable: all.filter((alert) => alert.state !== 'ended' && sources.mayMeet(alert, true)),
  };
}

const lastMeetings = new WeakMap<Table, ReturnType<typeof findMeetings>>();

/** Thousands of alerts may stay the same for hours. One that changes is a new object. */
function meetingsOf(table: Table, all: readonly AgreedAlert[]): ReturnType<typeof findMeetings> {
  const last = lastMeetings.get(table)?.all;
  if (last?.length !== all.length || last.some((alert, at) => alert !== all[at])) lastMeetings.delete(table);
  return cached(lastMeetings, table, () => findMeetings(withoutIdleSources(table), all));
}

export function createInhibitor(
  state: InhibitorState,
  isSilenced: (alert: Timed) => boolean,
  hasReceiver: (alert: Timed) => boolean,
): Inhibitor {
  const { alerts, rules, now } = state;
  const wholeTable = tableOf(state.inhibitions ?? NO_INHIBITIONS, rules, state.externalLabels ?? undefined);
  const table = withoutIdleSources(wholeTable);
  const { isNamed, isRelapse, episodeOf } = episodesIn(alerts.past, rules, now);
  const hasNamed = (speaker: AgreedAlert, alert: Timed): boolean =>
    speaker.deliveries.some((delivery) => isNamed(alert, speaker, delivery));
  const outages = outagesIn(alerts, rules, now, hasNamed);
  const ageOf = ({ sinceMs }: AgreedAlert): Millis => Math.abs(now - sinceMs);
  const active = [...alerts.active.values()].filter((alert) => !isSetAside(alert));
  const all = [...active, ...alerts.past.filter((alert) => ageOf(alert) < graceMaxMs)];
  const { sources, involved, replaceable } = meetingsOf(wholeTable, all);

  function counts(source: AgreedAlert, target: Timed, row: Row): boolean {
    if (row.onlyAwaits || ('shown' in row && isRelapse(target, source))) return false;
    if ('shown' in row && !row.replaces && comesLate(source, target, outages)) return false;
    if (row.isFromFile && !isFromPrometheus(source) && !hasReceiver(source)) return false;
    if (source.state !== 'ended') return true;
    if (isCalledOff(source)) return false;
    // A problem that begins well after the end of the source is a new one.
    if (target.beganMs > source.sinceMs + lagMs) return false;
    const rule = rules.get(target.rule);
    const usualMs = row.replaces ? limits.jobs.standInMs : settlingMs(rule) + lagAfter(source, target);
    return ageOf(source) < (row.graceMs?.(rule) ?? usualMs);
  }

  const replacing = remembered((alert: Timed): AgreedAlert[] => {
    if (!sources.mayMeet(alert, true)) return [];
    const byRow = new Map<Row, AgreedAlert[]>();
    for (const [source, row] of sources.meeting(alert, true))
      if (counts(source, alert, row)) cached(byRow, row, () => []).push(source);
    return [...new Set([...byRow].flatMap(([row, found]) => (row.cover?.(found, alert) === false ? [] : found)))];
  });

  const speakersOf = remembered((root: AgreedAlert): AgreedAlert[] => {
    const found = new Set([root]);
    for (const each of root.state === 'ended' ? found : [])
      for (const [source] of each.deliveries.length === 0 ? sources.meeting(each) : []) found.add(source);
    return [...found].flatMap((each) => [each, ...replacing(each)]);
  });
  const isMute = remembered(
    (root: AgreedAlert): boolean =>
      (root.state === 'recovering' && ageOf(root) >= recoveringMs) || [root, ...replacing(root)].some(isSilenced),
  );
  const mayHide = (root: AgreedAlert, alert: Timed): boolean =>
    !isMute(root) || speakersOf(root).some((one) => hasNamed(one, alert));

  const holds = growTrees(table, involved, { counts, mayHide });
  const under = byRoot(holds);
  const joinable = [...alerts.active.values()].filter((one) => one.firedMs > 0 && mayJoin(one, rules.get(one.rule)));
  const replaced = new Map<string, AgreedAlert[]>();
  for (const alert of replaceable)
    for (const other of replacing(alert)) cached(replaced, alertKey(other), () => []).push(alert);

  function treesOf(all: ReadonlyMap<AgreedAlert, Hold>, trees: typeof under): Pick<Inhibitor, 'holdOf' | 'heldUnder'> {
    return {
      holdOf(alert) {
        const recorded = alerts.active.get(alertKey(alert));
        if (recorded?.beganMs === alert.beganMs) return all.get(recorded);
        for (const [cause, row] of sources.meeting(alert)) {
          const root = all.get(cause)?.root ?? cause;
          if (counts(cause, alert, row) && mayHide(root, alert)) return { cause, row, root };
        }
        return undefined;
      },
      heldUnder(alert) {
        const root = trees.size === 0 ? undefined : alerts.active.get(alertKey(alert));
        return (root && trees.get(root)) ?? [];
      },
    };
  }

  const inhibitor: Inhibitor = {
    table: wholeTable,
    replacing,
    isNamed,
    episodeOf,
    outages,
    speakersOf,
    isMute,
    ...treesOf(holds, under),
    joinedFor(listener) {
      const changed = joinOutages({ holds, under, outages, joinable, rules, now, hasNamed, mayHide }, listener);
      if (changed.size === 0) return inhibitor;
      const all = new Map([...holds, ...changed]);
      return { ...inhibitor, ...treesOf(all, byRoot(all)) };
    },
    isInhibitedByFile: (alert) =>
      some(sources.meeting(alert), ([source, row]) => row.isFromFile === true && counts(source, alert, row)),
    replacedBy: (alert) => (replaced.size === 0 ? [] : (replaced.get(alertKey(alert)) ?? [])),
  };
  return inhibitor;
}
