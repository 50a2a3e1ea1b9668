// Remembers the services that were read, so that one that stops is reported as down, also after a restart. Each is a file NAME-PORT, which
// has its `home`, `owner` (reader.ts), unit and container, a line for each, and then one for each name in `worked` and in `troubles`.
// The user deletes the file of a service that was removed on purpose.
// When the agent itself stops reading one, the file becomes NAME-PORT.former. Any user can cause that with an exporter, so the owner must stay known.
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { escape, unescape } from 'node:querystring';
import { namesIn, readText } from '../host/files.ts';
import { idOf, type RememberedService } from './plan.ts';

export interface Remembered {
  list(): RememberedService[];
  add(service: RememberedService): void;
  remove(service: Pick<RememberedService, 'name' | 'port'>): void;
  /** Changes when somebody touches the directory. */
  touchedAt(): number;
}

const FORMER = '.former';
/** Begins the line of a trouble. The other lines have it only escaped. */
const TROUBLE = '=';

export const fileOf = (service: RememberedService): string => idOf(service) + (service.isFormer ? FORMER : '');

/** The queue is on the same disk, and reports its problems. */
function succeeds(change: () => void): boolean {
  try {
    change();
    return true;
  } catch {
    return false;
  }
}

export function rememberedIn(directory: string): Remembered {
  /** Those that the disk has not taken yet. */
  const unsaved = new Map<string, RememberedService>();
  function save(): void {
    succeeds(() => mkdirSync(directory, { recursive: true }));
    for (const [id, { home, owner, runsIn, worked = [], troubles = [] }] of unsaved) {
      const lines = [home, owner, runsIn?.unit ?? '', runsIn?.container ?? '', ...worked.map(escape)];
      lines.push(...troubles.map((series) => TROUBLE + escape(series)));
      if (succeeds(() => writeFileSync(`${directory}/${id}`, `${lines.join('\n')}\n`))) unsaved.delete(id);
    }
  }
  return {
    list() {
      save();
      const saved = namesIn(directory).flatMap((id) => {
        const [, name, port, former] = /^(.+)-(\d{1,5})(\.former)?$/.exec(id) ?? [];
        if (name === undefined) return [];
        const [home = '', owner = '', unit, container, ...rest] = readText(`${directory}/${id}`).split('\n');
        const runsIn = { ...(unit && { unit }), ...(container && { container }) };
        const worked = rest.filter((line) => line !== '' && !line.startsWith(TROUBLE)).map((line) => unescape(line));
        const troubles = rest.filter((line) => line.startsWith(TROUBLE)).map((line) => unescape(line.slice(1)));
        return [{ name, port: Number(port), home, owner, runsIn, worked, troubles, isFormer: former !== undefined }];
      });
      return [...saved, ...unsaved.values()];
    },
    add(service) {
      unsaved.set(idOf(service), service);
      save();
      succeeds(() => rmSync(`${directory}/${idOf(service)}${FORMER}`));
    },
    remove(service) {
      unsaved.delete(idOf(service));
      const file = `${directory}/${idOf(service)}`;
      if (!succeeds(() => renameSync(file, file + FORMER))) succeeds(() => rmSync(file));
    },
    touchedAt() {
      let at = 0;
      succeeds(() => (at = statSync(directory).mtimeMs));
      return at;
    },
  };
}
