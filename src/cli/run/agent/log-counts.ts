// Connects an agent with --count-logs to `vedette count-logs`: to the installed service, or else to a child with the agent's own rights.
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { FinderPorts } from '../../../actors/agent/watch/changes/finder.ts';
import type { NoteBackend } from '../../../actors/agent/watch/connections/backends.ts';
import type { CounterFile } from '../../../actors/agent/watch/host/counter-file.ts';
import { readText } from '../../../actors/agent/watch/host/files.ts';
import { countJournal } from '../../../actors/agent/watch/log-counts/count-journal.ts';
import { crashesInReports, watchCounts } from '../../../actors/agent/watch/log-counts/watch-counts.ts';
import { followPrograms, type ProgramPorts } from '../../../actors/agent/watch/log-failures/programs.ts';
import { watchLogFailures } from '../../../actors/agent/watch/log-failures/watch-log-failures.ts';
import { watchSites } from '../../../actors/agent/watch/sites/watch-sites.ts';
import type { FindCrashes } from '../../../actors/agent/watch/units/crashes.ts';
import type { Watcher } from '../../../actors/agent/watch/watcher.ts';
import { createJournalFollower } from '../../../actors/transports/host/journalctl.ts';
import { filterValues } from '../../../core/base/collections.ts';
import type { HostService } from '../../../core/data/model/host-service.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { isInstalledAs, LOG_COUNTS_FILE, LOGS_UNIT } from '../../install/paths.ts';
import type { Values } from '../../common/flags.ts';

interface Ports {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly listContainers?: ProgramPorts['listContainers'];
}

interface LogCounts {
  readonly watchers: readonly Watcher[];
  readonly unwatched: () => HostService[];
  readonly noteBackend?: NoteBackend;
  readonly reloads?: FinderPorts['reloads'];
  /** Given if the service may read the journal, and the agent may not. */
  readonly findCrashes?: FindCrashes;
}

/** Keeps the child running until this process ends. Returns a function that gives its last line. */
function startChild(values: Values, clock: Clock): () => string {
  const flags = ['containers', 'host-root'].flatMap((flag) =>
    values.isSet(flag) ? `--${flag}=${values.text(flag)}` : [],
  );
  if (values.switch('journal')) flags.push('--journal');
  const args = [...process.execArgv, process.argv[1] ?? '', 'count-logs', ...flags];
  // These are the agent's flags, with its token.
  const env = filterValues(process.env, (_, name) => !name.startsWith('VEDETTE_'));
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

type FileOf = (name: string) => CounterFile;

const filesOf = (fileOf: FileOf) => ({ file: fileOf('log-failures'), unitErrorsFile: fileOf('unit-errors') });

/** Without --count-logs, --journal still counts the errors of units. */
function startJournalCounts(ports: Ports, fileOf: FileOf): LogCounts {
  const { totals, stop } = countJournal({ ...ports, follow: createJournalFollower() });
  const failures = watchLogFailures({ ...filesOf(fileOf), clock: ports.clock, totals, onlyFloods: true });
  return { watchers: [failures, { addTo() {}, stop }], unwatched: () => [] };
}

export function startLogCounts(values: Values, ports: Ports, fileOf: FileOf): LogCounts {
  if (!values.switch('count-logs')) return startJournalCounts(ports, fileOf);
  const { clock, warn, listContainers = async () => [] } = ports;
  const source = isInstalledAs('agent', values)
    ? { readReport: () => readText(LOG_COUNTS_FILE), unit: LOGS_UNIT }
    : { readReport: startChild(values, clock) };
  const counts = watchCounts({ clock, warn, ...source });
  const sites = watchSites({ file: fileOf('sites'), totals: () => counts.totals('requests') });
  const programs = followPrograms({ clock, sites: sites.judged, listContainers });
  const failures = watchLogFailures({ ...filesOf(fileOf), clock, programs, totals: () => counts.totals('failures') });
  const lacksJournal = isInstalledAs('agent', values) && !values.switch('journal');
  return {
    ...counts,
    watchers: [counts, sites, failures],
    noteBackend: programs.noteBackend,
    ...(lacksJournal && { findCrashes: crashesInReports({ clock, ...source }) }),
  };
}
