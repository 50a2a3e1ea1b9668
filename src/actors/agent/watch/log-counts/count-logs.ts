// The work of `vedette count-logs`. It has a process of its own, because it needs rights that the agent must not have, and a file may hang.
//
//   files, journal, Docker ──▶ offer-lines.ts ──▶ counters ──▶ report ──▶ agent (watch-counts.ts)
import type { Millis } from '../../../../core/base/ids.ts';
import { logCounts } from '../../../../core/base/limits/log-counts.ts';
import type { LogSource } from '../../../../core/host/log-counts.ts';
import { repeat } from '../../../../streams/time/repeat.ts';
import { askDocker, type DockerPorts } from './ask-docker.ts';
import { createFileFinder } from './find-files.ts';
import { type FileBatch, followFiles } from './follow-files.ts';
import { followJournal, type FollowJournal } from './follow-journal.ts';
import { offerLines, type OfferPorts } from './offer-lines.ts';

export interface Report {
  readonly run: string;
  /** Grows with each report. */
  readonly round: number;
  readonly readMs: Millis;
  readonly requests: unknown;
  readonly failures: unknown;
  /** The time of each unit's last reload. */
  readonly reloads?: Readonly<Record<string, Millis>>;
  /** The time at which each unit's last failure was read. */
  readonly crashes?: Readonly<Record<string, Millis>>;
  readonly files: number;
  readonly linesRead: number;
  readonly linesSkipped: number;
  /** A log of which only a sample was counted lately, or ''. */
  readonly sampled: string;
  /** The first reasons why logs cannot be read. */
  readonly problems: readonly string[];
  /** The first access logs that grow, but give no requests. */
  readonly unknownLogs: readonly string[];
}

export interface CountPorts extends OfferPorts, DockerPorts {
  /** The directory with /proc and /var. */
  readonly root: string;
  readonly run: string;
  readonly hasContainers: boolean;
  /** Passes on bytes. Null on a host without a journal. */
  readonly follow: FollowJournal | null;
  readonly publish: (report: Report) => void;
}

const { roundMs, searchEveryMs } = logCounts;
const PROBLEMS_MAX = 3;
const UNKNOWN_LOGS_MAX = 20;
const SAMPLE_SAID_MS = 60_000;
/** An access log is listed after so many rounds without a request. One that has had requests may have other lines, and needs more. */
const UNREAD_ROUNDS = 3;
const UNREAD_ROUNDS_LATER = 30;
/** A date, or the number of a rotation. Without them, a site keeps its name. */
const OF_ROTATION = /[._-]?20\d\d[._-]?[01]\d[._-]?[0-3]\d(?:[T._-]?\d+)*|(?<=log)\.\d+(?=$| )| \(deleted\)$/g;

export function countLogs(ports: CountPorts): { stop(): void } {
  const { clock, run, hasContainers, requests, failures } = ports;
  const find = createFileFinder(ports.root, ports.ownUid);
  const files = followFiles(clock);
  const journal = ports.follow && followJournal(clock, ports.follow);
  const docker = askDocker(ports);
  const lines = offerLines(ports);
  let searched = { at: Number.NEGATIVE_INFINITY, problems: [] as readonly string[] };
  let asking: Promise<void> | null = null;
  /** The files of syslog wait one round, because the journal may still bring the same lines. */
  let copies: FileBatch[] = [];
  /** The containers that the journal has named since the last search. Docker may not have listed them yet. */
  const inJournal = new Set<string>();
  /** The rounds in which an access log has grown without a request. */
  const unreadRounds = new Map<LogSource, number>();
  let round = 0;

  function search(hasNewContainer: boolean): void {
    const at = clock.monotonic();
    const found = find(at, hasNewContainer);
    const named = found.files.flatMap((file) => {
      const { containerId: id, format, path } = file;
      const container = docker.nameOf(id) ?? found.podmanNames.get(id) ?? '';
      if (id !== '' && (container === '' || !hasContainers)) return [];
      const name = format === 'docker' || format === 'podman' ? '' : path.replaceAll(OF_ROTATION, '');
      return { source: lines.sourceOf(file.unit, container, name), ...file };
    });
    files.update(named);
    for (const source of unreadRounds.keys())
      if (!named.some((file) => file.source === source)) unreadRounds.delete(source);
    const inFiles = named.filter(({ format }) => format === 'docker').map(({ source }) => source.container);
    docker.leaveOut(new Set([...inFiles, ...inJournal]));
    inJournal.clear();
    searched = { at, problems: found.problems };
  }

  async function ask(): Promise<void> {
    if (clock.monotonic() - searched.at > searchEveryMs - roundMs / 2) search(await docker.list());
    await docker.read((name, read) => lines.ofFile({ source: lines.sourceOf('', name, ''), format: 'plain', ...read }));
  }

  function noteAccessLog({ source, isAccessLog }: FileBatch, requests: number): void {
    if (isAccessLog && requests === 0) unreadRounds.set(source, (unreadRounds.get(source) ?? 0) + 1);
    else if (isAccessLog) unreadRounds.set(source, -UNREAD_ROUNDS_LATER);
  }

  function readRound(): void {
    const readMs = lines.beginRound();
    const { entries = [], weight = 1 } = journal?.read() ?? {};
    for (const name of lines.ofJournal(entries, weight, hasContainers)) inJournal.add(name);
    docker.leaveOut(inJournal);
    for (const batch of copies) lines.ofFile(batch);
    copies = [];
    for (const batch of files.read())
      if (batch.format === 'syslog') copies.push(batch);
      else noteAccessLog(batch, lines.ofFile(batch));
    const problems = [searched.problems, files.problems(), journal?.problems() ?? [], docker.problems()].flat();
    const { read, skipped, sampled, sampledAt } = lines.tally;
    ports.publish({
      run,
      round: round++,
      readMs,
      requests: requests.counts(readMs),
      failures: failures.counts(readMs),
      reloads: lines.reloads,
      crashes: Object.fromEntries(lines.crashes),
      files: files.count(),
      linesRead: read,
      linesSkipped: skipped,
      sampled: clock.monotonic() - sampledAt < SAMPLE_SAID_MS ? sampled : '',
      problems: [...new Set(problems)].slice(0, PROBLEMS_MAX),
      unknownLogs: [...unreadRounds]
        .flatMap(([{ file }, rounds]) => (rounds >= UNREAD_ROUNDS ? file : []))
        .slice(0, UNKNOWN_LOGS_MAX),
    });
    asking ??= ask().finally(() => (asking = null));
  }

  readRound();
  const timer = repeat(clock, roundMs, readRound);
  return {
    stop(): void {
      timer.cancel();
      journal?.stop();
    },
  };
}
