// A broker keeps what it has kept before, unless a flag says otherwise.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseFlags } from '../../../src/cli/common/flags.ts';
import type { Backup } from '../../../src/cli/manage/backup/manifest.ts';
import { restoreRetention } from '../../../src/cli/manage/backup/restored-retention.ts';
import { brokerFlags } from '../../../src/cli/run/broker/broker-flags.ts';
import { flagsText, type RetentionTexts } from '../../../src/cli/run/broker/last-retention.ts';
import { chooseRetention } from '../../../src/cli/run/broker/retention.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { historyFile } from '../../../src/core/data/history/files.ts';
import { tempDirectory } from '../../support/temp.ts';

const LONG = { retention: '900d', 'retention-rollups': '900d', 'retention-bytes': '20G' };
const USUAL = { retention: '7d', 'retention-rollups': '400d' };

function dataWith(stored: string): string {
  const data = tempDirectory('retention');
  writeFileSync(join(data, 'retention.json'), stored);
  return data;
}

/** @param data null for a new directory. */
function choose(data: string | null, ...flags: string[]) {
  const command = { name: 'broker', summary: '', flags: brokerFlags, run: async () => 0 };
  const values = parseFlags(command, ['--id=b1', '--grpc=x:1', '--http=x:2', '--data=.', ...flags], {});
  const choice = chooseRetention(values, data ?? tempDirectory('retention'), data !== null);
  return { ...choice, kept: (...answers: RetentionTexts[]) => flagsText(choice.withAnswers(answers).texts) };
}

function addBlocks(data: string, agesInDays: readonly number[], bytes = 0): void {
  for (const level of ['raw', 'minute']) {
    const folder = join(data, `history/blocks/${level}/shard-0`);
    mkdirSync(folder, { recursive: true });
    agesInDays.forEach((age, at) => {
      const toMs = Date.parse('2026-01-01') - age * DAY_MS;
      const { name } = historyFile({ first: at + 1, last: at + 1, fromMs: toMs, toMs, checksum: 0, format: 'block' });
      writeFileSync(join(folder, name), Buffer.alloc(bytes));
    });
  }
}

test('without flags, the stored times and the stored size hold', () => {
  const { kept, warnings, open } = choose(dataWith(JSON.stringify(LONG)));
  assert.equal([kept(), warnings, open], [flagsText(LONG), [], []]);
});

test("the Helm chart's default size counts only until another one is given or stored", () => {
  const chart = '--default-retention-bytes=50%';
  assert.match(choose(null, chart).kept(), '--retention-bytes 50%');
  assert.match(choose(null, chart, '--retention-bytes=90%').kept(), '--retention-bytes 90%');
  assert.match(choose(null, chart).kept({ ...USUAL, 'retention-bytes': '90%' }), '--retention-bytes 90%');
  assert.match(choose(dataWith(JSON.stringify(LONG)), chart).kept(), '--retention-bytes 20G');
});

test('a flag shortens only its own part, also if it has the value of the default', () => {
  const { kept, warnings } = choose(dataWith(JSON.stringify(LONG)), '--retention=7d');
  assert.is(kept(), flagsText({ ...LONG, retention: '7d' }));
  assert.equal(warnings, ['--retention was 900d, and is 7d now: the broker deletes what is older']);
});

test('a new broker takes the longest of the others, except where it has a flag', () => {
  const short = { retention: '2d', 'retention-rollups': '30d', 'retention-bytes': '1G' };
  assert.is(choose(null).kept(), flagsText(USUAL));
  assert.is(choose(null).kept(short), flagsText(short));
  assert.is(choose(null).kept(short, LONG), flagsText(LONG));
  assert.is(choose(null).kept(short, USUAL), flagsText(USUAL), 'one of them has no size limit');
  assert.is(choose(null, '--retention=3d').kept(LONG), flagsText({ ...LONG, retention: '3d' }));
  assert.match(choose(null, '--retention=60d').kept(short), '--retention 60d --retention-rollups 60d');
  assert.match(choose(null, '--retention-rollups=60d').kept(LONG), '--retention 60d --retention-rollups 60d');
});

test('a broker that restarts before all others have answered goes on asking, and forgets nothing', () => {
  const { kept } = choose(dataWith(JSON.stringify({ ...USUAL, retention: '30d', open: ['retention'] })));
  assert.match(kept(USUAL), '--retention 30d');
  assert.match(kept({ ...USUAL, retention: '90d' }), '--retention 90d');
});

test('if the stored retention is damaged, the broker keeps the time that its files span', () => {
  const data = dataWith('{"retention":"90');
  assert.is(choose(data).kept(), flagsText(USUAL));
  addBlocks(data, [500, 0]);
  assert.is(choose(data).kept(), '--retention 500d --retention-rollups 500d');
});

test('a restore keeps the longest retention of its backups, and room for all that it has restored', async () => {
  const backupOf = (texts: RetentionTexts) =>
    ({
      files: [{ path: 'retention.json', bytes: 0 }],
      copy: async (_: unknown, to: string) => writeFileSync(to, JSON.stringify(texts)),
    }) as unknown as Backup;
  const target = tempDirectory('restored');
  addBlocks(target, [1, 0], 1024 ** 2);
  const backups = [USUAL, LONG].map((texts) => backupOf({ ...texts, 'retention-bytes': '2M' }));
  await restoreRetention(backups, target, tempDirectory('scratch'));
  assert.is(choose(target).kept(), flagsText({ ...LONG, 'retention-bytes': '5M' }));
});

test.run();
