import { strict as assert } from 'node:assert';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { test } from 'uvu';
import { readBody } from '../../../src/actors/transports/http/http-body.ts';

function post(body: Buffer, type = 'application/json'): Promise<unknown> {
  const request = Object.assign(Readable.from([body]), { method: 'POST', headers: { 'content-type': type } });
  return readBody(request as unknown as IncomingMessage, 'json');
}

const text = 'Büro, 5 €';
const JSON_TEXT = JSON.stringify({ text });
const OF_WINDOWS = Buffer.from(JSON_TEXT.replace('€', '\x80'), 'latin1');

test('JSON is read in the charset of its byte order mark or its Content-Type', async () => {
  assert.deepEqual(await post(Buffer.from(JSON_TEXT)), { text });
  assert.deepEqual(await post(Buffer.from(`\ufeff${JSON_TEXT}`)), { text });
  assert.deepEqual(await post(Buffer.from(`\ufeff${JSON_TEXT}`, 'utf16le')), { text });
  assert.deepEqual(await post(OF_WINDOWS, 'application/json; charset=windows-1252'), { text });
});

test('JSON in another charset is refused, so that no wrong text is stored', async () => {
  await assert.rejects(post(OF_WINDOWS), /the body is not UTF-8; send UTF-8, or name its charset/);
});

test.run();
