// Reads an alertmanager.yml with the files that it names.
import { basename, dirname, join, resolve } from 'node:path';
import type { Json } from '../../core/alerts/alertmanager/fields.ts';
import { type AlertmanagerFile, readAlertmanagerFile } from '../../core/alerts/alertmanager/read-file.ts';
import type { ReadPorts } from '../../core/alerts/alertmanager/read-receivers.ts';
import { wildcardPattern } from '../../core/scrape-targets/wildcards.ts';
import { type Mount, mountedNames, realPath } from '../common/mounts.ts';
import { readTextFile } from '../common/read-file.ts';

function namesIn(mounts: readonly Mount[], folder: string): string[] {
  try {
    return mountedNames(mounts, folder);
  } catch {
    return [];
  }
}

function matching(mounts: readonly Mount[], pattern: string): string[] {
  const parent = dirname(pattern);
  const last = wildcardPattern(basename(pattern));
  return (/[*?[]/.test(parent) ? matching(mounts, parent) : [parent]).flatMap((folder) =>
    namesIn(mounts, folder).flatMap((name) => (last.test(name) ? join(folder, name) : [])),
  );
}

/** @param path that of the file; relative paths in it begin at its folder. @throws VedetteError whose field is a path with dots. */
export function fromAlertmanager(
  content: Json,
  path: string,
  mounts: readonly Mount[],
  lose: ReadPorts['lose'],
): AlertmanagerFile {
  const located = (named: string): string => resolve(dirname(path), named);
  return readAlertmanagerFile(content, {
    lose,
    readFile: (named) => readTextFile(realPath(mounts, located(named))),
    findFiles: (pattern) => matching(mounts, located(pattern)),
    localZone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
  });
}
