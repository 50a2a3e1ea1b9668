// Finds the command among the arguments, or says what the user may have meant.
import { nearest } from '../core/base/text/did-you-mean.ts';
import { invalidArgument, type VedetteError } from '../core/base/errors.ts';
import { COMMAND_NAMES, loadCommand, loadCommands } from './commands.ts';
import type { Command, Flags } from './common/flags.ts';
import { subcommandsOf } from './common/usages.ts';

export interface Call {
  readonly command: Command;
  /** All arguments but the command's name. */
  readonly args: readonly string[];
}

const STOPPING = 'Ctrl-C stops vedette up. For an installed service, use systemctl';

/** Words that other programs have as commands. */
const ADVICE: readonly (readonly [words: string, advice: string])[] = [
  ['status health info ping', 'did you mean vedette cluster status?'],
  [
    'start serve server run',
    'vedette up starts a cluster on this host. For an installed service, use systemctl start vedette-broker',
  ],
  ['stop down kill shutdown', `${STOPPING} stop vedette-broker`],
  ['restart reload', `${STOPPING} restart vedette-broker`],
  ['log logs', 'processes log to standard error. For an installed service, use journalctl -u vedette-broker'],
  ['list ls', 'did you mean vedette hosts?'],
  ['ps processes programs', 'did you mean vedette top --programs?'],
  ['brokers members', 'did you mean vedette cluster nodes?'],
  ['web ui', 'did you mean dashboard?'],
  ['init setup', 'vedette up starts a cluster on this host, and vedette install sets up a service'],
  ['upgrade update', 'to upgrade a service, run vedette install with the newer program'],
  ['login', 'commands take a token from VEDETTE_TOKEN or --token-file; vedette tokens create makes one'],
  ['mute', 'did you mean vedette alerts silence?'],
];

async function adviceFor(word: string): Promise<string> {
  if (COMMAND_NAMES.includes(word)) return `did you mean ${word}?`;
  const advice = ADVICE.find(([words]) => words.split(' ').includes(word))?.[1];
  if (advice !== undefined) return advice;
  const owners = (await loadCommands()).filter((command) => subcommandsOf(command).includes(word));
  const calls = owners.map(({ name }) => `vedette ${name} ${word}`);
  const near = nearest(word, [...COMMAND_NAMES, 'help', 'version']);
  // `check` is both a subcommand, and nearly the name of a command.
  const meant = [...(near !== undefined && (calls.length === 0 || near.startsWith(word)) ? [near] : []), ...calls];
  return meant.length === 0 ? 'vedette --help lists the commands' : `did you mean ${meant.join(', or ')}?`;
}

async function noCommand(args: readonly string[]): Promise<VedetteError> {
  const [first = ''] = args;
  if (!first.startsWith('-'))
    return invalidArgument(
      'words',
      `unknown command ${JSON.stringify(first)}; ${await adviceFor(first.toLowerCase())}`,
    );
  // The value of the flag may be a secret.
  const [flag = ''] = first.split('=');
  const near = nearest(flag.replace(/^-+/, ''), ['help', 'version']);
  const advice =
    near === undefined ? 'write vedette COMMAND [flags]; vedette --help lists them' : `did you mean --${near}?`;
  return invalidArgument('words', `expected a command, not ${JSON.stringify(flag)}; ${advice}`);
}

/** True if the arguments are only flags and their values. The parser reports unknown flags later. */
function areFlags(args: readonly string[], flags: Flags): boolean {
  const [first, second] = args;
  if (first === undefined) return true;
  if (!first.startsWith('-')) return false;
  const name = first.replace(/^-+/, '');
  const takesValue = Object.hasOwn(flags, name)
    ? flags[name]?.value !== undefined
    : name === 'config' || (!name.includes('=') && second?.startsWith('-') === false);
  return takesValue ? second !== undefined && areFlags(args.slice(2), flags) : areFlags(args.slice(1), flags);
}

/** True if the argument may be a flag that takes the next one as its value. */
const isUnknownFlag = (arg: string, flags: Flags): boolean =>
  /^-[^=]*$/.test(arg) && !Object.hasOwn(flags, arg.replace(/^-+/, ''));

/**
 * Returns the command of the first word that has only flags before it. After a flag that this command does not know, the word may be that
 * flag's value, as in `--certs certs hosts`. So a later word is preferred.
 */
async function firstAfterFlags(
  args: readonly string[],
  load: (word: string) => Promise<Command> | undefined,
): Promise<{ readonly command: Command; readonly at: number } | null> {
  let found = null;
  for (const [at, word] of args.entries()) {
    const command = await load(word);
    if (command === undefined || !areFlags(args.slice(0, at), command.flags)) continue;
    found = { command, at };
    if (!isUnknownFlag(args[at - 1] ?? '', command.flags)) break;
  }
  return found;
}

/** Flags may stand before the command. @throws VedetteError INVALID_ARGUMENT */
export async function findCommand(all: readonly string[]): Promise<Call> {
  const found = await firstAfterFlags(all, (word) => loadCommand(word));
  if (found === null) throw await noCommand(all);
  const { command, at } = found;
  const args = all.toSpliced(at, 1);
  const subcommands = subcommandsOf(command);
  if (args[0] === 'help' && (subcommands.length > 0 || command.words === undefined))
    return findCommand([command.name, ...args.slice(1), '--help']);
  const variant = await firstAfterFlags(args, (word) =>
    subcommands.includes(word) ? loadCommand(command.name, word) : undefined,
  );
  return { command: variant?.command ?? command, args };
}
