// Connects an agent with --logs to the logs of its host. The code that reads them is loaded only then.
import type { SearchLogs } from '../../../actors/agent/watch/logs/answer-searches.ts';
import type { LogPorts } from '../../../actors/agent/watch/logs/read-logs.ts';
import type { Watcher } from '../../../actors/agent/watch/watcher.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import { parseNames } from '../../../core/host/log-search/scope.ts';
import type { Flag, Flags, Values } from '../../common/flags.ts';
import { readTextFile } from '../../common/files/read-file.ts';
import { readYaml } from '../../common/files/yaml.ts';

export const logsFlag: Flag = {
  value: 'PATTERN',
  repeats: true,
  help: "let admins and operators search the lines of the units and containers that match this glob; '*' for all; can be repeated",
};

export const logFlags: Flags = {
  logs: logsFlag,
  'log-patterns': {
    value: 'FILE',
    help: 'with --logs: count the lines that match the regular expressions in this file',
  },
};

/** @throws VedetteError INVALID_ARGUMENT */
export const allowedLogs = (values: Values): string[] => parseNames(values.optional('logs') ?? '', 'logs');

type StartLogs = (ports: Pick<LogPorts, 'clock' | 'containerLogs'> & { readonly warn: (message: string) => void }) => {
  readonly search: SearchLogs;
  readonly counter: Watcher | null;
};

async function loadCounter(path: string, allowed: readonly string[]) {
  const { parsePatterns } = await import('../../../core/host/log-search/patterns.ts');
  const { countPatterns } = await import('../../../actors/agent/watch/logs/count-patterns.ts');
  const text = readTextFile(path, 'log-patterns');
  try {
    const patterns = parsePatterns(readYaml(text) ?? {}, allowed);
    return patterns.length === 0
      ? null
      : (ports: Parameters<typeof countPatterns>[0]) => countPatterns(ports, patterns);
  } catch (error) {
    throw invalidArgument('log-patterns', `--log-patterns ${path}: ${describeError(error)}`);
  }
}

/** Resolves to null without --logs. @throws VedetteError INVALID_ARGUMENT */
export async function logsOf(values: Values): Promise<StartLogs | null> {
  const allowed = allowedLogs(values);
  const path = values.optional('log-patterns') ?? '';
  if (allowed.length === 0 && path !== '')
    throw invalidArgument(
      'log-patterns',
      "--log-patterns reads only what --logs allows. Add --logs '*', or name units",
    );
  if (allowed.length === 0) return null;
  const { answerSearches } = await import('../../../actors/agent/watch/logs/answer-searches.ts');
  const { createJournalStream } = await import('../../../actors/transports/host/journalctl.ts');
  const startCounter = path === '' ? null : await loadCounter(path, allowed);
  return (ports) => {
    const all = { ...ports, allowed, ownUid: process.getuid?.(), streamJournal: createJournalStream() };
    return { search: answerSearches(all), counter: startCounter?.(all) ?? null };
  };
}
