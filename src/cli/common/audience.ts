// Keeps the tools for work on vedette itself apart from those of users: in the help, the completion, the man pages and the reference.
// Both kinds are run in the same way.
import { CONTRIBUTOR_COMMANDS } from '../summaries.ts';
import type { Command } from './flags.ts';

export const isForContributors = ({ name }: Command): boolean => CONTRIBUTOR_COMMANDS.some((one) => one === name);

function partOf(command: Command, wantsContributors: boolean): Command {
  if (command.forContributors === undefined) return command;
  const { words, flags } = command.forContributors;
  const usages = (command.words ?? '').split(' | ');
  return {
    ...command,
    words: usages.filter((usage) => words.includes(usage) === wantsContributors).join(' | '),
    flags: Object.fromEntries(
      Object.entries(command.flags).filter(([name]) => flags.includes(name) === wantsContributors),
    ),
  };
}

/** The command without its subcommands and flags for contributors. */
export const usersPart = (command: Command): Command => partOf(command, false);

/**
 * What `usersPart` leaves out; null if that is nothing.
 * @public for the scripts that write the reference and the man pages.
 */
export const contributorsPart = (command: Command): Command | null =>
  command.forContributors === undefined ? null : partOf(command, true);
