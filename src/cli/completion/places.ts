// Lists the words and flags that may follow at each place of a command line. The scripts of all shells are made from this list.
import { isForContributors, usersPart } from '../common/audience.ts';
import { type Command, type Flag, flagsOf } from '../common/flags.ts';
import { usagesOf } from '../common/usages.ts';

/** Names of files or of directories, or one of some words. An empty list offers nothing. */
export type Offer = 'FILE' | 'DIR' | readonly string[];

export interface Choice {
  readonly name: string;
  readonly help: string;
}

export interface FlagChoice extends Choice {
  /** Null for a switch. */
  readonly value: Offer | null;
}

export interface Place {
  /** The words that lead here, such as `vedette cluster config`. */
  readonly path: string;
  readonly words: readonly Choice[];
  readonly paths: 'FILE' | 'DIR' | '';
  /** Null if they are those of the place before. */
  readonly flags: readonly FlagChoice[] | null;
}

const pathsIn = (text: string): Place['paths'] => (/\bFILE\b/.test(text) ? 'FILE' : /\bDIR\b/.test(text) ? 'DIR' : '');

function offerOf({ value, choices }: Flag): Offer | null {
  if (value === undefined) return null;
  return choices ?? (/^[a-z-]+(?:\|[a-z-]+)+$/.test(value) ? value.split('|') : pathsIn(value) || []);
}

const flagChoices = (command: Command): FlagChoice[] =>
  Object.entries(flagsOf(command)).map(([name, flag]) => ({ name, help: flag.help, value: offerOf(flag) }));

function placesOf(command: Command, declared: readonly Command[]): Place[] {
  const usages = usagesOf(command).map(({ subcommand, rest }) => ({
    words: ['vedette', command.name, ...subcommand],
    rest,
  }));
  const paths = usages.flatMap(({ words }) => words.map((_, at) => words.slice(0, at + 1).join(' ')).slice(1));
  return [...new Set(paths)].map((path) => {
    const depth = path.split(' ').length;
    const below = usages.filter(({ words }) => words.slice(0, depth).join(' ') === path);
    const own = declared.find(({ name }) => `vedette ${name}` === path);
    return {
      path,
      words: [...new Set(below.flatMap(({ words }) => words[depth] ?? []))].map((name) => ({ name, help: '' })),
      paths: pathsIn(below.flatMap(({ words, rest }) => (words.length === depth ? [rest] : [])).join(' ')),
      flags: own === undefined ? null : flagChoices(own),
    };
  });
}

/** The tools for contributors are not offered. A whole command among them is completed once its name is typed. */
export function allPlaces(all: readonly Command[]): Place[] {
  const declared = all.map(usersPart);
  const commands = declared.filter(({ name }) => !name.includes(' '));
  const words = commands
    .filter((command) => !isForContributors(command))
    .map(({ name, summary }) => ({ name, help: summary }));
  const contributors = { name: 'contributors', help: 'the tools with which vedette itself is tested' };
  const own = [
    { name: 'help', help: 'show the commands, or the flags of one' },
    { name: 'version', help: 'show the version' },
  ];
  return [
    { path: 'vedette', words: [...words, ...own], paths: '', flags: own.map((flag) => ({ ...flag, value: null })) },
    { path: 'vedette help', words: [...words, contributors], paths: '', flags: [] },
    { path: 'vedette version', words: [], paths: '', flags: [] },
    ...commands.flatMap((command) => placesOf(command, declared)),
  ];
}
