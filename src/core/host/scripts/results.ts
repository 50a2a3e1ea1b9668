// Judges the runs of a script, and writes its series.
//
// Invariants
//   1. The level rises as a check goes down (../../base/tries.ts). An unknown result counts as a warning, but never lowers the level.
//      As in Nagios, a run that gives none of the four exit codes is critical.
//   2. A warning that has become critical stays, so that nobody hears of a recovery while things get worse.
//   3. The reason changes only with the level. So an output with a time or a count in it makes no new series.
//   4. The level falls after two better runs in a row, and only once the rules have had the time to see the last failure.
import { Tries } from '../../base/tries.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { plainText } from '../log-lines/lines.ts';
import { objectOf, textOf } from '../../base/text/loose-json.ts';
import type { Page } from '../services/page.ts';
import { type Figure, parsePluginOutput, type PluginOutput } from './plugin-output.ts';

export const OK = 0;
const WARNING = 1;
const CRITICAL = 2;
const UNKNOWN = 3;

/** How a program has ended. */
export interface Exit {
  /** The exit code, or the name of a signal. */
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
  /** True if the end of `stdout` is missing. */
  readonly isCut: boolean;
}

export interface Result extends Omit<PluginOutput, 'lines'> {
  readonly status: number;
  /** OK, WARNING or CRITICAL. */
  readonly level: number;
  readonly text: string;
}

export interface Verdict {
  /** OK, WARNING or CRITICAL. */
  readonly level: number;
  readonly warns: boolean;
  readonly reason: string;
  readonly sinceMs: Millis;
  /** The level that it reaches again and again, or OK. */
  readonly unsteady: number;
}

const shortened = (text: string): string => plainText(text, limits.scripts.reasonMax);

/** The agent will not run a program. That says nothing about what the program checks. */
export class UnsafeProgram extends Error {}

const TROUBLE =
  /crit|warn|unknown|error|exception|fail|fatal|denied|cannot|can't|\bnot\b|\bdown\b|degraded|unrecognized|invalid|no such|refused|timed out/i;
const TRACEBACK = /^Traceback \(/;

/** Joins the lines that tell the cause. It may be in the first line, in one of a long list, or at the end of a stack trace. */
function causeIn(lines: readonly string[], stderr: string): string {
  const plain = (all: readonly string[]) => all.flatMap((line) => shortened(line.trim()) || []);
  const withoutFrames = (all: readonly string[]) => all.filter((line) => !/^\s/.test(line));
  const said = plain(lines.some((line) => TRACEBACK.test(line)) ? withoutFrames(lines) : lines);
  const errors = plain(withoutFrames(stderr.trimStart().split('\n')));
  const all = [...new Set([...said, ...errors.filter((line) => said.length === 0 || TROUBLE.test(line))])];
  const { reasonMax } = limits.scripts;
  const telling = all.filter((line, at) => at === 0 || TROUBLE.test(line));
  const text = (all.join(' / ').length > reasonMax && telling.length > 1 ? telling : all).join(' / ');
  // The words before an unknown result need room, too.
  return text.length > reasonMax ? `${text.slice(0, reasonMax / 2)}…${text.slice(-reasonMax / 3)}` : text;
}

export const unknownResult = (why: string, isMild = false): Result => ({
  status: UNKNOWN,
  level: isMild ? WARNING : CRITICAL,
  text: shortened(`its result is unknown: ${why}`),
  figures: [],
  unread: [],
});

export function resultOf({ code, stdout, stderr, isCut }: Exit): Result {
  // The last figure may have lost digits.
  const whole = isCut ? stdout.slice(0, Math.max(stdout.lastIndexOf(' '), stdout.lastIndexOf('\n'))) : stdout;
  const { lines, ...output } = parsePluginOutput(whole);
  const words = shortened(causeIn(lines, stderr));
  if (code === OK || code === WARNING || code === CRITICAL)
    return { ...output, status: code, level: code, text: words || `exit code ${code}, without output` };
  const end = typeof code === 'string' ? `killed by ${code}` : `exit code ${code}`;
  const why = code === UNKNOWN ? words || end : [end, words].filter((part) => part !== '').join(', ');
  return { ...unknownResult(why, code === UNKNOWN), ...output };
}

export class Judge {
  verdict: Verdict;
  readonly #tries: ReadonlyMap<number, Tries>;
  /** The level that counted in the run before. */
  #before: number;
  /** The monotonic time of the last run that showed the verdict's level. */
  #seenAt: Millis;

  constructor(retries: number, saved: Verdict, at: Millis) {
    this.verdict = saved;
    this.#tries = new Map([WARNING, CRITICAL].map((level) => [level, new Tries(retries, saved.unsteady >= level)]));
    this.#before = saved.level;
    this.#seenAt = at;
  }

  /** Returns true if further runs may change the verdict. @param at the monotonic time. */
  take({ status, level: own, text }: Result, now: Millis, at: Millis): boolean {
    const old = this.verdict;
    const shown = status === UNKNOWN ? Math.max(old.level, own) : own;
    let counted = Math.min(shown, old.level);
    let reason = text;
    let unsteady = OK;
    for (const [level, tries] of this.#tries) {
      const run = tries.judge({ up: shown < level, reason: text });
      if (tries.isUnsteady()) unsteady = level;
      if (run === null || run.up) continue;
      counted = Math.max(counted, level);
      reason = run.reason;
    }
    if (counted >= old.level) this.#seenAt = at;
    const level = Math.max(counted, at - this.#seenAt < limits.scripts.shownMs ? old.level : this.#before);
    this.#before = counted;
    const warns = level === WARNING || (level === CRITICAL && old.warns);
    if (level !== old.level)
      this.verdict = { level, warns, reason: level === OK ? '' : reason, sinceMs: now, unsteady };
    else if (unsteady !== old.unsteady) this.verdict = { ...old, unsteady };
    return shown > level || counted < level;
  }
}

/** Reads a verdict that the agent has saved. Anything else is a good one. */
export function savedVerdict(saved: unknown): Verdict {
  const { level, warns, reason, sinceMs, unsteady } = objectOf(saved);
  if (level !== WARNING && level !== CRITICAL) return { level: OK, warns: false, reason: '', sinceMs: 0, unsteady: OK };
  return {
    level,
    warns: warns === true,
    reason: shortened(textOf(reason)),
    sinceMs: Number(textOf(sinceMs)),
    unsteady: Math.min(level, Number(textOf(unsteady)) || OK),
  };
}

export function addVerdict(page: Page, script: string, { level, warns, reason, sinceMs }: Verdict): void {
  page.add('script_problem', Number(warns), { script, level: 'warning' });
  page.add('script_problem', Number(level === CRITICAL), { script, level: 'critical' });
  if (level !== OK) page.add('script_problem_reason', sinceMs / 1000, { script, reason });
}

export function addFigure(page: Page, script: string, figure: Figure): void {
  const labels = { script, label: figure.label };
  page.add('script_value', figure.value, labels);
  if (Number.isFinite(figure.value)) page.add('script_value_info', 1, { ...labels, unit: figure.unit });
  page.add('script_value_min', figure.min, labels);
  page.add('script_value_max', figure.max, labels);
  for (const level of ['warning', 'critical'] as const)
    for (const [bound, value] of Object.entries(figure[level]))
      page.add('script_threshold', value, { ...labels, level, bound });
}
