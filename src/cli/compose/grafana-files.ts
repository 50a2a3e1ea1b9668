// Finds what a provisioning folder of Grafana names. All paths are those of Grafana's container.
import { lstatSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readDocuments } from '../../actors/base/stores/yaml-documents.ts';
import { invalidArgument } from '../../core/base/errors.ts';
import { type Json, objectOf, objectsOf, textOf } from '../../core/base/text/loose-json.ts';
import { type Mount, mountedNames, realPath } from '../common/files/mounts.ts';
import { readTextFile } from '../common/files/read-file.ts';
import { type Service, variableOf } from './project.ts';

/** Grafana's working directory. */
const HOME = '/usr/share/grafana';

export const provisioningOf = (grafana: Service): string =>
  variableOf(grafana, 'GF_PATHS_PROVISIONING') || '/etc/grafana/provisioning';

/** The items of one list in all files of a folder. @throws VedetteError if a file is broken. */
export function provisioned(mounts: readonly Mount[], folder: string, list: string): Json[] {
  return mountedNames(mounts, folder)
    .filter((name) => /\.ya?ml$/.test(name))
    .flatMap((name) => {
      const path = join(folder, name);
      const documents = readDocuments(readTextFile(realPath(mounts, path)));
      if (!Array.isArray(documents)) throw invalidArgument('', `${path}:${documents.line}: ${documents.message}`);
      const content = documents[0]?.content;
      // Before Grafana 5, the file was only the list.
      return objectsOf(Array.isArray(content) ? content : objectOf(content)[list]);
    });
}

export const dashboardFolders = (mounts: readonly Mount[], provisioning: string): string[] =>
  provisioned(mounts, join(provisioning, 'dashboards'), 'providers')
    .map(({ options }) => textOf(objectOf(options)['path'] ?? objectOf(options)['folder']))
    .filter((path) => path !== '')
    .map((path) => resolve(HOME, path));

/** Like Grafana, it skips hidden folders, and follows no link to a folder. */
export function dashboardsBelow(mounts: readonly Mount[], path: string): string[] {
  if (path.endsWith('.json')) return lstatSync(realPath(mounts, path), { throwIfNoEntry: false }) ? [path] : [];
  return mountedNames(mounts, path)
    .filter((name) => !name.startsWith('.'))
    .map((name) => join(path, name))
    .filter(
      (below) =>
        below.endsWith('.json') || !lstatSync(realPath(mounts, below), { throwIfNoEntry: false })?.isSymbolicLink(),
    )
    .flatMap((below) => dashboardsBelow(mounts, below));
}
