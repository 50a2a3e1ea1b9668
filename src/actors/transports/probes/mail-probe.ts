// One run of a check of SMTP (RFC 3207), IMAP (RFC 9051) or POP3 (RFC 2595). It is up if the server greets, and has a valid certificate.
// TLS begins after STARTTLS, or before the greeting (RFC 8314).
import type { Socket } from 'node:net';
import type { MailProtocol } from '../../../core/features/checks/target.ts';
import { limits } from '../../../core/base/limits.ts';
import { mailName } from '../outgoing/mail-name.ts';
import { openTls, type TlsSettings } from './connect.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';

/** Sends a command unless it is '', and returns the first line of the answer that `skipped` does not match. */
type Ask = (command: string, skipped?: RegExp) => Promise<string>;

interface Dialect {
  greet(ask: Ask, hello?: string): Promise<void>;
  startTls(ask: Ask): Promise<void>;
  readonly goodbye: string;
}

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

async function askSmtp(ask: Ask, command: string, what: string): Promise<void> {
  const [status] = /^\d{3}\b/.exec(await ask(command, /^\d{3}-/)) ?? [];
  if (status === undefined) throw new Down('the server does not speak SMTP');
  if (!status.startsWith('2')) throw new Down(`the server refused ${what} with status ${status}`);
}

const smtp: Dialect = {
  async greet(ask, hello = mailName()) {
    await askSmtp(ask, '', 'the connection');
    await askSmtp(ask, `EHLO ${hello}`, 'EHLO');
  },
  startTls: (ask) => askSmtp(ask, 'STARTTLS', 'STARTTLS'),
  goodbye: 'QUIT',
};

const imap: Dialect = {
  async greet(ask) {
    const greeting = await ask('');
    if (/^\* BYE\b/i.test(greeting)) throw new Down('the server refused the connection');
    if (!greeting.startsWith('* ')) throw new Down('the server does not speak IMAP');
  },
  async startTls(ask) {
    if (!/^a OK\b/i.test(await ask('a STARTTLS', /^\* /))) throw new Down('the server refused STARTTLS');
  },
  goodbye: 'b LOGOUT',
};

const pop3: Dialect = {
  async greet(ask) {
    const greeting = await ask('');
    if (greeting.startsWith('-ERR')) throw new Down('the server refused the connection');
    if (!greeting.startsWith('+OK')) throw new Down('the server does not speak POP3');
  },
  async startTls(ask) {
    if (!(await ask('STLS')).startsWith('+OK')) throw new Down('the server refused STARTTLS');
  },
  goodbye: 'QUIT',
};

const DIALECTS: Readonly<Record<MailProtocol, Dialect>> = { smtp, smtps: smtp, imap, imaps: imap, pop3, pop3s: pop3 };

export async function probeMail(
  run: Run,
  plain: Socket,
  protocol: MailProtocol,
  { host, hello }: { readonly host: string; readonly hello?: string },
  tls: TlsSettings,
): Promise<void> {
  const dialect = DIALECTS[protocol];
  const beginsWithTls = protocol.endsWith('s');
  const socket = beginsWithTls ? await openTls(run, plain, host, tls) : plain;
  run.enter('wait');
  const lines = linesOf(socket);
  const ask: Ask = async (command, skipped) => {
    if (command !== '') socket.write(`${command}\r\n`);
    for (;;) {
      const line = await lines.next();
      if (line.done === true) throw new Down('connection closed by the server');
      if (skipped?.test(line.value) !== true) return line.value;
    }
  };
  await dialect.greet(ask, hello);
  if (!beginsWithTls) await dialect.startTls(ask);
  await lines.return();
  const secure = beginsWithTls ? socket : await openTls(run, plain, host, tls);
  // Servers log a client that just hangs up, and some ban it.
  run.missing = () => '';
  run.endWithin(limits.checks.streamMs);
  await new Promise((done) => secure.once('data', done).once('close', done).write(`${dialect.goodbye}\r\n`));
}
