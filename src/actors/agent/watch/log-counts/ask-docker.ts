// Asks Docker for the names of its containers, and for the output of those whose log is neither in the journal nor in a file that can be read.
import { lastingName } from '../../../../core/host/containers/container.ts';
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import type { Batch } from '../../../../core/host/log-counts.ts';
import { createLogParser } from '../../../../core/host/log-search/container-log.ts';
import type { FoundLine } from '../../../../core/host/log-search/lines.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { type Engine, NO_LOG } from '../containers/engine.ts';

export interface DockerPorts {
  readonly clock: Clock;
  readonly findDocker: () => Promise<Engine | null>;
  /** Returns the signal for one question. */
  readonly timeout: () => AbortSignal;
}

interface Known {
  readonly name: string;
  readUntilMs: Millis;
  /** The lines of the last answer. */
  count: number;
  /** Infinite if its lines come another way, or not at all. */
  dueAt: Millis;
}

const { roundMs, roundLinesMax, searchEveryMs } = logCounts;
const TAIL_LEAST = 50;

export function askDocker({ clock, findDocker, timeout }: DockerPorts) {
  let engine: Engine | null = null;
  let running = new Map<string, Known>();
  let listedMs = clock.now();
  let problems: string[] = [];

  async function listRunning(): Promise<Map<string, Known>> {
    const next = new Map<string, Known>();
    engine ??= await findDocker();
    if (engine === null || (await engine.status(timeout())) !== 'running') return next;
    for (const { id, state } of await engine.list(timeout())) {
      if (state !== 'running' && state !== 'restarting') continue;
      const known = running.get(id);
      const { name: written = '', logsToJournal } = (known ? null : await engine.inspect(id, timeout())) ?? {};
      const name = lastingName(written);
      // By then, the journal has shown whether it has the same lines, as with some plugins.
      const dueAt = logsToJournal ? Number.POSITIVE_INFINITY : clock.monotonic() + roundMs;
      next.set(id, known ?? { name, readUntilMs: listedMs, count: 0, dueAt });
    }
    return next;
  }

  /** Docker decodes the whole tail, whatever the time. So the tail is short, unless that misses lines. */
  async function linesOf(id: string, fromMs: Millis, tail: number): Promise<FoundLine[]> {
    const parser = createLogParser('');
    const lines: FoundLine[] = [];
    const pieces = await engine?.openLog(id, { fromMs, toMs: 0, tail }, timeout());
    for await (const piece of pieces ?? []) lines.push(...parser.add(piece));
    return lines.length < tail || tail === roundLinesMax ? lines : linesOf(id, fromMs, roundLinesMax);
  }

  async function readOne(id: string, known: Known): Promise<Omit<Batch, 'source'>> {
    const fromMs = known.readUntilMs;
    const nowMs = clock.now();
    const lines = await linesOf(id, fromMs, Math.min(roundLinesMax, TAIL_LEAST + 2 * known.count));
    const firstMs = lines[0]?.atMs ?? fromMs;
    const isSample = lines.length >= roundLinesMax && firstMs > fromMs;
    // Newer lines wait, because they may still be on their way through the journal.
    const toMs = isSample ? clock.now() : Math.max(nowMs - roundMs / 2, Math.min(fromMs, nowMs));
    const texts = lines.filter(({ atMs }) => atMs > fromMs && atMs <= toMs).map(({ text }) => text);
    known.readUntilMs = toMs;
    known.count = lines.length;
    known.dueAt = Math.max(known.dueAt, clock.monotonic() + (lines.length > 0 ? roundMs : searchEveryMs));
    return { texts, weight: isSample ? (toMs - fromMs) / Math.max(1, toMs - firstMs) : 1 };
  }

  return {
    problems: (): readonly string[] => problems,
    nameOf: (id: string): string | undefined => running.get(id)?.name,
    /** Resolves to true if a container is new. The agent itself tells if Docker does not answer. */
    async list(): Promise<boolean> {
      const before = running;
      running = await listRunning().catch(() => before);
      listedMs = clock.now();
      problems = [];
      return [...running.keys()].some((id) => !before.has(id));
    },
    leaveOut(names: ReadonlySet<string>): void {
      for (const known of running.values()) if (names.has(known.name)) known.dueAt = Number.POSITIVE_INFINITY;
    },
    async read(take: (name: string, lines: Omit<Batch, 'source'>) => void): Promise<void> {
      for (const [id, known] of running) {
        try {
          const lines = clock.monotonic() >= known.dueAt ? await readOne(id, known) : null;
          if (lines !== null && Number.isFinite(known.dueAt)) take(known.name, lines);
        } catch (error) {
          if (describeError(error) === NO_LOG) known.dueAt = Number.POSITIVE_INFINITY;
          else problems.push(`container ${known.name}: ${describeError(error)}`);
          // A Docker that hangs would take as long for each container.
          if (clock.now() - listedMs > searchEveryMs) return;
        }
      }
    },
  };
}
