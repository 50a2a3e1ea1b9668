// The results of the scripts that an agent runs with --scripts.
import type { LastValue } from '../past.ts';
import { groupsOf, type Thing } from './things.ts';

/** By exit code, as Nagios's plugins use it. */
const RESULTS: readonly Pick<Thing, 'state' | 'tone'>[] = [
  { state: 'ok', tone: 'ok' },
  { state: 'warning', tone: 'warn' },
  { state: 'critical', tone: 'bad' },
];

export const scriptsOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^script_status$/, 'script').map(({ name, value }) => ({
    name,
    ...(RESULTS[value('script_status') ?? -1] ?? { state: 'unknown', tone: 'warn' }),
    labels: { script: name },
  }));
