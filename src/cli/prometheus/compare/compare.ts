// `vedette prometheus compare`: asks a Prometheus and this cluster the same questions while both run, and says whether Prometheus can go.
//
// They scrape and evaluate at different moments. So what differs in the present is looked at again after an interval, and counts only if it
// still differs.
//
// Invariant: what fails, cannot be read or is not understood counts as a difference.
import { setTimeout as sleep } from 'node:timers/promises';
import type { AdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import { describeError } from '../../../core/base/errors.ts';
import { ageText, countText, durationText, MINUTE_MS } from '../../../core/base/text/units.ts';
import { adminClientOf } from '../../common/connect.ts';
import type { Command, Values } from '../../common/flags.ts';
import { paintFor } from '../../common/print/paint.ts';
import { printable } from '../../common/print/printable.ts';
import { hint } from '../../common/process/process.ts';
import { LOOKBACK_MS } from '../own-scrapes.ts';
import { withStoredNames } from '../stored-names.ts';
import { openPrometheus, settingsOf, startOfData, systemFlags, vedetteApi } from '../systems.ts';
import { versionOfServer } from '../version.ts';
import { DOUBTS, type Findings, lasting, noFindings, type Systems } from './comparison.ts';
import { compareAlerting, compareRemotes } from './duties.ts';
import { compareOldSamples } from './old-samples.ts';
import { compareAlerts, compareRules } from './rules.ts';
import { compareTargets, surveyTargets } from './scrapes.ts';
import { compareSeries } from './series.ts';
import { printAnswer } from '../../common/print/output.ts';

export const compareCommand: Command = {
  name: 'prometheus compare',
  summary: 'compare the targets, series, rules, alerts and old samples of a Prometheus with those of vedette',
  words: 'URL',
  details:
    'It exits with 1 if something differs, or cannot be compared. --since limits the old samples that are compared.',
  flags: systemFlags,
  async run(values) {
    const client = adminClientOf(values);
    try {
      const result = await runCompare(values, client);
      printAnswer(values, result, () => resultText(result));
      return result.canSwitchOff ? 0 : 1;
    } finally {
      client.close();
    }
  },
};

const PRESENT = { targets: compareTargets, series: compareSeries, rules: compareRules, alerts: compareAlerts };
/** The wait before the second look. Alert rules run every 3 s. */
const [WAIT_MIN_MS, WAIT_MAX_MS] = [5_000, 65_000];
/** `--json` prints all. */
const SHOWN_MAX = 20;

const timeText = (ms: number): string => new Date(ms).toISOString();

/** What cannot be compared is not known to be the same. */
const orFailure = (findings: Promise<Findings>): Promise<Findings> =>
  findings.catch((error: unknown) => ({
    ...noFindings(),
    differences: [{ subject: DOUBTS.failure, text: `it has failed: ${describeError(error)}` }],
  }));

async function comparePresent(systems: Systems): Promise<Map<string, Findings>> {
  const all = new Map<string, Findings>();
  for (const [name, compare] of Object.entries(PRESENT)) all.set(name, await orFailure(compare(systems)));
  const doubted = Object.entries(PRESENT).filter(([name]) => all.get(name)?.differences.length !== 0);
  if (doubted.length === 0) return all;
  const waitMs = Math.min(WAIT_MAX_MS, WAIT_MIN_MS + Math.max(0, ...systems.intervals.values()));
  hint(`Something differs, perhaps only for a moment. Looking again in ${ageText(waitMs)}.`);
  await sleep(waitMs);
  for (const [name, compare] of doubted) {
    const again = await orFailure(compare(systems));
    all.set(name, { ...again, differences: lasting(all.get(name)?.differences ?? [], again.differences) });
  }
  return all;
}

async function comparePast(systems: Systems, values: Values, keptMs: number): Promise<Findings> {
  const now = Date.now();
  const startMs = (await startOfData(systems.from, values, now)) ?? now;
  const findings = await compareOldSamples(systems, {
    fromMs: Math.max(startMs, now - keptMs),
    toMs: now - LOOKBACK_MS,
  });
  if (startMs >= now - LOOKBACK_MS)
    findings.notes.push(
      'The samples of the last five minutes are not compared. To check an import, run this again later.',
    );
  if (values.optional('since') !== undefined)
    findings.notes.push(
      `Because of --since, samples before ${timeText(startMs)} are not compared. Those that vedette lacks are lost with Prometheus.`,
    );
  // The start is known only to a minute.
  if (startMs < now - keptMs - MINUTE_MS)
    findings.differences.push({
      subject: `the samples from ${timeText(startMs)} to ${timeText(now - keptMs)}`,
      text: `they are beyond vedette's --retention, and cannot be compared. Raise it and import them, or give them up with --since ${durationText(keptMs)}`,
    });
  return findings;
}

/** Versions 2 and 3 make other labels from the same file, and vedette does not know which one its agents follow. */
async function versionNote({ prometheus }: Systems, config: Record<string, unknown>): Promise<string> {
  const { version, reason } = await versionOfServer(prometheus, config);
  return `${reason}. For the same labels, the agent needs that version: sudo vedette install agent --scrape-config FILE --prometheus-version ${version}`;
}

async function runCompare(values: Values, client: AdminClient) {
  const sent = openPrometheus(values);
  const { retention } = await client.ask(adminDefinition.GetStatus, {});
  const { from, withoutForeign } = await withStoredNames(values, sent);
  const { config, external } = await settingsOf(from);
  const systems = {
    from,
    prometheus: from.api,
    vedette: withoutForeign(vedetteApi(client)),
    external,
    ...(await surveyTargets(from)),
  };
  const past = await orFailure(comparePast(systems, values, retention?.samplesMs ?? Number.POSITIVE_INFINITY));
  const present = await comparePresent(systems);
  const areas = [...present, ['samples', past] as const];
  const all = [
    ...areas,
    ['series', await orFailure(compareRemotes(systems.vedette, config))] as const,
    ['alerts', await orFailure(compareAlerting(config, values))] as const,
  ];
  if (all.every(([, found]) => found.compared + found.differences.length === 0))
    past.differences.push({ subject: DOUBTS.failure, text: `${from.name} has no targets, series, rules or samples` });
  const differences = all.flatMap(([area, found]) =>
    found.differences.map(({ subject, text }) => ({ area, subject, text })),
  );
  const haveOtherLabels = ['targets', 'series'].some((area) => present.get(area)?.differences.length !== 0);
  return {
    canSwitchOff: differences.length === 0,
    compared: Object.fromEntries(areas.map(([area, { compared }]) => [area, compared])),
    differences,
    notes: [...all.flatMap(([, { notes }]) => notes), ...(haveOtherLabels ? [await versionNote(systems, config)] : [])],
  };
}

function resultText({ canSwitchOff, compared, differences, notes }: Awaited<ReturnType<typeof runCompare>>): string {
  const paint = paintFor(process.stdout);
  const lines = Object.entries(compared).flatMap(([area, count]) => {
    const own = differences.filter((one) => one.area === area);
    const verdict = own.length === 0 ? paint('green', 'the same') : paint('red', countText(own.length, 'difference'));
    return [
      `${area.padEnd(8)}${count.toLocaleString('en-US').padStart(10)} compared${count + own.length > 0 ? `, ${verdict}` : ''}`,
      ...own.slice(0, SHOWN_MAX).map(({ subject, text }) => `  ${printable(`${subject}: ${text}`)}`),
      ...(own.length > SHOWN_MAX ? [`  and ${own.length - SHOWN_MAX} more; --json prints all`] : []),
    ];
  });
  const verdict = canSwitchOff
    ? paint('green', 'Nothing differs. Prometheus can be switched off.')
    : paint(
        'red',
        `${countText(differences.length, 'thing differs', 'things differ')}. Do not switch Prometheus off yet.`,
      );
  return `${[...lines, '', ...notes.map((note) => `Note: ${printable(note)}`), verdict].join('\n')}\n`;
}
