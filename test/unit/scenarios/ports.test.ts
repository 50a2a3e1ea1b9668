// Tests get free ports that no other test uses at the same time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase, holdPort } from '../../../scenarios/engine/live/ports.ts';

const test = suite('ports of tests');

test('each caller gets different free ports, even at the same time', async () => {
  const bases = await Promise.all(Array.from({ length: 60 }, () => freePortBase(20)));
  const given = new Set(bases.flatMap((base) => Array.from({ length: 20 }, (_, at) => base + at + 1)));
  assert.is(given.size, 60 * 20);
});

test('ports in use are skipped', async () => {
  // Both candidates lie in a block that this process owns, so no other test can interfere.
  const own = await freePortBase(6);
  const [busy, free] = [own + 1, own + 4];
  await holdPort(busy + 2);
  const candidates = [busy];
  assert.is(await freePortBase(2, () => candidates.shift() ?? free), free);
});

test.run();
