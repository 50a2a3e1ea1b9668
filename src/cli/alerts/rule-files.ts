// Reads the rule files that a command names: single files, and all those in a folder and below it.
import { readdirSync, realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isStandardInput } from '../../actors/stores/user-file.ts';
import { describeError, invalidArgument } from '../../core/errors.ts';
import { countText } from '../../core/units.ts';
import { readTextFile } from '../common/read-file.ts';
import { emptyRuleFile, parseRuleFile, type RuleFile } from './rule-file.ts';

const RULE_FILE = /\.(?:ya?ml|rules)$/i;

/** @throws VedetteError INVALID_ARGUMENT if a file cannot be read, or a folder has no rule file. */
export function readRuleFiles(paths: readonly string[]): RuleFile {
  const file = emptyRuleFile();
  /** Links may lead to a file twice, or in a circle. */
  const seen = new Set<string>();
  const isNew = (path: string): boolean => seen.size < seen.add(realpathSync(path)).size;

  function read(path: string): void {
    let text: string;
    try {
      text = readTextFile(path);
    } catch (error) {
      file.problems.push(describeError(error));
      return;
    }
    parseRuleFile(text, path, file, resolve(path));
  }

  /** Hidden names are left out: Kubernetes keeps a second copy of each mounted file in `..data`. */
  function filesIn(folder: string): string[] {
    if (!isNew(folder)) return [];
    return readdirSync(folder)
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => join(folder, name))
      .flatMap((path) => (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? filesIn(path) : [path]));
  }

  function readFolder(folder: string): void {
    const all = filesIn(folder);
    const [wanted, others] = [all.filter((path) => RULE_FILE.test(path)), all.filter((path) => !RULE_FILE.test(path))];
    if (wanted.length === 0 && file.sources.size === 0)
      throw new Error(`${folder} has no file that ends in .yml, .yaml or .rules`);
    if (others.length > 0)
      file.ignored.push(
        `${folder}: skipped ${countText(others.length, 'file')} without the ending .yml, .yaml or .rules, such as ${others[0]}`,
      );
    for (const path of wanted) if (isNew(path)) read(path);
  }

  for (const path of paths)
    try {
      const stats = isStandardInput(path) ? null : statSync(path);
      if (stats?.isDirectory() === true) readFolder(path);
      else if (stats?.isFile() !== true || isNew(path)) read(path);
    } catch (error) {
      throw invalidArgument('words', describeError(error));
    }
  return file;
}
