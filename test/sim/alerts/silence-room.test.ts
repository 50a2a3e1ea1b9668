// An operator's silences take neither the memory of the brokers nor the room of an admin's rules and tokens.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { BrokerId, LogIndex } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';

// Modules read their limits when they are loaded.
Object.assign(limits.control.documents, { max: 5 });
Object.assign(limits.alerts.silences.stored, { max: 8, lengthMax: 5_000 });
Object.assign(limits.alerts.silences, { regexSizesMax: 5_000 });
const { createDocuments } = await import('../../../src/core/features/control/documents.ts');
const { answerOf, started } = await import('../../support/scenes.ts');

async function cluster() {
  const world = await started(1, 1, 1);
  const broker = world.broker('broker-1' as BrokerId);
  const silence = (fields: object, id: string | null = null) =>
    answerOf(world, 'a silence', broker.alerts.putSilence(id, { hosts: ['a'], for: '1h', ...fields }, undefined));
  return { world, broker, silence };
}

test('silences have their own room, and a short reason', async () => {
  const { world, broker, silence } = await cluster();
  await assert.rejects(silence({ why: 'x'.repeat(120_000) }), /why has 120000 characters/);
  await assert.rejects(silence({ hosts: Array(1_000).fill('web-1') }), /a cluster keeps 8 silences/);
  for (let count = 0; count < 8; count++) await silence({});
  await assert.rejects(silence({}), /a cluster keeps 8 silences/);
  await answerOf(world, 'a token', broker.access.tokens.create({ role: 'viewer' }));
});

test('short silences cannot stand for large regular expressions without end', async () => {
  const { silence } = await cluster();
  const large = { matchers: ['a=~"x{999}"'] };
  for (const id of ['a', 'b', 'a']) await silence(large, id);
  await assert.rejects(silence(large), /the regular expressions of all silences/);
  await silence({ matchers: ['a=~"web-.*"'] });
});

test('until all brokers have the format, silences count as in release 0.3.0. Those beyond the room then stay, and can be changed', () => {
  const documents = createDocuments();
  let index = 0;
  function put(kind: string, name: string, length: number, ...features: string[]): boolean {
    const changed = { kind, name, version: documents.get(kind, name)?.version ?? 0, body: 'x'.repeat(length) };
    documents.change(++index as LogIndex, changed, new Set(['alerts', ...features]));
    return documents.get(kind, name)?.version === index;
  }
  for (const name of 'abcde') assert.ok(put('silence', name, 2_000));
  assert.ok(!put('rule', 'a', 1));
  assert.ok(put('rule', 'a', 1, 'release-0.4'));
  assert.ok(!put('silence', 'f', 1, 'release-0.4'));
  assert.ok(put('silence', 'a', 2_000, 'release-0.4'));
});

test.run();
