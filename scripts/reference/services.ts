// docs/reference/service-rules.md: each service, with its rules.
import { builtInRules } from '../../src/core/alerts/rules/built-in.ts';
import { readServices, type Service } from '../services/read.ts';
import type { ServiceRule } from '../services/rules.ts';
import { code, page, prose, table } from './markdown.ts';
import { RULE_COLUMNS, ruleRow } from './rules.ts';

const INTRODUCTION = `The guide is [Watch a service](../services.md). The rules read the series of the agent, of the usual exporter, or of the program itself, in any scrape job.
Those in bold are critical. "Tried with" names the real server that was broken, and its exporter. "Only read about" means that the rules
follow the program's documentation or source, and have seen only example series.`;

function summaryOf({ title, programs, ports, exporter, page: own, tried }: Service): string[] {
  const anchor = title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
  const pages = [
    own && `its own, at ${own.ports.join(' or ')}`,
    exporter && `\`${exporter.name}_exporter\`, at ${exporter.port}`,
  ];
  return [
    `[${title}](#${anchor})`,
    programs.map(code).join(', '),
    ports.join(', '),
    pages.filter(Boolean).join('; '),
    prose(tried || 'only read about'),
  ];
}

function rowOf({ name, note, needsAgent, isTried }: ServiceRule): string[] {
  const rule = builtInRules.get(name);
  if (rule === undefined) throw new Error(`${name} is not in gen/services; run the set-up`);
  return ruleRow(rule, [note, needsAgent && 'Needs the agent', !isTried && 'Only read about']);
}

function sectionOf({ name, title, forks, up, tried, note, rules, charts }: Service): string[] {
  const sentences = [
    `Its name is ${code(name)}, and ${code(up)} is 0 while it is down.`,
    ...forks.map((fork) => `${fork} counts as ${title}.`),
    tried === false && 'It was only read about.',
    note,
  ];
  return [
    `## ${title}`,
    prose(sentences.filter(Boolean).join(' ')),
    table(RULE_COLUMNS, rules.map(rowOf)),
    charts.length === 0 ? '' : `Charts: ${charts.map((chart) => chart.title).join(' · ')}.`,
  ];
}

export function servicesPage(): string {
  const services = readServices();
  return page('Services and their rules', 'services/*.yaml', [
    INTRODUCTION,
    table(['service', 'programs', 'ports', 'page of metrics', 'tried with'], services.map(summaryOf)),
    ...services.flatMap(sectionOf),
  ]);
}
