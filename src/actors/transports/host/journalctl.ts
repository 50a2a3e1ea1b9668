// Runs `journalctl` for the parts of agent/watch.
import { execFile, spawn } from 'node:child_process';
import { setPriority } from 'node:os';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { plainText } from '../../../core/host/log-lines/lines.ts';
import { whenAborted } from '../../../streams/run-work.ts';

type Journalctl = (args: readonly string[], signal: AbortSignal) => Promise<string>;

const ALL_NAMESPACES = '--namespace=*';

function problemOf(code: unknown, said: string): string | null {
  if (code === 'ENOENT') return 'there is no journalctl on PATH. Install systemd, or leave out --journal and --logs';
  if (/insufficient permissions|permission denied/i.test(said))
    return 'this user may not read the journal. Add it to the group systemd-journal and restart the agent, or run "vedette install agent --journal"';
  if (/no journal files were found/i.test(said))
    return 'this host has no journal. Start systemd-journald; in a container, mount /var/log/journal, /run/log/journal and /etc/machine-id';
  // The newest lines come first, so a cut output is of use.
  if (code === 0 || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') return null;
  return `journalctl has failed (${plainText(said) || code}). Try "journalctl --system --lines=1" as the agent's user`;
}

const environment = () => ({ ...process.env, LC_ALL: 'C', SYSTEMD_COLORS: '0' });

function createRunner(): Journalctl {
  const env = environment();
  // A process that waits for a broken disk cannot be killed. More would pile up.
  let isRunning = false;
  return (args, signal) =>
    new Promise((resolve, reject) => {
      if (isRunning) return reject(unavailable('an earlier journalctl still hangs. Check the disk of the journal'));
      const options = { env, maxBuffer: limits.logLines.outputBytesMax, killSignal: 'SIGKILL' } as const;
      const child = execFile('journalctl', args, options, (error, output, said) => {
        isRunning = false;
        release();
        const problem = problemOf(error === null ? 0 : (error.code ?? error.signal), said);
        if (problem === null) resolve(output);
        else reject(unavailable(problem));
      });
      isRunning = true;
      const release = whenAborted(signal, () => {
        child.kill('SIGKILL');
        // A child of it may hold the pipes.
        for (const pipe of [child.stdout, child.stderr]) pipe?.destroy();
      });
    });
}

/**
 * The id that the journal has for this boot; undefined if it is empty. In a container, the sandbox of our unit shows the id of the outer
 * machine, and `--boot` finds nothing. The newest entry is only the second choice, because the clock may have been set back.
 * With `--system`, a user who may not read the journal gets an error instead of no lines.
 */
async function findBoot(run: Journalctl, signal: AbortSignal): Promise<string | undefined> {
  const newest = async (...flags: string[]) => {
    const output = await run(['--system', ...flags, '--lines=1', '--output=json', '--output-fields=_BOOT_ID'], signal);
    return /"_BOOT_ID" *: *"([\da-f]{32})"/.exec(output)?.[1];
  };
  return (await newest('--boot')) ?? newest();
}

/** A unit with `LogNamespace=` has a journal of its own. systemd has them since version 245. */
async function namespaceFlags(run: Journalctl, signal: AbortSignal): Promise<string[]> {
  try {
    await run([ALL_NAMESPACES, '--version'], signal);
    return [ALL_NAMESPACES];
  } catch (error) {
    if (describeError(error).includes('unrecognized option')) return [];
    throw error;
  }
}

/** Returns a function that gives the flags for the entries of this boot, from all journals of the host. */
function createScope(run: Journalctl): (signal: AbortSignal) => Promise<string[]> {
  let boot: string | undefined;
  let namespaces: string[] | undefined;
  return async (signal) => {
    boot ??= await findBoot(run, signal);
    namespaces ??= await namespaceFlags(run, signal);
    return [boot === undefined ? '--boot' : `--boot=${boot}`, ...namespaces];
  };
}

export function createJournalctl(): Journalctl {
  const run = createRunner();
  const scope = createScope(run);
  return async (args, signal) => run([...(await scope(signal)), ...args], signal);
}

export function createQuickJournalctl(): (args: readonly string[]) => Promise<string> {
  const run = createJournalctl();
  return (args) => run(args, AbortSignal.timeout(limits.systemd.quickLookMs));
}

/** Returns a function that passes on new output, one character for each byte, until the signal is aborted. It rejects if `journalctl` ends by itself. */
export function createJournalFollower() {
  const env = environment();
  const scope = createScope(createRunner());
  return async (args: readonly string[], take: (line: string) => void, signal: AbortSignal): Promise<void> => {
    const flags = [...(await scope(signal)), '--follow', '--lines=0', ...args];
    const child = spawn('journalctl', flags, { env, signal, killSignal: 'SIGKILL', stdio: ['ignore', 'pipe', 'pipe'] });
    let said = '';
    // Without a free file, the child has no pipes.
    if (child.pid !== undefined) {
      child.stderr.on(
        'data',
        (piece: Buffer) => (said = (said + piece.toString()).slice(-limits.logLines.lineLengthMax)),
      );
      child.stdout.setEncoding('latin1').on('data', take);
    }
    const code = await new Promise((resolve) => {
      child.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
      child.once('close', (status, killedBy) => resolve(status ?? killedBy));
    });
    child.stdout?.destroy();
    if (!signal.aborted) throw unavailable(problemOf(code, said) ?? 'journalctl has ended');
  };
}

/** A search must not take the processor from the agent. */
const SEARCH_NICENESS = 10;
/** Processes that wait for a broken disk cannot be killed. More would pile up. */
const STREAMS_MAX = 2 * (limits.logSearch.atOnce + 1);

function lowerPriority(pid: number): void {
  try {
    setPriority(pid, SEARCH_NICENESS);
  } catch {
    // It has ended, or is nicer already.
  }
}

/** Returns a function that gives the output of `journalctl` in pieces, for all boots and from all journals of the host. */
export function createJournalStream() {
  const env = environment();
  let namespaces = [ALL_NAMESPACES];
  let running = 0;
  return async function* stream(args: readonly string[], signal: AbortSignal): AsyncIterable<Uint8Array> {
    signal.throwIfAborted();
    if (running >= STREAMS_MAX) throw unavailable('an earlier journalctl still hangs. Check the disk of the journal');
    const child = spawn('journalctl', ['--no-pager', ...namespaces, ...args], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running++;
    const ended = new Promise((resolve) => {
      child.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
      child.once('close', (status, killedBy) => resolve(status ?? killedBy));
    }).finally(() => running--);
    // Without a free file, the child has no pipes.
    if (child.pid === undefined) throw unavailable(problemOf(await ended, '') ?? 'journalctl has ended');
    lowerPriority(child.pid);
    let said = '';
    child.stderr.on(
      'data',
      (piece: Buffer) => (said = (said + piece.toString()).slice(-limits.logLines.lineLengthMax)),
    );
    const release = whenAborted(signal, (reason) => child.stdout.destroy(reason as Error));
    try {
      yield* child.stdout;
      const code = await ended;
      if (said.includes(`unrecognized option '${ALL_NAMESPACES}'`)) {
        namespaces = [];
        return yield* stream(args, signal);
      }
      // A user outside the group gets only a hint, and the own lines. `--grep` ends with 1 if no line matches.
      const isBlind = said.includes('not seeing messages from');
      const problem = problemOf(code === 1 && said === '' ? 0 : code, isBlind ? 'permission denied' : said);
      if (problem !== null) throw unavailable(problem.replace('agent --journal', 'agent --logs PATTERN'));
    } finally {
      release();
      child.kill('SIGKILL');
      child.stderr.destroy();
    }
  };
}
