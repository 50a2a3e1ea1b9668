// The flag --watch, which gives other flags of the agent their defaults. An installation stores the choice and not these flags, so that `all`
// grows with an upgrade.
import { platform } from '../../../actors/base/stores/platform.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { type Flag, type Values, withDefaults } from '../../common/flags.ts';

/** What `all` adds to `basic`. A flag belongs here only if it sends nothing but figures and names, and lets nobody reach more through the agent. */
export const WATCHED_BY_ALL: readonly { readonly flag: string; readonly value: string; readonly what: string }[] = [
  { flag: 'services', value: 'auto', what: 'services' },
  { flag: 'connections', value: 'on', what: 'connections' },
  { flag: 'certificates', value: 'on', what: 'served certificates' },
  { flag: 'count-logs', value: 'on', what: 'failures in logs' },
];

const HELP = `all stands for ${WATCHED_BY_ALL.map(({ flag, value }) => `--${flag} ${value}`).join(' ')}, unless these flags are set; it sends no text of logs`;

/** It has no `default`, so that an installation stores either choice. */
export const watchFlag: Flag = { value: 'all|basic', help: `${HELP} (default all, on Linux)` };

/** @throws VedetteError INVALID_ARGUMENT */
export function watchChoiceOf(values: Values): 'all' | 'basic' {
  const choice = values.optional('watch') ?? (platform.isLinux ? 'all' : 'basic');
  if (choice === 'all' || choice === 'basic') return choice;
  throw invalidArgument('watch', `--watch must be all or basic, not ${JSON.stringify(choice)}`);
}

/** Returns the flags with the defaults that --watch gives them. @throws VedetteError INVALID_ARGUMENT */
export function withWatched(values: Values): Values {
  if (watchChoiceOf(values) === 'basic') return values;
  return withDefaults(values, Object.fromEntries(WATCHED_BY_ALL.map(({ flag, value }) => [flag, value])));
}
