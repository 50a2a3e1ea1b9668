// Grafana's provisioned dashboards. A file never replaces a dashboard that came from elsewhere.
import { statSync } from 'node:fs';
import { parse } from 'node:path';
import { md5 } from '../../actors/agent/scrape/load-config.ts';
import { dashboardKind } from '../../core/dashboards/dashboard.ts';
import { nameFrom } from '../../core/dashboards/grafana/translate.ts';
import { describeError, VedetteError } from '../../core/errors.ts';
import { countText } from '../../core/units.ts';
import type { AskBrokers } from '../common/ask-brokers.ts';
import { say } from '../common/log.ts';
import { realPath } from '../common/mounts.ts';
import { checkCurrent, leavesOutcomeOpen, readList, storeDocument } from '../common/stored-documents.ts';
import { readDashboards } from '../dashboards/dashboard-files.ts';
import { deleteDocument, type Neighbour } from './follow-alerts.ts';
import type { Applied, Part } from './follow.ts';
import { dashboardFolders, dashboardsBelow } from './grafana-files.ts';

function freeName(title: string, file: string, isFree: (name: string) => boolean): string {
  let name = title;
  for (let n = 1; !isFree(name); n++)
    name = `${nameFrom(title, 60)} (${nameFrom(parse(file).name, 30)}${n > 1 ? ` ${n}` : ''})`;
  return name;
}

/** @param files maps each path in Grafana's container to the real one. */
async function applyDashboards(
  ask: AskBrokers,
  applied: Applied,
  files: ReadonlyMap<string, string>,
): Promise<string[]> {
  const own = applied.dashboards;
  async function forget(file: string): Promise<void> {
    const name = own[file]?.name;
    if (name !== undefined) await deleteDocument(ask, dashboardKind, name);
    delete own[file];
    applied.save();
  }
  for (const file of Object.keys(own)) if (!files.has(file)) await forget(file);
  const list = await readList(ask, dashboardKind);
  checkCurrent(list.answer, 'nothing is stored');
  const taken = new Set([...list.items.keys(), ...Object.values(own).map(({ name }) => name)]);

  async function store(file: string, path: string): Promise<readonly string[]> {
    const { dashboards, problems } = readDashboards([path], () => {});
    const [found] = dashboards;
    if (found === undefined) return problems.length > 0 ? problems.slice(0, 1) : [`${path}: it has no dashboard`];
    const before = own[file];
    const name = freeName(found.name, file, (one) => one === before?.name || !taken.has(one));
    const hash = md5(JSON.stringify(found.dashboard));
    if (before?.name === name && before.hash === hash && list.items.has(name)) return [];
    if (before?.name !== name) await forget(file);
    taken.add(name);
    own[file] = { name, hash: '' };
    applied.save();
    await storeDocument(ask, dashboardKind, list, { name, body: found.dashboard, before: undefined });
    own[file] = { name, hash };
    applied.save();
    say(`${name} is stored: vedette draws ${found.drawn} of ${countText(found.panels, 'panel')}`);
    return [];
  }

  const problems: string[] = [];
  for (const [file, path] of files)
    try {
      problems.push(...(await store(file, path)));
    } catch (error) {
      if (error instanceof VedetteError && leavesOutcomeOpen(error)) throw error;
      problems.push(`${path}: ${describeError(error)}`);
    }
  return problems;
}

export const dashboardsPart = (ask: AskBrokers, applied: Applied, { path, mounts }: Neighbour): Part => ({
  name: 'the dashboards',
  async read() {
    // Without the flag, Grafana is gone, and its dashboards are now vedette's own.
    if (path === undefined) return { key: '', apply: async () => [] };
    const found = dashboardFolders(mounts, path).flatMap((folder) => dashboardsBelow(mounts, folder));
    const files = new Map(found.map((file) => [file, realPath(mounts, file)]));
    const stamps = [...files].map(([file, real]) => {
      const { ino, size, ctimeMs } = statSync(real, { throwIfNoEntry: false }) ?? {};
      return [file, ino, size, ctimeMs];
    });
    return { key: JSON.stringify(stamps), apply: () => applyDashboards(ask, applied, files) };
  },
});
