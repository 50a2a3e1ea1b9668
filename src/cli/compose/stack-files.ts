// Reads the files of a stack for the server that follows them. Their paths are those of the other services' containers.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { emptyRuleFile, type RuleFile } from '../../actors/features/provisioning/rule-file.ts';
import type { StackFiles } from '../../actors/features/provisioning/stack/follow.ts';
import { checkZone } from '../../core/alerts/send/weekly.ts';
import { describeError } from '../../core/base/errors.ts';
import { parseRuleFile } from '../manage/alerts/rule-file.ts';
import type { Values } from '../common/flags.ts';
import { type Mount, realPath, mountsOf } from '../common/files/mounts.ts';
import { readTextFile } from '../common/files/read-file.ts';
import { readDashboards } from '../manage/dashboards/dashboard-files.ts';
import { dashboardFolders, dashboardsBelow } from './grafana-files.ts';
import { replaceNodeFile } from '../../actors/base/stores/disk/replace-node-file.ts';

const MOUNTS = '/proc/self/mountinfo';

/** Git may delete a folder and make it anew. Its mount then stays empty, which would look as if all its files were gone. */
function checkMounts(): void {
  const table = existsSync(MOUNTS) ? readFileSync(MOUNTS, 'utf8') : '';
  for (const [, point = ''] of table.matchAll(/\/\/deleted (\S+)/g)) {
    const path = point.replaceAll('\\040', ' ');
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
      throw new Error(`the folder that is mounted at ${path} was deleted on the host. Restart this service`);
  }
}

/** Its mistakes are in `problems`. */
export function readAlertmanager(path: string, mounts: readonly Mount[], localZone?: string): RuleFile {
  const file: RuleFile = { ...emptyRuleFile(), localZone };
  try {
    parseRuleFile(readTextFile(realPath(mounts, path)), path, file, path, 'alone', mounts);
  } catch (error) {
    file.problems.push(describeError(error));
  }
  if (file.alertmanager === undefined && file.problems.length === 0)
    file.problems.push(`${path}:1: it has no route and no receivers`);
  return file;
}

function findDashboards(provisioning: string, mounts: readonly Mount[]): ReturnType<StackFiles['findDashboards']> {
  const found = dashboardFolders(mounts, provisioning).flatMap((folder) => dashboardsBelow(mounts, folder));
  const paths = new Map(found.map((file) => [file, realPath(mounts, file)]));
  const stamps = [...paths].map(([file, real]) => {
    const { ino, size, ctimeMs } = statSync(real, { throwIfNoEntry: false }) ?? {};
    return [file, ino, size, ctimeMs];
  });
  return { paths, key: JSON.stringify(stamps) };
}

/** @throws VedetteError INVALID_ARGUMENT */
export function stackFilesOf(values: Values): StackFiles {
  const alertmanager = values.optional('alertmanager-config');
  const alertmanagerMounts = mountsOf(values, 'alertmanager-mount');
  const zone = values.optional('alertmanager-zone');
  if (zone !== undefined) checkZone(zone, 'alertmanager-zone');
  const grafana = values.optional('grafana-provisioning');
  const grafanaMounts = mountsOf(values, 'grafana-mount');
  return {
    parseRuleFile,
    readAlertmanager: () =>
      alertmanager === undefined ? null : readAlertmanager(alertmanager, alertmanagerMounts, zone),
    findDashboards: () => (grafana === undefined ? null : findDashboards(grafana, grafanaMounts)),
    readDashboards: (path) => readDashboards([path], () => {}),
    checkMounts,
    load: (path) => (existsSync(path) ? readFileSync(path, 'utf8') : null),
    save: replaceNodeFile,
  };
}
