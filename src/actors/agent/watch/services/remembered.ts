// Remembers the services that the agent has seen working, so that one that stops is reported as down, also after a restart. Each is a file.
// It has the service's `home`, `owner` (reader.ts), unit and container, a line for each, then one for each name in `worked`, and then the
// lines that begin with a mark.
//
//   NAME-PORT          it was read
//   NAME-PORT.probed   it was only probed
//   NAME-PORT.former   it is no longer read. Any user can cause that with an exporter, so the owner must stay known
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { escape, unescape } from 'node:querystring';
import { namesIn, readText } from '../host/files.ts';
import { idOf, type RememberedService } from './plan.ts';

type Named = Pick<RememberedService, 'name' | 'port'>;

export interface Remembered {
  list(): RememberedService[];
  add(service: RememberedService): void;
  /** Keeps the owner of one that was read. */
  remove(service: Named): void;
  /** Grows when somebody else touches the directory. */
  touches(): number;
}

const FORMER = '.former';
const PROBED = '.probed';
/** The names in `worked` have these only escaped. */
const MARKS = { trouble: '=', way: '?', health: '@' };

export const fileOf = (service: RememberedService): string =>
  idOf(service) + (service.isFormer ? FORMER : service.isProbed ? PROBED : '');

function textOf({ home, owner, runsIn, worked = [], troubles = [], way, health }: RememberedService): string {
  const lines = [home, owner, runsIn?.unit ?? '', runsIn?.container ?? '', ...worked.map(escape)];
  lines.push(...troubles.map((series) => MARKS.trouble + escape(series)));
  if (way !== undefined) lines.push(MARKS.way + escape(way));
  if (health !== undefined) lines.push(MARKS.health + health);
  return `${lines.join('\n')}\n`;
}

function readService(directory: string, file: string): RememberedService | [] {
  const [, name, port, suffix] = /^(.+)-(\d{1,5})(\.former|\.probed)?$/.exec(file) ?? [];
  if (name === undefined) return [];
  const [home = '', owner = '', unit, container, ...rest] = readText(`${directory}/${file}`).split('\n');
  const marked = (mark: string) => rest.filter((line) => line[0] === mark).map((line) => unescape(line.slice(1)));
  return {
    name,
    port: Number(port),
    home,
    owner,
    runsIn: { ...(unit && { unit }), ...(container && { container }) },
    worked: rest.filter((line) => /^[^=?@]/.test(line)).map((line) => unescape(line)),
    troubles: marked(MARKS.trouble),
    way: marked(MARKS.way)[0],
    health: marked(MARKS.health).find((one) => one === 'up' || one === 'down' || one === 'moved'),
    isFormer: suffix === FORMER,
    isProbed: suffix === PROBED,
  };
}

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
  let changedAt = 0;
  let touchCount = 0;

  function hasChanged(): boolean {
    const before = changedAt;
    succeeds(() => (changedAt = statSync(directory).mtimeMs));
    return changedAt !== before;
  }
  const touches = (): number => (touchCount += Number(hasChanged()));

  /** The agent's own changes are no reason to try a login again. */
  function change(work: () => void): boolean {
    touches();
    const isDone = succeeds(work);
    hasChanged();
    return isDone;
  }
  const drop = (path: string): boolean => existsSync(path) && change(() => rmSync(path));

  function save(): void {
    succeeds(() => mkdirSync(directory, { recursive: true }));
    for (const [id, service] of unsaved) {
      const path = `${directory}/${fileOf(service)}`;
      const text = textOf(service);
      if (readText(path) !== text && !change(() => writeFileSync(path, text))) continue;
      unsaved.delete(id);
      if (!service.isProbed) for (const suffix of [FORMER, PROBED]) drop(path + suffix);
    }
  }
  function remove(service: Named): void {
    unsaved.delete(idOf(service));
    const path = `${directory}/${idOf(service)}`;
    drop(path + PROBED);
    if (!change(() => renameSync(path, path + FORMER))) drop(path);
  }
  return {
    list() {
      save();
      const files = namesIn(directory).sort();
      return [...unsaved.values(), ...files.flatMap((file) => readService(directory, file))];
    },
    add(service) {
      unsaved.set(idOf(service), service);
      save();
    },
    remove,
    touches,
  };
}
