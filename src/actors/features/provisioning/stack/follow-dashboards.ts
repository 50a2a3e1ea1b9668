// Grafana's provisioned dashboards. A file never replaces a dashboard that came from elsewhere.
import { parse } from 'node:path';
import { dashboardKind } from '../../../../core/features/saved-dashboards/dashboard.ts';
import { nameFrom } from '../../../../core/features/saved-dashboards/grafana/translate.ts';
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import { countText } from '../../../../core/base/text/units.ts';
import { md5 } from '../../../agent/watch/scrape/load-config.ts';
import { checkCurrent, leavesOutcomeOpen, readList, storeDocument } from '../stored-documents.ts';
import { deleteDocument } from './follow-alerts.ts';
import type { Part, Stack } from './follow.ts';

function freeName(title: string, file: string, isFree: (name: string) => boolean): string {
  let name = title;
  for (let n = 1; !isFree(name); n++)
    name = `${nameFrom(title, 60)} (${nameFrom(parse(file).name, 30)}${n > 1 ? ` ${n}` : ''})`;
  return name;
}

async function applyDashboards(stack: Stack, files: ReadonlyMap<string, string>): Promise<string[]> {
  const { ask, applied, say } = stack;
  const own = applied.dashboards;
  async function forget(file: string): Promise<void> {
    const name = own[file]?.name;
    if (name !== undefined) await deleteDocument(stack, dashboardKind, name);
    delete own[file];
    applied.save();
  }
  for (const file of Object.keys(own)) if (!files.has(file)) await forget(file);
  const list = await readList(ask, dashboardKind);
  checkCurrent(list.answer, 'nothing is stored');
  const taken = new Set([...list.items.keys(), ...Object.values(own).map(({ name }) => name)]);

  async function store(file: string, path: string): Promise<readonly string[]> {
    const { dashboards, problems } = stack.files.readDashboards(path);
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

export const dashboardsPart = (stack: Stack): Part => ({
  name: 'the dashboards',
  async read() {
    const found = stack.files.findDashboards();
    // Without the flag, Grafana is gone, and its dashboards are now vedette's own.
    return { key: found?.key ?? '', apply: async () => (found === null ? [] : applyDashboards(stack, found.paths)) };
  },
});
