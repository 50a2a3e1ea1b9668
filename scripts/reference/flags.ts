// docs/reference/flags.md
import { loadDeclarations } from '../../src/cli/commands.ts';
import { contributorsPart, isForContributors, usersPart } from '../../src/cli/common/audience.ts';
import { type Command, environmentName, type Flag, usageOf } from '../../src/cli/common/flags.ts';
import { code, page, prose, table } from './markdown.ts';

const linkTo = ({ name }: Command): string => `[${code(name)}](#vedette-${name.replaceAll(' ', '-')})`;
const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${prose(text.slice(1))}.`;

function row([name, flag]: readonly [string, Flag]): string[] {
  const preset = flag.required === true ? 'required' : (flag.defaultText ?? code(flag.default ?? ''));
  const notes = [
    prose(flag.help),
    ...(flag.repeats === true && !flag.help.includes('repeated') ? ['can be repeated'] : []),
    ...(flag.variable === undefined ? [] : [`the variable is ${code(environmentName(name, flag))}`]),
  ];
  return [code(`--${name} ${flag.value ?? ''}`.trim()), preset, notes.join('; ')];
}

/** `install agent` has nearly all flags of `agent`, so its section lists only the differences. */
function section(command: Command, all: readonly Command[]): string[] {
  const [, subcommand] = command.name.split(' ');
  const base = all.find(({ name }) => name === subcommand);
  const own = Object.entries(command.flags).filter(([name, flag]) => base?.flags[name] !== flag);
  const missing = Object.keys(base?.flags ?? {}).filter((name) => !Object.hasOwn(command.flags, name));
  const except = missing.length === 0 ? '' : ` except ${missing.map((name) => code(`--${name}`)).join(', ')}`;
  return [
    `## vedette ${command.name}`,
    sentence(command.summary),
    ['```', usageOf(command), ...(command.details === undefined ? [] : ['', command.details]), '```'].join('\n'),
    base === undefined ? '' : `It takes the flags of ${linkTo(base)}${except}, and these:`,
    own.length === 0 ? '' : table(['flag', 'default', 'meaning'], own.map(row)),
  ];
}

/** A part of a command has its subcommand in its title. */
function toolSection(tool: Command): string[] {
  const [title = '', summary = '', ...rest] = section(tool, []);
  if (isForContributors(tool)) return [`#${title}`, summary, ...rest];
  return [`#${title} ${tool.words ?? ''}`, ...rest, `These flags add to those of ${linkTo(tool)}.`];
}

export async function flagsPage(): Promise<string> {
  const all = await loadDeclarations();
  const commands = all.filter((command) => !isForContributors(command)).map(usersPart);
  const tools = all.flatMap((command) => (isForContributors(command) ? command : (contributorsPart(command) ?? [])));
  return page('Commands and flags', 'the declarations in src/cli', [
    'Every command also takes `--help` and `--config FILE`. You can set each flag in that file, or in a variable: `--host-id` is\n' +
      '`VEDETTE_HOST_ID`. [Configuration](../operations.md#configuration) has the details. `--help-all` also shows the rare flags.',
    commands.map(linkTo).join(' · '),
    ...commands.flatMap((command) => section(command, commands)),
    '## For contributors',
    'These serve the work on vedette itself. `vedette help contributors` lists them.',
    ...tools.flatMap(toolSection),
  ]);
}

/** The Helm chart refuses other flags than these. */
export async function chartFlags(): Promise<string> {
  const lists = (await loadDeclarations())
    .filter(({ name }) => ['agent', 'broker', 'dashboard'].includes(name))
    .map(
      ({ name, flags, removedFlags = [] }) =>
        `${[`${name}:`, ...Object.keys(flags), ...removedFlags, 'config'].join('\n  - ')}\n`,
    );
  return `# npm run reference writes this file.\n${lists.join('')}`;
}
