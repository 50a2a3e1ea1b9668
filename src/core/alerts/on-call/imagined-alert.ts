// The alert of a drill. It has the fields that describe.ts would give a real one, as far as they are known without a series.
import type { Millis } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { HOUR_MS } from '../../base/text/units.ts';
import { type AgreedAlert, alertFromProto, EXACT_NAMES, type Ties } from '../alert-log.ts';
import { hostOf, keyOf } from '../judge/findings.ts';
import { parseRule, type Rule } from '../rules/rule.ts';
import type { Labels } from '../send/selection.ts';

export interface Imagined {
  readonly rule: string;
  /** A host, a check, a broker or a receiver; '' for the cluster. */
  readonly host: string;
  /** With the names that PromQL shows. */
  readonly labels: Labels;
  readonly hostLabels: Labels;
  readonly ties?: Ties;
  readonly atMs: Millis;
}

/** @returns the alert, and the rules with its own. A rule that does not exist is imagined, too. */
export function imagineAlert(
  imagined: Imagined,
  stored: ReadonlyMap<string, Rule>,
): { alert: AgreedAlert; rules: ReadonlyMap<string, Rule> } {
  const { rule: name, hostLabels, atMs } = imagined;
  const rule = { ...(stored.get(name) ?? parseRule('drill', { promql: 'vector(1)' })), name, off: false };
  const owner = imagined.host || 'cluster';
  const host = hostOf(rule, owner);
  const ofRule = Object.entries(rule.prometheus?.labels ?? {}).filter(([, text]) => !text.includes('{{'));
  const labels: Labels = {
    ...(rule.metric.startsWith('vedette.check.') && { check: owner }),
    ...(rule.prometheus !== null && { alertname: rule.prometheus.name }),
    ...(rule.prometheus !== null && host !== '' && { instance: instanceName(host) }),
    ...Object.fromEntries(ofRule),
    ...imagined.labels,
  };
  const alert = alertFromProto({
    rule: name,
    subject: host === '' ? owner : owner + keyOf(imagined.labels),
    host,
    severity: labels['severity'] || rule.severity,
    state: 'firing',
    // So it is past the time in which a new alert waits for others.
    beganMs: atMs - HOUR_MS,
    sinceMs: atMs,
    firedMs: atMs,
    labels,
    seriesLabels: EXACT_NAMES,
    hostLabels,
    ties: imagined.ties ?? null,
  });
  return { alert, rules: new Map(stored).set(name, rule) };
}
