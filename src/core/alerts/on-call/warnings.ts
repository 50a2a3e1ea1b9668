// What is wrong with the hours and rotations of a set of receivers. Brokers say it about the stored ones, and `alerts check` about a file.
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { allRoutes } from '../alertmanager/route-tree.ts';
import type { Rule } from '../rules/rule.ts';
import { zoneWarnings } from '../send/unclear-zones.ts';
import { audienceWarnings } from './changes.ts';
import { type Gap, gapsOf, gapsText } from './gaps.ts';
import { type Receivers, rostersOf } from './roster.ts';
import { membersOf } from './rotation.ts';
import { lacksOffset } from './wall-clock.ts';

/** True for the warnings that another receiver can settle. `apply` asks for them when it has stored all. */
export const dependsOnOthers = (warning: string): boolean =>
  /^(?:nobody is on duty|the rotation names|the rotation contains)/.test(warning);

/** The rotations through which one leads back to itself, with itself at the end; undefined if it does not. */
function cycleOf(name: string, receivers: Receivers): string[] | undefined {
  const paths = new Map(membersOf(receivers.get(name)?.rotation).map((member) => [member, [member]]));
  for (const [member, path] of paths)
    for (const next of membersOf(receivers.get(member)?.rotation))
      if (!paths.has(next)) paths.set(next, [...path, next]);
  return paths.get(name);
}

const cycleText = (name: string, cycle: readonly string[]): string =>
  `the rotation contains itself: ${[name, ...cycle].join(' → ')}. Take one of them out`;

/** @throws VedetteError INVALID_ARGUMENT */
export function refuseCycle(name: string, receivers: Receivers): void {
  const cycle = cycleOf(name, receivers);
  if (cycle !== undefined) throw invalidArgument('rotation', cycleText(name, cycle));
}

function rotationWarnings(name: string, receivers: Receivers): string[] {
  const { rotation } = receivers.get(name) ?? {};
  if (rotation === undefined) return [];
  const cycle = cycleOf(name, receivers);
  const others = [...receivers.keys()].filter((other) => other !== name);
  const times = [rotation.start, ...(rotation.overrides ?? []).flatMap(({ from, until }) => [from, until])];
  const isZoneMissing = rotation.zone === undefined && times.some(lacksOffset);
  return [
    ...membersOf(rotation)
      .filter((member) => !receivers.has(member))
      .map(
        (member) =>
          `the rotation names ${member}, which is no receiver of alerts, so it is skipped${didYouMean(member, others, '')}`,
      ),
    ...(cycle === undefined ? [] : [cycleText(name, cycle)]),
    ...(isZoneMissing ? ['rotation has no zone, so its times are in UTC: add one, such as Europe/Berlin'] : []),
    ...zoneWarnings(rotation.zone, 'rotation.zone'),
  ];
}

function outcomeOf(gaps: readonly Gap[], receivers: Receivers): string {
  const names = gaps.map(({ instead: [first = ''] }) => first);
  if (names.includes('')) return 'They wait for the next one on duty: add a receiver for these hours, or a fallback';
  const late = names.find((name) => !receivers.get(name)?.fallback);
  if (late === undefined) return `The fallback ${names[0]} gets them then`;
  return `${late} gets them only after ${receivers.get(late)?.after}, and so leaves none for a fallback`;
}

function gapWarnings(name: string, receivers: Receivers, rules: Iterable<Rule>, now: Millis): string[] {
  const { during, rotation } = receivers.get(name) ?? {};
  if (during === undefined && rotation === undefined) return [];
  const zone = during?.[0]?.zone ?? rotation?.zone ?? 'UTC';
  // A rule that names its receivers has fewer that could step in.
  const audiences = new Map<string, { readonly to: readonly string[]; readonly what: string }>();
  if (!rostersOf(receivers).onlyMembers.has(name)) audiences.set('', { to: [], what: 'its alerts' });
  for (const { name: rule, to, off } of rules)
    if (!off && to.includes(name) && !audiences.has(to.join()))
      audiences.set(to.join(), { to, what: `the alerts of the rule ${rule}` });
  const byTimes = new Map<string, string>();
  for (const { to, what } of audiences.values()) {
    const gaps = gapsOf(name, receivers, to, now);
    const times = gapsText(gaps, zone, now);
    if (gaps.length === 0 || byTimes.has(times)) continue;
    byTimes.set(times, `nobody is on duty for ${what}: ${times}. ${outcomeOf(gaps, receivers)}`);
  }
  return [...byTimes.values()];
}

/** @param receivers those of alerts, without heartbeats. */
export function onCallWarnings(name: string, receivers: Receivers, rules: Iterable<Rule>, now: Millis): string[] {
  const zones = new Set(receivers.get(name)?.during?.map(({ zone }) => zone));
  return [
    ...rotationWarnings(name, receivers),
    ...[...zones].flatMap((zone) => zoneWarnings(zone, 'during: zone')),
    ...gapWarnings(name, receivers, rules, now),
  ];
}

const leavesNoAlert = (receivers: Receivers): boolean =>
  [...receivers].some(([name, { match }]) => !match && !rostersOf(receivers).onlyMembers.has(name));

/** What leads to a receiver that is about to be deleted, and what changes without it. */
export function deletionWarnings(name: string, receivers: Receivers, rules: Iterable<Rule>): string[] {
  const { alertmanager, routed } = receivers.get(name) ?? {};
  const rotations = [...receivers].filter(([, other]) => membersOf(other.rotation).includes(name));
  const naming = [...rules].filter(({ to }) => to.includes(name));
  const isAlone = (names: readonly string[] = []) => names.every((other) => other === name);
  const keeping = [
    ...rotations.flatMap(([other, { rotation }]) => (isAlone(rotation?.receivers) ? `the rotation ${other}` : [])),
    ...naming.flatMap((rule) => (isAlone(rule.to) ? `the rule ${rule.name}` : [])),
  ];
  const rest = new Map([...receivers].filter(([other]) => other !== name));
  const warnings = [
    ...rotations.map(
      ([rotation]) => `the rotation ${rotation} names it; its shifts go to the next member, if there is one`,
    ),
    ...(naming.length === 0 ? [] : [`these rules name it in "to": ${naming.map((rule) => rule.name).join(', ')}`]),
    ...(keeping.length === 0
      ? []
      : [`these have no other receiver, so they keep its name, and will use a new ${name}: ${keeping.join(', ')}`]),
    ...audienceWarnings(receivers, rest),
  ];
  if (!alertmanager && rest.size > 0 && leavesNoAlert(receivers) && !leavesNoAlert(rest))
    warnings.push('an alert that fits no other receiver now reaches nobody: add a fallback');
  if (!alertmanager || !routed) return warnings;
  const { receiver } = alertmanager;
  if (!allRoutes(routed.tree.root).some((route) => route.receiver === receiver)) return warnings;
  const hasOther = [...receivers].some(([other, each]) => other !== name && each.alertmanager?.receiver === receiver);
  return [
    ...warnings,
    `alertmanager.yml routes alerts to ${receiver}${hasOther ? '' : ', which has no other integration'}`,
  ];
}
