// The verdicts about checks, as values for alert rules. Without a value, the alert of a check stays as it is.
import type { Part } from '../../../core/alerts/judge/acceptance.ts';
import { levelOf } from '../../../core/alerts/judge/level.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { leftMs } from '../../../core/features/checks/renewal.ts';
import { type CheckState, expiryText, type Verdict } from '../../../core/features/checks/vote.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { matchLabels } from '../../../core/data/model/labels.ts';
import { matchNames } from '../../../core/data/model/names.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import { problemReading } from './problem-reading.ts';
import type { Reading } from './reading.ts';

type Verdicts = ReadonlyMap<string, Verdict>;

/** A rule selects checks by `hosts`, or by the label `check`. */
function selected({ hosts, labels }: Rule, verdicts: Verdicts): Verdicts {
  const [isNamed, hasLabels] = [matchNames(hosts), matchLabels(labels)];
  return new Map([...verdicts].filter(([check]) => isNamed(check) && hasLabels({ check })));
}

/** The value is 1 for a check in this state. */
function stateReading(verdicts: Verdicts, wanted: CheckState, hasValue: (verdict: Verdict) => boolean): Reading {
  const problemOf = ({ state, reason }: Verdict) => state === wanted && (reason || true);
  return problemReading(Array.from(verdicts, ([name, one]) => [name, hasValue(one) ? problemOf(one) : null]));
}

export const downReading = (rule: Rule, all: Verdicts): Reading =>
  stateReading(selected(rule, all), 'down', ({ state }) => state !== 'unknown');

/** A check that waits for a result has no value, so neither an election nor a new check begins or ends an alert. */
export const notRunReading = (rule: Rule, all: Verdicts): Reading =>
  stateReading(selected(rule, all), 'unknown', ({ state, awaited }) => state !== 'unknown' || awaited === 0);

/** Most agents that reach the service must agree. A check that is not up has no value, nor has one that awaited votes could turn. */
function slownessOf({ state, agents, awaited }: Verdict): string | null {
  const texts = agents.flatMap(({ slow }) => slow ?? []);
  const quick = agents.filter((vote) => vote.state === 'up').length - texts.length;
  if (state !== 'up') return null;
  if (texts.length > quick + awaited) return texts[0] ?? '';
  return quick >= texts.length + awaited ? '' : null;
}

/** A slow check has one part. Stored acceptances depend on its id. */
export const slowPart = (seconds: number): Part => ({ part: 'duration', what: 'slow', level: seconds });

/** The level is the median of the agents that find it slow. */
function partsOf({ agents }: Verdict): Part[] {
  const times = agents.flatMap(({ slow, slowMs }) => (slow ? (slowMs ?? []) : []));
  const medianMs = times.sort((a, b) => a - b)[Math.floor((times.length - 1) / 2)];
  return medianMs === undefined ? [] : [slowPart(medianMs / 1000)];
}

export function slowReading(rule: Rule, all: Verdicts): Reading {
  const slowness = Array.from(selected(rule, all), ([name, verdict]) => ({ name, verdict, text: slownessOf(verdict) }));
  return {
    ...problemReading(slowness.map(({ name, text }) => [name, text])),
    parts: new Map(slowness.filter(({ text }) => text).map(({ name, verdict }) => [name, partsOf(verdict)])),
  };
}

export function certificateReading(rule: Rule, all: Verdicts, now: Millis): Reading {
  const verdicts = selected(rule, all);
  const ends = [...verdicts].flatMap(([name, { state, awaited, certificateEndMs, renewal }]) => {
    const endMs = renewal?.endMs ?? certificateEndMs;
    if (state === 'unknown' || endMs === null) return [];
    // If no certificate counts, all are new enough, whatever the threshold is.
    const days = renewal === undefined ? rule.recover : leftMs(renewal, now) / DAY_MS;
    // An awaited agent may see an earlier end, so the others can begin an alert, but not end one.
    return awaited === 0 || levelOf(rule, days) === 'breached' ? { name, endMs, days } : [];
  });
  return {
    values: new Map(ends.map(({ name, days }) => [name, days])),
    reasons: new Map(ends.map(({ name, endMs }) => [name, expiryText(endMs, now)])),
    isGone(name) {
      const verdict = verdicts.get(name);
      // A service that is down shows no certificate, but still has one.
      return verdict === undefined || (verdict.state === 'up' && verdict.awaited === 0);
    },
  };
}
