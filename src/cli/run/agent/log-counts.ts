// Connects an agent with --count-logs to `vedette count-logs`: to the installed service, or else to a child with the agent's own rights.
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { CounterFile } from '../../../actors/agent/watch/host/counter-file.ts';
import { readText } from '../../../actors/agent/watch/host/files.ts';
import { watchCounts } from '../../../actors/agent/watch/log-counts/watch-counts.ts';
import { watchLogFailures } from '../../../actors/agent/watch/log-failures/watch-log-failures.ts';
import { watchSites } from '../../../actors/agent/watch/sites/watch-sites.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { isInstalledAs, LOG_COUNTS_FILE, LOGS_UNIT } from '../../install/paths.ts';
import type { Values } from '../../common/flags.ts';

interface Ports {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

/** Keeps the child running until this process ends. Returns a function that gives its last line. */
function startChild(values: Values, clock: Clock): () => string {
  const flags = ['containers', 'host-root'].flatMap((flag) =>
    values.isSet(flag) ? `--${flag}=${values.text(flag)}` : [],
  );
  if (values.switch('journal')) flags.push('--journal');
  const args = [...process.execArgv, process.argv[1] ?? '', 'count-logs', ...flags];
  // These are the agent's flags, with its token.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('VEDETTE_')));
  let child: ChildProcess;
  let last = '';
  function start(): void {
    child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    child.on('error', () => {}).once('close', () => clock.after(limits.logCounts.searchEveryMs, start));
    if (child.stdout) createInterface({ input: child.stdout }).on('line', (line) => (last = line));
  }
  start();
  process.once('exit', () => child.kill());
  return () => last;
}

export function startLogCounts(values: Values, { clock, warn }: Ports, fileOf: (name: string) => CounterFile) {
  const source = isInstalledAs('agent', values)
    ? { readReport: () => readText(LOG_COUNTS_FILE), unit: LOGS_UNIT }
    : { readReport: startChild(values, clock) };
  const counts = watchCounts({ clock, warn, ...source });
  const sites = watchSites({ file: fileOf('sites'), totals: () => counts.totals('requests') });
  const failures = watchLogFailures({ clock, file: fileOf('log-failures'), totals: () => counts.totals('failures') });
  return { watchers: [counts, sites, failures], unwatched: counts.unwatched };
}
