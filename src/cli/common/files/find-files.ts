// Finds the files that the words of a command name: single files, and those in a folder and below it.
import { readdirSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isStandardInput } from '../../../actors/base/stores/user-file.ts';
import { describeError, invalidArgument } from '../../../core/base/errors.ts';
import { countText } from '../../../core/base/text/units.ts';

export interface FileSearch {
  /** The endings of the files to take from a folder, such as `.yml`. */
  readonly endings: readonly string[];
  readonly warn: (message: string) => void;
  /** By default, a folder without such a file is an error. */
  readonly allowsEmpty?: () => boolean;
}

/** Gives each file once. @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file. */
export function* findFiles(paths: readonly string[], { endings, warn, allowsEmpty }: FileSearch): Generator<string> {
  /** Links may lead to a file twice, or in a circle. */
  const seen = new Set<string>();
  const isNew = (path: string): boolean => seen.size < seen.add(realpathSync(path)).size;
  const isWanted = (path: string): boolean => endings.some((ending) => path.toLowerCase().endsWith(ending));
  const endingsText = `${endings.slice(0, -1).join(', ')} or ${endings.at(-1)}`;

  /** Hidden names are left out: Kubernetes keeps a second copy of each mounted file in `..data`. */
  function filesIn(folder: string): string[] {
    if (!isNew(folder)) return [];
    return readdirSync(folder)
      .filter((name) => !name.startsWith('.'))
      .sort()
      .map((name) => join(folder, name))
      .flatMap((path) => (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true ? filesIn(path) : [path]));
  }

  function wantedIn(folder: string): string[] {
    const all = filesIn(folder);
    const [wanted, others] = [all.filter(isWanted), all.filter((path) => !isWanted(path))];
    if (wanted.length === 0 && allowsEmpty?.() !== true)
      throw new Error(`${folder} has no file that ends in ${endingsText}`);
    if (others.length > 0)
      warn(
        `${folder}: skipped ${countText(others.length, 'file')} without the ending ${endingsText}, such as ${others[0]}`,
      );
    return wanted.filter(isNew);
  }

  for (const path of paths)
    try {
      const stats = isStandardInput(path) ? null : statSync(path);
      if (stats?.isDirectory() === true) yield* wantedIn(path);
      else if (stats?.isFile() !== true || isNew(path)) yield path;
    } catch (error) {
      throw invalidArgument('words', describeError(error));
    }
}
