// The subcommands of a command, from its declaration.
import type { Command } from './flags.ts';

/** One way to call a command: `config get [KEY…]` has the subcommand `config get`, and the arguments `[KEY…]`. */
export interface Usage {
  readonly subcommand: readonly string[];
  readonly rest: string;
}

/** Parses the declared `words`. In `test FILE|RULE`, the bar belongs to the argument. */
export const usagesOf = ({ words = '', choices = [] }: Command): Usage[] =>
  [...words.split(/ \| |(?<=[a-z])\|(?=[a-z])/), ...choices].map((usage) => {
    const [, subcommand = '', rest = ''] = /^\[?((?:[a-z][a-z-]*(?: |\]|$))*)(.*)$/.exec(usage.trim()) ?? [];
    return { subcommand: subcommand.split(/[ \]]/).filter((word) => word !== ''), rest };
  });

export const subcommandsOf = (command: Command): string[] => [
  ...new Set(usagesOf(command).flatMap(({ subcommand }) => subcommand.slice(0, 1))),
];
