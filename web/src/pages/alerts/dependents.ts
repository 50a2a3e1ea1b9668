// What depends on a receiver, a rule or a silence, for the question before its deletion.
import { count, inOrder } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';
import type { Inhibition, Receiver, RuleAnswer, Silence } from './alerts-data.ts';

const NAMED = 5;

/** Returns no sentence if there are no names. */
export function sentenceAbout(names: readonly string[], sentence: (list: string) => string): string[] {
  const named = names.toSorted(inOrder).slice(0, NAMED).join(', ');
  const more = names.length > NAMED ? ` and ${names.length - NAMED} more` : '';
  return names.length === 0 ? [] : [sentence(named + more)];
}

const takesAll = ({ match, memberOf, alertmanager }: Receiver): boolean => !(match || memberOf || alertmanager);

export function dependentsOfReceiver(
  receiver: Receiver,
  receivers: readonly Receiver[],
  rules: readonly RuleAnswer[],
): string[] {
  const { name, kind, rotation, memberOf = [], alertmanager } = receiver;
  if (kind === 'heartbeat') return ['The service that expects its heartbeats will report that vedette is dead.'];
  const others = receivers.filter((other) => other.name !== name && other.kind !== 'heartbeat');
  const naming = rules.filter(({ rule }) => rule.to?.includes(name));
  const hasOther = ({ rule }: RuleAnswer) => others.some((other) => rule.to?.includes(other.name));
  const namesOf = (some: readonly RuleAnswer[]) => some.map((rule) => rule.name);
  const isOnlyMember = (other: Receiver) => other.rotation?.receivers.every((member) => member === name) === true;
  const emptied = others.filter(isOnlyMember).map((other) => other.name);
  const keepName = `They keep its name, and will use a new ${name}.`;
  const isLastForAll = others.length > 0 && !rotation && takesAll(receiver) && !others.some(takesAll);
  return [
    others.length === 0 && 'It is the only receiver, so nobody will be notified of any alert.',
    isLastForAll && 'An alert that fits no other receiver will reach nobody.',
    ...sentenceAbout(
      namesOf(naming.filter((rule) => !hasOther(rule))),
      (list) => `It is the only receiver of these rules: ${list}. ${keepName}`,
    ),
    ...sentenceAbout(
      namesOf(naming.filter(hasOther)),
      (list) => `It is taken out of these rules, which have other receivers: ${list}.`,
    ),
    ...sentenceAbout(emptied, (list) => `It is the only member of these rotations: ${list}. ${keepName}`),
    ...sentenceAbout(
      memberOf.filter((other) => !emptied.includes(other)),
      (list) => `Its shifts in ${list} go to the next one.`,
    ),
    rotation && 'Those of its receivers that have no filter then get all alerts.',
    alertmanager && 'The routes of alertmanager.yml send alerts to it.',
  ].filter((sentence) => typeof sentence === 'string');
}

export function dependentsOfRule(
  name: string,
  all: {
    readonly alerts: readonly Alert[];
    readonly silences: readonly Silence[];
    readonly inhibitions: readonly Inhibition[];
  },
): string[] {
  const active = all.alerts.filter(({ rule }) => rule === name).length;
  const silences = all.silences.filter(({ rules }) => rules.includes(name)).length;
  const isNamedIn = (matcher: string) => matcher.split(/[\s"'=~!,|(){}]+/).includes(name);
  const inhibitions = all.inhibitions.filter((one) => !one.builtIn && [...one.source, ...one.target].some(isNamedIn));
  return [
    ...(active === 0 ? [] : [`${count(active, 'active alert ends', 'active alerts end')} with it.`]),
    ...(silences === 0 ? [] : [`${count(silences, 'silence names', 'silences name')} it.`]),
    ...sentenceAbout(
      inhibitions.map((one) => one.name),
      (list) => `These inhibitions name it: ${list}.`,
    ),
  ];
}

export function dependentsOfSilences(silences: readonly Silence[], alerts: readonly Alert[]): string[] {
  const isEnded = (id: string) => silences.some((silence) => silence.id === id);
  const freed = alerts.filter(({ silencedBy }) => silencedBy.length > 0 && silencedBy.every(isEnded));
  return sentenceAbout(
    freed.map(({ text }) => `“${text}”`),
    (list) => `These alerts are then no longer silenced: ${list}.`,
  );
}
