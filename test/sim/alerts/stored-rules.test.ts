// What an older version has stored stays visible, even if this version would not accept it.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { type DocumentPorts, openStore } from '../../../src/actors/cluster/control/document-store.ts';
import { createDocuments } from '../../../src/core/features/control/documents.ts';
import { invalidArgument } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { allReady, answerOf, started } from '../../support/scenes.ts';

const test = suite('stored rules');
const ID = 'broker-1' as BrokerId;

test('rules that were stored under higher limits stay listed, and show their error', async () => {
  const cluster = await started(1, 1, 1);
  const promql = 'up{instance=~"(a.){100}"} == 0';
  await answerOf(cluster, 'an alert rule', cluster.broker(ID).alerts.putRule('old', { promql }, undefined));
  await answerOf(cluster, 'a recording rule', cluster.broker(ID).recordingRules.put('old', { promql }));
  cluster.crash(ID);
  Object.assign(limits.promql, { regexSizesMax: 100 });
  cluster.start(ID);
  await cluster.until('it is back', allReady(cluster));
  const { alerts, recordingRules } = cluster.broker(ID);
  await cluster.until('both have run', () => [alerts, recordingRules].every(({ runs }) => runs.get('old')));
  const { body } = await answerOf(cluster, 'rules', cluster.fetchJson(`http-${ID}:1`, '/prometheus/api/v1/rules'));
  const { data } = body instanceof Uint8Array ? JSON.parse(Buffer.from(body).toString()) : body;
  const groups: { rules: { name: string; lastError?: string }[] }[] = data.groups;
  const listed = groups.flatMap(({ rules }) => rules).filter(({ name }) => name === 'old');
  assert.is(listed.length, 2);
  for (const { lastError = '' } of listed) assert.match(lastError, 'at most 100 are allowed');
});

test('each version of a document is parsed once, and one that cannot be read gets one warning', () => {
  const documents = createDocuments();
  const [parsed, warnings]: [string[], string[]] = [[], []];
  const ports = { state: { documents }, warn: (message: string) => warnings.push(message) };
  const read = (name: string) => {
    parsed.push(name);
    if (name === 'new') throw invalidArgument('colour', 'a rule has no field "colour"');
    return name;
  };
  const rules = openStore({ name: 'rule', read }, ports as unknown as DocumentPorts).all;
  for (const [at, name] of ['a', 'new', 'b', 'a'].entries()) {
    documents.change(at + 1, { kind: 'rule', name, version: documents.get('rule', name)?.version ?? 0, body: '{}' });
    rules();
  }
  assert.equal([...rules().keys()], ['a', 'b']);
  assert.equal(parsed, ['a', 'new', 'b', 'a']);
  assert.equal(warnings, [
    'the stored rule "new" is ignored, because this version cannot read it: a rule has no field "colour"',
  ]);
});

test.run();
