// Runs commands in the namespaces of another process.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { Readable } from 'node:stream';

export interface Commands {
  /**
   * Runs a line of `sh` as root. It sees none of our environment variables.
   * @returns its stdout. @throws Error with its output, if it fails.
   */
  run(line: string, input?: string | Readable): Promise<string>;
  succeeds(line: string): Promise<boolean>;
  /** Starts a line that keeps running. It ends with the machine at the latest. */
  start(line: string): ChildProcessWithoutNullStreams;
}

/** Makes one word of the shell from any text. */
export const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** @param target returns the arguments of `nsenter`, which change with a reboot. */
export function createCommands(target: () => readonly string[], env: Readonly<Record<string, string>> = {}): Commands {
  const start = (line: string) =>
    spawn('nsenter', [...target(), 'sh', '-c', line], { env: { PATH, HOME: '/root', LANG: 'C.UTF-8', ...env } });

  function run(line: string, input: string | Readable = ''): Promise<string> {
    const child = start(line);
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    // A command may end without reading its input. Its exit code tells whether that is wrong.
    child.stdin.on('error', () => {});
    (typeof input === 'string' ? Readable.from(input) : input).pipe(child.stdin);
    return new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code, signal) =>
        code === 0
          ? resolve(stdout)
          : reject(new Error(`${line} has ended with ${code ?? signal}:\n${stdout}${stderr}`)),
      );
    });
  }

  const succeeds = (line: string) =>
    run(line).then(
      () => true,
      () => false,
    );
  return { run, succeeds, start };
}
