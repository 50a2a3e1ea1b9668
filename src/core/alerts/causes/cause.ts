// Decides the likely cause of an alert, for messages, the API, and so for pages and commands. A wrong cause is worse than none.
//
//   1. failure              another alert about its own thing, or about one that it needs (inhibitions/ties.ts)
//   2. wait, change, use    what was found when it fired (explanation.ts)
//   3. log                  an error in the log of such a thing
//
// Invariant: to begin at the same time, or to hold an alert back, is no evidence.
import { cached, remembered } from '../../base/cached.ts';
import { quoted } from '../../features/explain/sentences.ts';
import { limits } from '../../base/limits.ts';
import { tellingLine } from '../../host/log-lines/choose-lines.ts';
import type { Excerpts } from './excerpts.ts';
import { KERNEL, type LogLine, OF_CONTAINER } from '../../host/log-lines/lines.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { type AgreedAlert, alertId, type Explanation, PAST_KEPT } from '../alert-log.ts';
import { isSameOutage } from '../inhibitions/built-in.ts';
import type { InhibitorState } from '../inhibitions/inhibitor.ts';
import { hostOfNeed, isPlace, meansDown, thingKeysOf } from '../inhibitions/ties.ts';
import type { Rule } from '../rules/rule.ts';
import { isCritical } from '../../base/severity.ts';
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

/** With the lines of which `line` is one. */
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

/** A failure may be noticed after its effect. */
const isInTime = (cause: AgreedAlert, alert: AgreedAlert): boolean =>
  isSameOutage({ ...cause, firedMs: cause.firedMs || cause.beganMs }, alert) &&
  cause.beganMs <= alert.beganMs + 2 * lagMs &&
  (cause.state !== 'ended' || cause.sinceMs > Math.max(alert.beganMs, alert.firedMs));

/** An offline host explains nothing that it has reported itself. */
function neededKeys({ host, ties }: AgreedAlert): string[] {
  const needs = ties?.needs ?? [];
  const hosts = [ties?.lagMs ? ties.host : '', ...needs.map(hostOfNeed)];
  return [...needs, ...hosts.filter((other) => other !== host)];
}

const thingOf = (unit: string): string => (unit.startsWith(OF_CONTAINER) ? unit.replace('/', ' ') : `unit ${unit}`);

export function findCauses({ alerts, rules, now }: InhibitorState, linesOf: Excerpts['linesOf']): FindCause {
  const depth = ({ rule }: AgreedAlert) => depthOf(rules.get(rule));
  const isSymptom = ({ rule, host }: AgreedAlert) => host === '' || rules.get(rule)?.isSymptom === true;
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
    const keys = neededKeys(alert).filter(
      (key) => alert.explanation?.cause !== 'wait' || !key.includes(' upstream of '),
    );
    const needed = about(keys, alert).find((other) => depth(other) > 0 && mayExplain(other, alert));
    // A warning about a limit may be the reason for the failure of its thing.
    const mayFollow = depth(alert) > 0 || isSymptom(alert);
    return needed ?? (mayFollow ? twinsOf(alert).find((other) => depth(other) > depth(alert)) : undefined);
  }

  /** An alert also gets the lines of things that only failed at the same time. */
  const logOf = remembered((alert: AgreedAlert) => {
    const keys = [...thingKeysOf(alert), ...neededKeys(alert)];
    const host = alert.host || (alert.ties?.host ?? '');
    const lines = linesOf(alert)?.filter(({ unit }) => unit === KERNEL || keys.includes(`${host} ${thingOf(unit)}`));
    return { host, lines: lines ?? [], line: tellingLine(lines ?? []) };
  });

  function causeOf(alert: AgreedAlert, root: AgreedAlert, log?: ReturnType<typeof logOf>): Cause | null {
    const found = root.explanation;
    if (root !== alert)
      return { kind: 'failure', text: found?.cause ? `${root.text}. ${found.text}` : root.text, alert: alertId(root) };
    if (found?.cause) return { kind: found.cause, text: found.text };
    if (log?.line === undefined) return null;
    const name = quoted(log.line.unit.replace(OF_CONTAINER, ''));
    return { kind: 'log', text: `${name} on ${shownName(log.host)} has logged an error.` };
  }

  const hasOutlasted = (alert: AgreedAlert): boolean =>
    alert.state !== 'ended' &&
    neededKeys(alert)
      .flatMap((key) => byKey.get(key) ?? [])
      .some((other) => other.state === 'ended' && depth(other) > 0 && isInTime(other, alert));

  /** The alerts whose logs may explain this one, the best first. */
  function witnessesOf(alert: AgreedAlert): AgreedAlert[] {
    const own = [alert, ...twinsOf(alert)];
    if (!isSymptom(alert)) return own;
    // The log of an application tells more than that of the proxy before it.
    const behind = neededKeys(alert)
      .flatMap((key) => about([key], alert))
      .reverse();
    if (thingKeysOf(alert, isPlace).length > 0) return [...own, ...behind];
    // The few errors of a deploy do not explain slow answers. Errors that go on have an alert.
    return rules.get(alert.rule)?.isSymptom && !isCritical(alert) ? behind : [...behind, ...own];
  }

  return (alert, withLine) => {
    let root = alert;
    for (let step = 0; step < STEPS_MAX; step++) root = failureOf(root) ?? root;
    if (root === alert && isSymptom(alert) && hasOutlasted(alert)) return { cause: null, lines: [], isOutdated: true };
    const log = witnessesOf(root)
      .map(logOf)
      .find(({ line }) => line !== undefined);
    const cause = causeOf(alert, root, log);
    if (!withLine || cause === null || log?.line === undefined) return { cause, lines: [] };
    return { cause: { ...cause, line: log.line.text }, lines: log.lines };
  };
}
