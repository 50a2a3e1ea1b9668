// `vedette prometheus import`: copies the old samples of a Prometheus, oldest first, so that files are cut by their times.
import { setTimeout as sleep } from 'node:timers/promises';
import type { AdminClient } from '../../actors/transports/grpc/admin-client.ts';
import { adminDefinition } from '../../actors/transports/grpc/grpc-definitions.ts';
import { describeError, hasCode, unavailable, VedetteError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { ageText, MINUTE_MS, shortList } from '../../core/base/text/units.ts';
import { findBrokers } from '../common/ask-brokers.ts';
import { adminClientOf } from '../common/connect.ts';
import type { Command, Values } from '../common/flags.ts';
import { hint } from '../common/process/process.ts';
import { copySlice, exitCodeOf, NATIVE_HISTOGRAMS, passesWithout, type SliceCopy, type Tally } from './copy-slice.ts';
import { checkCluster, type Range } from './import-checks.ts';
import { openStateFile, type StateFile } from './import-state.ts';
import { mend } from './mend.ts';
import { LOOKBACK_MS, ownScrapes } from './own-scrapes.ts';
import { withStoredNames } from './stored-names.ts';
import {
  openImport,
  openPrometheus,
  PROGRESS_MS,
  settingsOf,
  startOfData,
  systemFlags,
  vedetteApi,
} from './systems.ts';
import { printAnswer } from '../common/print/output.ts';

export const importCommand: Command = {
  name: 'prometheus import',
  summary: 'copy the old samples of a Prometheus into the history',
  words: 'URL',
  details:
    'It needs the role of an admin. If it is stopped, the same command continues it. Running it twice does no harm.',
  flags: {
    ...systemFlags,
    'keep-external-labels': { help: "add Prometheus's external labels to each series, as its remote write does" },
    'accept-estimates': {
      help: 'also import into a time whose samples retention has removed; queries of it give estimates',
    },
    'skip-native-histograms': { help: 'leave native histograms out; that does not make the exit code 1' },
  },
  async run(values) {
    const client = adminClientOf(values);
    try {
      const result = await runImport(values, client);
      printAnswer(values, result, () => resultText(result));
      const reasons = result.leftOut.map(({ reason }) => reason);
      const skipsHistograms = values.switch('skip-native-histograms');
      if (reasons.includes(NATIVE_HISTOGRAMS) && !skipsHistograms)
        hint('The run that this one has continued left native histograms out. To copy them, run this command again.');
      return exitCodeOf(reasons, skipsHistograms);
    } finally {
      client.close();
    }
  },
};

const { sliceMs, readAttempts } = limits.imports;

const timeText = (ms: Millis): string => `${new Date(ms).toISOString().slice(0, 16)}Z`;
const numberText = (number: number): string => Math.round(number).toLocaleString('en-US');

type Result = Awaited<ReturnType<typeof runImport>>;

async function runImport(values: Values, client: AdminClient) {
  const now = Date.now();
  const sent = openPrometheus(values);
  const status = await client.ask(adminDefinition.GetStatus, {});
  const { from } = await withStoredNames(values, sent);
  const isKept = values.switch('keep-external-labels');
  if (isKept)
    hint(
      'warning: agents do not add external labels, so their series continue the imported ones only if the scrape jobs set these labels.',
    );
  const passes = await passesWithout(isKept ? {} : (await settingsOf(from)).external, from);
  const fromMs = (await startOfData(from, values, now)) ?? now;
  const file = openStateFile([from.name, status.clusterId, isKept]);
  const saved = file.read();
  // The search for the oldest sample ends within a minute of it, but not always at the same time.
  const earlier = saved !== null && saved.fromMs <= fromMs + MINUTE_MS && saved.nextMs > fromMs ? saved : null;
  const bytesMax = await checkCluster(values, status, from, { fromMs: earlier?.nextMs ?? fromMs, toMs: now });
  // A request may take six times its size in the files, and must fit into a small part of the limit.
  const requestBytes = Math.min(limits.imports.requestBytes, bytesMax / 100);
  const store = await openImport(client);
  const { rules } = await (await findBrokers(values))('GET /api/v1/alerts/rules');
  const isWatched = rules.some(({ builtIn }) => !builtIn);
  if (isWatched)
    hint('The last 5 minutes are left out, because your alert rules would take their samples for current ones.');
  const toMs = Math.max(fromMs, isWatched ? now - LOOKBACK_MS : now);

  if (earlier !== null) hint(`An earlier import stopped at ${timeText(earlier.nextMs)}. This one continues it.`);
  const tally: Tally = { samples: 0, histograms: 0, scrapedByVedette: 0, leftOut: {}, ...earlier?.tally };
  const range = { fromMs: earlier?.fromMs ?? fromMs, toMs };
  const samplesBefore = tally.samples;
  const toMend = new Map(saved?.toMend?.map((instance) => [instance, range.fromMs]));
  const vedette = vedetteApi(client);
  const skipsHistograms = values.switch('skip-native-histograms');
  const copy = { from, passes, store, tally, toMend, vedette, file, requestBytes, skipsHistograms };
  await copyAll(copy, range, earlier?.nextMs ?? fromMs);
  if (toMend.size > 0)
    await mend(client, { instances: [...toMend.keys()], fromMs: Math.min(...new Set(toMend.values())) }).catch(
      (error: unknown) =>
        hint(`warning: ${describeError(error)}. Charts may show false peaks until you run: vedette prometheus mend`),
    );
  file.remove();
  const seconds = (Date.now() - now) / 1000;
  return {
    ...range,
    resumedAtMs: earlier?.nextMs ?? null,
    samples: tally.samples,
    histograms: tally.histograms,
    scrapedByVedette: tally.scrapedByVedette,
    leftOut: Object.entries(tally.leftOut).map(([reason, counted]) => ({ reason, ...counted })),
    ...{ seconds, samplesPerSecond: Math.round((tally.samples - samplesBefore) / seconds) },
  };
}

interface Copy extends Omit<SliceCopy, 'own' | 'willMend'> {
  /** For each instance, the start of the first slice that may have a jump. */
  readonly toMend: Map<string, Millis>;
  readonly file: StateFile;
}

async function copyAll(copy: Copy, { fromMs, toMs }: Range, firstMs: Millis): Promise<void> {
  const { tally, toMend, file } = copy;
  const began = { at: Date.now(), samples: tally.samples };
  let nextMs = firstMs;
  let counted = structuredClone(tally);
  // This is saved at once, because the reason cannot be seen any more when the slice is stored.
  function willMend(instances: readonly string[]): void {
    for (const instance of instances) toMend.set(instance, toMend.get(instance) ?? nextMs);
    file.save({ fromMs, nextMs, tally: counted, toMend: [...toMend.keys()] });
  }
  hint(`Importing the samples of ${copy.from.name} from ${timeText(firstMs)} to ${timeText(toMs)}.`);
  const progress = setInterval(() => {
    const tookMs = Date.now() - began.at;
    const rate = numberText((1000 * (tally.samples - began.samples)) / tookMs);
    const left = nextMs === firstMs ? '' : `, about ${ageText((tookMs * (toMs - nextMs)) / (nextMs - firstMs))} left`;
    const percent = Math.floor((100 * (nextMs - fromMs)) / (toMs - fromMs));
    hint(`${percent} %, up to ${timeText(nextMs)}: ${numberText(tally.samples)} samples, ${rate} a second${left}`);
  }, PROGRESS_MS);
  try {
    while (nextMs < toMs) {
      const endMs = Math.min(toMs, (Math.floor(nextMs / sliceMs) + 1) * sliceMs);
      await copyWithRetries({ ...copy, willMend }, nextMs, endMs - 1);
      nextMs = endMs;
      counted = structuredClone(tally);
      file.save({ fromMs, nextMs, tally, toMend: [...toMend.keys()] });
    }
  } catch (error) {
    if (!(error instanceof VedetteError)) throw error;
    throw unavailable(`the import has stopped at ${timeText(nextMs)}; run it again to continue. ${error.message}`);
  } finally {
    clearInterval(progress);
  }
}

async function copyWithRetries(copy: Omit<SliceCopy, 'own'>, startMs: Millis, endMs: Millis): Promise<void> {
  const before = JSON.stringify(copy.tally);
  const systems = { prometheus: copy.from.api, vedette: copy.vedette };
  for (let attempt = 1; ; attempt++) {
    try {
      return await copySlice({ ...copy, own: await ownScrapes(systems, startMs, endMs) }, startMs, endMs);
    } catch (error) {
      if (attempt === readAttempts || !hasCode(error, 'UNAVAILABLE')) throw error;
      hint(`warning: ${describeError(error)}. Trying again from ${timeText(startMs)}`);
      Object.assign(copy.tally, JSON.parse(before));
      await sleep(1_000 * attempt ** 2);
    }
  }
}

function resultText(result: Result): string {
  const { fromMs, toMs, resumedAtMs, samples, histograms, scrapedByVedette, leftOut, seconds, samplesPerSecond } =
    result;
  const took = `${resumedAtMs === null ? ' in' : '. This run took'} ${ageText(1000 * seconds)}, ${numberText(samplesPerSecond)} a second`;
  const lines = [
    `Imported ${numberText(samples)} samples from ${timeText(fromMs)} to ${timeText(toMs)}${took}.`,
    ...(histograms === 0 ? [] : [`${numberText(histograms)} of them are native histograms.`]),
    ...(scrapedByVedette === 0
      ? []
      : [
          `${numberText(scrapedByVedette)} samples were not needed: vedette has scraped their targets itself at that time.`,
        ]),
    ...leftOut.map(
      (some) =>
        `${numberText(some.samples)} samples were not imported, because ${some.reason}: ${shortList(some.examples, 10)}`,
    ),
  ];
  return `${lines.join('\n')}\n`;
}
