// The flag --watch, which gives other flags of the agent their defaults. An installation stores the choice and not these flags, so that `all`
// grows with an upgrade.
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

export const watchFlag: Flag = { value: 'all|basic', default: 'basic', help: HELP };

/** A default would replace the choice of an installed agent. */
export const installedWatchFlag: Flag = { value: 'all|basic', help: `${HELP} (default for a new agent: all)` };

/** Returns the flags with the defaults that --watch gives them. @throws VedetteError INVALID_ARGUMENT */
export function withWatched(values: Values): Values {
  const choice = values.optional('watch') ?? 'basic';
  if (choice === 'basic') return values;
  if (choice !== 'all') throw invalidArgument('watch', `--watch must be all or basic, not ${JSON.stringify(choice)}`);
  return withDefaults(values, Object.fromEntries(WATCHED_BY_ALL.map(({ flag, value }) => [flag, value])));
}
