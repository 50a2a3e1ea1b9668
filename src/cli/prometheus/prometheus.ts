// `vedette prometheus`: the commands that move a team from Prometheus. Each has its own flags.
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import type { Command } from '../common/flags.ts';
import { SUMMARIES } from '../summaries.ts';

/**
 * Loaded on demand. Each has a name such as `prometheus import`. Its `words` are only the arguments, such as `URL`, but the first of
 * `values.words` is the subcommand.
 */
const SUBCOMMANDS: Readonly<Record<string, () => Promise<Command>>> = {
  check: async () => (await import('./check.ts')).checkCommand,
  import: async () => (await import('./import.ts')).importCommand,
  serve: async () => (await import('../compose/serve.ts')).serveCommand,
  compare: async () => (await import('./compare/compare.ts')).compareCommand,
  mend: async () => (await import('./mend.ts')).mendCommand,
};

/** @param word the first argument. */
export async function prometheusCommand(word = ''): Promise<Command> {
  const load = Object.hasOwn(SUBCOMMANDS, word) ? SUBCOMMANDS[word] : undefined;
  if (load !== undefined) return load();
  const names = Object.keys(SUBCOMMANDS);
  return {
    name: 'prometheus',
    summary: SUMMARIES.prometheus,
    words: names.join('|'),
    flags: {},
    run({ words: [given] }) {
      const wrong = given === undefined ? '' : `, not ${JSON.stringify(given)}${didYouMean(given, names, '')}`;
      return Promise.reject(invalidArgument('words', `vedette prometheus needs one of ${names.join(', ')}${wrong}`));
    },
  };
}
