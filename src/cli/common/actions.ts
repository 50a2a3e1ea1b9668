// Commands whose first word is an action, such as `vedette checks apply`.
import { didYouMean } from '../../core/base/text/did-you-mean.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import type { Values } from './flags.ts';

/** Gets the words after its name, and returns the exit code. */
type Action = (values: Values, words: readonly string[]) => Promise<number>;

/** Returns the `run` of a command. Without a word, it runs `list`. @param otherwise the advice if no action has a similar name. */
export const runAction =
  (command: string, actions: Readonly<Record<string, Action>>, otherwise?: string) =>
  (values: Values): Promise<number> => {
    const [name = 'list', ...words] = values.words;
    const action = Object.hasOwn(actions, name) ? actions[name] : undefined;
    if (action !== undefined) return action(values, words);
    const meant = didYouMean(name, Object.keys(actions), otherwise);
    throw invalidArgument('words', `vedette ${command} has no action ${JSON.stringify(name)}${meant}`);
  };
