// level: full
// Backups in a bucket in memory: what a killed one leaves, and what two brokers do to each other.
import { once } from 'node:events';
import { closeSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openBucket, WriteRefused } from '../../../src/actors/transports/s3/bucket.ts';
import { accessOf, parseCredentials } from '../../../src/cli/manage/backup/bucket/access.ts';
import {
  claim,
  listsIn,
  openArchive,
  type Owner,
  pieceKey,
  readList,
  readObject,
} from '../../../src/cli/manage/backup/bucket/archive.ts';
import { ADDED_BYTES, createCipher } from '../../../src/cli/manage/backup/bucket/cipher.ts';
import { pruneBucket, saveMakingRoom } from '../../../src/cli/manage/backup/bucket/prune.ts';
import { upload } from '../../../src/cli/manage/backup/bucket/upload.ts';
import { openFile } from '../../../src/cli/manage/backup/data-files.ts';
import { mergedInto } from '../../../src/cli/manage/backup/sources.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { historyFile } from '../../../src/core/data/history/files.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { failureOf, keysIn, memoryBucket, type Objects } from '../../support/memory-bucket.ts';
import { tempDirectory } from '../../support/temp.ts';

const directory = tempDirectory('bucket-backups');
const cipher = createCipher('passphrase', 'c1');
const clock = createVirtualClock();
const objects: Objects = new Map();
const bucket = memoryBucket(objects, clock);
const keyOf = (text: string) => pieceKey(cipher.nameOf(Buffer.from(text)));
const { lockMs, lookEveryMs } = limits.upkeep.bucket;
test.before.each(() => objects.clear());

interface Options {
  readonly broker?: string;
  readonly cluster?: string;
  readonly formerly?: readonly string[];
  readonly scope?: string;
  readonly keep?: number;
  readonly before?: (request: string) => unknown;
  readonly progress?: (text: string) => void;
}

/** Each word becomes a block, or with a dot a file of that name. The word `damaged` has a wrong checksum. */
async function backUp(words: string, { keep = 1, scope = 'root', before, progress = () => {}, ...who }: Options = {}) {
  clock.advance(1_000);
  const owner = { broker: 'b1', cluster: 'c1', formerly: [], ...who } as unknown as Owner;
  const isOurs = [owner.cluster, ...owner.formerly].some((id) => id === 'c1');
  const own = isOurs ? cipher : createCipher('passphrase', owner.cluster);
  const ports = { bucket: memoryBucket(objects, clock, before), cipher: own, owner, scope, clock, progress };
  const files = words.split(' ').map((word, at) => {
    const checksum = word === 'damaged' ? 0 : crc32c(Buffer.from(word));
    const block = historyFile({ first: at, last: at, fromMs: 0, toMs: 0, checksum, format: 'block' });
    const name = word.includes('.') ? word : block.name;
    writeFileSync(`${directory}/${name}`, word);
    return openFile(directory, name);
  });
  try {
    await claim(ports, owner);
    const about = { savedAt: '', broker: owner.broker, cluster: owner.cluster };
    const uploaded = await saveMakingRoom(ports, keep, () => upload(ports, about, files, []));
    await pruneBucket(ports, keep);
    return uploaded;
  } finally {
    for (const { descriptor } of files) closeSync(descriptor);
  }
}

/** The words of each backup, the newest first. Fails if a piece is missing. */
async function saved(): Promise<string[]> {
  const archive = { bucket, cipher };
  const texts: string[] = [];
  for (const list of await listsIn(bucket)) {
    const names = (await readList(archive, list)).files.flatMap(({ pieces = [] }) => pieces);
    texts.push((await Promise.all(names.map((name) => readObject(archive, pieceKey(name))))).join(' '));
  }
  return texts;
}

test('a backup uploads only what the bucket lacks, whichever broker has put it there', async () => {
  await backUp('kept lost short');
  objects.delete(keyOf('lost'));
  await bucket.put(keyOf('short'), Buffer.of(1));
  const written: string[] = [];
  const before = (request: string) => request.startsWith('put pieces/') && written.push(request.slice(4));
  await backUp('kept lost short new', { before });
  await backUp('kept new', { before, broker: 'b2' });
  assert.equal(written.sort(), ['lost', 'short', 'new'].map(keyOf).sort());
  assert.equal(await saved(), ['kept new', 'kept lost short new']);
});

test('a backup says how many pieces of the last one the store has lost', async () => {
  await backUp('identity.json kept lost');
  for (const word of ['identity.json', 'lost']) objects.delete(keyOf(word));
  assert.is((await backUp('identity.json kept lost new')).lostPieces, 2);
  assert.is((await backUp('identity.json kept')).lostPieces, 0);
});

const DAMAGES = {
  'is missing': () => null,
  'is empty': () => Buffer.alloc(0),
  'has a flipped bit': (contents: Buffer) => Buffer.from(contents.map((byte, at) => (at === 23 ? byte ^ 1 : byte))),
};

/** The time of the object stays, as when a disk decays. */
function damage(key: string, how: keyof typeof DAMAGES): void {
  const object = objects.get(key);
  assert.ok(object, key);
  const damaged = DAMAGES[how](object.contents);
  if (damaged === null) objects.delete(key);
  else objects.set(key, { contents: damaged, modifiedMs: object.modifiedMs });
}

for (const how of Object.keys(DAMAGES) as (keyof typeof DAMAGES)[])
  test(`whichever object ${how}, the next backup repairs the bucket`, async () => {
    for (const keep of [1, 2]) await backUp('identity.json old', { keep });
    const whole = new Map(objects);
    assert.is(whole.size, 5, 'the head, two lists and two pieces');
    for (const key of whole.keys()) {
      objects.clear();
      for (const [other, object] of whole) objects.set(other, object);
      damage(key, how);
      await backUp('identity.json old new', { keep: 3 });
      assert.is((await saved())[0], 'old new identity.json', key);
      assert.match(String(await bucket.get('vedette.json')), '"cluster":"c1"', key);
    }
  });

test('a restore does without the head, but not without the passphrase', async () => {
  await backUp('rows');
  for (const how of ['has a flipped bit', 'is empty', 'is missing'] as const) {
    damage('vedette.json', how);
    assert.is(String(await readObject(await openArchive(bucket, 'passphrase'), keyOf('rows'))), 'rows', how);
  }
  assert.match(await failureOf(openArchive(bucket, 'wrong')), 'vedette.json is missing');
});

test('a large history is read back in turns, and what the store has rewritten at once', async () => {
  const { readBackBytes } = limits.upkeep.bucket;
  const words = 'aa bb cc dd ee ff gg hh';
  const read: string[] = [];
  const before = (request: string) => request.startsWith('get pieces/') && read.push(request.slice(4));
  Object.assign(limits.upkeep.bucket, { readBackBytes: 4 });
  try {
    for (let count = 0; count < 2; count++) await backUp(words);
    for (let day = 0; day < 4; day++) {
      clock.advance(DAY_MS);
      await backUp(words, { before });
    }
    assert.equal(read.sort(), words.split(' ').map(keyOf).sort(), 'each piece once in four days');

    for (const word of words.split(' ')) await bucket.put(keyOf(word), Buffer.alloc(2 + ADDED_BYTES));
    await backUp(words);
    assert.equal(await saved(), [words]);
  } finally {
    Object.assign(limits.upkeep.bucket, { readBackBytes });
  }
});

test('every piece is read back within 30 days, however large the history is', async () => {
  const { readBackBytes } = limits.upkeep.bucket;
  const words = Array.from({ length: 40 }, (_, at) => `${at + 10}`);
  const read = new Set<string>();
  const before = (request: string) => request.startsWith('get pieces/') && read.add(request.slice(4));
  Object.assign(limits.upkeep.bucket, { readBackBytes: 1 });
  try {
    for (let count = 0; count < 2; count++) await backUp(words.join(' '));
    for (let day = 0; day < 30; day++) {
      clock.advance(DAY_MS);
      await backUp(words.join(' '), { before });
    }
    assert.equal([...read].sort(), words.map(keyOf).sort());
  } finally {
    Object.assign(limits.upkeep.bucket, { readBackBytes });
  }
});

test('a backup that dies at any request leaves a whole one, and the next one cleans up', async () => {
  for (let allowed = 0, hasDied = true; hasDied; allowed++) {
    objects.clear();
    await backUp('old both');
    let requests = 0;
    await failureOf(backUp('new both more', { before: () => assert.ok(++requests <= allowed) }));
    hasDied = requests > allowed;
    assert.match((await saved()).join(), /^(old both|new both more(,old both)?)$/);
    await backUp('last both');
    assert.equal(await saved(), ['last both']);
    assert.equal(await keysIn(bucket, 'pieces/'), ['last', 'both'].map(keyOf).sort());
    assert.equal(await keysIn(bucket, 'locks/'), []);
  }
});

test('pruning keeps the backups of other brokers, and objects that are not ours', async () => {
  const foreign = ['notes.txt', 'pieces/cat.jpg', 'lists/shopping', `pieces/${keyOf('of another prefix')}`];
  for (const key of foreign) await bucket.put(key, Buffer.of(1));
  await backUp('one', { broker: 'x-b1' });
  for (const words of ['one', 'two', 'three', 'four']) await backUp(words, { keep: 2 });
  assert.equal(await saved(), ['four', 'three', 'one']);
  assert.not(objects.has(keyOf('two')));
  assert.ok(foreign.every((key) => objects.has(key)));
});

test('a backup with problems pushes no good one out', async () => {
  for (const words of ['good', 'one damaged', 'two damaged']) await backUp(words);
  assert.equal(await saved(), ['two damaged', 'good']);
});

/** Refuses every write, also that of a lock, while the bucket has so many pieces. */
const fullAt = (pieces: number) => async (request: string) => {
  if (request.startsWith('put ') && (await keysIn(bucket, 'pieces/')).length >= pieces)
    throw new WriteRefused('FAILED_PRECONDITION', 'cap exceeded');
};

test('a smaller --keep makes room in a full bucket, and the backup then works', async () => {
  for (const words of ['one', 'two', 'three']) await backUp(words, { keep: 3 });
  const before = fullAt(3);
  assert.match(await failureOf(backUp('four', { keep: 3, before })), /cap exceeded.*a --keep below 3 makes room/);
  assert.equal(await saved(), ['three', 'two', 'one']);
  await backUp('four', { keep: 1, before });
  assert.equal(await saved(), ['four']);
});

test('a backup that does not fit leaves the last good one, and none of its own pieces', async () => {
  for (const words of ['one', 'two']) await backUp(words, { keep: 2 });
  assert.match(await failureOf(backUp('a b c d e f', { before: fullAt(3) })), 'cap exceeded');
  assert.equal(await saved(), ['two']);
  assert.equal(await keysIn(bucket, 'pieces/'), [keyOf('two')]);
});

test('a full bucket loses no good backup for a damaged one', async () => {
  for (const words of ['one', 'two']) await backUp(words, { keep: 2 });
  damage((await keysIn(bucket, 'lists/'))[1] ?? '', 'is empty');
  assert.match(await failureOf(backUp('three', { before: fullAt(2) })), /cap exceeded.*is damaged/);
  assert.is((await keysIn(bucket, 'lists/')).length, 2);
});

test('pruning without a lock stops for a broker that uses the new room', async () => {
  const words = 'aa bb cc dd ee ff gg hh';
  for (const each of [words, 'two']) await backUp(each, { keep: 2 });
  let removals = 0;
  async function before(request: string): Promise<void> {
    if (request.startsWith('put ')) throw new WriteRefused('FAILED_PRECONDITION', 'cap exceeded');
    if (request.startsWith('remove pieces/')) removals++;
    if (request === 'list locks/' && removals > 0) await backUp(words, { broker: 'b2' });
  }
  assert.match(await failureOf(backUp('three', { before })), 'cap exceeded');
  assert.equal(await saved(), [words, 'two']);
});

test('no piece is removed while a list cannot be read', async () => {
  await backUp('other', { broker: 'b2' });
  const [list = ''] = await keysIn(bucket, 'lists/');
  await bucket.put(list, (await bucket.get(keyOf('other'))) as Buffer);
  assert.match(await failureOf(backUp('own')), `${list} is damaged`);
  assert.ok(objects.has(keyOf('other')));
});

test('a broker prunes nothing that the unfinished backup of another relies on', async () => {
  await backUp('shared');
  await backUp('shared own', { broker: 'b2', before: (request) => request.startsWith('put lists/') && backUp('next') });
  assert.equal(await saved(), ['next', 'shared own']);
});

test('a backup waits while another broker prunes', async () => {
  await backUp('shared');
  let second: Promise<unknown> = Promise.resolve();
  const beginSecond = () => new Promise((progress) => (second = backUp('shared', { broker: 'b2', progress })));
  await backUp('next', { before: (request) => request.startsWith('remove pieces/') && beginSecond() });
  clock.advance(lookEveryMs);
  await second;
  assert.equal(await saved(), ['shared', 'next']);
});

test('a backup that was suspended until its lock ended writes no list', async () => {
  await backUp('shared');
  async function before(request: string): Promise<void> {
    if (!request.startsWith('put pieces/')) return;
    clock.jump(lockMs);
    await backUp('next');
  }
  assert.match(await failureOf(backUp('shared own', { broker: 'b2', before })), 'has ended early');
  assert.not(objects.has(keyOf('shared')));
  assert.equal(await saved(), ['next']);
});

test('a list that arrives after its lock has ended pushes no backup out', async () => {
  await backUp('old');
  async function before(request: string): Promise<void> {
    if (!request.startsWith('put lists/')) return;
    clock.jump(lockMs);
    await backUp('other', { broker: 'b2' });
  }
  assert.match(await failureOf(backUp('new', { before })), 'has ended early');
  assert.equal(await saved(), ['other', 'old']);
});

test('two users back up one broker at the same time', async () => {
  const before = (request: string) => request.startsWith('put lists/') && backUp('by hand', { scope: 'user' });
  await backUp('nightly', { keep: 2, before });
  assert.equal(await saved(), ['by hand', 'nightly']);
});

test('the new backup is kept after the clock of the store has gone back', async () => {
  clock.jump(lockMs);
  await backUp('old');
  clock.jump(-lockMs);
  await backUp('new');
  assert.equal(await saved(), ['new']);
});

test('a restored cluster continues the backups of the former one', async () => {
  for (const words of ['oldest', 'former']) await backUp(words, { keep: 2 });
  await backUp('restored', { cluster: 'c2', formerly: ['c1'], keep: 2 });
  assert.equal(await saved(), ['restored', 'former']);
});

test('another cluster is refused, and so is a restored one while the original goes on', async () => {
  await backUp('real');
  assert.match(await failureOf(backUp('x', { cluster: 'c9' })), 'has the backups of another cluster, c1');
  const restored = { cluster: 'c2', formerly: ['c1'] };
  await backUp('copy', restored);
  await backUp('real');
  assert.match(await failureOf(backUp('copy', restored)), 'this cluster was restored from c1');
  assert.equal(await saved(), ['real', 'copy']);
});

test('the objects of format 1 stay readable', () => {
  assert.is(
    String(cipher.decrypt(keyOf('rows'), Buffer.from('CJ0DLpI+TuliwiZCVjulV1In7NxlL7N54pfO5V8oboH+UWU=', 'base64'))),
    'rows',
  );
});

const KEY = parseCredentials('# a comment\nexport AWS_ACCESS_KEY_ID="id"\naws_secret_access_key = hunter2\n');

test('credentials may be one profile, and may have comments', () => {
  const profile = '[default]\nregion = auto # R2\nendpoint_url = http://store\naws_secret_access_key = "a #b" # mine\n';
  const expected = { AWS_REGION: 'auto', AWS_ENDPOINT_URL: 'http://store', AWS_SECRET_ACCESS_KEY: 'a #b' };
  assert.equal(parseCredentials(profile), expected);
  assert.throws(() => parseCredentials(`${profile}[other]`), /line 5 begins a second profile/);
});

test('a key for another store does not go to Amazon', () => {
  const environment = { AWS_ENDPOINT_URL: 'http://store' };
  assert.throws(() => parseCredentials('S3_ENDPOINT=http://store'), /S3_ENDPOINT should be AWS_ENDPOINT_URL/);
  assert.throws(() => parseCredentials('AWS_REGION=auto', environment), /add AWS_ENDPOINT_URL to it/);
  assert.equal(parseCredentials('AWS_ENDPOINT_URL=', environment), { AWS_ENDPOINT_URL: '' });
});

test('smaller blocks replace a merged one only if they have all its entries', () => {
  const pathOf = (start: string) => `history/blocks/raw/${start}.20270101T000000Z-20270102T000000Z.00000000.block`;
  const paths = ['shard-0/1-40', 'shard-0/41-90', 'shard-0/91-95', 'shard-1/1-40'].map(pathOf);
  assert.equal(mergedInto(`/data/${pathOf('shard-0/1-90')}`, paths), paths.slice(0, 2));
  assert.equal(mergedInto(pathOf('shard-1/1-90'), paths), []);
});

test('the address follows from the region, and a wrong place is refused without its secret', () => {
  const urlOf = (place: string) => accessOf(place, { ...KEY, AWS_REGION: 'eu-west-1' }).url;
  assert.is(urlOf('s3://plain/p'), 'https://plain.s3.eu-west-1.amazonaws.com');
  assert.is(urlOf('s3://with.dot'), 'https://s3.eu-west-1.amazonaws.com/with.dot');
  for (const place of ['gs://b', 's3://', 's3:/bucket', 's3://b/../c', 's3://id:hunter2@b/p'])
    assert.throws(() => urlOf(place), /^(?!.*hunter2).*should be a directory or s3:/);
  assert.throws(() => accessOf('s3://b', {}), /needs AWS_ACCESS_KEY_ID/);
});

test('requests that are throttled or cut off are repeated, and a web page is no empty list', async () => {
  const answers: (readonly [number, string] | null)[] = [
    [503, '<Code>SlowDown</Code>'],
    [429, ''],
    null,
    [400, '<Code>RequestTimeout</Code>'],
    [200, 'contents'],
    [200, '<html>Welcome</html>'],
    [400, '<Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region>'],
    [400, '<Code>Odd</Code><Message>hunter2 is odd</Message>'],
  ];
  const server = createServer((_, response) => {
    const answer = answers.shift();
    if (answer) response.writeHead(answer[0], { connection: 'close' }).end(answer[1]);
    else response.destroy();
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const access = accessOf('s3://b', {
    ...KEY,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  const real = createRealClock();
  const warnings: string[] = [];
  const remote = openBucket(
    access,
    { now: Date.now, after: (_, run) => real.after(0, run) },
    createRandom('waits'),
    (text) => warnings.push(text),
  );
  assert.is(String(await remote.get('a')), 'contents');
  assert.match(await failureOf(keysIn(remote)), 'not a list of objects');
  assert.match(await failureOf(remote.get('a')), 'Set AWS_REGION=eu-west-1');
  assert.match(await failureOf(remote.get('a')), '400 Odd: … is odd');
  await once(server.close(), 'close');
  warnings.length = 0;
  assert.match(await failureOf(remote.get('a')), 'cannot reach http://127.0.0.1');
  assert.match(warnings.join('\n'), /^.*cannot reach .*; trying again$/);
});

test.run();
