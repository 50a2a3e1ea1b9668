// `vedette completion`: prints the script with which a shell completes commands and flags.
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import type { Command } from '../common/flags.ts';
import { allPlaces } from './places.ts';
import { SCRIPTS } from './scripts.ts';
import { SUMMARIES } from '../summaries.ts';

const SHELLS = Object.keys(SCRIPTS);

export const completionCommand = (loadDeclarations: () => Promise<Command[]>): Command => ({
  name: 'completion',
  summary: SUMMARIES.completion,
  words: SHELLS.join('|'),
  details: `Save the script where the shell finds it, and again after an upgrade:

    vedette completion bash > ~/.vedette.bash && echo '. ~/.vedette.bash' >> ~/.bashrc
    vedette completion zsh > ~/.vedette.zsh && echo '. ~/.vedette.zsh' >> ~/.zshrc      # after compinit
    vedette completion fish > ~/.config/fish/completions/vedette.fish`,
  flags: {},
  async run({ words: [shell = '', extra] }) {
    const script = SHELLS.includes(shell) && extra === undefined ? SCRIPTS[shell] : undefined;
    if (script === undefined) {
      const hint = extra === undefined ? didYouMean(shell, SHELLS, '') : '';
      throw invalidArgument('words', `say which shell: vedette completion ${SHELLS.join('|')}${hint}`);
    }
    process.stdout.write(script(allPlaces(await loadDeclarations())));
    return 0;
  },
});
