// Writes the report of a run: as JSON, as text, and as JUnit XML.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { andList, counted, inWords } from './facts.ts';
import type { Stage } from './stage.ts';

/** `invalid`: no expectation was missed, but a fault affected nothing, so the run did not test what it should. */
export type Verdict = 'passed' | 'failed' | 'invalid';

export interface FaultReport {
  readonly fault: string;
  /** The name of the step, or ''. */
  readonly as: string;
  /** The time from the start of the scenario until it began; null if its condition was never true. */
  readonly atMs: Millis | null;
  /** Null if it never began. */
  readonly lastedMs: Millis | null;
  readonly victims: readonly string[];
  /** The number of operations that it affected. */
  readonly touched: number;
  /** The kind of these operations, such as `message`. */
  readonly operation: string;
  /** The reason why it could not begin or be healed. */
  readonly error: string | null;
  readonly state: 'done' | 'not-triggered';
}

export interface ExpectationReport {
  readonly expectation: string;
  readonly isMet: boolean;
  /** May have several lines. */
  readonly evidence: string;
  /** The time from the start of the scenario until it failed. */
  readonly atMs?: Millis;
  /** Only for `matches-model`: the numbers in the evidence. */
  readonly counts?: Readonly<Record<string, number>>;
  /** Only for `available`: who had late samples, the earliest first. */
  readonly late?: readonly LateHost[];
  /** Only for `available`: a line for each fault during which late samples waited. */
  readonly suspects?: readonly string[];
  /** The statechart and the time at which a replay shows the failure best. */
  readonly replay?: { readonly machine: string; readonly atMs: Millis };
  /** The result of running the scenario again with fewer steps. */
  readonly cause?: Cause;
}

export interface LateHost {
  readonly host: string;
  readonly shard: string;
  readonly samples: number;
  /** The time at which the first late sample was taken, and the broker to which the host reported then. */
  readonly atMs: Millis;
  readonly broker: string | null;
  /** The time that its agent spent in each state while a late sample waited. Empty for a probe. */
  readonly statesMs: Readonly<Record<string, Millis>>;
}

export interface Cause {
  /** Steps that make the expectation fail together, and of which none can be left out. `step` is the index in the file. */
  readonly needs: readonly { readonly step: number; readonly fault: string }[];
  /** True if it also fails with only the other steps. */
  readonly hasAnother: boolean;
}

export interface Report {
  readonly name: string;
  readonly mode: Stage['mode'];
  readonly seed: string;
  /** The choice for a target such as `each:pair`. */
  readonly case?: string;
  readonly verdict: Verdict;
  readonly expectations: readonly ExpectationReport[];
  readonly faults: readonly FaultReport[];
  /** The times in which the faults left no majority of the brokers that could reach each other. */
  readonly noMajority: readonly { readonly atMs: Millis; readonly lastedMs: Millis }[];
  /** The same for the replicas of each shard. */
  readonly stoppedShards: readonly { readonly shard: string; readonly atMs: Millis; readonly lastedMs: Millis }[];
  /** Trouble that no step asked for, such as a broker that died. It does not change the verdict. */
  readonly warnings: readonly string[];
  /** The time from which the steps count, in milliseconds since 1970. */
  readonly startedAt: Millis;
  readonly samples: { readonly sampled: number; readonly acknowledged: number };
  /** The duration of the run, by the stage's clock. */
  readonly lastedMs: Millis;
  /** The states that each statechart entered. */
  readonly machines: Readonly<Record<string, readonly { readonly atMs: Millis; readonly state: string | null }[]>>;
  /** A hash of the run's states, rows and results. In the simulator, it is equal for the same program, file and seed. */
  readonly traceHash: string;
}

const seconds = (ms: Millis): string => `${(ms / 1000).toFixed(3)} s`.padStart(11);

export function verdictOf(faults: readonly FaultReport[], expectations: readonly ExpectationReport[]): Verdict {
  if (expectations.some(({ isMet }) => !isMet)) return 'failed';
  return faults.some(({ state, touched }) => state === 'done' && touched === 0) ? 'invalid' : 'passed';
}

export const touchedText = ({ touched, operation }: FaultReport): string =>
  touched === 0 ? 'touched nothing' : `touched ${counted(touched, operation)}`;

function faultLine(report: FaultReport): string {
  const { atMs, fault, victims, error, state } = report;
  if (atMs === null || state === 'not-triggered')
    return `${'never'.padStart(11)}  ${fault}: its condition was never true`;
  const whom = victims.length === 0 ? '' : `  → ${victims.join(' ')}`;
  return `${seconds(atMs)}  ${fault}${whom}: ${error ?? touchedText(report)}`;
}

function reasonOf({ verdict, expectations }: Report): string {
  if (verdict === 'invalid') return ' (a fault had no effect, so this run proves nothing)';
  const unmet = expectations.filter(({ isMet }) => !isMet).length;
  if (unmet > 0) return ` (${unmet} of ${counted(expectations.length, 'expectation')} not met)`;
  return expectations.length === 0 ? ' (but the file expects nothing)' : '';
}

function causeLines({ needs, hasAnother }: Cause): string[] {
  if (needs.length === 0) return ['cause: none of the steps; it also fails without them'];
  const steps = andList(needs.map(({ step, fault }) => `step ${step + 1} (\`${fault}\`)`));
  const without = needs.length === 1 ? 'it' : 'any one of them';
  if (hasAnother) return [`cause: ${steps}, but the other steps also make it fail`];
  return [`cause: the failure needs ${steps}; without ${without}, the expectation is met`];
}

/** The evidence, with the cause if it is known, or else with the suspects. */
export const explanationOf = ({ evidence, cause, suspects = [] }: ExpectationReport): string =>
  [evidence, ...(cause === undefined ? suspects : causeLines(cause))].join('\n');

/** The trouble that a report shows whatever its verdict. Shards that stopped together share a line. */
export function troubleLines({ stoppedShards, warnings }: Report): string[] {
  const byShard = new Map<string, Report['noMajority'][number][]>();
  for (const gap of stoppedShards) cached(byShard, gap.shard, () => []).push(gap);
  const byTime = new Map<string, string[]>();
  for (const [shard, gaps] of byShard) {
    const total = inWords(gaps.reduce((sum, { lastedMs }) => sum + lastedMs, 0));
    const time = gaps.length === 1 ? `for ${total}` : `${gaps.length} times, for ${total} in all`;
    cached(byTime, `${time}, from ${inWords(gaps[0]?.atMs ?? 0)}`, () => []).push(shard);
  }
  return [...Array.from(byTime, ([time, shards]) => `${andList(shards)} had no majority ${time}`), ...warnings];
}

export type Paint = (text: string, color: 'green' | 'red') => string;

export const markOf = (isMet: boolean, paint: Paint): string => (isMet ? paint('✔', 'green') : paint('✘', 'red'));

export function reportText(report: Report, paint: Paint): string {
  const { seed, mode, verdict, faults, expectations, samples, lastedMs, traceHash } = report;
  const name = report.case === undefined ? report.name : `${report.name}: ${report.case}`;
  const how =
    mode === 'sim'
      ? `${(lastedMs / 1000).toFixed(1)} s simulated, trace ${traceHash}`
      : `${(lastedMs / 1000).toFixed(1)} s`;
  return [
    mode === 'sim' ? `${name} (seed ${seed})` : name,
    ...faults.map(faultLine),
    ...report.noMajority.map(
      (gap) => `${seconds(gap.atMs)}  the majority of the brokers was gone for ${inWords(gap.lastedMs)}`,
    ),
    ...expectations.map(
      (one) => `  ${markOf(one.isMet, paint)} ${one.expectation}: ${explanationOf(one).replaceAll('\n', '\n      ')}`,
    ),
    ...troubleLines(report).map((warning) => `  ${paint('!', 'red')} ${warning}`),
    `${paint(verdict, verdict === 'passed' ? 'green' : 'red')}${reasonOf(report)}: ` +
      `${samples.acknowledged.toLocaleString('en')} of ${samples.sampled.toLocaleString('en')} samples acknowledged, ${how}`,
  ].join('\n');
}

const escaped = (text: string): string =>
  text.replace(/[<>&"]/g, (sign) => `&#${sign.charCodeAt(0)};`).replace(/[^\t\n\r\u0020-\uFFFD]/g, '');

export interface Suite {
  readonly file: string;
  readonly report: Pick<Report, 'name' | 'faults' | 'expectations' | 'lastedMs'>;
  /** The result of `troubleLines`. */
  readonly trouble: readonly string[];
}

/** JUnit's XML, as CI systems read it: a suite for each file, a case for each expectation and fault. */
export function junitXml(reports: readonly Suite[]): string {
  const suites = reports.map(({ file, trouble, report: { name, faults, expectations, lastedMs } }) => {
    const cases = [
      ...expectations.map((one) => ({ name: one.expectation, failure: one.isMet ? null : explanationOf(one) })),
      ...faults.map((fault) => ({
        name: fault.fault,
        failure: fault.state === 'done' && fault.touched === 0 ? (fault.error ?? 'touched nothing') : null,
      })),
    ];
    const failures = cases.filter(({ failure }) => failure !== null).length;
    const body = cases.map(({ name: what, failure }) => {
      const inner = failure === null ? '' : `<failure message="${escaped(failure)}"/>`;
      return `    <testcase classname="${escaped(file)}" name="${escaped(what)}">${inner}</testcase>`;
    });
    const head = `name="${escaped(name)}" tests="${cases.length}" failures="${failures}" time="${lastedMs / 1000}"`;
    const lines = trouble.map((line) => `! ${line}`).join('\n');
    const output = lines === '' ? [] : [`    <system-out>${escaped(lines)}</system-out>`];
    return [`  <testsuite ${head}>`, ...body, ...output, '  </testsuite>'].join('\n');
  });
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n${suites.join('\n')}\n</testsuites>\n`;
}
