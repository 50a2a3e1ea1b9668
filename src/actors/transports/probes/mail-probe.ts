// One run of a check of SMTP (RFC 3207) or IMAP (RFC 9051). It is up if the server greets, and STARTTLS leads to a valid certificate.
import type { Socket } from 'node:net';
import { limits } from '../../../core/limits.ts';
import { mailName } from '../outgoing/mail-name.ts';
import { openTls, type TlsSettings } from './connect.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

/** Sends a command unless it is '', and returns the first line of the answer that `skipped` does not match. */
type Ask = (command: string, skipped?: RegExp) => Promise<string>;

async function* linesOf(socket: Socket): AsyncGenerator<string, void> {
  let [rest, bytes] = ['', 0];
  for await (const piece of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > limits.checks.headerBytesMax) throw new Down('answer of the server too large');
    const lines = (rest + piece.toString('latin1')).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.filter((line) => line.trim() !== '');
  }
}

async function smtp(ask: Ask, hello: string = mailName()): Promise<void> {
  for (const [command, what] of [
    ['', 'the connection'],
    [`EHLO ${hello}`, 'EHLO'],
    ['STARTTLS', 'STARTTLS'],
  ] as const) {
    const [status] = /^\d{3}\b/.exec(await ask(command, /^\d{3}-/)) ?? [];
    if (status === undefined) throw new Down('the server does not speak SMTP');
    if (!status.startsWith('2')) throw new Down(`the server refused ${what} with status ${status}`);
  }
}

async function imap(ask: Ask): Promise<void> {
  const greeting = await ask('');
  if (/^\* BYE\b/i.test(greeting)) throw new Down('the server refused the connection');
  if (!greeting.startsWith('* ')) throw new Down('the server does not speak IMAP');
  if (!/^a OK\b/i.test(await ask('a STARTTLS', /^\* /))) throw new Down('the server refused STARTTLS');
}

export async function probeMail(
  run: Run,
  socket: Socket,
  protocol: 'smtp' | 'imap',
  { host, hello }: { readonly host: string; readonly hello?: string },
  tls: TlsSettings,
): Promise<void> {
  run.enter('wait');
  const lines = linesOf(socket);
  await { smtp, imap }[protocol](async (command, skipped) => {
    if (command !== '') socket.write(`${command}\r\n`);
    for (;;) {
      const line = await lines.next();
      if (line.done === true) throw new Down('connection closed by the server');
      if (skipped?.test(line.value) !== true) return line.value;
    }
  }, hello);
  await lines.return();
  const secure = await openTls(run, socket, host, tls);
  // Servers log a client that just hangs up, and some ban it.
  run.missing = () => '';
  run.endWithin(limits.checks.streamMs);
  await new Promise((done) =>
    secure
      .once('data', done)
      .once('close', done)
      .write(protocol === 'smtp' ? 'QUIT\r\n' : 'b LOGOUT\r\n'),
  );
}
