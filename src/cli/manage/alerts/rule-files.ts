// Reads the rule files that a command names: single files, and all those in a folder and below it.
import { resolve } from 'node:path';
import { describeError } from '../../../core/base/errors.ts';
import { type FileSearch, findFiles } from '../../common/files/find-files.ts';
import { readTextFile } from '../../common/files/read-file.ts';
import { checkOnCall } from './on-call.ts';
import { emptyRuleFile, type RuleFile } from '../../../actors/features/provisioning/rule-file.ts';
import { parseRuleFile } from './rule-file.ts';

/** @throws VedetteError INVALID_ARGUMENT if a file cannot be read, or a folder has no rule file. */
export function readRuleFiles(
  paths: readonly string[],
  recordEveryMs?: number,
  prepare?: RuleFile['prepare'],
): RuleFile {
  const file: RuleFile = { ...emptyRuleFile(recordEveryMs), prepare };
  const search: FileSearch = {
    endings: ['.yml', '.yaml', '.rules'],
    warn: (message) => file.ignored.push(message),
    allowsEmpty: () => file.sources.size > 0,
  };

  function read(path: string): void {
    let text: string;
    try {
      text = readTextFile(path);
    } catch (error) {
      file.problems.push(describeError(error));
      return;
    }
    const given = !paths.includes(path) ? 'in a folder' : paths.length === 1 ? 'alone' : 'with others';
    parseRuleFile(text, path, file, resolve(path), given);
  }

  for (const path of findFiles(paths, search)) read(path);
  if (file.problems.length === 0) checkOnCall(file);
  return file;
}
