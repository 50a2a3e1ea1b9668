// Small bodies are decompressed at once, and others by a stream. Both give the same bytes and errors.
import { strict as assert } from 'node:assert';
import { constants, gzipSync } from 'node:zlib';
import { test } from 'uvu';
import { decompress } from '../../../src/actors/transports/outgoing/decompress.ts';

async function read(...pieces: Buffer[]): Promise<string> {
  async function* arriving() {
    for (const piece of pieces) yield await Promise.resolve(piece);
  }
  let text = '';
  for await (const piece of decompress(arriving(), 'gzip', 'strict')) text += piece.toString();
  return text;
}

test('a body may be empty or large, and may come in pieces or in several members', async () => {
  for (const text of ['', 'up 1\n', 'up 1\n'.repeat(300_000)]) {
    const body = gzipSync(text);
    assert.equal(await read(body.subarray(0, 1), body.subarray(1, 12), body.subarray(12)), text);
    assert.equal(await read(body, gzipSync('last 1\n')), `${text}last 1\n`);
  }
});

test('a body that is cut or damaged is an error', async () => {
  const body = gzipSync('up 1\n');
  await assert.rejects(read(body.subarray(0, -3)), /unexpected end/);
  await assert.rejects(read(body.fill(0, body.length - 8, body.length - 4)), /incorrect data check/);
});

test('an event of an endless response arrives as soon as its sender flushes', async () => {
  async function* watch() {
    yield gzipSync('event\n', { finishFlush: constants.Z_SYNC_FLUSH });
    await new Promise(() => {});
  }
  const { value } = (await decompress(watch(), 'gzip', 'strict').next()) as { value: Buffer };
  assert.equal(value.toString(), 'event\n');
});

test.run();
