// `vedette prometheus compare`: asks a Prometheus and this cluster the same questions while both run, and says whether Prometheus can go.
//
// They scrape and evaluate at different moments. So what differs in the present is looked at again after an interval, and counts only if it
// still differs.
import { kindOf } from '../../../core/alerts/receivers/all.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AdminClient } from '../../../actors/transports/grpc/admin-client.ts';
import { adminDefinition } from '../../../actors/transports/grpc/grpc-definitions.ts';
import { describeError } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { ageText, countText, durationText } from '../../../core/base/text/units.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { adminClientOf } from '../../common/connect.ts';
import type { Command, Values } from '../../common/flags.ts';
import { paintFor } from '../../common/print/paint.ts';
import { printable } from '../../common/print/printable.ts';
import { hint } from '../../common/process/process.ts';
import { LOOKBACK_MS } from '../own-scrapes.ts';
import { openPrometheus, settingsOf, startOfData, systemFlags, vedetteApi } from '../systems.ts';
import { type Findings, noFindings, type Systems } from './comparison.ts';
import { compareOldSamples } from './old-samples.ts';
import { compareAlerts, compareRules } from './rules.ts';
import { compareSeries, compareTargets, surveyTargets } from './scrapes.ts';
import { printAnswer } from '../../common/print/output.ts';

export const compareCommand: Command = {
  name: 'prometheus compare',
  summary: 'compare the targets, series, rules, alerts and old samples of a Prometheus with those of vedette',
  words: 'URL',
  details: 'It exits with 1 if something differs. --since limits the old samples that are compared.',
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

/** What cannot be compared is not known to be the same. */
const orFailure = (findings: Promise<Findings>): Promise<Findings> =>
  findings.catch((error: unknown) => ({
    ...noFindings(),
    differences: [{ subject: 'the comparison', text: `it has failed: ${describeError(error)}` }],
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
    const before = new Set(all.get(name)?.differences.map(({ subject }) => subject));
    const again = await orFailure(compare(systems));
    // If either look has failed, the other one cannot be confirmed, and counts as it is.
    const hasFailed =
      before.has('the comparison') || again.differences.some(({ subject }) => subject === 'the comparison');
    all.set(name, {
      ...again,
      differences: again.differences.filter(({ subject }) => hasFailed || before.has(subject)),
    });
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
  if (startMs < now - keptMs)
    findings.notes.push(
      `Prometheus has samples since ${new Date(startMs).toISOString()}. Those beyond vedette's --retention of ${durationText(keptMs)} are not compared.`,
    );
  return findings;
}

/** Prometheus may do more than answer queries: it sends alerts and samples on. */
async function addOtherDuties(all: ReadonlyMap<string, Findings>, config: Record<string, unknown>, values: Values) {
  const has = (list: unknown) => Array.isArray(list) && list.length > 0;
  const { alerting, remote_write: remoteWrite } = config;
  if (has(remoteWrite))
    all
      .get('series')
      ?.notes.push(
        'Prometheus sends samples on by remote write. For other systems than vedette, give the brokers --remote-write, and --remote-write-filter if it has write_relabel_configs.',
      );
  if (!isObject(alerting) || !has(alerting['alertmanagers'])) return;
  const { receivers } = await (await findBrokers(values))('GET /api/v1/alerts/receivers');
  if (receivers.some((receiver) => kindOf(receiver).managesAlerts)) return;
  const text = 'Prometheus sends alerts to it, but it is no receiver of vedette';
  if (receivers.length === 0) all.get('alerts')?.differences.push({ subject: 'Alertmanager', text });
  else all.get('alerts')?.notes.push(`Alertmanager: ${text}. Alerts go only to its other receivers.`);
}

async function runCompare(values: Values, client: AdminClient) {
  const from = openPrometheus(values);
  const { retention } = await client.ask(adminDefinition.GetStatus, {});
  const { config, external } = await settingsOf(from);
  const systems = { from, prometheus: from.api, vedette: vedetteApi(client), external, ...(await surveyTargets(from)) };
  const past = await orFailure(comparePast(systems, values, retention?.samplesMs ?? Number.POSITIVE_INFINITY));
  const present = await comparePresent(systems);
  await addOtherDuties(present, config, values);
  const all = [...present, ['samples', past] as const];
  const differences = all.flatMap(([area, found]) => found.differences.map((one) => ({ area, ...one })));
  return {
    canSwitchOff: differences.length === 0,
    compared: Object.fromEntries(all.map(([area, { compared }]) => [area, compared])),
    differences,
    notes: all.flatMap(([, { notes }]) => notes),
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
