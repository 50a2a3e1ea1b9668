// Finds the port and the socket of a MySQL or MariaDB in its arguments and its option files.
import { limits } from '../../base/limits.ts';

export interface OptionFiles {
  /** Returns '' for a file that cannot be read. */
  read(path: string): string;
  list(directory: string): string[];
}

type Options = Partial<Record<'port' | 'socket', string | undefined>>;

const USUAL_FILES = ['/etc/my.cnf', '/etc/mysql/my.cnf'];
const SERVER_GROUP = /^(?:server|client-server|(?:mysqld|mariadbd?)(?:-\d+\.\d+)?)$/;
const OPTION = /^(?:loose[-_])?(port|socket)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s#]+))/;

/** A later value replaces an earlier one, and arguments come last. @param title the arguments, joined by spaces. */
export function mysqlOptions(title: string, files: OptionFiles): Options {
  const argument = (names: string) => [...title.matchAll(new RegExp(` (?:${names})(\\S+)`, 'g'))].at(-1)?.[1];
  const suffix = argument('--defaults-group-suffix=') ?? '';
  const options: Options = {};
  let filesLeft: number = limits.services.mysql.optionFilesMax;

  function include(path: string): void {
    if (!path.startsWith('/') || filesLeft-- <= 0) return;
    let isOwn = false;
    for (const line of files
      .read(path)
      .split('\n')
      .map((text) => text.trim())) {
      const [, isDirectory, included] = /^!include(dir)?\s+(.+)/.exec(line) ?? [];
      if (included !== undefined && filesLeft > 0) {
        const names = isDirectory ? files.list(included).filter((name) => name.endsWith('.cnf')) : undefined;
        for (const file of names?.sort().map((name) => `${included}/${name}`) ?? [included]) include(file);
      }
      const group = /^\[([^\]]*)\]/.exec(line)?.[1]?.trim();
      if (group !== undefined) {
        const plain = suffix !== '' && group.endsWith(suffix) ? group.slice(0, -suffix.length) : group;
        isOwn = SERVER_GROUP.test(plain.toLowerCase());
      }
      const [, name, ...values] = OPTION.exec(line) ?? [];
      if (isOwn && name !== undefined) options[name as keyof Options] = values.join('');
    }
  }

  const only = argument('--defaults-file=');
  const paths = only === undefined ? [...USUAL_FILES, argument('--defaults-extra-file=') ?? ''] : [only];
  if (!title.includes(' --no-defaults')) paths.forEach(include);
  return { port: argument('--port[= ]|-P ?') ?? options.port, socket: argument('--socket[= ]') ?? options.socket };
}
