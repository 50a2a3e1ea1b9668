// The text of `vedette COMMAND --help`. It begins with what most users need: examples, and the common flags.
import { usersPart } from './common/audience.ts';
import { type Command, environmentName, type Flag, flagsOf, usageOf } from './common/flags.ts';

/** The commands with many flags list these first. */
export const COMMON_FLAGS: Readonly<Record<string, string>> = {
  up: 'hosts brokers dashboard data journal watch services scrape-config redis allow-faults',
  broker: 'id grpc http data peers join certs retention memory',
  agent: 'brokers certs token-file host-id label watch journal scrape-config run-checks',
  dashboard: 'brokers certs listen domain public-host base-path',
  'install server': 'journal domain address watch logs retention shards',
  alerts: 'for why since json',
  checks: 'every status text heartbeat cron json',
  scenario: 'mode seeds record junit',
  bench: 'peers seconds json',
};

/** A new user begins with these, so their `--help` has only the common flags. */
const SHORT_HELP: readonly string[] = ['up'];

const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  up: ['vedette up --hosts 100', 'vedette up --redis --allow-faults'],
  install: ['sudo vedette install server --journal', 'vedette install server --help'],
  'install server': ['sudo vedette install server --journal --domain vedette.example.com'],
  services: ['vedette services list', 'sudo vedette services connect'],
  top: ['vedette top cpu', 'vedette top memory --programs'],
  why: ['vedette why web-1 --since 1h'],
  logs: ['vedette logs web-1 --unit nginx.service --follow'],
  alerts: ['vedette alerts list', 'vedette alerts apply alerts.yaml', 'vedette alerts silence db-1 --for 2h'],
  checks: ['vedette checks add shop https://shop.example.com', "vedette checks add backup --cron '0 3 * * *'"],
  backup: ['sudo vedette backup /srv/backup'],
  tokens: ['sudo vedette tokens create --role viewer --name wall-screen'],
  scenario: ['vedette scenario run scenarios/leader-crash.yaml --record run.vrec'],
};

/** Most commands have these, and few calls need them. */
const LAST_FLAGS: readonly string[] = ['brokers', 'certs', 'token', 'token-file', 'config', 'help'];
const USAGE_COLUMNS = 80;

export const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : [`${title}:`, ...lines].join('\n  ');

function usageLines(command: Command): string[] {
  if (usageOf(command).length <= USAGE_COLUMNS) return [usageOf(command)];
  return (command.words ?? '').split(' | ').map((words) => usageOf({ ...command, words }));
}

function flagLine(name: string, { value, help, default: preset, defaultHelp, required, variable }: Flag): string {
  const left = `--${name}${value === undefined ? '' : ` ${value}`}`;
  const right = `${help}${preset === undefined ? '' : ` (default ${defaultHelp ?? preset})`}${required === true ? ' (required)' : ''}`;
  return `${left.padEnd(28)} ${right}${variable === undefined ? '' : `; the variable is ${variable}`}`;
}

function flagSections(command: Command, isShort: boolean): string[] {
  const flags = flagsOf(command);
  const lines = (names: readonly string[]): string[] =>
    names.flatMap((name) => (flags[name] === undefined ? [] : flagLine(name, flags[name])));
  // `install agent` takes the flags of `agent`.
  const common = (COMMON_FLAGS[command.name] ?? COMMON_FLAGS[command.name.replace('install ', '')])?.split(' ') ?? [];
  const isLast = (name: string): boolean => LAST_FLAGS.includes(name) && flags[name]?.required !== true;
  const others = Object.keys(flags)
    .filter((name) => !common.includes(name))
    .toSorted((a, b) => Number(isLast(a)) - Number(isLast(b)));
  if (isShort)
    return [
      section('Common flags', lines(common)),
      `Run vedette ${command.name} --help-all for ${others.length} more flags.`,
    ];
  return [section('Common flags', lines(common)), section(common.length > 0 ? 'Other flags' : 'Flags', lines(others))];
}

/** @param showsAll also the rare flags, and what is for contributors. */
export function helpOf(declared: Command, showsAll = false): string {
  const command = showsAll ? declared : usersPart(declared);
  const parts = [
    command.summary,
    `Usage: ${usageLines(command).join('\n       ')}`,
    command.details ?? '',
    section('Examples', EXAMPLES[command.name] ?? []),
    ...flagSections(command, !showsAll && SHORT_HELP.includes(command.name)),
    `Every flag can also be set as an environment variable, such as ${environmentName('name')}, or in the --config file.\n`,
  ];
  return parts.filter((part) => part !== '').join('\n\n');
}
