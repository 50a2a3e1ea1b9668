// With --journal: finds failures, reads the last log lines about each, and sends them until a broker has them.
//
//   sample ─▶ a unit is broken, or the OOM  kills rise ─▶ journalctl ─┬▶ broker ─▶ control group (core/alerts/causes/excerpts.ts)
//   a watcher has a thing that fails ─────────────────▶ its own log ──┘
//
// Invariants
//   1. Sampling never waits for this, and sending never waits for `journalctl`.
//   2. The brokers learn of every new failure and of its end, even without lines. So they drop the lines of the one before.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { journalArguments, type JournalExcerpt, parseJournal } from '../../../core/host/log-lines/journal.ts';
import { KERNEL, type Line } from '../../../core/host/log-lines/lines.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { shellWord } from '../../../core/host/services/shell.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Random } from '../../../streams/random.ts';
import { repeat } from '../../../streams/time/repeat.ts';
import { withDeadline } from '../../../streams/run-work.ts';
import type { MonitorClient } from '../../base/api/monitor-client.ts';
import { type AnyBrokerPorts, createAnyBroker } from '../link/any-broker.ts';
import type { Sample } from '../collector.ts';
import { createProblemLog, LASTING_MS } from '../../../streams/problem-log.ts';
import type { FailingThing } from './watcher.ts';

export interface LastWordsPorts extends AnyBrokerPorts<Pick<MonitorClient, 'sendLogLines'>> {
  readonly hostId: HostId;
  /** Resolves to the output. The message of an error says what to do, and has no lines. */
  readonly journalctl: (args: readonly string[], signal: AbortSignal) => Promise<string>;
  /** The things that fail now, and have a log of their own. */
  readonly failingThings?: (() => readonly FailingThing[]) | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly warn: (message: string) => void;
}

export interface LastWords {
  observe(sample: Sample): void;
  stop(): void;
}

/** Only `afterMs` is a time of the wall clock. */
interface Failure {
  readonly afterMs: Millis;
  /** Without it, the lines are in the journal. */
  readonly thing: FailingThing | undefined;
  /** Null until they are read. */
  lines: Line[] | null;
  readonly beganAt: Millis;
  readAt: Millis;
  repeatAt: Millis;
  hasWarning?: true;
  /** What is wrong with a unit. When that changes, the lines are read again. */
  trouble?: string;
}

const { perHostMax, readMs, readRetryMs, repeatMs, retry, callGapMs, kernelEveryMs, lateMs, lateEveryMs } =
  limits.logLines;
const NEVER = Number.POSITIVE_INFINITY;
const TICK_MS: Millis = 1_000;
/** The kernel counts a kill before it logs it, and journald needs a moment, too. */
const KERNEL_LAG_MS: Millis = 1_000;
/** The kernel's lines about a kill begin up to this long before it is counted. */
const KILL_MS: Millis = 30_000;
/** The window of the rule `oom-kill`. Kills that are further apart have different alerts. */
const KILLS_APART_MS: Millis = 5 * 60_000;
const HANGS = `journalctl does not answer within ${readMs / 1000} s. Check the disk of the journal, and "journalctl --verify"`;

function noLinesText(unit: string): string {
  const about =
    unit === KERNEL
      ? 'the OOM kill. The journal of a container lacks the lines of the kernel; try "journalctl --dmesg"'
      : `${unit}. Try "journalctl --boot --unit=${shellWord(unit)}"`;
  return `an alert gets no log lines: the journal has none about ${about} as the agent's user`;
}

/** The units whose alerts get lines, each with `failed` or its problem. A blocked unit has not run, and a retried one has not ended. */
function troublesOf({ series, values }: Sample): Map<string, string> {
  const troubles = new Map<string, string>();
  const retried: string[] = [];
  for (const [at, { metric, labels }] of series.entries()) {
    if (values[at] !== 1 || (metric !== 'systemd.unit.state' && metric !== 'systemd.unit.problem')) continue;
    const { 'systemd.unit.name': unit = '', 'systemd.unit.problem': trouble = 'failed' } = labels;
    if (trouble === 'retried') retried.push(unit);
    else if (trouble !== 'blocked' && !troubles.has(unit)) troubles.set(unit, trouble);
  }
  for (const unit of retried) troubles.delete(unit);
  return troubles;
}

function factsOf({ series, values }: Sample) {
  const valueOf = (name: string) => values[series.findIndex(({ metric }) => metric === name)] ?? Number.NaN;
  return { knowsUnits: valueOf('systemd.unit.failed') >= 0, kills: valueOf('system.memory.oom_kills') };
}

/** Keeps the newest excerpt of each unit until a broker has it. */
function createOutbox(ports: LastWordsPorts, signal: AbortSignal) {
  const { clock, hostId } = ports;
  const report = createProblemLog('sending log lines', ports, LASTING_MS);
  const anyBroker = createAnyBroker(ports, { isRare: true });
  const unsent = new Map<string, vedette.v1.IExcerpt>();
  let [sendAt, failures] = [0, 0];

  async function send(): Promise<void> {
    const excerpts = [...unsent.values()].slice(0, perHostMax);
    try {
      const { refused } = await anyBroker((client) => client.sendLogLines({ hostId, excerpts }, { signal }));
      for (const [unit, excerpt] of unsent) if (excerpts.includes(excerpt)) unsent.delete(unit);
      [sendAt, failures] = [clock.monotonic() + callGapMs, 0];
      report('');
      if (refused > 0) ports.warn('some alerts have no log lines, because too many units have failed');
    } catch (error) {
      sendAt = clock.monotonic() + backoffDelay(++failures, retry, ports.random);
      if (!signal.aborted) report(describeError(error));
    }
  }

  return {
    add: (unit: string, excerpt: vedette.v1.IExcerpt) => void unsent.set(unit, { unit, ...excerpt }),
    flush(): void {
      if (unsent.size === 0 || clock.monotonic() < sendAt) return;
      sendAt = NEVER;
      void send();
    },
  };
}

/** Reads the journal about one unit at a time, and pauses after an error. */
function createJournal(ports: LastWordsPorts, stopping: AbortSignal) {
  const { clock } = ports;
  let readAt = 0;
  let problem = '';
  return {
    isReady: () => clock.monotonic() >= readAt,
    /** Resolves to null if the journal cannot be read. */
    async read(unit: string, afterMs: Millis, isLooping = false): Promise<JournalExcerpt | null> {
      readAt = NEVER;
      const deadline = { timeoutMs: readMs, timedOut: () => unavailable(HANGS), signal: stopping };
      try {
        const output = await withDeadline(clock, deadline, (signal) =>
          ports.journalctl(journalArguments(unit), signal),
        );
        readAt = 0;
        problem = '';
        return parseJournal(unit, output, afterMs, isLooping);
      } catch (error) {
        if (problem === '' && !stopping.aborted) ports.warn(`alerts get no log lines: ${describeError(error)}`);
        readAt = clock.monotonic() + readRetryMs;
        problem = describeError(error);
        return null;
      }
    },
  };
}

function takeExcerpt(unit: string, failure: Failure, { lines, mayBeEarly }: JournalExcerpt, ports: LastWordsPorts) {
  const now = ports.clock.monotonic();
  const readsAgain = mayBeEarly && now - failure.beganAt < lateMs;
  if (readsAgain) failure.readAt = now + lateEveryMs;
  const lastMs = failure.lines?.at(-1)?.atMs;
  // A unit may have been started again since the last look. The lines of that run say nothing about this failure.
  const addsToRun = lastMs === undefined || (!mayBeEarly && lines.some(({ atMs }) => atMs === lastMs));
  if (lines.length > 0 && (unit === KERNEL || addsToRun)) {
    failure.lines = lines;
    failure.repeatAt = 0;
  }
  if (failure.lines !== null || readsAgain || failure.hasWarning) return;
  failure.hasWarning = true;
  ports.warn(noLinesText(unit));
}

/** An empty log is no news: a program need not print anything. */
async function readOwnLog(thing: FailingThing, failure: Failure, ports: LastWordsPorts, signal: AbortSignal) {
  const deadline = { timeoutMs: readMs, timedOut: () => unavailable(`no answer within ${readMs / 1000} s`), signal };
  try {
    const lines = await withDeadline(ports.clock, deadline, thing.readLines);
    if (lines.length > 0) Object.assign(failure, { lines, repeatAt: 0 });
  } catch (error) {
    if (!failure.hasWarning && !signal.aborted)
      ports.warn(`the alert about ${thing.name} gets no log lines: ${describeError(error)}`);
    failure.hasWarning = true;
    failure.readAt = ports.clock.monotonic() + readRetryMs;
  }
}

export function startLastWords(ports: LastWordsPorts): LastWords {
  const { clock } = ports;
  const stopping = new AbortController();
  const outbox = createOutbox(ports, stopping.signal);
  const journal = createJournal(ports, stopping.signal);
  const failures = new Map<string, Failure>();
  /** The time of the newest line of each unit's last failure. */
  const lastLineMs = new BoundedMap<string, Millis>(limits.agent.notableMax);
  let before = { knowsUnits: false, kills: Number.NaN, timestamp: 0 };
  let killedAt = 0;

  async function readAbout(unit: string, failure: Failure): Promise<void> {
    failure.readAt = NEVER;
    if (failure.thing !== undefined) return readOwnLog(failure.thing, failure, ports, stopping.signal).then(tick);
    const excerpt = await journal.read(unit, failure.afterMs, failure.trouble === 'restarting');
    if (excerpt === null) failure.readAt = 0;
    else if (failures.get(unit) === failure) takeExcerpt(unit, failure, excerpt, ports);
    tick();
  }

  function tick(): void {
    const now = clock.monotonic();
    for (const [unit, failure] of stopping.signal.aborted ? [] : failures) {
      if (now >= failure.readAt && (failure.thing !== undefined || journal.isReady())) void readAbout(unit, failure);
      if (now < failure.repeatAt) continue;
      // The alert may begin much later, or begin again. Brokers store a repeat only then.
      failure.repeatAt = failure.lines === null || unit === KERNEL ? NEVER : now + repeatMs;
      outbox.add(unit, { lines: failure.lines ?? [] });
    }
    if (!stopping.signal.aborted) outbox.flush();
  }

  /** @param isNew false if the brokers may have the lines from an earlier run of the agent. */
  function begin(unit: string, afterMs: Millis, lagMs: Millis, isNew: boolean, thing?: FailingThing): Failure {
    const at = clock.monotonic() + lagMs;
    const repeatAt = isNew ? at + callGapMs : NEVER;
    const failure = { afterMs, thing, lines: null, beganAt: at, readAt: at, repeatAt };
    failures.set(unit, failure);
    return failure;
  }

  /** One place is kept for the kernel. */
  const hasRoom = () => failures.size - Number(failures.has(KERNEL)) < perHostMax - 1;

  function followThings(things: readonly FailingThing[]): void {
    for (const [name, failure] of failures) {
      const isSame = (thing: FailingThing) => thing.name === name && thing.failure === failure.thing?.failure;
      if (failure.thing !== undefined && !things.some(isSame)) end(name, failure);
    }
    for (const thing of things) if (!failures.has(thing.name) && hasRoom()) begin(thing.name, 0, 0, thing.isNew, thing);
  }

  function end(unit: string, { afterMs, lines }: Failure): void {
    failures.delete(unit);
    lastLineMs.set(unit, lines?.at(-1)?.atMs ?? afterMs);
    outbox.add(unit, { isOver: true });
  }

  // A journal that cannot be read gets its warning now, and not at the first failure.
  void journal.read('systemd-journald.service', 0);
  const timer = repeat(clock, TICK_MS, tick);
  return {
    observe(sample) {
      const [{ knowsUnits, kills }, now] = [factsOf(sample), clock.monotonic()];
      const troubles = troublesOf(sample);
      const isOver = (unit: string, { thing, trouble }: Failure) => !thing && troubles.get(unit) !== trouble;
      for (const [unit, failure] of failures)
        if (unit === KERNEL ? now - killedAt > KILLS_APART_MS : knowsUnits && isOver(unit, failure)) end(unit, failure);
      if (kills > before.kills) {
        const failure = failures.get(KERNEL);
        if (failure === undefined) begin(KERNEL, before.timestamp - KILL_MS, KERNEL_LAG_MS, true);
        else failure.readAt = Math.min(failure.readAt, now + kernelEveryMs);
        killedAt = now;
      }
      for (const [unit, trouble] of troubles) {
        if (failures.has(unit) || !hasRoom()) continue;
        // The clock may have been set back.
        const afterMs = lastLineMs.get(unit) ?? 0;
        begin(unit, afterMs < sample.timestamp ? afterMs : 0, 0, before.knowsUnits).trouble = trouble;
      }
      followThings(ports.failingThings?.() ?? []);
      before = { knowsUnits, kills: kills >= 0 ? kills : before.kills, timestamp: sample.timestamp };
      tick();
    },
    stop() {
      timer.cancel();
      stopping.abort();
    },
  };
}
