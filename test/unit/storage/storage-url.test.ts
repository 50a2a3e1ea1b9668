import { inspect } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseStorageUrl, type RedisStorage, storageName } from '../../../src/core/base/net/storage-url.ts';

const test = suite('--storage');

function redis(text: string): RedisStorage {
  const storage = parseStorageUrl(text);
  if (storage.kind !== 'redis') throw new Error(`${text} is ${storage.kind}`);
  return storage;
}

test('every kind of storage has a URL', () => {
  assert.equal(parseStorageUrl('embedded:'), { kind: 'embedded' });
  const single = redis('redis://127.0.0.1:6379');
  assert.is(single.mode, 'single');
  assert.equal(single.addresses, ['127.0.0.1:6379']);
  assert.equal(
    [single.tls, single.db, single.ttlMs, single.prefix, single.read],
    [false, 0, 900_000, 'monitor:', 'local'],
  );

  const sentinel = redis('redis+sentinel://a:1,b,[::1]:3/main?ttl=1h&read=redis&prefix=v:');
  assert.is(sentinel.mode, 'sentinel');
  assert.is(sentinel.master, 'main');
  assert.equal(sentinel.addresses, ['a:1', 'b:26379', '[::1]:3']);
  assert.equal([sentinel.ttlMs, sentinel.prefix, sentinel.read], [3_600_000, 'v:', 'redis']);

  const cluster = redis('rediss+cluster://a,b:7000');
  assert.equal([cluster.mode, cluster.tls, cluster.addresses], ['cluster', true, ['a:6379', 'b:7000']]);
  assert.is(redis('redis://cache/3').db, 3);
});

test('the error names the wrong part', () => {
  const table: readonly (readonly [url: string, message: RegExp])[] = [
    ['127.0.0.1:6379', /"127.0.0.1:6379" is not a URL: write redis:/],
    ['reddis://a', /unknown scheme reddis:; did you mean redis:\/\/\?/],
    ['constructor://a', /unknown scheme constructor:/],
    ['embedded:?ttl=1h', /embedded: takes neither/],
    ['redis:a', /"redis:a" should look like redis:\/\/host:port/],
    ['redis://', /has no server address/],
    ['redis://a,b', /takes one server, not 2; use redis\+sentinel/],
    ['redis://a b:1', /"a b:1" is not a server's address/],
    ['redis://a:99999', /"a:99999" is not a server's address/],
    ['redis://a/x', /the database: "x" must be a whole number/],
    ['redis+sentinel://a:1', /name of the primary is missing/],
    ['redis+sentinel://a:1/', /name of the primary is missing/],
    ['redis+sentinel://a:1/x/y', /"x\/y" is not a valid name/],
    ['redis+cluster://a/1', /a Redis Cluster has no databases/],
    ['redis://a?tll=1h', /unknown option "tll"; did you mean ttl\?/],
    ['redis://a?something=1', /unknown option "something"; the options are ttl, prefix, read, /],
    ['redis://a?ttl=1h&ttl=2h', /ttl is given twice/],
    ['redis://a?ttl=soon', /the option ttl: "soon" is not a duration/],
    ['redis://a?ttl=1s', /the option ttl must be between 10s and 366d, not 1s/],
    ['redis://a?prefix={x}', /the option prefix may have .* not "\{x\}"/],
    ['redis://a?ca=x', /the option ca is for TLS: write rediss:\/\//],
    ['rediss://a?cert=x', /cert and key belong together/],
    ['redis://a?sentinel_password=x', /the option sentinel_password is for redis\+sentinel:\/\//],
    ['localhost:6379', /"localhost:6379" is not a URL: write redis:\/\/localhost:6379/],
    ['redis://a?read=both', /the option read must be local or redis, not "both"/],
  ];
  for (const [url, message] of table) {
    try {
      parseStorageUrl(url);
    } catch (error) {
      assert.is((error as { field?: string }).field, 'storage');
      assert.match((error as Error).message, message, url);
      continue;
    }
    assert.unreachable(`${url} was accepted`);
  }
});

test('a password is decoded, and never shown', () => {
  const storage = redis('redis://me:hunter%2F2%40@a:1/2');
  assert.is(storage.username, 'me');
  assert.is(storage.password.reveal(), 'hunter/2@');
  for (const text of [JSON.stringify(storage), inspect(storage, { depth: 9, showHidden: true }), storageName(storage)])
    assert.not.match(text, /hunter/);
  assert.is(storageName(storage), 'redis://a:1/2');
  assert.is(redis('redis://:hunter@a').password.reveal(), 'hunter');

  const sentinel = redis('redis+sentinel://a/m?sentinel_password=hunter');
  assert.is(sentinel.sentinelPassword.reveal(), 'hunter');
  assert.not.match(JSON.stringify(sentinel) + storageName(sentinel), /hunter/);
  assert.throws(
    () => parseStorageUrl('redis+sentinel://a/m?sentinel_password=a&hunter'),
    (error: Error) => !error.message.includes('hunter'),
  );

  // If a password has unencoded characters that end this part of a URL, the rest of it is parsed as an address or a path.
  for (const password of [
    'a/hunter',
    'a?hunter',
    'a#hunter',
    'a@hunter',
    'hunter%',
    'a:hunter/x',
    'hunter?a=b',
    '/hunter',
    'hunter/',
  ])
    for (const url of [
      `redis://me:${password}@a:1`,
      `redis+sentinel://:${password}@a:1`,
      `redis+cluster://:${password}@a/1`,
    ])
      assert.throws(
        () => parseStorageUrl(url),
        (error: Error) => !error.message.includes('hunter'),
        `${url} was accepted, or the error shows the password`,
      );
});

test('the password of the Sentinels is not shown if the URL is malformed', () => {
  const table: readonly (readonly [url: string, message: RegExp])[] = [
    ['redis+sentinel://h/m?sentinel_password=top#hunter', /write .* as .*%23/],
    ['redis+sentinel:h/m?sentinel_password=hunter', /should look like/],
    ['h/m?sentinel_password=hunter', /is not a URL/],
    ['redis+sentinel://h/m&sentinel_password=hunter', /is not a valid name/],
  ];
  for (const [url, message] of table)
    assert.throws(
      () => parseStorageUrl(url),
      (error: Error) => message.test(error.message) && !error.message.includes('hunter'),
      url,
    );
});

test.run();
