// Reads an alertmanager.yml with the files that it names.
import { basename, dirname, join, resolve } from 'node:path';
import {
  type AlertmanagerFile,
  type FilePorts,
  readAlertmanagerFile,
} from '../../../core/alerts/alertmanager/read-file.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Json } from '../../../core/base/text/loose-json.ts';
import { wildcardPattern } from '../../../core/host/scrape-targets/wildcards.ts';
import { type Mount, mountedNames, realPath } from '../../common/files/mounts.ts';
import { readTextFile } from '../../common/files/read-file.ts';

/** Go takes a zone that it does not know for UTC, too. @param timeZone by default that of this process. */
export function knownZone(timeZone?: string): string {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone.replace('Etc/Unknown', 'UTC');
  } catch {
    return 'UTC';
  }
}

/** Parsing YAML takes a hundred times its size in memory, so the text must tell what it is. Files with rules may be longer. */
export const isOversized = (text: string): boolean =>
  text.length > limits.alerts.routes.fileLengthMax && /\broute["']?:/.test(text) && !/\brules["']?:/.test(text);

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
  ports: Pick<FilePorts, 'lose' | 'note' | 'localZone'>,
): AlertmanagerFile {
  const located = (named: string): string => resolve(dirname(path), named);
  return readAlertmanagerFile(content, {
    ...ports,
    readFile: (named) => readTextFile(realPath(mounts, located(named))),
    findFiles: (pattern) => matching(mounts, located(pattern)),
  });
}
