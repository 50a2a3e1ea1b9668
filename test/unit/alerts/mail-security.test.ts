// Which e-mail receivers may send in the clear: new ones, and those that an earlier release stored.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { receiverKind } from '../../../src/core/alerts/kinds.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import type { Receiver } from '../../../src/core/alerts/receivers/receiver.ts';
import { receiverSecrets, shownReceiver } from '../../../src/core/alerts/receivers/receiver-secrets.ts';
import { finish } from '../../../src/core/base/work.ts';
import { type Fields, parseDocument } from '../../../src/core/features/control/document-kind.ts';

const test = suite('the security of e-mail receivers');
const url = 'smtp://relay.example:25/?from=a@example.com&to=b@example.com';
const mail = { server: 'relay.example', port: 25, from: 'a@example.com', to: ['b@example.com'] };

const read = (stored: object): Receiver => receiverKind.read('ops', JSON.parse(JSON.stringify(stored)), 1);
const securityOf = (receiver: Receiver) => shownReceiver(receiver).mail?.security;

/** Saves a receiver, and reads it as a broker does afterwards. */
function save(written: Fields, before?: Receiver): Receiver {
  const whole = receiverSecrets.restore(written, before, false);
  return read(finish(parseDocument(receiverKind, 'ops', whole, { now: 0, ...(before && { before }) })));
}

test('a new receiver needs TLS, unless it says none', () => {
  for (const written of [{ url }, { mail }, { mail: { ...mail, security: 'starttls' } }])
    assert.is(securityOf(save(written)), 'starttls');
  for (const written of [{ url: `${url}&security=none` }, { mail: { ...mail, security: 'none' } }]) {
    assert.is(securityOf(save(written)), 'none');
    assert.is(securityOf(save({ mail }, save(written))), 'starttls', 'after the line was removed from its file');
  }
  assert.throws(() => save({ url: `${url}&security=off` }), /must be starttls or none/);
  assert.throws(() => save({ mail: { ...mail, security: 'off' } }), /write starttls, tls or none/);
});

test('a stored receiver gets none only if its mail could go to another host in the clear', () => {
  const local = url.replace('relay.example', 'localhost');
  for (const stored of [{ url }, { url: `${url}&security=yes` }, { url: local, proxy: 'http://proxy.example:3128' }])
    assert.is(securityOf(read(stored)), 'none');
  for (const stored of [
    { url: local },
    { url: url.replace('//', '//ops:hunter2@') },
    { url: url.replace('smtp', 'smtps') },
    { url, ca: '-----BEGIN CERTIFICATE-----\nA' },
    { url, alertmanager: { receiver: 'ops', type: 'email', require_tls: true } },
    { url: 'https://example.com/hook' },
  ])
    assert.equal(read(stored), parseReceiver(stored));
});

test('a stored receiver keeps none when its file is applied again, and when the dialog changes something else', () => {
  let receiver = read({ url });
  const { url: masked, mail: shown } = shownReceiver(receiver);
  const edited = { url: masked, mail: { ...shown, to: ['c@example.com'] } };
  for (const written of [{ url }, { mail }, edited, { mail }, { url: masked, repeat: '1h' }, { url }]) {
    receiver = save(written, receiver);
    assert.is(securityOf(receiver), 'none', JSON.stringify(written));
  }
});

test('a stored receiver needs TLS once it says starttls, or names another server', () => {
  for (const written of [
    { mail: { ...mail, security: 'starttls' } },
    { url: `${url}&security=starttls` },
    { mail: { ...mail, port: 587 } },
    { url: url.replace('relay', 'other') },
  ])
    assert.is(securityOf(save(written, read({ url }))), 'starttls', JSON.stringify(written));
});

test.run();
