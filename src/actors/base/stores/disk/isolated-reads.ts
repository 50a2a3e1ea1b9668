// Reads that may hang for ever: the size of a file system whose server is gone, or a sensor on a stuck bus. A thread cannot be made to give
// up such a read, and Node.js has only four for files, which it awaits when it exits. So other processes do the reading.
//
//   this process ──script──▶ one shell ──▶ a background job for each request ──"NUMBER ANSWER…"──▶ this process
//
// A shell takes 1 MB, and starts a job in far less time than Node.js does. When this process ends in any way, the shell reads the end of its
// input, and kills its jobs.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { diskSize } from './disk-size.ts';

/**
 * Gives a word for each path, or fewer if some of them failed. A single path that fails gives `DENIED`, `MISSING` or no word. Rejects if the
 * paths could not be tried.
 * @param paths at most `PATHS_MAX`, with a character for each byte (latin1), because a path need not be UTF-8.
 */
export type IsolatedRead = (paths: readonly string[]) => Promise<readonly string[]>;

export interface IsolatedReads {
  /** Each word is `BLOCK_SIZE,BLOCKS,FREE,AVAILABLE,INODES,FREE_INODES`. */
  readonly sizes: IsolatedRead;
  /** Each word is the number in the file. */
  readonly numbers: IsolatedRead;
  /** Each word is the one in the file, of lower-case letters, digits and dashes. Any other file gives `MISSING`, so no word is left out. */
  readonly words: IsolatedRead;
}

/** The answers of jobs do not mix as long as each is a single write of at most 4 KiB. */
export const PATHS_MAX = 30;
export const DENIED = 'denied';
export const MISSING = 'missing';

const SHELL = '/bin/sh';
const DIRECTORIES = ['/usr/bin', '/bin', ...(process.env['PATH'] ?? '').split(':')].filter((path) => path[0] === '/');
const PRELUDE = `set -f
trap 'kill -9 -$$' EXIT
sizes() {
  answer=$(stat -f -c %S,%b,%f,%a,%c,%d "$@" 2>&1) && echo $answer && return
  [ $# = 1 ] && case $answer in
    *'Permission denied') echo ${DENIED};;
    *'No such file or directory') echo ${MISSING};;
  esac
}
numbers() {
  for file; do
    value=; read -r value <"$file"
    case $value in ''|*[!0-9-]*) ;; *) echo $value;; esac
  done
}
words() {
  for file; do
    value=; read -r value <"$file"
    case $value in ''|*[!a-z0-9-]*) echo ${MISSING};; *) printf '%s\\n' "$value";; esac
  done
}
`;

type Run = (command: string) => Promise<readonly string[]>;

function startShell(ended: () => void): Run {
  const waiting = new Map<string, { resolve(words: readonly string[]): void; reject(error: Error): void }>();
  let lastNumber = 0;
  // Its own process group holds its jobs, and nothing else.
  const shell = spawn(SHELL, [], {
    detached: true,
    cwd: '/',
    env: { PATH: DIRECTORIES.join(':'), LC_ALL: 'C' },
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  const end = () => {
    ended();
    for (const { reject } of waiting.values()) reject(new Error('the shell has ended'));
    waiting.clear();
  };
  shell.on('error', end).on('exit', end).unref();
  // Without a free file, the child has no pipes.
  if (shell.pid === undefined) return () => Promise.reject(new Error('the shell cannot start'));
  for (const pipe of [shell.stdin, shell.stdout]) (pipe as Socket).on('error', () => {}).unref();
  createInterface({ input: shell.stdout }).on('line', (line) => {
    const [number = '', ...words] = line.split(' ');
    waiting.get(number)?.resolve(words);
    waiting.delete(number);
  });
  shell.stdin.write(PRELUDE);
  return (command) =>
    new Promise((resolve, reject) => {
      waiting.set(String(++lastNumber), { resolve, reject });
      // A shell remembers a finished job until `jobs` has listed it.
      shell.stdin.write(`jobs >/dev/null; echo ${lastNumber} $(${command}) &\n`, 'latin1');
    });
}

const quoted = (path: string): string => `'${path.replaceAll("'", `'\\''`)}'`;

export function createShellReads(): IsolatedReads {
  let run: Run | null = null;
  const by =
    (name: keyof IsolatedReads): IsolatedRead =>
    async (paths) => {
      const current: Run = (run ??= startShell(() => {
        if (run === current) run = null;
      }));
      return current(`${name} ${paths.map(quoted).join(' ')}`);
    };
  return { sizes: by('sizes'), numbers: by('numbers'), words: by('words') };
}

/** For a container without a shell. One read that hangs holds up all others here, but leaves three threads to the rest of the process. */
export function createThreadReads(): IsolatedReads {
  let last: Promise<unknown> = Promise.resolve();
  const by =
    (read: (path: Buffer) => Promise<string>): IsolatedRead =>
    async (paths) => {
      const words = paths.map((path) => {
        const word = last.then(() => read(Buffer.from(path, 'latin1'))).catch(failure);
        last = word;
        return word;
      });
      return (await Promise.all(words)).filter((word) => word !== '');
    };
  const failure = ({ code }: NodeJS.ErrnoException) => (code === 'EACCES' ? DENIED : code === 'ENOENT' ? MISSING : '');
  const wordIn = async (path: Buffer) => (await readFile(path, 'utf8').catch(() => '')).trim();
  return {
    sizes: by(async (path) => {
      const { totalBytes, freeBytes, availableBytes, inodes, freeInodes } = await diskSize(path);
      return [1, totalBytes, freeBytes, availableBytes, inodes, freeInodes].join();
    }),
    numbers: by(async (path) => /^-?\d+$/.exec(await wordIn(path))?.[0] ?? ''),
    words: by(async (path) => /^[a-z0-9-]+$/.exec(await wordIn(path))?.[0] ?? MISSING),
  };
}

let shared: IsolatedReads | undefined;

/** All callers share one shell, which starts with the first read. */
export function isolatedReads(): IsolatedReads {
  const hasTools = () => existsSync(SHELL) && DIRECTORIES.some((directory) => existsSync(`${directory}/stat`));
  shared ??= hasTools() ? createShellReads() : createThreadReads();
  return shared;
}
