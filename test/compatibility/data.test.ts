// What a release has stored opens whole: this version reads from its fixtures what the release itself read (docs/compatibility.md).
// The fixtures are a broker's directory, a backup, an agent's directory, a recording and a scenario file. They are
// opened with the clock set to the day of the data, and compared with `contents.json`. Rows and series are in the log,
// in snapshots and in files, with their marks. Some series are imported, and the loss of some files is accepted. Each
// kind of document is in the log and in a snapshot. Since 0.4.0, the files are blocks of both levels, with no copy in
// Parquet or in the log, and `upgraded.tar.gz` is the directory of the release before, with converted blocks. Since 0.5.0,
// `bucket.tar.gz` has the objects of a backup in a bucket, and `checker.tar.gz` an agent's unsent results of checks. Since 0.7.0,
// the data has deleted hosts, native histograms, senders of OTLP, and targets on the loopback.
// level: slow
// watchdog: 500s
import { strict as assert } from 'node:assert';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { test } from 'uvu';
import { tempDirectory } from '../support/temp.ts';
import { HERE, type Program, RELEASES, run, THIS_CHECKOUT } from './program.ts';
import { report } from './report.ts';
import { acceptedDocumentsOf } from './stored/accepted.ts';
import { assertRollups, assertSamples } from './stored/blocks.ts';
import { BUCKET, serveBucket } from './stored/bucket.ts';
import { causeDocumentsOf } from './stored/causes.ts';
import { containerProblems, startEngine } from './stored/containers.ts';
import { assertDeleted, assertDeletedInSql } from './stored/deleted.ts';
import { onCallDocumentsOf } from './stored/on-call.ts';
import { framesFrom } from './stored/rows.ts';
import { assertTotalsGoOn, sendersOf } from './stored/senders.ts';
import { pointsOf } from './stored/series.ts';
import * as stage from './stored/stage.ts';
import { teamDocumentsOf } from './stored/team.ts';
import { fieldsOf, Names } from './survey/names.ts';

const { MINUTE, NOW } = stage;

/** Removes from `actual` the fields that `expected` lacks, because later versions may add some. */
function limitedTo(expected: unknown, actual: unknown): unknown {
  if (typeof expected !== 'object' || typeof actual !== 'object' || expected === null || actual === null) return actual;
  if (Array.isArray(actual)) return actual.map((item, at) => limitedTo(Reflect.get(expected, at), item));
  return Object.fromEntries(
    Object.entries(expected).map(([key, item]) => [key, limitedTo(item, Reflect.get(actual, key))]),
  );
}

const assertHas = (actual: unknown, expected: unknown) => assert.deepEqual(limitedTo(expected, actual), expected);
const hostsIn = (documents: stage.Contents['documents']) => Object.keys(documents['hosts'] as object).sort();

/** The blocks have a mark that replaces 840 by -1 (`replacementAt`). Up to 0.6.0, only PromQL applied it. */
function withReplacement(row: unknown): unknown {
  const { host, metric, labels, sum } = row as { host: string; metric: string; labels: string; sum: number };
  const isReplaced = host === 'app-1:9100' && metric === 'fixture_requests_total' && labels.includes('"job":"app"');
  return isReplaced ? { ...(row as object), sum: sum - 841 } : row;
}

/** By the text of the scenario file, because releases have the same one. */
const verdicts = new Map<string, string>();

async function verdictOf(scenario: string): Promise<string> {
  const text = readFileSync(scenario, 'utf8');
  const verdict = verdicts.get(text) ?? (await run({ checkout: THIS_CHECKOUT }, 'scenario', 'run', scenario, '--json'));
  verdicts.set(text, verdict);
  return verdict;
}

for (const [index, release] of RELEASES.entries()) {
  const file = (name: string) => join(HERE, release, name);
  const contents = JSON.parse(readFileSync(file('contents.json'), 'utf8')) as stage.Contents;

  /** Scrapes that have their own queue may arrive after the rows, so they are compared apart. */
  const rowsIn = (samples: object) =>
    Object.entries(samples)
      .filter(([name]) => contents.scraped === undefined || !name.includes('["job",'))
      .sort();

  async function assertWhole(broker: stage.Broker): Promise<void> {
    const documents = await stage.documentsOf(broker, contents.token);
    assertHas(documents, contents.documents);
    if (contents.team !== undefined) {
      assertHas(await teamDocumentsOf(broker), contents.team);
      await stage.awaitImport(broker);
    }
    if (contents.onCall !== undefined) assertHas(await onCallDocumentsOf(broker), contents.onCall);
    if (contents.causes !== undefined) assertHas(await causeDocumentsOf(broker), contents.causes);
    if (contents.accepted !== undefined) assertHas(await acceptedDocumentsOf(broker), contents.accepted);
    if (contents.senders !== undefined) {
      assert.deepEqual(await sendersOf(broker), contents.senders);
      await assertDeleted(broker);
    }
    assert.match(await (await fetch(new URL('/metrics', broker.api))).text(), /^vedette_history_complete 1$/m);
    assert.deepEqual(hostsIn(documents), hostsIn(contents.documents));
    assert.equal(await stage.pathOfReceiver(broker), new URL(stage.RECEIVER).pathname);
    for (const [host, answers] of Object.entries(contents.samples))
      for (const [query, samples] of Object.entries(answers))
        assert.deepEqual({ host, query, ...(await stage.samplesOf(broker, host, query)) }, { host, query, ...samples });
    for (const [query, points] of Object.entries(contents.series ?? {}))
      assert.deepEqual({ query, ...(await pointsOf(broker.origin, query, NOW)) }, { query, ...points });
  }

  /** Reading the dense hosts is slow, so each set of blocks is read once. The backups have the same blocks, and a restore checks their checksums. */
  async function assertWholeWithDense(broker: stage.Broker): Promise<void> {
    await assertWhole(broker);
    if (contents.onCall !== undefined) await assertSamples(broker);
  }

  test(`a broker opens the directory of ${release}, and continues its series`, async () => {
    const program = stage.at(THIS_CHECKOUT, NOW);
    const data = stage.unpack(file('broker.tar.gz'));
    const first = await stage.startBroker(program, data);
    // An agent sends rows again if their acknowledgement was lost in the upgrade. These are in a snapshot, and in the log.
    for (const startMs of [NOW - 15 * MINUTE, NOW - 7 * MINUTE]) await report(first.grpc, framesFrom(startMs, 6));
    await assertWhole(first).finally(() => first.stop());

    // The second start finds what the first one has migrated.
    const second = await stage.startBroker(program, data);
    try {
      await assertWholeWithDense(second);
      if (contents.senders !== undefined) {
        await assertTotalsGoOn(second);
        await assertDeletedInSql(program, data);
      }
      const counts = () => stage.samplesOf(second, 'db-1', `start=${NOW - stage.DAY}&end=${NOW + MINUTE}&fn=count`);
      const before = await counts();
      await report(second.grpc, framesFrom(NOW + 20_000, 1));
      const count = (text = '') => Number(text.split(' ')[1]);
      await second.until('each series has one more sample', async () =>
        Object.entries(await counts()).every(([name, text]) => count(text) === count(before[name]) + 1),
      );
    } finally {
      await second.stop();
    }
  });

  test(`SQL reads the history of ${release}`, async () => {
    const rows = await stage.sqlRows(stage.at(THIS_CHECKOUT, NOW), stage.unpack(file('broker.tar.gz')));
    assertHas(rows, ['0.4.0', '0.5.0', '0.6.0'].includes(release) ? contents.sql.map(withReplacement) : contents.sql);
  });

  if (contents.onCall !== undefined)
    test(`each rollup in the blocks of ${release} has its values`, () =>
      assertRollups(stage.at(THIS_CHECKOUT, NOW), stage.unpack(file('broker.tar.gz'))));

  const next = RELEASES[index + 1] ?? '';
  const upgraded = join(HERE, next, 'upgraded.tar.gz');
  if (existsSync(upgraded))
    test(`a broker opens the directory of ${release} that ${next} has converted`, async () => {
      const program = stage.at(THIS_CHECKOUT, NOW);
      const broker = await stage.startBroker(program, stage.unpack(upgraded));
      await assertWholeWithDense(broker).finally(() => broker.stop());
    });

  async function assertAgentGoesOn(program: Program, broker: stage.Broker): Promise<void> {
    const { queued, scraped, agent: remembered, containers, loopback } = contents;
    const directory = stage.unpack(file('agent.tar.gz'));
    if (remembered !== undefined) assert.equal(stage.countersIn(directory), remembered.counters);
    const agent = stage.startQueued(program, broker, directory, await startEngine());
    try {
      assert.deepEqual(rowsIn(await stage.sentRows(agent, broker, queued.query)), rowsIn(queued.samples));
      if (scraped !== undefined) assert.deepEqual(await stage.sentScrapes(agent, broker), scraped);
      if (loopback !== undefined)
        await agent.until('it has sent the scrapes of the loopback', async () =>
          isDeepStrictEqual(await stage.loopbackScrapes(broker), loopback),
        );
      if (remembered !== undefined)
        assert.deepEqual(await stage.rememberedServices(agent, broker), remembered.services);
      if (containers !== undefined) assert.deepEqual(await containerProblems(agent, broker), containers);
    } finally {
      await agent.stop();
    }
  }

  async function assertCheckerGoesOn(program: Program, broker: stage.Broker): Promise<void> {
    const { checked, results } = contents;
    if (checked === undefined) return;
    const checker = stage.startChecker(program, broker, results && stage.unpack(file('checker.tar.gz')));
    try {
      assert.deepEqual(await stage.requestsOfChecks(checker, checked.length), checked);
      if (results !== undefined) assert.deepEqual(await stage.sentResults(checker, broker), results);
    } finally {
      await checker.stop();
    }
  }

  test(`a backup of ${release} is restored, and agents send it what ${release} has queued and remembered`, async () => {
    const program = stage.at(THIS_CHECKOUT, NOW);
    const broker = await stage.restoreBroker(program, stage.unpack(file('backup.tar.gz')));
    try {
      await assertWhole(broker);
      await assertAgentGoesOn(program, broker);
      await assertCheckerGoesOn(program, broker);
    } finally {
      await broker.stop();
    }
  });

  if (index >= RELEASES.indexOf('0.5.0'))
    test(`a backup of ${release} is restored from a bucket`, async () => {
      const flags = await serveBucket(stage.unpack(file('bucket.tar.gz')));
      const broker = await stage.restoreBroker(stage.at(THIS_CHECKOUT, NOW), BUCKET, ...flags);
      await assertWhole(broker).finally(() => broker.stop());
    });

  test(`a recording of ${release} opens`, async () => {
    const recording = await stage.openRecording({ checkout: THIS_CHECKOUT }, file('scenario.recording'));
    assert.deepEqual(stage.digestOf(recording), contents.recording);
  });

  test(`a scenario file of ${release} runs, and its verdict has the same fields`, async () => {
    const [promised, found] = [new Names(), new Names()];
    promised.add('the verdict', contents.verdict);
    const verdict = await verdictOf(file('scenario.yaml'));
    found.add('the verdict', fieldsOf(JSON.parse(verdict)));
    assert.deepEqual(promised.missingIn(found), []);
  });
}

test('a backup that this version makes of a history in Parquet is restored', async () => {
  const backup = join(tempDirectory('saved'), 'backup');
  const program = stage.at(THIS_CHECKOUT, NOW);
  await run(program, 'backup', backup, '--data', stage.unpack(join(HERE, '0.3.0/broker.tar.gz')));
  const broker = await stage.restoreBroker(program, backup);
  const metrics = await (await fetch(new URL('/metrics', broker.api))).text().finally(() => broker.stop());
  assert.match(metrics, /^vedette_history_complete 1$/m);
});

test('a backup that has lost a block is restored only if the loss is accepted, and its broker knows of it', async () => {
  const backup = stage.unpack(join(HERE, '0.6.0/backup.tar.gz'));
  const paths = readdirSync(backup, { recursive: true, encoding: 'utf8' });
  rmSync(join(backup, paths.find((path) => /minute\/.*\.block$/.test(path)) ?? 'a block'));
  const program = stage.at(THIS_CHECKOUT, NOW);
  await assert.rejects(stage.restoreBroker(program, backup), /is missing\. Use another backup, or add --accept-loss/);
  const broker = await stage.restoreBroker(program, backup, '--accept-loss');
  const metrics = await (await fetch(new URL('/metrics', broker.api))).text().finally(() => broker.stop());
  assert.match(metrics, /^vedette_history_complete 0$/m);
});

test('--hold-formats refuses the directory of 0.1.0, and changes no file', async () => {
  const data = stage.unpack(join(HERE, '0.1.0/broker.tar.gz'));
  const files = () =>
    readdirSync(data, { recursive: true, encoding: 'utf8' }).map((name) => [name, statSync(join(data, name)).ctimeMs]);
  const before = files();
  const started = stage.startBroker(stage.at(THIS_CHECKOUT, NOW), data, '--hold-formats');
  await assert.rejects(
    started.then((broker) => broker.stop()),
    /lacks formats of release 0\.7\.0/,
  );
  assert.deepEqual(files(), before);
});

test.run();
