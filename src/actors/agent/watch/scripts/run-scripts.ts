// Runs the commands of --scripts, each at its own interval, and makes a page of metrics from their last results.
//
// Invariant: a script has one process at a time. One that does not end when it is killed, as on a dead NFS mount, is not started again.
import { describeError, unavailable } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { objectOf } from '../../../../core/base/text/loose-json.ts';
import {
  addFigure,
  addVerdict,
  type Exit,
  Judge,
  OK,
  type Result,
  resultOf,
  savedVerdict,
  unknownResult,
  UnsafeProgram,
  type Verdict,
} from '../../../../core/host/scripts/results.ts';
import type { Script } from '../../../../core/host/scripts/script-file.ts';
import { Page } from '../../../../core/host/services/page.ts';
import { durationText, sizeText } from '../../../../core/base/text/units.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { withDeadline } from '../../../../streams/run-work.ts';
import { ANY_BOOT, type CounterFile } from '../host/counter-file.ts';
import { createProblemLog } from '../../../../streams/problem-log.ts';

export interface ScriptPorts {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  /** Resolves when the program has ended, which the signal forces. Rejects if it cannot start. */
  readonly run: (command: readonly string[], signal: AbortSignal) => Promise<Exit>;
  /** Keeps the verdicts, so that a restart of the agent ends no alert. */
  readonly file: CounterFile;
}

const { startGapMs, confirmMs, outputBytesMax, labelsMax, pageEveryMs } = limits.scripts;

class RunningScript {
  readonly judge: Judge;
  readonly script: Script;
  readonly #ports: ScriptPorts;
  readonly #report: (problem: string) => void;
  readonly #labels = new Set<string>();
  #result: Result | null = null;
  #durationMs: Millis = 0;
  #hasProcess = false;

  constructor(script: Script, verdict: Verdict, ports: ScriptPorts) {
    this.judge = new Judge(script.retries, verdict, ports.clock.monotonic());
    this.script = script;
    this.#ports = ports;
    this.#report = createProblemLog(`reading the output of the script ${script.name}`, ports);
  }

  /** Resolves to true if the result differs from the verdict, which further runs may then change. */
  async runOnce(signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#ports;
    const beganAt = clock.monotonic();
    const result = await this.#run(signal).catch((error: unknown) =>
      unknownResult(describeError(error), error instanceof UnsafeProgram),
    );
    if (signal.aborted) return false;
    this.#durationMs = clock.monotonic() - beganAt;
    this.#result = result;
    return this.judge.take(result, Math.round(clock.now()), clock.monotonic());
  }

  addStateTo(page: Page): void {
    const script = this.script.name;
    addVerdict(page, script, this.judge.verdict);
    if (this.#result === null) return;
    page.add('script_status', this.#result.status, { script });
    page.add('script_duration_seconds', Math.round(this.#durationMs) / 1000, { script });
  }

  addFiguresTo(page: Page): void {
    for (const figure of this.#result?.figures ?? []) addFigure(page, this.script.name, figure);
  }

  async #run(stopping: AbortSignal): Promise<Result> {
    if (this.#hasProcess) return unknownResult('its last run was killed, but still hangs');
    const { command, timeoutMs } = this.script;
    const timedOut = () => unavailable(`timeout after ${durationText(timeoutMs)}`);
    const exit = await withDeadline(this.#ports.clock, { timeoutMs, timedOut, signal: stopping }, (signal) => {
      this.#hasProcess = true;
      return this.#ports.run(command, signal).finally(() => (this.#hasProcess = false));
    });
    const result = resultOf(exit);
    const labels = this.#labels;
    const figures = result.figures.filter(
      ({ label }) => labels.has(label) || (labels.size < labelsMax && labels.add(label)),
    );
    const problems = [
      exit.isCut && `all after the first ${sizeText(outputBytesMax)} is left out`,
      figures.length < result.figures.length && `its figures have had ${labelsMax} labels, so new ones are left out`,
      result.unread[0] !== undefined &&
        `${JSON.stringify(result.unread[0].slice(0, 100))} is left out: a figure is LABEL=NUMBER, with a label of its own`,
    ];
    this.#report(problems.filter(Boolean).join('; '));
    return { ...result, figures };
  }
}

export function startScripts(scripts: readonly Script[], ports: ScriptPorts) {
  const { clock, file } = ports;
  const saved = new Map(Object.entries(objectOf(JSON.parse(file.load(ANY_BOOT) || '{}'))));
  const all = scripts.map((script) => new RunningScript(script, savedVerdict(saved.get(script.name)), ports));
  const stops = new Map<RunningScript, () => void>();

  function save(): void {
    const problems = all.filter(({ judge }) => judge.verdict.level !== OK);
    file.save(
      ANY_BOOT,
      JSON.stringify(Object.fromEntries(problems.map((one) => [one.script.name, one.judge.verdict]))),
    );
  }

  function runAfter(ms: Millis, one: RunningScript): void {
    const stopping = new AbortController();
    const timer = clock.after(ms, async () => {
      const { judge, script } = one;
      const { verdict } = judge;
      const beganAt = clock.monotonic();
      const isInDoubt = await one.runOnce(stopping.signal);
      if (stopping.signal.aborted) return;
      if (judge.verdict !== verdict) save();
      const gapMs = isInDoubt ? Math.min(confirmMs, script.everyMs) : script.everyMs;
      runAfter(Math.max(startGapMs, beganAt + gapMs - clock.monotonic()), one);
    });
    stops.set(one, () => {
      timer.cancel();
      stopping.abort();
    });
  }

  for (const [at, one] of all.entries()) runAfter((at * startGapMs) % one.script.everyMs, one);
  return {
    url: '--scripts',
    intervalMs: Math.min(pageEveryMs, ...scripts.map(({ everyMs }) => everyMs)),
    async *read() {
      // A page with too many series loses its end, so the figures come last.
      const states = new Page();
      for (const one of all) one.addStateTo(states);
      yield states.text;
      for (const one of all) {
        const page = new Page();
        one.addFiguresTo(page);
        yield await Promise.resolve(page.text);
      }
    },
    stop: () => {
      for (const stop of stops.values()) stop();
    },
  };
}
