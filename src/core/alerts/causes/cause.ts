// Decides the likely cause of an alert, for messages, the API, and so for pages and commands. A wrong cause is worse than none.
//
//   1. failure              another alert about its own thing, or about one that it needs (inhibitions/ties.ts)
//   2. wait, change, use    what was found when it fired (explanation.ts)
//   3. log                  a line that rose with a symptom, or an error in the log of such a thing
//
// Invariant: to begin at the same time, or to hold an alert back, is no evidence.
import { cached, remembered } from '../../base/cached.ts';
import { quoted } from '../../features/explain/sentences.ts';
import { limits } from '../../base/limits.ts';
import { withBestLast } from '../../host/log-lines/choose-lines.ts';
import { type Excerpts, isSymptom, tiedTo } from './excerpts.ts';
import { partsOf } from './explanation.ts';
import { concernedHost } from './recent-change.ts';
import { type LogLine, OF_CONTAINER } from '../../host/log-lines/lines.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { type AgreedAlert, alertId, type Explanation, PAST_KEPT } from '../alert-log.ts';
import { isSameOutage } from '../inhibitions/built-in.ts';
import type { InhibitorState } from '../inhibitions/inhibitor.ts';
import { hostOfNeed, isPlace, meansDown, thingKeysOf } from '../inhibitions/ties.ts';
import type { Rule } from '../rules/rule.ts';
import { watchesOffline } from '../send/stand-ins.ts';

export interface Cause {
  readonly kind: 'failure' | NonNullable<Explanation['cause']> | 'log';
  /** It never quotes a log. */
  readonly text: string;
  /** The id of the failure's alert. */
  readonly alert?: string;
  /** Only for those who may see log lines. */
  readonly line?: string;
}

/** With the lines of which `line` is the last. */
export type FindCause = (
  alert: AgreedAlert,
  withLine: boolean,
) => {
  cause: Cause | null;
  lines: readonly LogLine[];
  /** The alert has outlasted the failure with which it began. What was found then no longer explains it. */
  isOutdated?: true;
};

const { lagMs } = limits.alerts.inhibitions;
/** Replicas or checks may need each other. */
const STEPS_MAX = 5;

/** 0 for what is no failure. Of the alerts about one thing, the deeper one explains the others. */
function depthOf(rule: Rule | undefined): number {
  if (rule === undefined || rule.isSymptom) return 0;
  if (watchesOffline(rule) || rule.about === 'disk') return 5;
  if (!meansDown(rule) && !['refuses', 'stuck', 'restarts'].includes(rule.means)) return 0;
  return rule.about === 'upstream' ? 1 : rule.about === 'port' ? 2 : rule.service ? 3 : 4;
}

/** A harm that joins an outage has a `worseMs` when it fires. That is why the failure must be later. */
const beganWithWorsening = ({ beganMs }: AgreedAlert, { firedMs, worseMs = 0 }: AgreedAlert): boolean =>
  beganMs > firedMs && beganMs <= worseMs && beganMs >= worseMs - 2 * lagMs;

/** A failure may be noticed after its effect. */
const isInTime = (cause: AgreedAlert, alert: AgreedAlert): boolean =>
  isSameOutage({ ...cause, firedMs: cause.firedMs || cause.beganMs }, alert) &&
  (cause.beganMs <= alert.beganMs + 2 * lagMs || beganWithWorsening(cause, alert)) &&
  (cause.state !== 'ended' || cause.sinceMs > Math.max(alert.beganMs, alert.firedMs));

export const beganWith = (effect: AgreedAlert, cause: AgreedAlert): boolean =>
  cause.beganMs >= effect.beganMs - 2 * lagMs;

/** An offline host explains nothing that it has reported itself. */
function neededKeys({ host, ties }: AgreedAlert): string[] {
  const needs = ties?.needs ?? [];
  const hosts = [ties?.lagMs ? ties.host : '', ...needs.map(hostOfNeed)];
  return [...needs, ...hosts.filter((other) => other !== host)];
}

export function findCauses({ alerts, rules, now }: InhibitorState, linesOf: Excerpts['linesOf']): FindCause {
  const depth = ({ rule }: AgreedAlert) => depthOf(rules.get(rule));
  const byKey = new Map<string, AgreedAlert[]>();
  for (const alert of [...alerts.active.values(), ...alerts.past.slice(-PAST_KEPT)])
    for (const key of watchesOffline(rules.get(alert.rule)) ? [alert.host] : thingKeysOf(alert))
      cached(byKey, key, () => []).push(alert);

  /** The deepest first. A cause that is over does not explain why an alert lasts. */
  const about = (keys: readonly string[], alert: AgreedAlert): AgreedAlert[] =>
    keys
      .flatMap((key) => byKey.get(key) ?? [])
      .filter((other) => other !== alert && isInTime(other, alert))
      .filter(({ state, sinceMs }) => state !== 'ended' || alert.state === 'ended' || now - sinceMs < lagMs)
      .sort((a, b) => depth(b) - depth(a) || a.beganMs - b.beganMs);
  const twinsOf = (alert: AgreedAlert) => about(thingKeysOf(alert, isPlace), alert);

  /** Failing containers can keep their engine too busy to answer. An engine that restarts them works. */
  const mayExplain = (cause: AgreedAlert, alert: AgreedAlert): boolean =>
    rules.get(cause.rule)?.about !== 'engine' || (cause.firedMs > 0 && rules.get(alert.rule)?.means !== 'restarts');

  function failureOf(alert: AgreedAlert): AgreedAlert | undefined {
    // A proxy has many upstreams. A wait that was followed says which one it is.
    const keys = neededKeys(alert).filter((key) => !alert.explanation?.waitsFor || !key.includes(' upstream of '));
    const failures = about(keys, alert).filter((other) => depth(other) > 0 && mayExplain(other, alert));
    // A site may use any server of its host. It was served beside those that failed long before.
    const needed = failures.find((one) => isSymptom(alert) && beganWith(alert, one)) ?? failures[0];
    // A warning about a limit may be the reason for the failure of its thing.
    const mayFollow = depth(alert) > 0 || isSymptom(alert);
    return needed ?? (mayFollow ? twinsOf(alert).find((other) => depth(other) > depth(alert)) : undefined);
  }

  /** Returns the lines that explain an alert, with the best one last. */
  const logOf = remembered((alert: AgreedAlert): readonly LogLine[] => {
    const lines = linesOf(alert) ?? [];
    return isSymptom(alert) ? lines : withBestLast(tiedTo(alert, lines));
  });

  function causeOf(alert: AgreedAlert, root: AgreedAlert, line: LogLine | undefined): Cause | null {
    const kind = root.explanation?.cause;
    const { found } = partsOf(root);
    if (root !== alert)
      return { kind: 'failure', text: kind ? `${root.text}. ${found}` : root.text, alert: alertId(root) };
    if (kind) return { kind, text: found };
    if (line === undefined) return null;
    const name = quoted(line.unit.replace(OF_CONTAINER, ''));
    return { kind: 'log', text: `See the log of ${name} on ${shownName(concernedHost(alert))}.` };
  }

  const hasOutlasted = (alert: AgreedAlert): boolean =>
    alert.state !== 'ended' &&
    neededKeys(alert)
      .flatMap((key) => byKey.get(key) ?? [])
      .some((other) => other.state === 'ended' && depth(other) > 0 && isInTime(other, alert));

  return (alert, withLine) => {
    let root = alert;
    for (let step = 0; step < STEPS_MAX; step++) root = failureOf(root) ?? root;
    if (root === alert && isSymptom(alert) && hasOutlasted(alert)) return { cause: null, lines: [], isOutdated: true };
    const witnesses = [root, ...(isSymptom(root) ? [] : twinsOf(root)), alert];
    const lines = witnesses.map(logOf).find(({ length }) => length > 0) ?? [];
    const line = lines.at(-1);
    const cause = causeOf(alert, root, line);
    return withLine && cause && line ? { cause: { ...cause, line: line.text }, lines } : { cause, lines: [] };
  };
}
