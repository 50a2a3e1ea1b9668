// Sends a message by e-mail. The URL has the sender and the recipients: smtp://user:password@host/?from=…&to=…
import { TLSSocket } from 'node:tls';
import type Composer from 'nodemailer/lib/mail-composer';
import type SMTPConnection from 'nodemailer/lib/smtp-connection';
import { mailAddresses } from '../../../core/alerts/receivers/email.ts';
import { portOf, securityOf } from '../../../core/alerts/receivers/mail-security.ts';
import { describeError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { durationText } from '../../../core/base/text/units.ts';
import { helloOf, toUrl } from '../../../core/base/net/url.ts';
import { NotSent } from '../../alerts/send/send-message.ts';
import { mailName } from '../outgoing/mail-name.ts';
import { openTcp, type Route } from '../outgoing/open-socket.ts';
import { acceptsAnyCertificate, trustOf } from '../outgoing/trust.ts';
import { hostOf } from '../outgoing/url-parts.ts';
import { isThisHost } from './proxy.ts';
import type { Receiver } from '../../../core/alerts/receivers/receiver.ts';
import type { Fault, Payload } from '../../../core/alerts/receivers/kind.ts';

/** The fields that nodemailer adds to its errors. */
interface MailError {
  readonly code?: string | undefined;
  readonly message: string;
  readonly response?: string | undefined;
  readonly responseCode?: number | undefined;
  readonly recipient?: string | undefined;
  readonly rejectedErrors?: readonly MailError[] | undefined;
}

const { sendMs } = limits.alerts;

interface Mailer {
  readonly Connection: typeof SMTPConnection;
  readonly MailComposer: typeof Composer;
}

let mailer: Mailer | undefined;

/** Few brokers send mail, and loading nodemailer takes a while. The result is kept, because a second `import` may ask the disk again. */
export const loadMailer = async (): Promise<Mailer> =>
  (mailer ??= {
    Connection: (await import('nodemailer/lib/smtp-connection')).default,
    MailComposer: (await import('nodemailer/lib/mail-composer')).default,
  });

const isFinal = ({ responseCode = 0 }: MailError): boolean => responseCode >= 500;

function refusedRecipients(errors: readonly MailError[]): NotSent {
  const named = errors.map(({ recipient, response, message }) => `${recipient} (${response ?? message})`);
  const deferred = errors.flatMap((error) => (isFinal(error) ? [] : (error.recipient ?? [])));
  return new NotSent(
    {
      fault: errors.some(isFinal) ? 'receiver' : 'passing',
      reason: `the mail server refused ${named.join(', ')}`,
      afterMs: null,
    },
    deferred,
  );
}

function notSent(error: MailError): NotSent {
  const { code, response = describeError(error) } = error;
  const fault: Fault = !isFinal(error) ? 'passing' : code === 'EMESSAGE' ? 'message' : 'receiver';
  const reason =
    code === 'EAUTH' ? `the mail server refused the user name or the password: ${response}` : describeError(error);
  return new NotSent({ fault, reason, afterMs: null });
}

const greetingOf = (url: URL, from: string): string => helloOf(url) || mailName(from.slice(from.lastIndexOf('@') + 1));

/** nodemailer reports some errors to the callback of a step, and others as an event. */
const step = <T>(smtp: SMTPConnection, begin: (done: (error?: Error | null, result?: T) => void) => void) =>
  new Promise<T | undefined>((resolve, reject) => {
    smtp.on('error', reject);
    begin((error, result) => (error ? reject(error) : resolve(result)));
  });

function adviceWithoutTls(
  { password }: URL,
  { ca, mail }: { readonly ca: string | undefined; readonly mail: Payload['mail'] },
): string {
  if (ca !== undefined) return 'With ca, mail goes only over TLS';
  if (password !== '') return 'A password goes to another host only over TLS';
  return `To send in the clear, set ${mail === undefined ? 'security to none' : 'require_tls to false'}`;
}

/** The transports of nodemailer connect by themselves, and know only the trust of Node.js. So this uses the layer below them. */
async function withServer<T>(
  url: URL,
  options: Route & {
    readonly ca: string | undefined;
    readonly name: string;
    readonly mail: Payload['mail'];
  },
  use: (smtp: SMTPConnection) => Promise<T>,
): Promise<T> {
  const { Connection } = await loadMailer();
  const { ca, proxy, name, mail } = options;
  const [host, secure] = [hostOf(url), url.protocol === 'smtps:'];
  const port = portOf(url);
  const isLocal = proxy === '' && isThisHost(host);
  const allowsClear = url.password === '' && !(mail?.requiresTls ?? securityOf(url) !== 'none');
  // Nobody can come between two programs of one host.
  const requireTLS = ca !== undefined || (!isLocal && (secure || !allowsClear));
  // Many a Postfix has signed its own certificate. Whoever could forge one could also remove the offer of STARTTLS.
  const trust = requireTLS ? trustOf(options) : null;
  const signal = AbortSignal.timeout(sendMs);
  const connection = await openTcp({ host, port }, options, signal).catch((error: unknown) => {
    throw signal.aborted ? new Error(`no connection within ${durationText(sendMs)}`) : error;
  });
  const smtp = new Connection({
    ...{ connection, host, port, secure, name, tls: trust?.optionsFor(host) ?? { rejectUnauthorized: false } },
    ...{ connectionTimeout: sendMs, greetingTimeout: sendMs, socketTimeout: sendMs },
    requireTLS,
    opportunisticTLS: true,
    // As in Alertmanager, `require_tls: false` does not even try it.
    ignoreTLS: mail?.requiresTls === false && !requireTLS,
  });
  try {
    await step(smtp, (done) => smtp.connect(done)).catch((error: MailError) => {
      if (error.code !== 'ETLS' || error.responseCode === undefined) throw error;
      const message = `the mail server offers no STARTTLS. ${adviceWithoutTls(url, options)} (${error.response})`;
      throw Object.assign(error, { message });
    });
    if (smtp.secure && trust !== null && !acceptsAnyCertificate()) {
      const { _socket: socket } = smtp;
      const problem = socket instanceof TLSSocket ? trust.problemOf(socket, host) : new Error('the connection closed');
      if (problem !== null) throw problem;
    }
    const [user, pass] = [decodeURIComponent(url.username), decodeURIComponent(url.password)];
    if (user !== '' && smtp.allowsAuth) await step(smtp, (done) => smtp.login({ user, pass }, done));
    return await use(smtp);
  } finally {
    smtp.close();
    connection.destroy();
  }
}

export async function sendMail(
  { ca }: Receiver,
  { subject, body, recipients, mail, ...payload }: Payload,
  route: Route,
): Promise<void> {
  const { MailComposer } = await loadMailer();
  const url = toUrl(payload.url);
  const [from, to] = [mailAddresses(url, 'from'), mailAddresses(url, 'to')];
  const message = new MailComposer({
    from,
    to,
    ...(recipients !== undefined && { envelope: { from, to: [...recipients] } }),
    // Mail programs would decode `=?…?=`.
    subject: `${mail === undefined ? '[vedette] ' : ''}${subject.replaceAll('=?', '=\u200b?')}`,
    // Keeps out-of-office replies away.
    headers: { 'Auto-Submitted': 'auto-generated', ...mail?.headers },
    text: body,
    ...(mail?.html && { html: mail.html }),
  }).compile();
  const envelope = message.getEnvelope();
  const sent = await withServer(url, { ...route, ca, mail, name: greetingOf(url, envelope.from || '') }, (smtp) =>
    step<Pick<MailError, 'rejectedErrors'>>(smtp, (done) => smtp.send(envelope, message.createReadStream(), done)),
  ).catch((error: MailError) => {
    // The other recipients have the mail from an earlier attempt.
    if (recipients !== undefined && error.rejectedErrors !== undefined) return error;
    throw notSent(error);
  });
  const rejected = sent?.rejectedErrors ?? [];
  if (rejected.length > 0) throw refusedRecipients(rejected);
}
