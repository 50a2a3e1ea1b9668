// level: full
// Alerts by e-mail, to an SMTP server on a socket.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { hostname } from 'node:os';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createSender } from '../../../src/actors/alerts/send/sender.ts';
import { sendMessage } from '../../../src/actors/transports/notifications/send-message.ts';
import { createAuthority, createSelfSigned } from '../../../src/actors/transports/sign-certificates.ts';
import { parseStoredReceiver } from '../../../src/core/alerts/receivers/former-keys.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { startMailServer } from '../../support/mail-server.ts';
import { notifiedAlert } from '../../support/notified-alert.ts';

const test = suite('alerts by e-mail');

function senderTo(written: object, text = 'CPU of web-3 is above 90 %') {
  const [send, receiver] = [createSender(sendMessage, createVirtualClock()), parseReceiver(written)];
  return async (): Promise<string> => {
    const outcome = await send(receiver, [notifiedAlert('web-3', { text, why: 'It waits.' })]);
    return outcome.type === 'sent' ? 'sent' : `${outcome.type}: ${outcome.reason}`;
  };
}

/** A proxy that leads every name to this port. Through it, a server counts as one on another host. */
async function tunnelTo(port: number): Promise<string> {
  const tunnels = createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', () => {
      const onwards = connect(port, '127.0.0.1').on('error', () => {});
      onwards.once('data', (greeting) => {
        socket.write(`HTTP/1.1 200 OK\r\n\r\n${String(greeting)}`);
        socket.pipe(onwards).pipe(socket);
      });
    });
  });
  await once(tunnels.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${(tunnels.address() as AddressInfo).port}`;
}

test('a temporary refusal and a wrong password are reported as such, and the next attempt succeeds', async () => {
  const refusals = new Map([['RCPT', '451 4.7.1 greylisted, try again later']]);
  const { address, mails, close } = await startMailServer(refusals);
  const send = senderTo({ url: `smtp://ops:hunter2@${address}&to=ops+db@example.com` });
  assert.match(await send(), /^retry: .*451 4\.7\.1 greylisted, try again later/);
  refusals.set('AUTH', '535 5.7.8 authentication failed');
  assert.is(
    await send(),
    'retry: the mail server refused the user name or the password: 535 5.7.8 authentication failed',
  );
  assert.is(await send(), 'sent');
  assert.equal(
    mails.map(({ to }) => to),
    [['ops+db@example.com']],
  );
  assert.match(mails[0]?.text ?? '', /Subject: \[vedette\] CPU of web-3 is above 90 %/);
  assert.match(mails[0]?.text ?? '', /It waits\./);
  close();
});

test('if the server refuses only some recipients, the others get the mail, and the outcome names the refused ones', async () => {
  const { address, mails, close } = await startMailServer(new Map([['RCPT', '550 5.1.1 no such user']]));
  const send = senderTo({ url: `smtp://${address}&to=left@example.com,ops@example.com` });
  assert.is(await send(), 'refused: the mail server refused left@example.com (550 5.1.1 no such user)');
  assert.is(mails.length, 1);
  close();
});

test('a recipient whom the server puts off gets the mail later, and the other does not get it twice', async () => {
  const { address, mails, close } = await startMailServer(new Map([['RCPT', '451 4.7.1 greylisted']]));
  const send = senderTo({ url: `smtp://${address}&to=new@example.com,ops@example.com` }, 'web-3\r\nBcc: b@example.com');
  assert.is(await send(), 'retry: the mail server refused new@example.com (451 4.7.1 greylisted)');
  assert.is(await send(), 'sent');
  assert.equal(
    mails.map(({ to }) => to),
    [['ops@example.com'], ['new@example.com']],
  );
  assert.not.match(mails[0]?.text ?? '', /^Bcc:/m);
  close();
});

test('a server on this host may have any certificate, but with ca it must have that one', async () => {
  const authority = await createAuthority();
  const stock = await startMailServer(new Map(), await createSelfSigned(7));
  const known = await startMailServer(new Map(), await authority.sign('broker', ['127.0.0.1']));
  const send = ({ address }: typeof stock, ca = '') => senderTo({ url: `smtp://${address}&to=ops@example.com`, ca })();
  assert.is(await send(stock), 'sent');
  assert.match(await send(stock, authority.certificate), /^retry: self.signed certificate.*the field ca/);
  assert.is(await send(known, authority.certificate), 'sent');
  assert.equal(
    [...stock.mails, ...known.mails].map(({ isSecure }) => isSecure),
    [true, true],
  );
  stock.close();
  known.close();
});

test('a mail of alertmanager.yml has its recipient, headers and HTML, and require_tls: false leaves TLS out', async () => {
  const { address, mails, close } = await startMailServer(new Map(), await createSelfSigned(7));
  const headers = { Subject: 'Look: {{ .Status }}', 'X-Note': 'a\r\nBcc: b@example.com' };
  const alertmanager = { receiver: 'ops', type: 'email', headers, html: '<b>{{ .Receiver }}</b>', require_tls: false };
  const url = `smtp://${address}&to=${encodeURIComponent('{{ .Receiver }}+x@example.com')}`;
  assert.is(await senderTo({ url, alertmanager })(), 'sent');
  assert.equal([mails[0]?.to, mails[0]?.isSecure], [['ops+x@example.com'], false]);
  for (const part of [/^Subject: Look: firing/m, /^X-Note: a/m, /text\/html.*<b>ops<\/b>/s])
    assert.match(mails[0]?.text ?? '', part);
  assert.not.match(mails[0]?.text ?? '', /^Bcc:/m);
  close();
});

test('the greeting has a real name, which can be set', async () => {
  const { address, greetings, close } = await startMailServer(new Map());
  for (const more of ['', '&hello=mon.example.com'])
    assert.is(await senderTo({ url: `smtp://${address}&to=ops@example.com${more}` })(), 'sent');
  const usual = /^(?!localhost).*\./.test(hostname()) ? hostname().toLowerCase() : 'example.com';
  assert.equal(greetings, [`EHLO ${usual}`, 'EHLO mon.example.com']);
  close();
});

test('mail passes a proxy, whose answer may come together with the greeting of the server', async () => {
  const authority = await createAuthority();
  const { port, mails, close } = await startMailServer(new Map(), await authority.sign('broker', ['mail.example']));
  const proxy = await tunnelTo(port);
  const url = 'smtp://ops:hunter2@mail.example/?from=a@example.com&to=b@example.com';
  assert.match(await senderTo({ url, proxy })(), /^retry: unable to verify the first certificate/);
  assert.is(await senderTo({ url, proxy, ca: authority.certificate })(), 'sent');
  assert.is(mails.length, 1);
  close();
});

test('mail goes to another host in the clear only with security: none, and a password never does', async () => {
  const { port, mails, close } = await startMailServer(new Map());
  const proxy = await tunnelTo(port);
  const url = 'smtp://relay.example/?from=a@example.com&to=b@example.com';
  const alertmanager = { receiver: 'ops', type: 'email' };
  for (const [written, advice] of [
    [{ url }, 'set security to none'],
    [{ url: `${url}&security=starttls` }, 'set security to none'],
    [{ url, alertmanager }, 'set require_tls to false'],
    [{ url: `${url.replace('//', '//ops:hunter2@')}&security=none` }, 'A password goes to another host only over TLS'],
  ] as const)
    assert.match(await senderTo({ ...written, proxy })(), new RegExp(`offers no STARTTLS.*${advice}`));
  assert.equal(mails, []);
  assert.is(await senderTo({ url: `${url}&security=none`, proxy })(), 'sent');
  assert.is(await senderTo({ url, proxy, alertmanager: { ...alertmanager, require_tls: false } })(), 'sent');
  assert.is(await senderTo(parseStoredReceiver({ url, proxy }))(), 'sent', 'as an earlier release stored it');
  close();
});

test('with security: none, mail is still encrypted if the server offers that', async () => {
  const { port, mails, close } = await startMailServer(new Map(), await createSelfSigned(7));
  const url = 'smtp://relay.example/?from=a@example.com&to=b@example.com&security=none';
  assert.is(await senderTo({ url, proxy: await tunnelTo(port) })(), 'sent');
  assert.is(mails[0]?.isSecure, true);
  close();
});

test.run();
