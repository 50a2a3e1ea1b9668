// Finds the users' rules that cannot fire, because a metric that they need has no series: for `rule-blind`, and for a warning when one is saved.
import { isAbsentByDesign } from '../../../core/alerts/rules/blindness/by-design.ts';
import { type Alternatives, type Need, needsOf } from '../../../core/alerts/rules/blindness/needs.ts';
import { recordersAmong } from '../../../core/alerts/rules/rule-inputs.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { cached } from '../../../core/base/cached.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { nodeMetricsHint } from '../../../core/data/prometheus/node-series.ts';
import { unlessBusy } from '../../../streams/time/poll.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { AlertContext } from '../context.ts';
import { followMetric, type Presence, seriesOfNeed } from './lost-metric.ts';
import { type SourcePorts, sourcesOf, type TrackPorts } from './source-tracks.ts';
import type { Reading } from './reading.ts';

export interface BlindPorts extends TrackPorts, Pick<AlertContext, 'rules' | 'warn'> {
  readonly recordingRules: Pick<AlertContext['recordingRules'], 'all'>;
}

interface Followed {
  readonly look: () => Promise<Presence | null>;
  presence: Presence | null;
  lookedAt: Millis;
}

const { lookEveryMs, looksPerRound, needsForMs, freshMs, neverMs } = limits.alerts.blindness;

const keyOf = ({ hosts, labels }: Rule, { text, matchers }: Need): string =>
  matchers === null ? JSON.stringify([text, hosts, labels]) : text;

/** Returns a function that gives the reading for `rule-blind`. The queries run beside the rounds, so that they delay no other rule. */
export function createBlindReading(ports: BlindPorts & SourcePorts): (alerted: ReadonlySet<string>) => Reading {
  const { clock } = ports;
  const report = createProblemLog('looking for the metrics of rules', ports, LASTING_MS);
  let followed = new Map<string, Followed>();
  let needs = new WeakMap<Rule, Alternatives[]>();
  let needsAt = clock.monotonic();
  let readAt = clock.monotonic();
  const beginLooking = unlessBusy(lookAtOldest);

  async function lookAtOldest(): Promise<void> {
    const due = [...followed.values()].filter(({ lookedAt }) => clock.monotonic() - lookedAt >= lookEveryMs);
    for (const one of due.sort((a, b) => a.lookedAt - b.lookedAt).slice(0, looksPerRound)) {
      one.lookedAt = clock.monotonic();
      one.presence = await one.look().catch((error: unknown) => {
        report(describeError(error));
        return null;
      });
    }
  }

  return (alerted) => {
    const at = clock.monotonic();
    // What this broker knew when it last led may be out of date.
    const before = at - readAt > needsForMs ? new Map<string, Followed>() : followed;
    readAt = at;
    if (at - needsAt > needsForMs) {
      needs = new WeakMap();
      needsAt = at;
    }
    followed = new Map();
    const recordersOf = recordersAmong(ports.recordingRules.all());
    const rules = ports.rules();
    const values = new Map<string, number>();
    const reasons = new Map<string, string>();

    /** Returns the text of a lost metric, '' if the rule can work, and null if that is not known. */
    function lossOf(rule: Rule, alternatives: Alternatives): string | null {
      const found = alternatives.map((need) => {
        const key = keyOf(rule, need);
        const follow = () => ({
          look: followMetric(ports, seriesOfNeed(rule, need)),
          presence: null,
          lookedAt: -lookEveryMs,
        });
        const { presence } = cached(followed, key, () => before.get(key) ?? follow());
        if (presence === null || presence === 'missing') return null;
        return presence === 'present' || isAbsentByDesign(need, presence.lost) ? '' : need.text;
      });
      return found.includes('') ? '' : (found.find(Boolean) ?? null);
    }

    for (const [name, rule] of rules) {
      const losses = cached(needs, rule, () => needsOf(rule, recordersOf)).map((one) => lossOf(rule, one));
      const lost = [...new Set(losses.filter(Boolean))];
      // A new leader does not see a loss of long ago. Its alert stays until the metric is back.
      if (lost.length === 0 && (!alerted.has(name) || losses.includes(null))) continue;
      values.set(name, Number(lost.length > 0));
      reasons.set(name, lost.join(', '));
    }
    beginLooking();
    return { values, reasons, isGone: (name) => rules.get(name)?.off !== false };
  };
}

/** Warns about the metrics that the query of a rule needs, but that have had no series. It never rejects. */
export async function blindWarnings(ports: BlindPorts, rule: Rule): Promise<string[]> {
  async function mayExist(need: Need, spanMs: Millis): Promise<boolean> {
    const scope = { instances: null, endMs: Math.floor(ports.clock.now()), spanMs, stepMs: 0 };
    const answer = await sourcesOf(ports, seriesOfNeed(rule, need), scope).catch(() => null);
    return answer === null || !answer.complete || answer.sources.length > 0;
  }
  const answers = new Map<string, Promise<boolean>>();
  const exists = (need: Need) =>
    cached(answers, need.text, async () => (await mayExist(need, freshMs)) || mayExist(need, neverMs));
  const warnings = new Set<string>();
  for (const alternatives of rule.promql === '' ? [] : needsOf(rule, recordersAmong(ports.recordingRules.all()))) {
    if ((await Promise.all(alternatives.map(exists))).includes(true)) continue;
    const names = [...new Set(alternatives.map(({ text }) => text))].join(' or ');
    const hint = nodeMetricsHint([names]);
    warnings.add(
      `no host has reported the metric ${names} in the last day. Until one does, the rule cannot fire${hint && `; ${hint}`}`,
    );
  }
  return [...warnings];
}
