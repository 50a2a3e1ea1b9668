// docs/reference/rules.md: the built-in rules that are about no service, and the built-in inhibitions.
import { SERVICE_RULES } from '../../gen/services/rules.ts';
import { BROKER_RULES } from '../../src/core/alerts/rules/broker-rules.ts';
import { builtInWords } from '../../src/core/alerts/rules/built-in-words.ts';
import { builtInRules } from '../../src/core/alerts/rules/built-in.ts';
import { HOST_RULES } from '../../src/core/alerts/rules/host-rules.ts';
import { BUILT_IN_ROWS } from '../../src/core/alerts/inhibitions/built-in.ts';
import type { Rule } from '../../src/core/alerts/rules/rule.ts';
import { OF_CONTAINERS } from '../../src/core/alerts/rules/things/containers.ts';
import { OF_DISKS } from '../../src/core/alerts/rules/things/disks.ts';
import type { Entries } from '../../src/core/alerts/rules/things/entry.ts';
import { OF_LISTENERS } from '../../src/core/alerts/rules/things/listeners.ts';
import { OF_LOGS } from '../../src/core/alerts/rules/things/logs.ts';
import { OF_PROGRAMS } from '../../src/core/alerts/rules/things/programs.ts';
import { OF_SCRIPTS } from '../../src/core/alerts/rules/things/scripts.ts';
import { OF_SITES } from '../../src/core/alerts/rules/things/sites.ts';
import { OF_UNITS } from '../../src/core/alerts/rules/things/units.ts';
import { sites } from '../../src/core/base/limits/sites.ts';
import { UPKEEP_RULES } from '../../src/core/features/upkeep/rules.ts';
import { code, page, prose, table } from './markdown.ts';

const INTRODUCTION = `The rules in bold are critical. [Alerts](../alerts.md#built-in-rules) says how to change one. [The agent](../agent.md) and [Symptoms](../symptoms.md) say what is measured.
Services have [their own list](service-rules.md).`;

/** It has the rules that are in no other section, so none is left out. */
const FIRST_SECTION = 'Heartbeats, targets and checks';
const UNITS = 'Units, programs and scripts';
const SECTIONS: Readonly<Record<string, Entries>> = {
  [FIRST_SECTION]: {},
  Hosts: { ...HOST_RULES, ...OF_DISKS },
  [UNITS]: { ...OF_UNITS, ...OF_PROGRAMS, ...OF_SCRIPTS },
  Containers: OF_CONTAINERS,
  Symptoms: { ...OF_SITES, ...OF_LOGS, ...OF_LISTENERS },
  'vedette itself': { ...BROKER_RULES, ...UPKEEP_RULES },
};

function sectionOf({ name, about }: Rule): string {
  if (about === 'unit') return UNITS;
  return Object.entries(SECTIONS).find(([, entries]) => name in entries)?.[0] ?? FIRST_SECTION;
}

/** These waits are not in a rule's `for`. */
const NOTES: Readonly<Record<string, string>> = {
  'check-slow': 'That wait begins after three slow runs and a minute',
  'requests-refused': `The agent reports it after ${sites.refusedMs / 1000} s`,
  'requests-slow': `The agent reports it after ${sites.slowMs / 1000} s`,
};

export const RULE_COLUMNS = ['rule', 'fires when', 'why it matters'];

export function ruleRow(rule: Rule, notes: readonly (string | false | undefined)[] = []): string[] {
  return [
    rule.severity === 'critical' ? `**${code(rule.name)}**` : code(rule.name),
    prose([builtInWords(rule), ...notes].filter(Boolean).join('. ')),
    prose(rule.why),
  ];
}

export function rulesPage(): string {
  const rules = [...builtInRules.values()].filter(({ name }) => !(name in SERVICE_RULES));
  const sections = Object.keys(SECTIONS).flatMap((title) => {
    const rows = rules.filter((rule) => sectionOf(rule) === title).map((rule) => ruleRow(rule, [NOTES[rule.name]]));
    return [`## ${title}`, table(RULE_COLUMNS, rows)];
  });
  const inhibitions = Object.values(BUILT_IN_ROWS).map(({ shown }) =>
    [shown.source.join(', '), shown.target.join(', '), shown.equal.join(', '), shown.description].map(prose),
  );
  return page('Built-in rules', 'src/core/alerts', [
    INTRODUCTION,
    ...sections,
    '## Inhibitions',
    table(['the cause', 'holds back', 'if they share', 'note'], inhibitions),
  ]);
}
